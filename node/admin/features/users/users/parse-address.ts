/** Parses one address or domain as typed or pasted into the admin UI. */
import { canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';
import { writtenAddresses } from '#domain/formats/address/written-addresses.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';

/** Text with several addresses is returned unchanged, and is then rejected. */
function onlyOne(text: string): string {
  const [only, another] = writtenAddresses(text);
  return only === undefined || another !== undefined ? text : only;
}

/** Accepts forms such as `Jo Doe <jo@example.org>`, and surrounding spaces. */
export function addressOf(text: string): string {
  const parsed = parseMailbox(onlyOne(text));
  if (!parsed.ok) throw new AdminRefusal('malformed', 'input.invalidAddress', { value: text });
  return parsed.address.text;
}

/** Also accepts `@Example.org`. */
export function domainOf(text: string): string {
  const domain = canonicalDomain(onlyOne(text).replace(/^@/, ''));
  if (domain === null) throw new AdminRefusal('malformed', 'input.invalidDomain', { value: text });
  return domain;
}
