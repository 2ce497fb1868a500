// The session's cookie only reads. So the history needs an admin token, which stays in this page's memory and in no storage.
import { h } from "./dom.js";

let token;

export function isAdmin() {
  return token !== undefined;
}

export function forgetAdmin() {
  token = undefined;
}

/** The JSON of a response; a POST if there is a body. A token that the node refuses is forgotten. */
export async function askAsAdmin(path, body) {
  const headers = { authorization: `Bearer ${token}`, ...(body && { "content-type": "application/json" }) };
  const response = await fetch(path, { headers, ...(body && { method: "POST", body: JSON.stringify(body) }) });
  if (response.status === 401 || response.status === 403) forgetAdmin();
  const answer = await response.json();
  if (!response.ok) throw new Error(answer.detail ?? response.statusText);
  return answer;
}

/** Calls `done` when a token was entered. The next request tests it. */
export function adminForm(done) {
  const input = h("input", {
    id: "admin-token",
    type: "password",
    autocomplete: "off",
    required: true,
    pattern: "\\s*[!-~]+\\s*",
  });
  const onsubmit = (event) => {
    event.preventDefault();
    token = input.value.trim();
    input.value = "";
    done();
  };
  return h(
    "form",
    { class: "unlock", onsubmit },
    h(
      "p",
      { class: "hint" },
      "Listing and undoing changes needs an admin token. This page forgets it when you reload or sign out.",
    ),
    h("label", { for: "admin-token" }, "Admin token"),
    input,
    h("button", { type: "submit" }, "Show changes"),
  );
}
