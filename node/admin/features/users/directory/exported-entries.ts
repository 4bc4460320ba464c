/**
 * Converts a directory server's users or groups to the form of an export: an LDIF file, or the table parsed from one.
 * The list readers then interpret the attributes.
 */

import { accountKey, distinguishedNameKey } from '#domain/users/aliases.ts';
import { DIRECTORY_ATTRIBUTES } from '#domain/users/attribute-names.ts';
import { commonName } from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { TableRow } from '#node/admin/server/api/read-table.ts';
import type { DirectoryEntry } from '#node/platform/fetch/port.ts';
import { parseForeignSid, parseSid } from '#node/platform/fetch/security-id.ts';
import { findByAccount, findByDn, findGroupByName, type KnownNames, type ListGroups } from './known-names.ts';

type EntryKind = 'people' | 'groups';

/** Only these attributes are requested; photos and certificates would make up 90% of a full response. */
export const EXPORTED_ATTRIBUTES: Readonly<Record<EntryKind, readonly string[]>> = {
  people: [
    'mail',
    'proxyAddresses',
    'memberOf',
    'sAMAccountName',
    'uid',
    'displayName',
    'cn',
    ...DIRECTORY_ATTRIBUTES,
  ],
  groups: [
    'cn',
    'mail',
    'proxyAddresses',
    'sAMAccountName',
    'memberOf',
    'member',
    'uniqueMember',
    'memberUid',
  ],
};

/** The equivalent column headers. */
const HEADER_ALIASES: Readonly<Record<string, string>> = { uniquemember: 'member', memberuid: 'member' };

const VALUE_BYTES_MAX = 1500; // No department or group name is longer.

/** The first row holds the headers. The other rows omit trailing empty cells. */
export function entriesToTable(
  entries: readonly DirectoryEntry[],
  kind: EntryKind,
  columns: readonly string[],
  knownNames: KnownNames,
): TableRow[] {
  const columnIndexes = new Map([['dn', 0]]);
  const rows = Array.from(exportEntries(entries, kind, columns, knownNames), ({ dn, values }, index) => {
    const cells = [dn];
    for (const [title, value] of values) {
      const column = columnIndexes.get(title) ?? columnIndexes.size;
      columnIndexes.set(title, column);
      const text = toText(value);
      cells[column] = cells[column] ? `${cells[column]}\n${text}` : text;
    }
    return { line: index + 2, cells: Array.from(cells, (cell) => cell ?? '') };
  });
  return [{ line: 1, cells: [...columnIndexes.keys()] }, ...rows];
}

/** RFC 2849, with every value in base64 so that any content is safe. */
export function entriesToLdif(
  entries: readonly DirectoryEntry[],
  kind: EntryKind,
  columns: readonly string[],
  knownNames: KnownNames,
): Uint8Array {
  const formatLine = (name: string, value: Uint8Array): string =>
    `${name}:: ${Buffer.from(value).toString('base64')}\n`;
  const texts = Array.from(exportEntries(entries, kind, columns, knownNames), ({ dn, values }) =>
    [formatLine('dn', Buffer.from(dn)), ...values.map(([title, value]) => formatLine(title, value))].join(''),
  );
  return Buffer.from(texts.join('\n'));
}

interface ExportedEntry {
  readonly dn: string;
  /** Pairs of column header and value. */
  readonly values: readonly (readonly [string, Uint8Array])[];
}

/** Converts one entry at a time, because all of them together would take hundreds of megabytes. */
function* exportEntries(
  sourceEntries: readonly DirectoryEntry[],
  kind: EntryKind,
  columns: readonly string[],
  knownNames: KnownNames,
): Iterable<ExportedEntry> {
  const titles = new Map(
    [...EXPORTED_ATTRIBUTES[kind], ...columns].map((name) => [name.toLowerCase(), name]),
  );
  for (const [name, title] of Object.entries(HEADER_ALIASES)) titles.set(name, title);
  const entries =
    kind === 'groups' ? withKnownMembers(sourceEntries, knownNames) : withPrimaryAddresses(sourceEntries);
  for (const { dn, attributes } of entries) {
    const pairs = Object.entries(attributes).flatMap(([name, values]) => {
      const title = titles.get(name);
      if (title === undefined) return [];
      return values.filter(({ length }) => length <= VALUE_BYTES_MAX).map((value) => [title, value] as const);
    });
    yield { dn, values: pairs };
  }
}

