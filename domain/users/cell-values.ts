/** What stands in one cell: several values, names of a directory, addresses in any spelling. */
import { addressKey, parseMailbox } from '#domain/formats/address/address.ts';
import { writtenAddresses } from '#domain/formats/address/written-addresses.ts';

const VALUE_CHARS_MAX = 200; // A department or a group; longer texts are descriptions that no rule asks about.

/** PowerShell writes this instead of the values when a property holds several (`Export-Csv`). */
export const isTypeName = (cell: string): boolean =>
  /^(?:System\.[\w.]+(?:\[\]|`1\[.*\])|Microsoft\.[\w.]+Collection)$/.test(cell.trim());

/** csvde writes letters beyond ASCII as octets: `X'4dc3bc'`. */
function readable(cell: string): string {
  const octets = /^X'((?:[0-9a-f]{2})+)'$/i.exec(cell.trim())?.[1];
  return octets === undefined ? cell : Buffer.from(octets, 'hex').toString('utf8');
}

export const oneLine = (text: string): string =>
  text
    .normalize('NFC')
    .replace(/[\p{Cc}\u2028\u2029\ufffd]+/gu, ' ')
    .trim();

/** Separated by semicolons, bars or line breaks. A comma is a part of the text. */
export const valuesIn = (cell: string): string[] => short(cell.split(/[;|\n]/));

const short = (values: readonly string[]): string[] => [
  ...new Set(
    values
      .map((value) => oneLine(readable(value)))
      .filter((value) => value !== '' && [...value].length <= VALUE_CHARS_MAX),
  ),
];

/** An entry may be named by any attribute: `mail=jo@example.org,ou=People,o=Example`. */
export const isDistinguishedName = (text: string): boolean =>
  /^[a-z][\w-]*=.*,\s*(?:DC|OU|O|CN|C|L|ST)=/i.test(text);

/**
 * One spelling for a name of a directory (RFC 4514): no spaces around its parts, `\,` for `\2C`, letters for their octets, and
 * without the number that `uniqueMember` may have behind it (RFC 4517 §3.3.21). Any other text stays.
 */
export function normaliseDn(name: string): string {
  if (!/[\\#]|\s[,=]|[,=]\s/.test(name) || !isDistinguishedName(name)) return name;
  return name
    .replace(/#'[01]*'B$/, '')
    .replace(/((?:\\[0-9a-f]{2})+)|\\.|\s*([,=])\s*/gis, (all, run?: string, sign?: string) =>
      run === undefined ? (sign ?? all) : textOfOctets(run).replace(/[,+"\\<>;=#]/g, '\\$&'),
    );
}

const textOfOctets = (run: string): string => Buffer.from(run.replaceAll('\\', ''), 'hex').toString('utf8');

/**
 * A semicolon or a bar may also be a part of a name (`CN=R&D | Berlin\\; Bonn,OU=…`): it ends one behind its last part, or where the
 * next one begins. A list that PowerShell has joined by commas goes on behind the last DC of a name.
 */
const BETWEEN_NAMES =
  /\n|(?<!\\)[;|]\s*(?=[a-z][\w-]*=)|(?<=(?:^|[,;|\n]\s*)(?:DC|O|C)=[^,;|\n]*)[;|]|(?<=DC=[^,;|\n]*),\s*(?!(?:DC|O|C|L|ST)=)(?=[a-z][\w-]*=)/i;

/** Also one that has a single part. */
export const isOfDirectory = (name: string): boolean =>
  /^(?:CN|OU|uid)=/i.test(name) || isDistinguishedName(name);

/** Names of a directory, or plain ones, or both; plain ones alone may also be separated by commas. */
export function namesIn(cell: string): string[] {
  const text = readable(cell);
  const names = text.includes('=') ? text.split(BETWEEN_NAMES).map(oneLine) : [];
  if (names.some(isOfDirectory))
    return names.flatMap((name) => (isOfDirectory(name) ? name : valuesIn(name)));
  return short(/[;|\n]/.test(text) ? text.split(/[;|\n]/) : text.split(','));
}

/** `CN=Board\, EMEA,OU=Groups,DC=example,DC=org` → `Board, EMEA` (RFC 4514 §2.4); any other text stays. */
export function commonName(name: string): string {
  if (!isDistinguishedName(name)) return name;
  const first = /^[\w-]+=((?:\\.|[^,\\])*)/s.exec(name)?.[1] ?? name;
  const octets = first.replace(/(?:\\[0-9a-f]{2})+/gi, textOfOctets);
  return oneLine(octets.replace(/\\(.)/gs, '$1'));
}

export interface FoundAddresses {
  /** Canonical, in lower case. */
  readonly addresses: readonly string[];
  /** What is none. */
  readonly wrong: readonly string[];
}

/** `X400:C=DE;A= ;P=Example;S=Doe;`: each part ends with a semicolon. */
const X400 = /(?<![^\s;|])X400:(?:\s*[\w.:]+=[^;|\n]*;?)*/gi;

/** `SMTP:jo@example.org` of Exchange stands first, since it is the main one; X400 and others are no mail addresses. */
export function addressesIn(cell: string): FoundAddresses {
  const written = readable(cell)
    .replace(X400, '')
    .split(/[;|\n]/);
  const ofExchange = written.filter((item) => /^\s*\w+:/.test(item) && !/^\s*mailto:/i.test(item));
  const plain = written.filter((item) => !ofExchange.includes(item)).join(';');
  const smtp = ofExchange.map((item) => /^\s*(smtp|SMTP):(.*)$/i.exec(item)).filter((item) => item !== null);
  const all = [
    ...smtp.filter(([, kind]) => kind === 'SMTP').map(([, , address = '']) => address.trim()),
    ...writtenAddresses(plain),
    ...smtp.filter(([, kind]) => kind !== 'SMTP').map(([, , address = '']) => address.trim()),
  ];
  const addresses = new Set<string>();
  const wrong: string[] = [];
  for (const item of all) {
    const parsed = parseMailbox(item);
    if (parsed.ok) addresses.add(addressKey(parsed.address.text));
    else wrong.push(item);
  }
  return { addresses: [...addresses], wrong };
}
