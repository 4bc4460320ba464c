/** Parses cleartext signatures (RFC 9580 §7) and extracts the signed text. */
import { readArmour } from './armour.ts';
import { OpenPgpError } from './openpgp-error.ts';

/** Trailing white space is not signed (§7.2). */
export const signedLines = (lines: readonly string[]): string[] => lines.map(trimTrailingBlanks);

/** A loop, because the equivalent regular expression takes quadratic time on a long run of blanks inside a line. */
function trimTrailingBlanks(line: string): string {
  let end = line.length;
  while (end > 0 && ' \t\r'.includes(line[end - 1] as string)) end -= 1;
  return line.slice(0, end);
}

/** RFC 9580 §7: `Hash` is the only header; lines are dash-escaped; white space at their ends is not signed. */
export function readCleartext(block: string): { signedText: string; signature: Buffer } | null {
  const lines = block.split(/\r?\n/);
  let index = 1;
  while (/^Hash:[A-Z0-9,\t -]+$/.test(lines[index]?.trimEnd() ?? '')) index += 1;
  if (lines[index]?.trim() !== '') return null; // Any other header could show the reader unsigned text.
  const signatureIndex = lines.findIndex((line) => line.trimEnd() === '-----BEGIN PGP SIGNATURE-----');
  if (signatureIndex <= index) return null;
  const body = lines.slice(index + 1, signatureIndex);
  if (body.some((line) => line.startsWith('-') && !line.startsWith('- '))) return null;
  const signedText = signedLines(body.map((line) => line.replace(/^- /, ''))).join('\r\n');
  try {
    const [armoured] = readArmour(Buffer.from(lines.slice(signatureIndex).join('\r\n'), 'latin1'));
    return armoured ? { signedText, signature: armoured.binary } : null;
  } catch (error) {
    if (error instanceof OpenPgpError) return null;
    throw error;
  }
}
