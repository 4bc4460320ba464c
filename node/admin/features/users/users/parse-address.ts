/** Parses one address or domain as typed or pasted into the admin UI. */
import { canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';
import { splitAddressInput } from '#domain/formats/address/address-input.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';

/** Text with several addresses is returned unchanged, and is then rejected. */
function extractSingleAddress(text: string): string {
  const [first, second] = splitAddressInput(text);
  return first === undefined || second !== undefined ? text : first;
}

/** Accepts forms such as `Jo Doe <jo@example.org>`, and surrounding spaces. */
export function parseAddressInput(text: string): string {
  const parsed = parseMailbox(extractSingleAddress(text));
  if (!parsed.ok) throw new AdminRefusal('malformed', 'input.invalidAddress', { value: text });
  return parsed.address.text;
}

/** Also accepts `@Example.org`. */
export function parseDomainInput(text: string): string {
  const domain = canonicalDomain(extractSingleAddress(text).replace(/^@/, ''));
  if (domain === null) throw new AdminRefusal('malformed', 'input.invalidDomain', { value: text });
  return domain;
}
