/** Extracts the address from a user id with the strict parser. user-ids.ts checks whether the key binds it. */
import { parseMailbox } from '#domain/formats/address/address.ts';

/** Accepts `Name (comment) <local@domain>` with an optional trailing note, or a bare address. */
export function parseUserIdAddress(userId: string): string | null {
  const angle = /^[^<>]*<([^<>]+)>[^<>]*$/.exec(userId);
  const parsed = parseMailbox(angle ? (angle[1] as string) : userId.trim());
  return parsed.ok ? parsed.address.text : null;
}
