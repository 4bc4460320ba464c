/** Interprets what a scanner reports. Its text is untrusted. */
import type { ScanVerdict } from './port.ts';

const TEXT_CHARS_MAX = 120;

export const toPrintable = (text: string): string =>
  text
    .replace(/[^\x20-\x7e]+/g, ' ')
    .trim()
    .slice(0, TEXT_CHARS_MAX);

/** ClamAV reports what it could not read under the name of a virus, also through c-icap and rspamd. */
export function classifyFinding(name: string): ScanVerdict {
  if (name.startsWith('Heuristics.Encrypted.')) return { kind: 'unscannable', cause: 'encrypted' };
  // Some versions of clamd lose the name of that finding.
  if (name.startsWith('Heuristics.Limits.Exceeded') || name === '(null)')
    return { kind: 'unscannable', cause: 'too-large' };
  return { kind: 'infected', virus: toPrintable(name) || 'unnamed' };
}
