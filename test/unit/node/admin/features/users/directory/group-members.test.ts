/** Group members as OpenLDAP and similar servers name them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { entriesToLdif, entriesToTable } from '#node/admin/features/users/directory/exported-entries.ts';
import type { KnownNames } from '#node/admin/features/users/directory/known-names.ts';
import { createLdifReader } from '#node/admin/features/users/directory/ldif-rows.ts';
import { readRows } from '#node/admin/features/users/directory/read-list.ts';
import type { DirectoryEntry } from '#node/platform/fetch/port.ts';

const entry = (dn: string, values: Record<string, string[]>): DirectoryEntry => ({
  dn,
  attributes: Object.fromEntries(
    Object.entries(values).map(([name, texts]) => [name, texts.map((text) => Buffer.from(text))]),
  ),
});
const userEntry = (rdn: string, uid: string, more = {}) =>
  entry(`${rdn},ou=People,o=x`, { uid: [uid], mail: [`${uid}@example.org`], ...more });
const group = (name: string, values = {}) => entry(`cn=${name},ou=Groups,o=x`, { cn: [name], ...values });

const NO_KNOWN_NAMES: KnownNames = { findUsersByName: () => [], isGroup: () => false };
const toUserList = (users: DirectoryEntry[], columns: string[] = []) =>
  readRows(entriesToTable(users, 'people', columns, NO_KNOWN_NAMES), columns, NO_KNOWN_NAMES).entries;

/** Returns `member group` pairs, which must be the same for a connected directory and for an import. */
function getMembers(users: DirectoryEntry[], groups: DirectoryEntry[]): string[] {
  const listed = toUserList(users);
  const known: KnownNames = {
    isGroup: () => false,
    findUsersByName: (key) =>
      listed.filter(({ also }) => also.includes(key.toLowerCase())).map(({ name }) => name),
  };
  const { entries, problems } = readRows(entriesToTable(groups, 'groups', [], known), [], known);
  const titles: string[] = [];
  const exported = createLdifReader(titles, () => assert.fail())(
    entriesToLdif(groups, 'groups', [], known).toString(),
    true,
  );
  assert.deepEqual(readRows([{ line: 0, cells: titles }, ...exported], [], known).entries, entries);
  assert.deepEqual(problems, []);
  return entries.map(({ name, groups: own }) => `${name} ${own}`);
}

describe('a group member', () => {
  it('is the account named by memberUid, even if a group or another user has that name', () => {
    const users = [
      userEntry('uid=jo', 'jo'),
      userEntry('uid=max', 'max'),
      userEntry('uid=m', 'm', { cn: ['Max'] }),
    ];
    const groups = [group('jo'), group('HR'), group('staff', { memberuid: ['jo', 'max', 'hr'] })];
    assert.deepEqual(getMembers(users, groups), ['jo@example.org staff', 'max@example.org staff']);
  });

  for (const [rdn, member] of [
    ['mail=jo@example.org', 'mail=jo@example.org,ou=People,o=x'],
    ['uid=jo@example.org', 'uid=jo@example.org,ou=People,o=x'],
    ['employeeNumber=17', 'employeeNumber=17,ou=People,o=x'],
    ['uid=jo', 'UID=Jo, ou=People , o = x'],
    ['uid=jo', "uid=jo,ou=People,o=x#'0101'B"],
    ['cn=Müller\\2C Jo', 'cn=Müller\\, Jo,ou=People,o=x'],
    ['cn=Müller\\, Jo', 'cn=M\\C3\\BCller\\2c Jo,ou=People,o=x'],
  ] as const) {
    it(`is found as ${member}`, () => {
      const users = [userEntry(rdn, 'jo')];
      assert.deepEqual(getMembers(users, [group('Board', { uniquemember: [member] })]), [
        'jo@example.org Board',
      ]);
      assert.ok(
        toUserList(users)[0]?.also.includes(users[0]!.dn.toLowerCase()),
        'the DN is stored as an alias, because seats are assigned by it',
      );
    });
  }

  it('is in a renamed group under its new name if the group has kept the old one', () => {
    const renamed = group('Legal', { cn: ['Recht', 'Legal'], member: ['uid=jo,ou=People,o=x'] });
    assert.deepEqual(getMembers([userEntry('uid=jo', 'jo')], [renamed]), ['jo@example.org Legal']);
  });

  it('does not get its account name as an address', () => {
    const [jo] = toUserList([
      userEntry('uid=1', 'jo', { uid: ['boss@example.org'], cn: ['a=b,cn=c@example.org'] }),
    ]);
    assert.deepEqual(jo?.also, ['uid=1,ou=people,o=x', 'uid=boss\\40example.org']);
  });

  it('has its uid as an attribute on request', () => {
    assert.deepEqual(toUserList([userEntry('uid=jo', 'jo')], ['uid'])[0]?.attributes, { uid: ['jo'] });
  });
});
