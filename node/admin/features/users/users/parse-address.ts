/** One address or domain as it is typed or pasted into a field of the page. */
import { canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';
import { writtenAddresses } from '#domain/formats/address/written-addresses.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';

/** Several are left as they are, and refused. */
function onlyOne(text: string): string {
  const [only, another] = writtenAddresses(text);
  return only === undefined || another !== undefined ? text : only;
}

/** As it is typed or pasted: `Jo Doe <jo@example.org>`, with spaces around it. */
export function addressOf(text: string): string {
  const parsed = parseMailbox(onlyOne(text));
  if (!parsed.ok) throw new AdminRefusal('malformed', `${text} is not an email address.`);
  return parsed.address.text;
}

/** `@Example.org` is a domain, too. */
export function domainOf(text: string): string {
  const domain = canonicalDomain(onlyOne(text).replace(/^@/, ''));
  if (domain === null) throw new AdminRefusal('malformed', `${text} is not a domain name.`);
  return domain;
}
