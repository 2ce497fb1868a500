// oxlint-disable-next-line import/no-default-export -- Next.js reads the default export
export { default } from "../next.config.js";
