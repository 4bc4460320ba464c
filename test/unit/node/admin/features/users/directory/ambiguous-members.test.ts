/** How ambiguous member names in a group list are resolved, as rules see the result. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCellNames } from '#domain/users/cell-values.ts';
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { entriesToTable } from '#node/admin/features/users/directory/exported-entries.ts';
import { createLdifReader, isLdif } from '#node/admin/features/users/directory/ldif-rows.ts';
import { copyDirectoryWithList } from '#node/admin/features/users/directory/plan-import.ts';
import { readRows } from '#node/admin/features/users/directory/read-list.ts';
import { parseCsvRows, type TableRow } from '#node/admin/server/api/read-table.ts';
import type { DirectoryEntry } from '#node/platform/fetch/port.ts';
import { DirectoryProjection } from '#projections/directory.ts';

type Values = Record<string, string[]>;
const entry = (dn: string, values: Values): DirectoryEntry => ({
  dn,
  attributes: Object.fromEntries(
    Object.entries(values).map(([name, texts]) => [name, texts.map((text) => Buffer.from(text))]),
  ),
});
const userEntry = (uid: string, more: Values = {}, dn = `uid=${uid},o=x`) =>
  entry(dn, { uid: [uid], mail: [`${uid}@example.org`], ...more });
const group = (name: string, values: Values) => entry(`cn=${name},ou=Groups,o=x`, { cn: [name], ...values });
const emptyDirectory = new DirectoryProjection();
const withList = (lists: DirectoryProjection, name: string, entries: readonly ListEntry[]) =>
  copyDirectoryWithList(lists, name, new Map(entries.map((entry) => [entryKey(entry.name), entry])));
const buildList = (...users: DirectoryEntry[]) =>
  withList(
    emptyDirectory,
    'people',
    readRows(entriesToTable(users, 'people', [], emptyDirectory), [], emptyDirectory).entries,
  );

function parseRows(text: string): TableRow[] {
  if (!isLdif(text)) return parseCsvRows(text);
  const titles: string[] = [];
  return [{ line: 0, cells: titles }, ...createLdifReader(titles, () => assert.fail())(text, true)];
}

/** `groups` is either the entries from a server or the text of a file. */
function importGroups(users: DirectoryProjection, groups: DirectoryEntry[] | string) {
  const { entries, problems } =
    typeof groups === 'string'
      ? readRows(parseRows(groups), [], users)
      : readRows(entriesToTable(groups, 'groups', [], users), [], users);
  const lists = withList(users, 'groups', entries);
  return {
    lists,
    problemText: problems.map(({ message }) => message).join('\n'),
    listGroups: (...uids: string[]) =>
      uids.map((uid) => lists.getUserFacts([`${uid}@example.org`]).groups.join()),
  };
}

describe('a name that a user has chosen', () => {
  const SID = 'S-1-5-21-1-2-3-4';
  const groups = [
    group('A', { member: ['uid=jo,o=x', 'uid=backup,o=x', `CN=${SID},CN=ForeignSecurityPrincipals,DC=x`] }),
    group('B', { memberuid: ['jo', 'backup'] }),
  ];
  for (const name of [
    'uid=jo,o=x',
    'UID=jo, o=x',
    'jo',
    'uid=jo',
    'uid=backup,o=x',
    'backup',
    'x\nuid=jo,o=x',
    SID,
  ]) {
    it(`neither removes nor grants groups as ${JSON.stringify(name)}`, () => {
      const eve = userEntry('eve', { displayname: [name], cn: [name] });
      assert.deepEqual(importGroups(buildList(userEntry('jo'), eve), groups).listGroups('jo', 'eve'), [
        'A,B',
        '',
      ]);
    });
  }

  it('has lower priority than accounts and groups in a file', () => {
    const users = buildList(
      userEntry('jo'),
      userEntry('ann', { memberof: ['cn=HR,o=x'] }),
      userEntry('eve', { cn: ['jo', 'HR'] }),
    );
    const { listGroups, problemText } = importGroups(users, 'Group,Member\nA,jo\nA,HR\n');
    assert.deepEqual(listGroups('jo', 'ann', 'eve'), ['A', 'A,HR', '']);
    assert.match(problemText, /^HR is both a group and a user/);
  });

  it('identifies a user in a file, and is reported if several have it', () => {
    const users = buildList(
      userEntry('jo', { cn: ['Jo Doe'] }),
      userEntry('eve', { displayname: ['Jo Doe'] }),
      userEntry('ann', { cn: ['Ann Lee'] }),
    );
    const { listGroups, problemText } = importGroups(users, 'Group,Member\nA,Jo Doe\nA,Ann Lee\n');
    assert.deepEqual(listGroups('jo', 'eve', 'ann'), ['', '', 'A']);
    assert.match(problemText, /several users are named Jo Doe \(jo@example.org, eve@example.org\)/);
  });

  it('does not displace a user when it is the display name of a group', () => {
    const file = 'DN;cn;displayName;member\ncn=A,o=x;A;uid=jo,o=x;\ncn=B,o=x;B;;uid=jo,o=x\n';
    assert.deepEqual(importGroups(buildList(userEntry('jo')), file).listGroups('jo'), ['B']);
  });
});

