/** Parses users from a directory or spreadsheet export: LDIF (RFC 2849), or a table with or without a header row. */
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { readTable, textOf } from '#node/admin/server/api/read-table.ts';

export interface ListedUser {
  /** As written; not yet validated. */
  readonly address: string;
  readonly name: string;
}

/** Headers in English, German and Dutch, and as written by Active Directory and Exchange. */
const ADDRESS_TITLE =
  /^(?:e-?mail(?:[- ]?(?:address|adresse|adres))?|mail|smtp|primarysmtpaddress|userprincipalname|upn)$/i;
const NAME_TITLE =
  /^(?:name|display ?name|displayname|cn|full ?name|anzeigename|vollständiger name|weergavenaam|naam)$/i;

export function parseUserList(bytes: Uint8Array): ListedUser[] {
  const text = textOf(bytes);
  const people = /^(?:version: *1|dn::? )/m.test(text) ? parseLdif(text) : parseRows(readTable(bytes));
  if (people.length > 0) return people;
  throw new AdminRefusal('malformed', 'This list contains no email address.');
}

function parseRows(rows: readonly (readonly string[])[]): ListedUser[] {
  const trimmed = rows.map((row) => row.map((cell) => cell.trim()));
  const at = trimmed.findIndex((row) => row.some((cell) => ADDRESS_TITLE.test(cell)));
  const titles = at < 0 ? [] : trimmed[at]!;
  const addressColumn = titles.findIndex((title) => ADDRESS_TITLE.test(title));
  const nameColumn = titles.findIndex((title) => NAME_TITLE.test(title));
  return trimmed.slice(at + 1).flatMap((row) => {
    const column = addressColumn >= 0 ? addressColumn : row.findIndex((cell) => cell.includes('@'));
    const address = row[column] ?? '';
    // Without headers, the name is the first other column.
    const name = nameColumn >= 0 ? row[nameColumn] : at < 0 ? row.find((_, index) => index !== column) : '';
    return address === '' ? [] : [{ address, name: name ?? '' }];
  });
}

function parseLdif(text: string): ListedUser[] {
  const unfolded = text.replace(/\r\n?/g, '\n').replace(/\n /g, '');
  return unfolded.split(/\n{2,}/).flatMap((entry) => {
    const fieldOf = (name: string): string => {
      const found = new RegExp(`^${name}(::?) *(.*)$`, 'im').exec(entry);
      const value = found?.[2] ?? '';
      return found?.[1] === '::' ? Buffer.from(value, 'base64').toString('utf8') : value.trim();
    };
    const address = fieldOf('mail');
    return address === '' ? [] : [{ address, name: fieldOf('displayName') || fieldOf('cn') }];
  });
}
