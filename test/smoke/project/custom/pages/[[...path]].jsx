// A route for every path: Next.js closes the WebSockets of paths that have one.
// oxlint-disable-next-line import/no-default-export -- Next.js reads the default export
export default function Page() {
  return <p>Hello</p>;
}
