/**
 * The contacts that a partner can write to: the organisation's users who have written to them. Pure. A header's `writer`
 * is the sender's address.
 */
import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import {
  type DisplayedAddress,
  findDisplayName,
  parseDisplayedAddresses,
} from '#domain/formats/address/displayed-addresses.ts';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';

export type Contact = DisplayedAddress;

const CONTACTS_MAX = 100;

export const isInDomains = (address: string, domains: readonly string[]): boolean =>
  domains.includes(getDomain(address).toLowerCase());

/** Without duplicates, most recent sender first. `headers` must be newest first. */
export function knownContacts(headers: Iterable<MessageHeader>, domains: readonly string[]): Contact[] {
  const contacts = new Map<string, Contact>();
  for (const { from, writer } of headers) {
    const key = writer.toLowerCase();
    if (contacts.size >= CONTACTS_MAX) break;
    if (!isInDomains(writer, domains)) continue;
    if (contacts.get(key)?.name) continue;
    contacts.set(key, { address: writer, name: findDisplayName([from], writer) });
  }
  return [...contacts.values()];
}

/** The recipients of a reply: the Reply-To addresses (RFC 5322 §3.6.2) within the organisation, or else the sender. */
export function replyRecipients(
  { writer }: Pick<MessageHeader, 'writer'>,
  replyTo: readonly string[],
  domains: readonly string[],
): readonly string[] {
  const internalAddresses = replyTo.filter((address) => isInDomains(address, domains)).slice(0, CONTACTS_MAX);
  return internalAddresses.length > 0 ? internalAddresses : [writer];
}

interface Partner {
  readonly address: string;
  readonly domains: readonly string[];
}

/** A message's recipients, each once, except its sender and the partner. */
export function coRecipients({ to, cc, writer }: MessageHeader, partner: string): Contact[] {
  const seen = new Set([writer, partner].map(addressKey));
  return [to, cc].flatMap(parseDisplayedAddresses).filter(({ address }) => {
    const isNew = !seen.has(addressKey(address));
    seen.add(addressKey(address));
    return isNew;
  });
}

/** The co-recipients in the organisation. */
export const internalCoRecipients = (header: MessageHeader, partner: Partner): string[] =>
  coRecipients(header, partner.address)
    .map(({ address }) => address)
    .filter((address) => isInDomains(address, partner.domains))
    .slice(0, CONTACTS_MAX);

/** The addresses outside the organisation to which a mail client would send this reply. Webmail cannot. */
export function unreachableRecipients(
  kind: 'answer' | 'all',
  { header, replyTo }: { readonly header: MessageHeader; readonly replyTo: readonly string[] },
  partner: Partner,
): Contact[] {
  const others = kind === 'all' ? coRecipients(header, partner.address) : [];
  const listed = [partner, ...others].map(({ address }) => addressKey(address));
  const requested = replyTo.slice(0, CONTACTS_MAX).filter((address) => !listed.includes(addressKey(address)));
  return [...requested.map((address) => ({ address, name: '' })), ...others].filter(
    ({ address }) => !isInDomains(address, partner.domains),
  );
}

/** The partner's name and address as the organisation's messages spell them, rather than as typed at sign-in. */
export function findAuthorContact(headers: readonly MessageHeader[], enteredAddress: string): Contact {
  const key = addressKey(enteredAddress);
  const spellings = headers
    .flatMap(({ to, cc }) => [to, cc].flatMap(parseDisplayedAddresses))
    .filter(({ address }) => addressKey(address) === key);
  return spellings.find(({ name }) => name !== '') ?? spellings[0] ?? { address: key, name: '' };
}
