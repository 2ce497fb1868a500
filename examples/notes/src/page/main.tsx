// Starts the page.
import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { App, Message } from "./app.tsx";
import { codeOf } from "./problems.ts";
import { type Session, session } from "./session.ts";
import { SignIn } from "./sign-in.tsx";
import { useWorkspace } from "./workspace.ts";

const root = createRoot(document.querySelector("#root") as Element, { onUncaughtError: fail });

function fail(error: unknown): void {
  const isFull = codeOf(error) === "FULL";
  root.render(
    <Message title={isFull ? "This device’s storage is full" : "Your notes cannot be shown"}>
      {isFull
        ? "Free some space to open your notes. Do not clear this site’s data: it may hold unsent changes."
        : String(error)}
      <button className="primary" onClick={() => location.reload()}>
        Try again
      </button>
    </Message>,
  );
}

function SignedIn(user: Session) {
  const workspace = useWorkspace(user);
  return workspace && <App workspace={workspace} />;
}

// Some private windows and embedded browsers have no service workers. The page then needs the server to start.
if ("serviceWorker" in navigator) navigator.serviceWorker.register("/service-worker.js").catch(console.warn);
root.render(<StrictMode>{session === null ? <SignIn /> : <SignedIn {...session} />}</StrictMode>);
