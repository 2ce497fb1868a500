// Starts the page.
import type { Notice } from "coppice";
import { createRoot } from "react-dom/client";
import { App, Message } from "./app.tsx";
import { session } from "./session.ts";
import { SignIn } from "./sign-in.tsx";
import { type Workspace, openWorkspace } from "./workspace.ts";

const root = createRoot(document.querySelector("#root") as Element, { onUncaughtError: fail });
let workspace: Workspace | undefined;
let notices: readonly Notice[] = [];

function render(): void {
  if (workspace !== undefined) root.render(<App workspace={workspace} notices={notices} />);
}

function fail(error: unknown): void {
  root.render(<Message title="Your notes cannot be shown">{String(error)}</Message>);
}

// Some private windows and embedded browsers have no service workers. The page then needs the server to start.
if ("serviceWorker" in navigator) navigator.serviceWorker.register("/service-worker.js").catch(console.warn);
if (session === null) root.render(<SignIn />);
else {
  try {
    workspace = await openWorkspace(session, (notice) => {
      notices = [...notices.filter(({ code }) => code !== notice.code), notice];
      render();
    });
    render();
  } catch (error) {
    fail(error);
  }
}
