/**
 * Header fields as DKIM and ARC sign them: which ones, and in what form (RFC 6376 §3.4.2 `relaxed`, §5.4).
 *
 * A field is named once more than it is there, so that nobody can add one in front of it that readers see instead (§8.15).
 */
import type { Header, HeaderField } from '#domain/formats/mime/header.ts';

/** Also when they are missing. */
const OVERSIGNED = ['From', 'Reply-To', 'Subject', 'Date', 'To', 'Cc', 'Message-ID'];
/** Relays add them to mails that lack them. */
const OVERSIGNED_IF_PRESENT = [
  'Sender',
  'MIME-Version',
  'Content-Type',
  'Content-Transfer-Encoding',
  'Content-Disposition',
  'In-Reply-To',
  'References',
  'Auto-Submitted',
  'Autocrypt',
  'TLS-Report-Domain',
  'TLS-Report-Submitter',
];
/** Lists add their own. */
const SIGNED_IF_PRESENT = ['List-Id', 'List-Unsubscribe', 'List-Unsubscribe-Post', 'List-Post', 'List-Help'];

const LINE_MAX = 76;

export interface SignedFields {
  /** For `h=`: names with colons, folded. */
  readonly names: string;
  /** All of them, each with its line end. Latin-1, as octets. */
  readonly text: string;
}

export function signedFields({ fields }: Header, also: readonly string[] = []): SignedFields {
  const left = new Map<string, HeaderField[]>();
  for (const field of fields) {
    const same = left.get(field.key);
    if (same) same.push(field);
    else left.set(field.key, [field]);
  }
  const names: string[] = [];
  let text = '';
  const sign = (name: string, more: number): void => {
    const all = left.get(name.toLowerCase()) ?? [];
    for (let count = all.length + more; count > 0; count -= 1) names.push(name);
    for (const field of all.toReversed()) text += `${relaxedField(field.raw)}\r\n`; // From the bottom up (§5.4.2).
  };
  for (const name of OVERSIGNED) sign(name, 1);
  for (const name of OVERSIGNED_IF_PRESENT) if (left.has(name.toLowerCase())) sign(name, 1);
  for (const name of [...SIGNED_IF_PRESENT, ...also]) sign(name, 0);
  return { names: folded(names), text };
}

/** Without a line end. */
export function relaxedField(raw: Uint8Array): string {
  const text = Buffer.from(raw.buffer, raw.byteOffset, raw.length).toString('latin1');
  const colon = text.indexOf(':');
  const name = text.slice(0, colon).trimEnd().toLowerCase();
  const value = text
    .slice(colon + 1)
    .replace(/\r?\n/g, '')
    .replace(/[ \t]+/g, ' ');
  return `${name}:${value.replace(/^ | $/g, '')}`;
}

function folded(names: readonly string[]): string {
  let out = '';
  let line = 0;
  for (const [index, name] of names.entries()) {
    const part = index === 0 ? name : `:${name}`;
    if (line + part.length > LINE_MAX) {
      out += '\r\n\t';
      line = 0;
    }
    out += part;
    line += part.length;
  }
  return out;
}

/** A field whose last tag is the signature, yet empty. */
export const unsignedField = (text: string): string => relaxedField(Buffer.from(text, 'latin1'));

/** The same with the signature in it. */
export const withSignature = (field: string, signature: string): string =>
  `${field}${(signature.match(/.{1,72}/g) ?? []).join('\r\n\t')}\r\n`;
