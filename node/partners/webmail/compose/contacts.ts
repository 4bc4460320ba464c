/**
 * The contacts that a partner can write to: the organisation's users who have written to them. Pure. A header's `writer`
 * is the sender's address.
 */
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';

export interface Contact {
  readonly address: string;
  /** Empty if only the address is known. */
  readonly name: string;
}

const CONTACTS_MAX = 100;

export const isOfDomains = (address: string, domains: readonly string[]): boolean =>
  domains.includes(address.slice(address.lastIndexOf('@') + 1).toLowerCase());

/** Without duplicates, most recent sender first. `headers` must be newest first. */
export function knownContacts(headers: Iterable<MessageHeader>, domains: readonly string[]): Contact[] {
  const contacts = new Map<string, Contact>();
  for (const { from, writer } of headers) {
    const key = writer.toLowerCase();
    if (contacts.size >= CONTACTS_MAX) break;
    if (!isOfDomains(writer, domains)) continue;
    if (contacts.get(key)?.name) continue;
    contacts.set(key, { address: writer, name: nameIn(from, writer) });
  }
  return [...contacts.values()];
}

/** The recipients of a reply: the Reply-To addresses (RFC 5322 §3.6.2) within the organisation, or else the sender. */
export function replyRecipients(
  { writer }: Pick<MessageHeader, 'writer'>,
  replyTo: readonly string[],
  domains: readonly string[],
): readonly string[] {
  const internalAddresses = replyTo.filter((address) => isOfDomains(address, domains)).slice(0, CONTACTS_MAX);
  return internalAddresses.length > 0 ? internalAddresses : [writer];
}

/** All of a message's recipients in the organisation, except its sender and the partner. */
export function otherRecipients(
  { to, cc, writer }: MessageHeader,
  partner: { readonly address: string; readonly domains: readonly string[] },
): string[] {
  const excluded = [writer, partner.address].map((one) => one.toLowerCase());
  const found = new Map<string, string>();
  for (const [address] of `${to}, ${cc}`.matchAll(/[^\s<>,"]+@[^\s<>,"]+/g)) {
    const key = address.toLowerCase();
    if (!excluded.includes(key) && isOfDomains(address, partner.domains) && !found.has(key))
      found.set(key, address);
  }
  return [...found.values()].slice(0, CONTACTS_MAX);
}

/** The From field may name someone other than the sender. */
function nameIn(from: string, writer: string): string {
  const at = from.toLowerCase().lastIndexOf(`<${writer.toLowerCase()}>`);
  return at === -1 || from.includes('>,') ? '' : from.slice(0, at).trim();
}
