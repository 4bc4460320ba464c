/** User and group lists as spreadsheets, csvde and PowerShell write them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { KnownNames } from '#node/admin/features/users/directory/known-names.ts';
import { readList } from '#node/admin/features/users/directory/read-list.ts';

const nobody: KnownNames = { peopleNamed: () => [], isGroup: () => false };
const read = (text: string | Buffer, { columns = [] as string[], known = nobody } = {}) =>
  readList({ bytes: Buffer.from(text as string), encoding: null, columns }, known);
const peopleIn = (text: string | Buffer) =>
  read(text).entries.map(({ name, attributes, groups }) => ({ name, ...attributes, groups }));

const jo = { name: 'jo@example.org', department: ['Geschäftsführung'], groups: ['Board', 'Köln'] };
const ann = { name: 'ann@example.org', department: ['HR'], groups: [] };

describe('a user list', () => {
  for (const [what, text] of [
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
    it(`is read as ${what} writes it, in every encoding`, () => {
      const wanted = [jo, ann];
      assert.deepEqual(peopleIn(text), wanted);
      assert.deepEqual(peopleIn(`\ufeff${text}`), wanted);
      assert.deepEqual(peopleIn(Buffer.from(`\ufeff${text}`, 'utf16le')), wanted);
      assert.deepEqual(peopleIn(gzipSync(text)), wanted);
      const ansi = read(Buffer.from(text, 'latin1'));
      assert.deepEqual(ansi.entries, read(text).entries);
      assert.equal(ansi.isEncodingAssumed, /[^\x00-\x7f]/.test(text), 'other letters could be meant');
    });
  }

  it("has all of a user's addresses, the primary one first", () => {
    const text =
      'mail;proxyAddresses\n;"smtp:j.doe@example.org;X400:c=de;a= ;s=Doe;SMTP:Jo@example.org;X400:c=de"\n';
    const [person] = read(text).entries;
    assert.deepEqual([person?.name, person?.also], ['jo@example.org', ['j.doe@example.org']]);
  });

  it('needs no addresses other than those from Exchange', () => {
    const file = 'dn: CN=Jo,DC=example,DC=org\nproxyAddresses: SMTP:jo@example.org\n';
    assert.deepEqual([...peopleIn(file)].length, 1);
    assert.equal(read('Name,EmailAddresses\nJo,SMTP:jo@example.org\n').entries[0]?.name, 'jo@example.org');
  });

  it('imports the usual attributes, and others only on request', () => {
    const text = 'Mail,Department,Birthday,Clearance\njo@example.org,HR,1970-01-01,high\n';
    assert.deepEqual(
      [read(text).attributes, read(text).leftOut],
      [['department'], ['Birthday', 'Clearance']],
    );
    const { entries } = read(text, { columns: ['clearance'] });
    assert.deepEqual(entries[0]?.attributes, { department: ['HR'], Clearance: ['high'] });
  });

  it('reports unreadable rows by line, and counts users without an address', () => {
    const text =
      'Mail,Department\njo at example.org,HR\n\nann@example.org,HR,,x\n,Printers\nbob@example.org,IT\n';
    const { problems, withoutAddress, entries } = read(text);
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

  it('reports groups with the same name in two places in the directory', () => {
    const text = 'mail;memberOf\na@example.org;CN=Board,OU=A,DC=x\nb@example.org;CN=Board,OU=B,DC=x\n';
    assert.match(read(text).problems[0]?.message ?? '', /several groups are named Board/);
  });

  it('is rejected if it is clearly the wrong file', () => {
    assert.throws(
      () =>
        read(
          'mail,memberOf\njo@example.org,Microsoft.ActiveDirectory.Management.ADPropertyValueCollection\n',
        ),
      /-join/,
    );
    assert.throws(() => read('a,b\n1,2\n'), /header/);
    assert.throws(() => read('Mail\n\n'), /no entries/);
    assert.throws(() => read('Mail,Name\njo@example.org,"Jo\n'), /cannot be read/);
    const joined = Buffer.concat([
      Buffer.from('Mail,Ort\na@example.org,Köln\n'),
      Buffer.from('b@example.org,Köln\n', 'latin1'),
    ]);
    assert.throws(() => read(joined), /line 3/);
  });
});

describe('a directory export', () => {
  const person = (uid: string) =>
    `dn: uid=${uid},o=x\nobjectClass: inetOrgPerson\nuid: ${uid}\ncn: Mr ${uid}\nmail: ${uid}@example.org\n\n`;

  it('with users and groups becomes a user list, each user with all their groups', () => {
    const groups = [
      'dn: cn=Board,o=x\nobjectClass: groupOfUniqueNames\nuniqueMember: uid=jo, o=x\nuniqueMember: uid=backup,o=x\n',
      'dn: cn=All,o=x\nobjectClass: groupOfNames\nmail: all@example.org\nmember: cn=Board,o=x\n',
      'dn: cn=staff,o=x\nobjectClass: posixGroup\nmemberUid: ann\n',
    ];
    const text = `dn: o=x\nobjectClass: organization\n\n${person('jo')}${person('ann')}${groups.join('\n')}`;
    assert.deepEqual([read(text).kind, read(text).problems], ['people', []]);
    assert.deepEqual(peopleIn(text), [
      { name: 'jo@example.org', groups: ['All', 'Board'] },
      { name: 'ann@example.org', groups: ['staff'] },
      { name: 'all@example.org', groups: ['All'] },
    ]);
  });

  it('separates entries even if the empty line between them has a space or is missing', () => {
    for (const between of ['\n \n', '\n'])
      assert.equal(read(`${person('jo').trim()}${between}${person('ann')}`).entries.length, 2);
  });

  it('is rejected if ldapsearch marks it as incomplete, or if it has change records', () => {
    const ending = (result: string) => `${person('jo')}# search result\nsearch: 2\nresult: ${result}\n`;
    assert.equal(read(ending('0 Success')).withoutAddress, 0);
    assert.throws(() => read(ending('4 Size limit exceeded')), /line 9: .*Size limit exceeded/);
    const change = 'dn: uid=jo,o=x\nchangetype: modify\ndelete: mail\nmail: jo@example.org\n';
    assert.throws(() => read(change), /line 2: this file contains changes/);
  });
});

describe('a group list', () => {
  const membersIn = (text: string, known = nobody) => {
    const { kind, entries, problems } = read(text, { known });
    assert.equal(kind, 'groups');
    return [entries.map(({ name, groups }) => [name, ...groups]), problems.map(({ line }) => line)];
  };
  it('has one or more members per line, users or groups', () => {
    assert.deepEqual(
      membersIn(
        'Gruppe;Mitglieder\nBoard;"jo@example.org, ann@example.org"\nManagement;Board; \nManagement;Bob <bob@example.org>\nManagement;Carl\n',
      ),
      [
        [
          ['jo@example.org', 'Board'],
          ['ann@example.org', 'Board'],
          ['Board', 'Management'],
          ['bob@example.org', 'Management'],
        ],
        [5],
      ],
    );
    assert.deepEqual(membersIn('Group,Mail\nBoard,jo@example.org\n'), [[['jo@example.org', 'Board']], []]);
  });
  it('is read as csvde writes it, using the names from a user list', () => {
    const people: Record<string, string[]> = { 'cn=jo doe,ou=staff,dc=x': ['jo@example.org'] };
    const known = { peopleNamed: (key: string) => people[key] ?? [], isGroup: () => false };
    const text =
      'DN,cn,member,memberOf\n"CN=Board,OU=G,DC=x",Board,"CN=Jo Doe,OU=Staff,DC=x;CN=HR,OU=G,DC=x","CN=All,OU=G,DC=x"\n"CN=HR,OU=G,DC=x",HR,"CN=Nobody,DC=x",\n';
    assert.deepEqual(membersIn(text, known), [
      [
        ['Board', 'All'],
        ['jo@example.org', 'Board'],
        ['HR', 'Board'],
      ],
      [3],
    ]);
  });
});
