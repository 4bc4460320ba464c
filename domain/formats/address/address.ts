/**
 * The strict email address parser, shared by policy, cryptography and envelope handling.
 *
 * It accepts RFC 5321 §4.1.2 `Mailbox`, with RFC 6531 for non-ASCII local parts and domains. Anything that two programs
 * could read differently is rejected with a reason code: obsolete routes, comments, several @ signs, percent and bang
 * routing, control characters, encoded words, trailing dots and numeric-looking domains. In the canonical form, the
 * local part is kept as written (quoted only where necessary) and the domain is in lower-case A-labels.
 */
import { domainToASCII, domainToUnicode } from 'node:url';

export type AddressRefusal =
  | 'empty'
  | 'too-long'
  | 'control-character' // NUL, CR, LF or any other
  | 'odd-character' // not UTF-8, not NFC, or invisible
  | 'route' // `@a,@b:c@d`, `a%b@c`, `a!b@c`
  | 'comment'
  | 'several-at'
  | 'no-at'
  | 'encoded-word'
  | 'local-part-syntax'
  | 'domain-syntax'
  | 'list-syntax'; // the header field is malformed, not the address

export interface Address {
  /** Canonical `local@domain`. */
  readonly text: string;
  /** The local part as it appears in `text`, including any necessary quotes. */
  readonly local: string;
  readonly domain: string;
}

type AddressResult =
  { readonly ok: true; readonly address: Address } | { readonly ok: false; readonly reason: AddressRefusal };

/**
 * RFC 5321 §4.5.3.1.3 limits a path to 256 octets including its angle brackets. The 64-octet limit on local parts is
 * not enforced, because bounce addresses exceed it.
 */
const ADDRESS_OCTETS_MAX = 254;
const DOMAIN_OCTETS_MAX = 253; // RFC 1035 §2.3.4

const refuse = (reason: AddressRefusal): AddressResult => ({ ok: false, reason });

