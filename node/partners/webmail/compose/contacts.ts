/** Whom a partner can write to: people of the organisation who have written to her, by name. Pure. */
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';

export interface Contact {
  readonly address: string;
  /** Empty: only the address is known. */
  readonly name: string;
}

const PEOPLE_MAX = 100;

export const isOfDomains = (address: string, domains: readonly string[]): boolean =>
  domains.includes(address.slice(address.lastIndexOf('@') + 1).toLowerCase());

/** Each once, who wrote last comes first. `headers`: newest first. */
export function knownContacts(headers: Iterable<MessageHeader>, domains: readonly string[]): Contact[] {
  const people = new Map<string, Contact>();
  for (const { from, writer } of headers) {
    const key = writer.toLowerCase();
    if (people.size >= PEOPLE_MAX) break;
    if (!isOfDomains(writer, domains)) continue;
    if (people.get(key)?.name) continue;
    people.set(key, { address: writer, name: nameIn(from, writer) });
  }
  return [...people.values()];
}

/** Who gets the answer to a letter: whom its Reply-To names (RFC 5322 §3.6.2) of the organisation, else its writer. */
export function replyRecipients(
  { writer }: Pick<MessageHeader, 'writer'>,
  replyTo: readonly string[],
  domains: readonly string[],
): readonly string[] {
  const named = replyTo.filter((address) => isOfDomains(address, domains)).slice(0, PEOPLE_MAX);
  return named.length > 0 ? named : [writer];
}

/** Everybody of the organisation whom a letter went to, but its writer and its reader. */
export function otherRecipients(
  { to, cc, writer }: MessageHeader,
  own: { readonly address: string; readonly domains: readonly string[] },
): string[] {
  const left = [writer, own.address].map((one) => one.toLowerCase());
  const found = new Map<string, string>();
  for (const [address] of `${to}, ${cc}`.matchAll(/[^\s<>,"]+@[^\s<>,"]+/g)) {
    const key = address.toLowerCase();
    if (!left.includes(key) && isOfDomains(address, own.domains) && !found.has(key)) found.set(key, address);
  }
  return [...found.values()].slice(0, PEOPLE_MAX);
}

/** A letter may be from somebody else than its writer says. */
function nameIn(from: string, writer: string): string {
  const at = from.toLowerCase().lastIndexOf(`<${writer.toLowerCase()}>`);
  return at === -1 || from.includes('>,') ? '' : from.slice(0, at).trim();
}
