/** The address in a user id, by the strict parser. Whether the key binds it is another question (user-ids.ts). */
import { parseMailbox } from '#domain/formats/address/address.ts';

/** `Name (comment) <local@domain>`, with a note behind it or none, or a bare address; anything else binds no address. */
export function addressOfUserId(userId: string): string | null {
  const angle = /^[^<>]*<([^<>]+)>[^<>]*$/.exec(userId);
  const parsed = parseMailbox(angle ? (angle[1] as string) : userId.trim());
  return parsed.ok ? parsed.address.text : null;
}
