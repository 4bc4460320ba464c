/**
 * Selects and canonicalises the header fields that DKIM and ARC sign (RFC 6376 §3.4.2 `relaxed`, §5.4).
 *
 * An oversigned field is listed once more than it occurs, so that an attacker cannot prepend another instance (§8.15).
 */
import type { Header } from '#domain/formats/mime/header.ts';
import { latin1Text } from '#domain/formats/mime/text.ts';

/** Oversigned even when absent. */
const OVERSIGNED = ['From', 'Reply-To', 'Subject', 'Date', 'To', 'Cc', 'Message-ID'];
/** Relays may add these to messages that lack them. */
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
/** Mailing lists add their own instances of these. */
const SIGNED_IF_PRESENT = ['List-Id', 'List-Unsubscribe', 'List-Unsubscribe-Post', 'List-Post', 'List-Help'];

const LINE_MAX = 76;

export interface SignedFields {
  /** The value of `h=`: colon-separated names, folded. */
  readonly names: string;
  /** The canonicalised fields, each with its line ending, as Latin-1 (one character per byte). */
  readonly text: string;
}

export function selectSignedFields({ fields }: Header, extraNames: readonly string[] = []): SignedFields {
  const byName = Map.groupBy(fields, ({ key }) => key);
  const names: string[] = [];
  let text = '';
  const sign = (name: string, oversignCount: number): void => {
    const instances = byName.get(name.toLowerCase()) ?? [];
    for (let count = instances.length + oversignCount; count > 0; count -= 1) names.push(name);
    for (const field of instances.toReversed()) text += `${relaxedField(field.raw)}\r\n`; // Bottom up (§5.4.2).
  };
  for (const name of OVERSIGNED) sign(name, 1);
  for (const name of OVERSIGNED_IF_PRESENT) if (byName.has(name.toLowerCase())) sign(name, 1);
  for (const name of [...SIGNED_IF_PRESENT, ...extraNames]) sign(name, 0);
  return { names: foldNames(names), text };
}

/** The result has no line ending. */
export function relaxedField(raw: Uint8Array): string {
  const text = latin1Text(raw);
  const colon = text.indexOf(':');
  const name = text.slice(0, colon).trimEnd().toLowerCase();
  const value = text
    .slice(colon + 1)
    .replace(/\r?\n/g, '')
    .replace(/[ \t]+/g, ' ');
  return `${name}:${value.replace(/^ | $/g, '')}`;
}

function foldNames(names: readonly string[]): string {
  let out = '';
  let lineLength = 0;
  for (const [index, name] of names.entries()) {
    const part = index === 0 ? name : `:${name}`;
    if (lineLength + part.length > LINE_MAX) {
      out += '\r\n\t';
      lineLength = 0;
    }
    out += part;
    lineLength += part.length;
  }
  return out;
}

/** Canonicalises a signature field whose final `b=` tag is still empty. */
export const unsignedField = (text: string): string => relaxedField(Buffer.from(text, 'latin1'));

/** Appends the folded signature to such a field. */
export const withSignature = (field: string, signature: string): string =>
  `${field}${(signature.match(/.{1,72}/g) ?? []).join('\r\n\t')}\r\n`;