function* withPrimaryAddresses(entries: readonly DirectoryEntry[]): Iterable<DirectoryEntry> {
  const sharedAddresses = findTeamAddresses(entries);
  for (const entry of entries) yield withPrimaryAddress(entry, sharedAddresses);
}

const toText = (value: Uint8Array): string => Buffer.from(value).toString('utf8');

/** Addresses such as `info@` that several users have in addition to their own. */
function findTeamAddresses(entries: readonly DirectoryEntry[]): ReadonlySet<string> {
  const seen = new Set<string>();
  const shared = new Set<string>();
  for (const { attributes } of entries) {
    const { mail = [] } = attributes;
    if (mail.length < 2) continue;
    for (const address of mail.map((value) => toText(value).toLowerCase())) {
      if (seen.has(address)) shared.add(address);
      else seen.add(address);
    }
  }
  return shared;
}

/** In proxyAddresses, `SMTP:` marks the primary address and `smtp:` the others. Other prefixes are not email addresses. */
function withPrimaryAddress(
  { dn, attributes }: DirectoryEntry,
  sharedAddresses: ReadonlySet<string>,
): DirectoryEntry {
  const { mail: mailValues = [], proxyaddresses = [], objectsid = [], ...otherAttributes } = attributes;
  const sharedRank = (value: Uint8Array): number => Number(sharedAddresses.has(toText(value).toLowerCase()));
  // Attribute values are unordered (RFC 4511 §4.1.7). Sort team addresses last, so that they do not merge several users
  // into one.
  const mail =
    mailValues.length < 2 ? mailValues : mailValues.toSorted((a, b) => sharedRank(a) - sharedRank(b));
  const proxyAddresses = proxyaddresses.map(toText);
  const primary = proxyAddresses.filter((value) => value.startsWith('SMTP:'));
  const aliases = proxyAddresses.filter((value) => value.startsWith('smtp:'));
  const addresses = [...primary, ...mail.map((value) => `smtp:${toText(value)}`), ...aliases];
  return {
    dn,
    attributes: {
      ...(primary.length === 0 ? { mail } : {}),
      proxyaddresses: addresses.map((value) => Buffer.from(value)),
      objectsid: objectsid.flatMap((value) => Buffer.from(parseSid(value) ?? [])),
      ...otherAttributes,
    },
  };
}

const MEMBER_ATTRIBUTES = ['member', 'uniquemember'];

/**
 * Drops members that no rule can refer to, such as service accounts and users without an email address. Unknown members
 * from another forest and ambiguous ones are kept and reported, because rules may refer to them.
 */
function* withKnownMembers(
  entries: readonly DirectoryEntry[],
  knownNames: KnownNames,
): Iterable<DirectoryEntry> {
  const listGroups: ListGroups = {
    byName: new Map(),
    byDn: new Map(entries.map(({ dn }) => [distinguishedNameKey(dn), dn])),
    withDn: new Set(entries.map(({ dn }) => entryKey(commonName(dn)))),
  };
  const isKnown = (value: Uint8Array): boolean => {
    const name = toText(value);
    return (
      (parseForeignSid(name) ??
        findByDn(name, listGroups, knownNames) ??
        findGroupByName(name, listGroups, knownNames)) !== null
    );
  };
  for (const { dn, attributes } of entries) {
    const members = MEMBER_ATTRIBUTES.map(
      (name) => [name, (attributes[name] ?? []).filter(isKnown)] as const,
    );
    const memberuid = (attributes.memberuid ?? [])
      .map((uid) => accountKey(toText(uid)))
      .flatMap((key) => (findByAccount(key, knownNames) ? [Buffer.from(key)] : []));
    yield { dn, attributes: { ...attributes, ...Object.fromEntries(members), memberuid } };
  }
}
