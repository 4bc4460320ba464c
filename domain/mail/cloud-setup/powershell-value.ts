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
  if (typeof value === 'string') return formatString(value);
  return `@(${value.map(formatString).join(', ')})`;
}

const SEGMENTS = /[\x20-\x7e]+|[^\x20-\x7e]/g;

/** The expression starts with a string, so that each `+` concatenates instead of adding numbers. */
function formatString(text: string): string {
  const segments = (text.match(SEGMENTS) ?? []).map((segment) =>
    /^[\x20-\x7e]/.test(segment) ? quote(segment) : `[char]${segment.charCodeAt(0)}`,
  );
  const startsWithString = segments[0]?.startsWith("'");
  const operands = startsWithString ? segments : ["''", ...segments];
  return operands.length === 1 ? operands[0]! : `(${operands.join(' + ')})`;
}

/** Inside single quotes, the only special character is the quote itself, which is doubled. */
const quote = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/** A hash table of cmdlet parameters for splatting, one per line: `@{ Name = 'value' … }`. */
export function formatSplat(values: Readonly<Record<string, PowerShellValue>>): string[] {
  const lines = Object.entries(values).map(([name, value]) => `    ${name} = ${powerShellValue(value)}`);
  return ['@{', ...lines, '}'];
}
