/**
 * Values as PowerShell reads them: text stays text, whatever is in it.
 *
 * Only printable ASCII is written. Windows PowerShell 5.1 reads a file without a mark in the old code page of the machine, where
 * the octets of some letters are quotation marks, and PowerShell takes a curly quotation mark for a straight one.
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

/** Begins with a string, so that each `+` joins texts and adds no numbers. */
function textValue(text: string): string {
  const pieces = (text.match(PIECES) ?? []).map((piece) =>
    /^[\x20-\x7e]/.test(piece) ? quoted(piece) : `[char]${piece.charCodeAt(0)}`,
  );
  if (pieces.length === 0) return "''";
  if (pieces.length === 1 && pieces[0]?.startsWith("'")) return pieces[0];
  return `(${[pieces[0]?.startsWith("'") ? [] : "''", pieces].flat().join(' + ')})`;
}

/** Between single quotation marks nothing has a meaning but the mark itself, which is written twice. */
const quoted = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/** `@{ Name = 'value' … }`, a line for each; the names are parameters of a command. */
export function splatted(values: Readonly<Record<string, PowerShellValue>>): string[] {
  const lines = Object.entries(values).map(([name, value]) => `    ${name} = ${powerShellValue(value)}`);
  return ['@{', ...lines, '}'];
}
