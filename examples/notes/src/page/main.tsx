// Starts the page.
import { createRoot } from "react-dom/client";
import { App, Message } from "./app.tsx";
import { session } from "./session.ts";
import { SignIn } from "./sign-in.tsx";
import { openWorkspace } from "./workspace.ts";

const root = createRoot(document.querySelector("#root") as Element, { onUncaughtError: fail });

function fail(error: unknown): void {
  root.render(<Message title="Your notes cannot be shown">{String(error)}</Message>);
}

// Some private windows and embedded browsers have no service workers. The page then needs the server to start.
if ("serviceWorker" in navigator) navigator.serviceWorker.register("/service-worker.js").catch(console.warn);
if (session === null) root.render(<SignIn />);
else {
  try {
    root.render(<App workspace={await openWorkspace(session)} />);
  } catch (error) {
    fail(error);
  }
}
