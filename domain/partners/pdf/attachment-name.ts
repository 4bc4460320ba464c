/**
 * Makes the names of a PDF's attachments unique and safe to save on any system.
 *
 * Path syntax (slashes, colons, `..`), bidirectional controls that could hide the extension, and non-characters are
 * replaced or removed. Everything else is kept, in any script.
 */
import { Buffer } from 'node:buffer';

/** File systems allow 255 bytes, and a PDF reader may add a folder and a number. */
const NAME_BYTES_MAX = 180;
/** A longer suffix is not treated as an extension. */
const EXTENSION_CHARS_MAX = 12;
const CONTROLS = /[\u0000-\u001f\u007f-\u009f\u2028\u2029\ufffe\uffff]|\p{Cs}/gu;
/** Bidirectional controls make `gpj.exe` look like `exe.jpg`; the other characters are invisible. */
const HIDDEN = /[\u00ad\u061c\u200b-\u200f\u202a-\u202e\u2060-\u206f\ufeff\u{e0000}-\u{e0fff}]/gu;
/** Characters that Windows forbids in a name, and Unicode lookalikes of the slash and the backslash. */
const PATH_CHARACTERS = /[/\\:*?"<>|\u2044\u2215\u29f8\ufe68\uff0f\uff3c]/g;
/** Windows treats these names as devices, with any extension. */
const DEVICES = /^(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$)/i;

/** Returns `fallback` if nothing is left of the name. */
export function sanitizeAttachmentName(name: string, fallback: string): string {
  const clean = name
    .toWellFormed()
    .replace(CONTROLS, '')
    .replace(HIDDEN, '')
    .replace(PATH_CHARACTERS, '_')
    .replace(/\s+/g, ' ')
    .replace(/^[. ]+|(?<![. ])[. ]+$/g, '');
  if (/^_*$/.test(clean)) return fallback;
  return truncate(DEVICES.test(clean) ? `_${clean}` : clean);
}

/** Renames a second `a.pdf` to `a (2).pdf`. Ignores case, as some file systems do. */
export const deduplicateNames = (names: readonly string[]): string[] => names.map(createNameDeduplicator());

/** Like `deduplicateNames`, for names that arrive one at a time. */
export function createNameDeduplicator(): (name: string) => string {
  const usedNames = new Set<string>();
  const counts = new Map<string, number>();
  return (name) => {
    const key = comparisonKey(name);
    let count = counts.get(key) ?? 1;
    let candidate = name;
    while (usedNames.has(comparisonKey(candidate))) {
      count += 1;
      const { stem, extension } = splitExtension(name);
      candidate = `${stem} (${count})${extension}`;
    }
    counts.set(key, count);
    usedNames.add(comparisonKey(candidate));
    return candidate;
  };
}

const comparisonKey = (name: string): string => name.normalize('NFC').toLowerCase();

function splitExtension(name: string): { stem: string; extension: string } {
  const dot = name.lastIndexOf('.');
  const hasExtension = dot > 0 && name.length - dot <= EXTENSION_CHARS_MAX;
  return hasExtension
    ? { stem: name.slice(0, dot), extension: name.slice(dot) }
    : { stem: name, extension: '' };
}

function truncate(name: string): string {
  const { stem, extension } = splitExtension(name);
  let bytesLeft = NAME_BYTES_MAX - Buffer.byteLength(extension);
  if (Buffer.byteLength(stem) <= bytesLeft) return name;
  let truncated = '';
  for (const character of stem) {
    bytesLeft -= Buffer.byteLength(character);
    if (bytesLeft < 0) break;
    truncated += character;
  }
  return `${truncated.trimEnd()}${extension}`;
}