describe('a member', () => {
  it('whose account name several users share means all of them, and is reported', () => {
    const { listGroups, problemText } = importGroups(
      buildList(userEntry('jo'), userEntry('jo2', { uid: ['jo'] })),
      [group('A', { memberuid: ['jo'] })],
    );
    assert.deepEqual(listGroups('jo', 'jo2'), ['A', 'A']);
    assert.match(problemText, /several users match uid=jo/);
  });

  it('is found in a list that preserves all names as written', () => {
    const jo = { name: 'jo@example.org', also: ['uid=jo,o=x', 'jo', 'jo doe'], attributes: {}, groups: [] };
    const file = 'Group;Member;memberUid\nA;uid=jo,o=x;\nB;Jo Doe;\nC;;jo\n';
    assert.deepEqual(importGroups(withList(emptyDirectory, 'people', [jo]), file).listGroups('jo'), [
      'A,B,C',
    ]);
  });

  for (const dn of [
    'mail=jo@example.org,o=x',
    'employeeNumber=7,l=Bonn',
    'mail=jo@example.org,domainName=x',
    'uid=jo,dc=a,ou=Domains,dc=x',
    'uid=jo,o=a@example.org',
  ]) {
    it(`is found as ${dn}, which is not an address`, () => {
      const users = buildList(userEntry('jo', {}, dn), userEntry('ann', { uid: ['a@b'] }));
      const { listGroups, problemText, lists } = importGroups(users, [
        group('A', { memberuid: ['a@b'], member: [dn] }),
      ]);
      assert.deepEqual(listGroups('jo', 'ann'), ['A', 'A']);
      assert.equal(problemText, '');
      assert.deepEqual([...new Set(lists.listAddresses('jo@example.org'))], ['jo@example.org']);
    });
  }

  it('is parsed correctly from a cell with several members', () => {
    const names = ['HR', 'jo@example.org', 'employeeNumber=7,ou=P,dc=x', 'mail=a@b,ou=P,dc=x'];
    for (const separator of [';', ' | ', '\n'])
      assert.deepEqual(parseCellNames(names.join(separator)), names);
    assert.deepEqual(parseCellNames(names.slice(2).join()), names.slice(2));
  });

  const board = buildList(userEntry('jo', { memberof: ['cn=Board,ou=Groups,o=x'] }), userEntry('ann'));

  it("that merely has a group's name is not that group", () => {
    const admins = group('Admins', { member: ['cn=Board,ou=Services,o=x'] });
    const { listGroups, problemText } = importGroups(board, [
      group('Board', { member: ['uid=jo,o=x'] }),
      admins,
    ]);
    assert.deepEqual(listGroups('jo'), ['Board']);
    assert.match(problemText, /ou=Services,o=x; the group Board is a different entry/);
  });

  it('may be a group that is not imported, which is reported', () => {
    const { listGroups, problemText } = importGroups(board, [
      group('All', { member: ['cn=Board,ou=Groups,o=x'] }),
    ]);
    assert.deepEqual(listGroups('jo'), ['All,Board']);
    assert.match(problemText, /was matched to the group Board by name only/);
  });
});

describe('the address of a group', () => {
  const addresses = { mail: ['board@example.org'], proxyaddresses: ['smtp:chiefs@example.org', 'X500:/o=x'] };
  const parentGroup = group('All', { member: ['cn=Board,ou=Groups,o=x'] });

  it('belongs to the group and its parents, from a server and from a file', () => {
    const groups = [group('Board', { ...addresses, member: ['uid=jo,o=x'] }), parentGroup];
    assert.deepEqual(importGroups(buildList(userEntry('jo')), groups).listGroups('board', 'chiefs'), [
      'All,Board',
      'All,Board',
    ]);
    const file = 'Group,Mail,Member\nBoard,board@example.org,jo@example.org\nAll,,board@example.org\n';
    assert.deepEqual(importGroups(emptyDirectory, file).listGroups('board', 'jo'), [
      'All,Board',
      'All,Board',
    ]);
  });

  it('does not keep a group without members in the list of groups', () => {
    assert.equal(
      importGroups(buildList(userEntry('jo')), [group('Board', addresses), parentGroup])
        .lists.names()
        .groups.includes('Board'),
      false,
    );
  });

  it('does not add a user who shares the address to the group', () => {
    const users = buildList(userEntry('jo', { mail: ['jo@example.org', 'board@example.org'] }));
    assert.deepEqual(
      importGroups(users, [group('Board', addresses), parentGroup]).listGroups('jo', 'board'),
      ['', 'All,Board'],
    );
  });
});
