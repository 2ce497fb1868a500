import { hashText } from "@coppice/storage";

/** How a server names an account to a client. It is hashed, since the client stores it and an id need not be well-formed text. */
export function accountHash(id: string): string {
  return hashText(id)
    .map((word) => word.toString(36))
    .join(".");
}