/** RFC 5322 §3.2.3 `dot-atom-text` without `%` and `!` (old routing), and RFC 6532 characters. */
const DOT_ATOM = /^[\w#$&'*+\-/=?^`{|}~\u0080-\u{10ffff}]+(?:\.[\w#$&'*+\-/=?^`{|}~\u0080-\u{10ffff}]+)*$/u;

/** Parses a bare address, with no angle brackets or surrounding white space. */
export function parseMailbox(text: string): AddressResult {
  if (text === '') return refuse('empty');
  if (text.length > ADDRESS_OCTETS_MAX || utf8Length(text) > ADDRESS_OCTETS_MAX) return refuse('too-long');
  if (/[\u0000-\u001f\u007f-\u009f]/.test(text)) return refuse('control-character');
  if (/[^\x20-\x7e]/.test(text) && hasUnsafeCharacters(text)) return refuse('odd-character');
  if (text.startsWith('@')) return refuse('route');

  const quoted = text.startsWith('"') ? readQuoted(text) : null;
  if (text.startsWith('"') && quoted === null) return refuse('local-part-syntax');
  const at = quoted === null ? text.indexOf('@') : quoted.end;
  if (text.includes('(') || text.includes(')')) return refuse('comment');
  if (at === -1 || text[at] !== '@') return refuse(text.includes('@') ? 'local-part-syntax' : 'no-at');
  const domainText = text.slice(at + 1);
  if (domainText.includes('@')) return refuse('several-at');
  const localText = quoted === null ? text.slice(0, at) : quoted.content;
  const local = canonicalLocal(localText, { wasQuoted: quoted !== null });
  if (typeof local !== 'string') return local;
  const domain = canonicalDomain(domainText);
  if (domain === null) return refuse('domain-syntax');
  const canonical = `${local}@${domain}`;
  // A U-label grows when it becomes an A-label.
  if (utf8Length(canonical) > ADDRESS_OCTETS_MAX) return refuse('too-long');
  return { ok: true, address: { text: canonical, local, domain } };
}

/**
 * The comparison key of a canonical address: ASCII letters in lower case, everything else unchanged. RFC 5321 §2.4 lets
 * a host treat local parts as case-sensitive, but in practice no two users differ only by case.
 */
export function addressKey(canonical: string): string {
  return canonical.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

/** The text after the last `@`, in its original case. Text without an `@` is returned whole. */
export const getDomain = (address: string): string => address.slice(address.lastIndexOf('@') + 1);

/** Returns a domain name in lower-case A-labels, or a canonical address literal. Null if the text is neither. */
export function canonicalDomain(text: string): string | null {
  if (text.startsWith('[')) return canonicalLiteral(text);
  let ascii = text.toLowerCase();
  if (/[^\x00-\x7f]/.test(text)) {
    // UTS 46 maps many characters (full-width, zero-width, `。`), so only input already in mapped form is unambiguous.
    ascii = domainToASCII(text);
    if (ascii === '' || domainToUnicode(ascii) !== text.toLowerCase()) return null;
  }
  if (ascii.length > DOMAIN_OCTETS_MAX) return null;
  const labels = ascii.split('.');
  if (!labels.every((label) => /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/.test(label))) return null;
  // Some programs read `127.1` and `0x7f.1` as IPv4 addresses. No top-level domain is numeric (RFC 3696 §2).
  return /^(?:\d+|0x[0-9a-f]*)$/.test(labels.at(-1)!) ? null : ascii;
}

/** RFC 5321 §4.1.3 */
function canonicalLiteral(text: string): string | null {
  const v4 = /^\[(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})\]$/.exec(text);
  if (v4 !== null) {
    return v4.slice(1).every((n) => String(Number(n)) === n && Number(n) < 256) ? text : null;
  }
  const v6 = /^\[ipv6:([0-9a-f:.]{2,45})\]$/i.exec(text);
  if (v6 === null) return null;
  const canonical = domainToASCII(`[${v6[1]}]`);
  return canonical === '' ? null : `[IPv6:${canonical.slice(1, -1)}]`;
}

function canonicalLocal(content: string, { wasQuoted }: { wasQuoted: boolean }): string | AddressResult {
  if (/=\?[^?]*\?[bq]\?/i.test(content)) return refuse('encoded-word');
  if (content.includes('@')) return refuse('several-at');
  if (/[%!]/.test(content)) return refuse('route');
  if (DOT_ATOM.test(content)) return content;
  // `<`, `>`, `,` and `;` are legal inside quotes, but are a classic source of parser differentials.
  if (!wasQuoted || content === '' || /[<>,;:]/.test(content)) return refuse('local-part-syntax');
  return `"${content.replace(/["\\]/g, '\\$&')}"`;
}

/** Reads an RFC 5321 §4.1.2 `Quoted-string` at position 0. `end` is the position after the closing quote. */
function readQuoted(text: string): { content: string; end: number } | null {
  let content = '';
  for (let i = 1; i < text.length; i += 1) {
    if (text[i] === '"') return { content, end: i + 1 };
    if (text[i] === '\\') {
      i += 1;
      if (i === text.length) return null;
    }
    content += text[i];
  }
  return null;
}

/** Detects replacement characters, non-NFC text (RFC 6532 §3.1), and invisible, unassigned or non-ASCII space characters. */
function hasUnsafeCharacters(text: string): boolean {
  return (
    /[\ufffd\p{C}\p{Zl}\p{Zp}]|(?! )\p{Zs}|\p{Default_Ignorable_Code_Point}/u.test(text) ||
    text !== text.normalize('NFC')
  );
}

/** Counts without encoding. Each half of a surrogate pair stands for two of its four octets. */
function utf8Length(text: string): number {
  let octets = text.length;
  for (let i = 0; i < text.length; i += 1) {
    const unit = text.charCodeAt(i);
    if (unit >= 0x80) octets += unit >= 0x800 && (unit < 0xd800 || unit > 0xdfff) ? 2 : 1;
  }
  return octets;
}

interface Addressed {
  readonly address: string;
}

const LINEAR_SEARCH_MAX = 16; // Up to this length, a linear search is cheaper than a map.
const indexCache = new WeakMap<readonly Addressed[], ReadonlyMap<string, Addressed>>();

/**
 * Returns the first entry with exactly this address. Stages call this once per recipient, so a long list is indexed on
 * first use and must not change afterwards.
 */
export function findByAddress<Item extends Addressed>(
  list: readonly Item[],
  address: string,
): Item | undefined {
  if (list.length <= LINEAR_SEARCH_MAX) return list.find((item) => item.address === address);
  let index = indexCache.get(list);
  if (!index) {
    index = new Map(list.toReversed().map((item) => [item.address, item]));
    indexCache.set(list, index);
  }
  return index.get(address) as Item | undefined;
}

/** A loose check for deciders, whose callers have already parsed the address. It keeps unparsed input out of the event log. */
export const looksLikeAddress = (text: string): boolean => /^[^\s@]+@[^\s@]+$|^".*"@[^\s@]+$/.test(text);
