// The server answers this URL with the module itself. The file leads tools that follow imports there.
export { applyChanges } from "../dist/http-client/apply-changes.js";
