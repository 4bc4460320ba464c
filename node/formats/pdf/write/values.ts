/**
 * PDF values and their serialisation (ISO 32000-2 §7.3).
 *
 * A JavaScript string is always a text string. Names and references have their own types, so text from a message can
 * never become something that a PDF reader acts on.
 */
import { Buffer } from 'node:buffer';

export type PdfValue =
  | number
  | boolean
  | null
  | string
  | Uint8Array
  | PdfName
  | PdfNumeral
  | PdfRef
  | readonly PdfValue[]
  | PdfDictionary;

/** Keys are names. Undefined entries are omitted. */
export interface PdfDictionary {
  readonly [key: string]: PdfValue | undefined;
}

export class PdfName {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** A number exactly as another program wrote it, since font matrices need more than two decimals. */
export class PdfNumeral {
  readonly digits: string;
  constructor(digits: string) {
    if (!/^[+-]?(?:\d+\.?\d*|\.\d+)$/.test(digits)) throw new RangeError('not a valid PDF number');
    this.digits = digits;
  }
}

/** An indirect object; the generation is always 0. */
export class PdfRef {
  readonly number: number;
  constructor(number: number) {
    this.number = number;
  }
}

export const name = (text: string): PdfName => new PdfName(text);

/** Serialises a value as a Latin-1 string. */
export function serialise(value: PdfValue): string {
  if (value === null) return 'null';
  if (typeof value === 'number') return formatNumber(value);
  if (typeof value === 'boolean') return String(value);
  if (typeof value === 'string') return formatText(value);
  if (value instanceof PdfName) return formatName(value.text);
  if (value instanceof PdfNumeral) return value.digits;
  if (value instanceof PdfRef) return `${value.number} 0 R`;
  if (value instanceof Uint8Array) return `<${Buffer.from(value).toString('hex')}>`;
  if (isList(value)) return `[${value.map(serialise).join(' ')}]`;
  let out = '<<';
  for (const [key, entry] of Object.entries(value)) {
    if (entry !== undefined) out += `${formatName(key)} ${serialise(entry)}`;
  }
  return `${out}>>`;
}

const isList = (value: PdfValue): value is readonly PdfValue[] => Array.isArray(value);

/** A hundredth of a point is finer than any printer; exponents are not allowed. */
export function formatNumber(value: number): string {
  if (Number.isInteger(value)) return String(value);
  if (!Number.isFinite(value)) throw new RangeError('a PDF number must be finite');
  const hundredths = Math.round(value * 100);
  const integerPart = Math.trunc(hundredths / 100);
  const rest = Math.abs(hundredths % 100);
  if (rest === 0) return String(integerPart);
  const sign = hundredths < 0 && integerPart === 0 ? '-' : '';
  return `${sign}${integerPart}.${rest < 10 ? '0' : ''}${rest}`;
}

/** §7.9.2.2: ASCII is written literally, and everything else as UTF-16. */
function formatText(text: string): string {
  if (/^[\x20-\x7e]*$/.test(text)) return `(${text.replace(/[\\()]/g, '\\$&')})`;
  return `<feff${Buffer.from(text.toWellFormed(), 'utf16le').swap16().toString('hex')}>`;
}

/** §7.3.5: irregular characters are hex-escaped. */
function formatName(text: string): string {
  if (/^\w*$/.test(text)) return `/${text}`;
  const octets = Buffer.from(text, 'utf8').toString('latin1');
  return `/${octets.replace(/[^\w.+*:@$!?=;,&|~^'"-]/g, (c) => `#${c.charCodeAt(0).toString(16).padStart(2, '0')}`)}`;
}
