/**
 * Formats values as PowerShell literals. A string is always read as a string, whatever it contains.
 *
 * The output is printable ASCII only. Windows PowerShell 5.1 reads a file without a byte order mark in the machine's
 * legacy code page, where the bytes of some letters are curly quotes, and PowerShell treats curly quotes as straight
 * ones.
 * See: about_Quoting_Rules, about_Character_Encoding.
 */

export type PowerShellValue = string | number | boolean | null | readonly string[];

export function powerShellValue(value: PowerShellValue): string {
  if (value === null) return '$null';
  if (typeof value === 'boolean') return value ? '$true' : '$false';
  if (typeof value === 'number') return String(value);
  if (typeof value === 'string') return textValue(value);
  return `@(${value.map(textValue).join(', ')})`;
}

const PIECES = /[\x20-\x7e]+|[^\x20-\x7e]/g;

/** The expression starts with a string, so that each `+` concatenates instead of adding numbers. */
function textValue(text: string): string {
  const pieces = (text.match(PIECES) ?? []).map((piece) =>
    /^[\x20-\x7e]/.test(piece) ? quoted(piece) : `[char]${piece.charCodeAt(0)}`,
  );
  if (pieces.length === 0) return "''";
  if (pieces.length === 1 && pieces[0]?.startsWith("'")) return pieces[0];
  return `(${[pieces[0]?.startsWith("'") ? [] : "''", pieces].flat().join(' + ')})`;
}

/** Inside single quotes, the only special character is the quote itself, which is doubled. */
const quoted = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/** A hash table of cmdlet parameters for splatting, one per line: `@{ Name = 'value' … }`. */
export function splatted(values: Readonly<Record<string, PowerShellValue>>): string[] {
  const lines = Object.entries(values).map(([name, value]) => `    ${name} = ${powerShellValue(value)}`);
  return ['@{', ...lines, '}'];
}
