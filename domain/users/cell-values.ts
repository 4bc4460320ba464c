/** Parses the contents of a cell: multiple values, distinguished names, and addresses in any notation. */
import { addressKey, parseMailbox } from '#domain/formats/address/address.ts';
import { splitAddressInput } from '#domain/formats/address/address-input.ts';

const VALUE_CHARS_MAX = 200; // Enough for a department or group. Longer texts are descriptions, which rules do not use.

/** PowerShell writes this instead of the values when a property holds several (`Export-Csv`). */
export const isTypeName = (cell: string): boolean =>
  /^(?:System\.[\w.]+(?:\[\]|`1\[.*\])|Microsoft\.[\w.]+Collection|System\.Collections\.ArrayList)$/.test(
    cell.trim(),
  );

/** csvde writes non-ASCII text as hex: `X'4dc3bc'`. */
function decodeHexCell(cell: string): string {
  const hex = /^X'((?:[0-9a-f]{2})+)'$/i.exec(cell.trim())?.[1];
  return hex === undefined ? cell : Buffer.from(hex, 'hex').toString('utf8');
}

export const toSingleLine = (text: string): string =>
  text
    .normalize('NFC')
    .replace(/[\p{Cc}\u2028\u2029\ufffd]+/gu, ' ')
    .trim();

/** Values are separated by semicolons, vertical bars or line breaks, but not commas. */
export const parseCellValues = (cell: string): string[] => cleanValues(cell.split(/[;|\n]/));

const cleanValues = (values: readonly string[]): string[] => [
  ...new Set(
    values
      .map((value) => toSingleLine(decodeHexCell(value)))
      .filter((value) => value !== '' && [...value].length <= VALUE_CHARS_MAX),
  ),
];

/** An entry may be named by any attribute: `mail=jo@example.org,ou=People,o=Example`. */
export const isDistinguishedName = (text: string): boolean =>
  /^[a-z][\w-]*=.*,\s*(?:DC|OU|O|CN|C|L|ST)=/i.test(text);

/**
 * Normalises a distinguished name (RFC 4514): removes spaces around components, writes `\,` for `\2C`, decodes hex
 * escapes, and drops the optional UID suffix of `uniqueMember` (RFC 4517 §3.3.21). Other text is returned unchanged.
 */
export function normaliseDn(name: string): string {
  if (!/[\\#]|\s[,=]|[,=]\s/.test(name) || !isDistinguishedName(name)) return name;
  return name
    .replace(/#'[01]*'B$/, '')
    .replace(/((?:\\[0-9a-f]{2})+)|\\.|\s*([,=])\s*/gis, (match, run?: string, separator?: string) =>
      run === undefined ? (separator ?? match) : decodeHexEscapes(run).replace(/[,+"\\<>;=#]/g, '\\$&'),
    );
}

const decodeHexEscapes = (run: string): string =>
  Buffer.from(run.replaceAll('\\', ''), 'hex').toString('utf8');

/**
 * A semicolon or bar can be part of a name (`CN=R&D | Berlin\\; Bonn,OU=…`), so it separates only after a name's last
 * component or before the next name's first. In a list that PowerShell joined with commas, the next name starts after
 * the last DC.
 */
const NAME_SEPARATOR =
  /\n|(?<!\\)[;|]\s*(?=[a-z][\w-]*=)|(?<=(?:^|[,;|\n]\s*)(?:DC|O|C)=[^,;|\n]*)[;|]|(?<=DC=[^,;|\n]*),\s*(?!(?:DC|O|C|L|ST)=)(?=[a-z][\w-]*=)/i;

/** Also accepts a name with a single component. */
export const isDirectoryName = (name: string): boolean =>
  /^(?:CN|OU|uid)=/i.test(name) || isDistinguishedName(name);

/** Splits distinguished names, plain names or a mix. A list of only plain names may also be comma-separated. */
export function parseCellNames(cell: string): string[] {
  const text = decodeHexCell(cell);
  const names = text.includes('=') ? text.split(NAME_SEPARATOR).map(toSingleLine) : [];
  if (names.some(isDirectoryName))
    return names.flatMap((name) => (isDirectoryName(name) ? name : parseCellValues(name)));
  return cleanValues(/[;|\n]/.test(text) ? text.split(/[;|\n]/) : text.split(','));
}

/** `CN=Board\, EMEA,OU=Groups,DC=example,DC=org` → `Board, EMEA` (RFC 4514 §2.4). Other text is returned unchanged. */
export function commonName(name: string): string {
  if (!isDistinguishedName(name)) return name;
  const first = /^[\w-]+=((?:\\.|[^,\\])*)/s.exec(name)?.[1] ?? name;
  const decoded = first.replace(/(?:\\[0-9a-f]{2})+/gi, decodeHexEscapes);
  return toSingleLine(decoded.replace(/\\(.)/gs, '$1'));
}

export interface ParsedCellAddresses {
  /** Canonical, in lower case. */
  readonly addresses: readonly string[];
  /** Values that are not valid addresses. */
  readonly invalid: readonly string[];
}

/** `X400:C=DE;A= ;P=Example;S=Doe;`: each part ends with a semicolon. */
const X400 = /(?<![^\s;|])X400:(?:\s*[\w.:]+=[^;|\n]*;?)*/gi;

/** Exports also join proxy addresses with spaces, commas or plus signs, and PowerShell displays them in braces. */
const splitProxyAddressesIntoLines = (cell: string): string =>
  /smtp:/i.test(cell)
    ? cell.replace(/^\{(.*)\}$/s, '$1').replace(/(?:, ?|[ +])(?=(?!mailto:)[a-z][a-z\d]{1,15}:)/gi, '\n')
    : cell;

/** Exchange's primary address (`SMTP:jo@example.org`) comes first. X400 and other address types are ignored. */
export function parseCellAddresses(cell: string): ParsedCellAddresses {
  const items = splitProxyAddressesIntoLines(decodeHexCell(cell))
    .replace(X400, '')
    .split(/[;|\n]/);
  const proxyAddresses = items.filter((item) => /^\s*\w+:/.test(item) && !/^\s*mailto:/i.test(item));
  const plain = items.filter((item) => !proxyAddresses.includes(item)).join(';');
  const smtp = proxyAddresses
    .map((item) => /^\s*(smtp|SMTP):(.*)$/i.exec(item))
    .filter((item) => item !== null);
  const candidates = [
    ...smtp.filter(([, kind]) => kind === 'SMTP').map(([, , address = '']) => address.trim()),
    ...splitAddressInput(plain),
    ...smtp.filter(([, kind]) => kind !== 'SMTP').map(([, , address = '']) => address.trim()),
  ];
  const addresses = new Set<string>();
  const invalid: string[] = [];
  for (const item of candidates) {
    const parsed = parseMailbox(item);
    if (parsed.ok) addresses.add(addressKey(parsed.address.text));
    else invalid.push(item);
  }
  return { addresses: [...addresses], invalid };
}
