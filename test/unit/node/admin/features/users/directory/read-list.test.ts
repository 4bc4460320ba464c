/** User and group lists as spreadsheets, csvde and PowerShell write them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { KnownNames } from '#node/admin/features/users/directory/known-names.ts';
import { parseListFile } from '#node/admin/features/users/directory/read-file.ts';

const NO_KNOWN_NAMES: KnownNames = { findUsersByName: () => [], isGroup: () => false };
const read = (text: string | Buffer, { columns = [] as string[], known = NO_KNOWN_NAMES } = {}) =>
  parseListFile({ bytes: Buffer.from(text as string), encoding: null, columns }, async () => known);
const readUsers = async (text: string | Buffer) =>
  (await read(text)).entries.map(({ name, attributes, groups }) => ({ name, ...attributes, groups }));

const jo = { name: 'jo@example.org', department: ['Geschäftsführung'], groups: ['Board', 'Köln'] };
const ann = { name: 'ann@example.org', department: ['HR'], groups: [] };

describe('a user list', () => {
  for (const [product, text] of [
    [
      'Excel in English',
      'Name,Email Address,Department,Groups\r\nJo,jo@example.org,Geschäftsführung,"Board, Köln"\r\nAnn,ann@example.org,HR,\r\n',
    ],
    [
      'Excel in German',
      'sep=;\r\nName;E-Mail;Abteilung;Gruppen\r\n"Doe, Jo";Jo@Example.org;Geschäftsführung;Board, Köln\r\nAnn;ann@example.org;HR;\r\n',
    ],
    [
      'LibreOffice in Dutch, with a title and empty rows',
      'Personeel\t\t\n\t\t\nE-mailadres\tAfdeling\tGroepen\njo@example.org\tGeschäftsführung\t"Board\nKöln"\n\t\t\nann@example.org\tHR\t\n',
    ],
    [
      'csvde',
      'DN,objectClass,department,memberOf,mail\r\n"CN=Jo Doe,OU=Staff,DC=example,DC=org",user,X\'4765736368c3a466747366c3bc6872756e67\',"CN=Board,OU=Groups,DC=example,DC=org;CN=Köln,CN=Users,DC=example,DC=org",jo@example.org\r\n"CN=Ann,DC=example,DC=org",user,HR,,ann@example.org\r\n',
    ],
    [
      'Export-Csv',
      '#TYPE Selected.Microsoft.ActiveDirectory.Management.ADUser\r\n"mail","department","memberOf"\r\n"jo@example.org","Geschäftsführung","CN=Board,OU=Groups,DC=example,DC=org,CN=Köln,CN=Users,DC=example,DC=org"\r\n"ann@example.org","HR",""\r\n',
    ],
    [
      'ldifde',
      'dn: CN=Jo Doe,OU=Staff,DC=example,DC=org\r\nchangetype: add\r\nmail: jo@exam\r\n ple.org\r\ndepartment:: R2VzY2jDpGZ0c2bDvGhydW5n\r\nmemberOf: CN=Board,OU=Groups,DC=example,DC=org\r\nmemberOf:: Q049S8O2bG4sQ049VXNlcnMsREM9ZXhhbXBsZSxEQz1vcmc=\r\n\r\ndn: CN=Ann,DC=example,DC=org\r\nmail: ann@example.org\r\ndepartment: HR\r\n',
    ],
    [
      'one line for each group',
      'Group;Abteilung;Mail\nBoard;Geschäftsführung;jo@example.org\nKöln;Geschäftsführung;jo@example.org\n;HR;mailto:ann@example.org\n',
    ],
  ] as const) {
    it(`is read as ${product} writes it, in every encoding`, async () => {
      const expected = [jo, ann];
      assert.deepEqual(await readUsers(text), expected);
      assert.deepEqual(await readUsers(`\ufeff${text}`), expected);
      assert.deepEqual(await readUsers(Buffer.from(`\ufeff${text}`, 'utf16le')), expected);
      assert.deepEqual(await readUsers(gzipSync(text)), expected);
      const ansi = await read(Buffer.from(text, 'latin1'));
      assert.deepEqual(ansi.entries, (await read(text)).entries);
      assert.equal(
        ansi.isEncodingAssumed,
        /[^\x00-\x7f]/.test(text),
        'the encoding is assumed only if the text is not ASCII',
      );
    });
  }

  it("has all of a user's addresses, the primary one first", async () => {
    const text =
      'mail;proxyAddresses\n;"smtp:j.doe@example.org;X400:c=de;a= ;s=Doe;SMTP:Jo@example.org;X400:c=de"\n';
    const [user] = (await read(text)).entries;
    assert.equal(user?.name, 'jo@example.org');
    assert.deepEqual(user?.also, ['j.doe@example.org']);
  });

  it('may have only proxyAddresses or EmailAddresses as its address column', async () => {
    const file = 'dn: CN=Jo,DC=example,DC=org\nproxyAddresses: SMTP:jo@example.org\n';
    assert.equal((await readUsers(file)).length, 1);
    assert.equal(
      (await read('Name,EmailAddresses\nJo,SMTP:jo@example.org\n')).entries[0]?.name,
      'jo@example.org',
    );
  });

  it('imports the usual attributes, and others only on request', async () => {
    const text = 'Mail,Department,Birthday,Clearance\njo@example.org,HR,1970-01-01,high\n';
    const { attributes, leftOut } = await read(text);
    assert.deepEqual(attributes, ['department']);
    assert.deepEqual(leftOut, ['Birthday', 'Clearance']);
    const { entries } = await read(text, { columns: ['clearance'] });
    assert.deepEqual(entries[0]?.attributes, { department: ['HR'], Clearance: ['high'] });
  });

  it('reports unreadable rows by line, and counts users without an address', async () => {
    const text =
      'Mail,Department\njo at example.org,HR\n\nann@example.org,HR,,x\n,Printers\nbob@example.org,IT\n';
    const { problems, withoutAddress, entries } = await read(text);
    assert.deepEqual(
      problems.map(({ line }) => line),
      [2, 4],
    );
    assert.equal(withoutAddress, 1);
    assert.deepEqual(
      entries.map(({ name }) => name),
      ['bob@example.org'],
    );
  });

  it('reports groups with the same name in two places in the directory', async () => {
    const text = 'mail;memberOf\na@example.org;CN=Board,OU=A,DC=x\nb@example.org;CN=Board,OU=B,DC=x\n';
    assert.match((await read(text)).problems[0]?.message ?? '', /several groups are named Board/);
  });

  it('is rejected if it is clearly the wrong file', async () => {
    await assert.rejects(
      () =>
        read(
          'mail,memberOf\njo@example.org,Microsoft.ActiveDirectory.Management.ADPropertyValueCollection\n',
        ),
      /-join/,
    );
    await assert.rejects(() => read('a,b\n1,2\n'), /header/);
    await assert.rejects(() => read('Mail\n\n'), /no entries/);
    await assert.rejects(() => read('Mail,Name\njo@example.org,"Jo\n'), /cannot be read/);
    const joined = Buffer.concat([
      Buffer.from('Mail,Ort\na@example.org,Köln\n'),
      Buffer.from('b@example.org,Köln\n', 'latin1'),
    ]);
    await assert.rejects(() => read(joined), /line 3/);
  });
});

describe('a directory export', () => {
  const userLdif = (uid: string) =>
    `dn: uid=${uid},o=x\nobjectClass: inetOrgPerson\nuid: ${uid}\ncn: Mr ${uid}\nmail: ${uid}@example.org\n\n`;

  it('with users and groups becomes a user list, each user with all their groups', async () => {
    const groups = [
      'dn: cn=Board,o=x\nobjectClass: groupOfUniqueNames\nuniqueMember: uid=jo, o=x\nuniqueMember: uid=backup,o=x\n',
      'dn: cn=All,o=x\nobjectClass: groupOfNames\nmail: all@example.org\nmember: cn=Board,o=x\n',
      'dn: cn=staff,o=x\nobjectClass: posixGroup\nmemberUid: ann\n',
    ];
    const text = `dn: o=x\nobjectClass: organization\n\n${userLdif('jo')}${userLdif('ann')}${groups.join('\n')}`;
    assert.equal((await read(text)).kind, 'people');
    assert.deepEqual((await read(text)).problems, []);
    assert.deepEqual(await readUsers(text), [
      { name: 'jo@example.org', groups: ['All', 'Board'] },
      { name: 'ann@example.org', groups: ['staff'] },
      { name: 'all@example.org', groups: ['All'] },
    ]);
  });

  it('separates entries even if the empty line between them has a space or is missing', async () => {
    for (const separator of ['\n \n', '\n'])
      assert.equal((await read(`${userLdif('jo').trim()}${separator}${userLdif('ann')}`)).entries.length, 2);
  });

  it('is rejected if ldapsearch marks it as incomplete, or if it has change records', async () => {
    const ldifWithResult = (result: string) =>
      `${userLdif('jo')}# search result\nsearch: 2\nresult: ${result}\n`;
    assert.equal((await read(ldifWithResult('0 Success'))).withoutAddress, 0);
    await assert.rejects(
      () => read(ldifWithResult('4 Size limit exceeded')),
      /line 9: .*Size limit exceeded/,
    );
    const change = 'dn: uid=jo,o=x\nchangetype: modify\ndelete: mail\nmail: jo@example.org\n';
    await assert.rejects(() => read(change), /line 2: this file contains changes/);
  });
});

describe('a group list', () => {
  const readMemberships = async (text: string, known = NO_KNOWN_NAMES) => {
    const { kind, entries, problems } = await read(text, { known });
    assert.equal(kind, 'groups');
    return {
      memberships: entries.map(({ name, groups }) => [name, ...groups]),
      problemLines: problems.map(({ line }) => line),
    };
  };
  it('has one or more members per line, users or groups', async () => {
    assert.deepEqual(
      await readMemberships(
        'Gruppe;Mitglieder\nBoard;"jo@example.org, ann@example.org"\nManagement;Board; \nManagement;Bob <bob@example.org>\nManagement;Carl\n',
      ),
      {
        memberships: [
          ['jo@example.org', 'Board'],
          ['ann@example.org', 'Board'],
          ['Board', 'Management'],
          ['bob@example.org', 'Management'],
        ],
        problemLines: [5],
      },
    );
    assert.deepEqual(await readMemberships('Group,Mail\nBoard,jo@example.org\n'), {
      memberships: [['jo@example.org', 'Board']],
      problemLines: [],
    });
  });
  it('is read as csvde writes it, using the names from a user list', async () => {
    const addressesByDn: Record<string, string[]> = { 'cn=jo doe,ou=staff,dc=x': ['jo@example.org'] };
    const known = { findUsersByName: (key: string) => addressesByDn[key] ?? [], isGroup: () => false };
    const text =
      'DN,cn,member,memberOf\n"CN=Board,OU=G,DC=x",Board,"CN=Jo Doe,OU=Staff,DC=x;CN=HR,OU=G,DC=x","CN=All,OU=G,DC=x"\n"CN=HR,OU=G,DC=x",HR,"CN=Nobody,DC=x",\n';
    assert.deepEqual(await readMemberships(text, known), {
      memberships: [
        ['Board', 'All'],
        ['jo@example.org', 'Board'],
        ['HR', 'Board'],
      ],
      problemLines: [3],
    });
  });
});
