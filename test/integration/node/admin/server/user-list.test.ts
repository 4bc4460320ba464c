/** User lists as spreadsheets and directories export them. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { parseUserList } from '#node/admin/features/users/users/user-list.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { type RealParts, realParts } from '../../../../support/node/admin/server/real-parts.ts';

const two = [
  { address: 'jo@example.org', name: 'Jörg Doe' },
  { address: 'ann@example.org', name: 'Ann Roe' },
];

describe('a user list', () => {
  for (const [what, text] of [
    ['a table with titles', 'Id,Name,E-Mail\r\n1,Jörg Doe,jo@example.org\r\n2,Ann Roe,ann@example.org\r\n'],
    [
      'semicolons, a title above and empty rows',
      'Staff;;\n\nDisplayName;Mail;Room\nJörg Doe;jo@example.org;1\n;;\nAnn Roe;ann@example.org;2\n',
    ],
    ['lines of several systems', 'Name,Mail\nJörg Doe,jo@example.org\r\nAnn Roe,ann@example.org\r'],
    ['no titles', 'jo@example.org\tJörg Doe\nann@example.org\tAnn Roe\n'],
    [
      'LDIF',
      'version: 1\n\ndn: uid=jo\ndisplayName:: SsO2cmcgRG9l\nmail: jo@exam\n ple.org\n\ndn: uid=ann\ncn: Ann Roe\nmail: ann@example.org\n\ndn: ou=x\n',
    ],
  ] as const) {
    it(`is read from ${what}, in every encoding that has a byte order mark`, () => {
      assert.deepEqual(parseUserList(Buffer.from(text)), two);
      assert.deepEqual(parseUserList(Buffer.from(`\ufeff${text}`)), two);
      assert.deepEqual(parseUserList(Buffer.from(`\ufeff${text}`, 'utf16le')), two);
      assert.throws(
        () => parseUserList(Buffer.from(text.replace('Roe', 'Rö'), 'latin1')),
        /line \d|mail address/,
      );
    });
  }
  it('is rejected if it contains no user', () => {
    assert.throws(() => parseUserList(Buffer.from('a,b\n1,2\n')), /no email address/);
  });
});

describe('every user in a list', () => {
  let stage: RealParts;
  before(async () => {
    stage = await realParts();
  });
  after(() => stage?.stop());
  it('is enrolled once, and a failure does not stop the others', async () => {
    const people = usersService({ ...stage.parts });
    const bytes = Buffer.from('mail;name\njo@example.org;Jo\neve@elsewhere.example;Eve\nno address;X\n');
    const outcomes = async () => (await people.enrollList({ bytes }, stage.by('anna'))).map((e) => e.outcome);
    assert.deepEqual(await outcomes(), ['enrolled', 'refused', 'refused']);
    assert.deepEqual(await outcomes(), ['already-known', 'refused', 'refused']);
  });
});
