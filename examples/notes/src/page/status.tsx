// Shows what is saved where, and what went wrong.
import type { BaseNode } from "coppice";
import { useLogin, useSaveState } from "coppice/react";
import { useEffect } from "react";
import { endSession } from "./session.ts";
import { SetAside } from "./set-aside.tsx";
import type { Workspace } from "./workspace.ts";

export function SaveStatus({ node }: { node: BaseNode }) {
  const { status, hasUnsent, setAside } = useSaveState(node);
  useEffect(() => {
    const askFirst = (event: Event) => event.preventDefault();
    if (status === "saving") addEventListener("beforeunload", askFirst);
    return () => removeEventListener("beforeunload", askFirst);
  }, [status]);
  return (
    <>
      <span role="status" data-status={status}>
        {status === "offline" && hasUnsent ? "offline, saved here" : status}
      </span>
      {setAside > 0 && <mark>some changes were set aside</mark>}
    </>
  );
}

export function Banners({ workspace }: { workspace: Workspace }) {
  const { node } = workspace;
  const { status } = useSaveState(node);
  const login = useLogin(node);
  return (
    <div className="banners">
      {status === "not saved" && (
        <div role="alert" className="banner error">
          <span>
            This browser cannot save: its storage is full or was cleared. Copy your last changes, then reload.
          </span>
          <button onClick={() => location.reload()}>Reload</button>
        </div>
      )}
      {(login === "refused" || login === "expired") && (
        <div role="alert" className="banner">
          <span>Your session has ended. Your changes stay on this device until you sign in.</span>
          <button onClick={() => void endSession()}>Sign in</button>
        </div>
      )}
      <SetAside workspace={workspace} />
    </div>
  );
}
