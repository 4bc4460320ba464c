/**
 * The user directory with a real ledger: imports, their effects, and what the rules see.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { RULE_SET_STREAM, ruleSetDecider } from '#domain/policy/rules/rule-set-record.ts';
import { seatLimitSetting } from '#domain/users/seats.ts';
import type { DirectoryService } from '#node/admin/features/users/directory/directory-service.ts';
import { directoryService } from '#node/admin/features/users/directory/directory-service.ts';
import { perform, recordSetting } from '#node/admin/server/api/service-deps.ts';
import { createDirectoryCache } from '#node/mail/directory/directory-cache.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { searchDirectory } from '#node/platform/fetch/directory.ts';
import type { DirectorySearch } from '#node/platform/fetch/port.ts';
import { LDAP_ADMIN, LDAP_BASE, startSlapd } from '#test/support/gateway/slapd.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

let gateway: RealParts;
let directory: DirectoryService;
before(async () => {
  gateway = await realParts();
  const fetch = {
    searchDirectory: (search: DirectorySearch) =>
      searchDirectory(search, parseAllowedRanges(['127.0.0.0/8'])),
    modifyDirectory: async () => assert.fail(),
  };
  const directoryCache = createDirectoryCache({ ...gateway.parts, fetch });
  directory = directoryService({ ...gateway.parts, fetch, directoryCache });
});
after(() => gateway?.stop());

const request = (text: string, overrides: { list?: string; isPartial?: boolean } = {}) => ({
  bytes: Buffer.from(text),
  list: '',
  isPartial: false,
  encoding: null,
  columns: [],
  ...overrides,
});
const importText = (
  text: string,
  overrides: { list?: string; isPartial?: boolean; confirmed?: boolean } = {},
) =>
  directory.import({ confirmed: false, ...request(text, overrides), ...overrides }, gateway.asActor('uwe'));
const readGroups = async (address: string) => (await directory.about({ address })).groups;

const buildStaffCsv = (department: string, uid = 'jo') =>
  `mail;department;memberOf\n${uid}@example.org;${department};${department} team\n${Array.from({ length: 20 }, (_, n) => `p${n}@example.org;IT;IT team`).join('\n')}\n`;

describe('the user directory', () => {
  it('previews the changes of a file, and makes none until it is imported', async () => {
    const preview = await directory.preview(request(buildStaffCsv('HR')));
    assert.equal(preview.added.count, 21);
    assert.equal(preview.size, 21);
    assert.equal(preview.mustConfirm, false);
    assert.deepEqual(await directory.about({ address: 'jo@example.org' }), { attributes: {}, groups: [] });
    await importText(buildStaffCsv('HR'));
    assert.deepEqual(await directory.about({ address: 'Jo@Example.org' }), {
      attributes: { department: ['HR'] },
      groups: ['HR team'],
    });
    assert.deepEqual(
      await readGroups('jo+news@example.org'),
      ['HR team'],
      'a subaddress resolves to the same user',
    );
  });

  it('adds nested groups from a second file, and breaks and reports cycles', async () => {
    const groups = 'Group,Member\nBoard,HR team\nEverybody,Board\nBoard,Everybody\nBoard,ceo@example.org\n';
    assert.deepEqual((await importText(groups)).circles, [['Board', 'Everybody']]);
    assert.deepEqual(await readGroups('jo@example.org'), ['Board', 'Everybody', 'HR team']);
    assert.deepEqual(await readGroups('ceo@example.org'), ['Board', 'Everybody']);
    assert.deepEqual(
      (await directory.lists()).lists.map(({ name, size }) => ({ name, size })),
      [
        { name: 'people', size: 21 },
        { name: 'groups', size: 4 },
      ],
    );
  });

  it('reports which users move, and which published rule would no longer match anyone', async () => {
    const ruleSet = {
      version: 1 as const,
      commands: {},
      rules: [
        {
          name: 'Staff matters',
          when: { group: { of: 'sender' as const, is: 'HR team' } },
          passes: [{ actions: [{ do: 'hold' as const }] }],
        },
      ],
    };
    const at = Date.now();
    for (const command of [
      { type: 'SaveRuleSetDraft', book: ruleSet, at },
      { type: 'PublishRuleSetDraft', at },
    ] as const)
      await perform(gateway.parts, ruleSetDecider, RULE_SET_STREAM, command, gateway.asActor('uwe'));
    await assert.rejects(importText(buildStaffCsv('Sales')), /Staff matters/);
    const { changed, idleRules } = await directory.preview(request(buildStaffCsv('Sales')));
    assert.deepEqual(changed.first, [
      { name: 'jo@example.org', what: 'department: HR → Sales; + Sales team; − HR team' },
    ]);
    assert.match(idleRules.join(), /Staff matters.*HR team/);
  });

  it('requires confirmation before many users lose data, and keeps other entries on request', async () => {
    const oneUser = 'mail;department;memberOf\njo@example.org;HR;HR team\n';
    await assert.rejects(importText(oneUser), /more than 10%/);
    assert.equal((await importText(oneUser, { isPartial: true })).gone.count, 0);
    await assert.rejects(
      importText('Group,Member\nA,b@example.org\n', { list: 'People' }),
      /another list name/,
    );
    assert.equal((await importText(oneUser, { confirmed: true })).size, 1);
    assert.deepEqual(await readGroups('p1@example.org'), []);
  });

  it('imports 20,000 users, and records nothing when the same file is imported again', async () => {
    const manyUsers = `mail,department,title,memberOf\n${Array.from(
      { length: 20_000 },
      (_, n) =>
        `partner.${n}@partner.example,Dept ${n % 40},Title ${n % 500},"CN=Team ${n % 200},OU=Groups,DC=partner,DC=example;CN=All,OU=Groups,DC=partner,DC=example"`,
    ).join('\n')}\n`;
    await importText(manyUsers, { list: 'partners' });
    assert.deepEqual(await readGroups('partner.19999@partner.example'), ['All', 'Team 199']);
    const { position } = await gateway.parts.ledger.head();
    await importText(manyUsers, { list: 'partners' });
    assert.equal((await gateway.parts.ledger.head()).position, position);
  });

  it('reports the number of seats taken, and their limit', async () => {
    await recordSetting(gateway.parts, seatLimitSetting, 5, gateway.asActor('uwe'));
    assert.deepEqual(await directory.seats(), { taken: 0, limit: 5 });
  });

  it('forgets a removed list', async () => {
    await directory.remove({ list: 'partners' }, gateway.asActor('uwe'));
    assert.deepEqual(await readGroups('partner.1@partner.example'), []);
  });
});

describe('users from an LDAP server', () => {
  const USER_COUNT = 1200; // More than a server returns at once.
  const ou = (name: string): string =>
    `dn: ou=${name},${LDAP_BASE}\nobjectClass: organizationalUnit\nou: ${name}\n\n`;
  const userLdif = (uid: string, ...more: string[]): string => {
    const dn = `dn: uid=${uid},ou=People,${LDAP_BASE}`;
    return [dn, 'objectClass: inetOrgPerson', `uid: ${uid}`, `cn: ${uid}`, `sn: ${uid}`, ...more, '\n'].join(
      '\n',
    );
  };
  const group = (name: string, ...members: string[]): string =>
    [
      `dn: cn=${name},ou=Groups,${LDAP_BASE}`,
      'objectClass: groupOfNames',
      `cn: ${name}`,
      ...members.map((dn) => `member: ${dn},${LDAP_BASE}`),
      '\n',
    ].join('\n');

  it('are read with their groups, including nested ones, and entries without an address are skipped', async () => {
    const slapd = await startSlapd();
    try {
      const others = Array.from({ length: USER_COUNT }, (_, n) =>
        userLdif(`p${n}`, `mail: p${n}@staff.example`),
      );
      slapd.add(
        [
          ou('People'),
          ou('Groups'),
          ...others,
          userLdif(
            'zoë'.normalize('NFC'),
            'mail: Zoe@staff.example',
            'title:: Q2hlZsOkcnp0aW4=',
            'roomNumber: 7',
          ),
          userLdif('backup'),
          userLdif('eve', 'mail: eve@staff.example', `displayName: uid=p1,ou=People,${LDAP_BASE}`),
          userLdif('al', 'mail: al@staff.example').replace('uid=al,', 'mail=al@staff.example,'),
          userLdif('bo', 'mail: bo@staff.example', 'employeeNumber: 7').replace(
            'uid=bo,',
            'employeeNumber=7,',
          ),
          userLdif('Clinic').replace('uid=Clinic,', 'cn=Clinic,'),
          group('Physicians', 'uid=zoë,ou=People', 'uid=backup,ou=People').replace(
            /\n$/,
            'objectClass: extensibleObject\nmail: physicians@staff.example\n\n',
          ),
          group('Clinic', 'cn=Physicians,ou=Groups'),
          group(
            'Night',
            ...['employeeNumber=7', 'mail=al@staff.example', 'uid=p1', 'cn=Clinic'].map(
              (rdn) => `${rdn},ou=People`,
            ),
          ),
        ].join(''),
      );
      const server = { server: slapd.url, startTls: false, authority: null, user: LDAP_ADMIN };
      const readRequest = { ...server, follow: [], base: '', filter: '', columns: ['roomNumber'] };
      for (const what of ['people', 'groups'] as const) {
        const { file: bytes } = await directory.read({ ...readRequest, what });
        const overrides = { list: `staff ${what}`, confirmed: false };
        const result = await directory.import(
          { ...request(''), bytes, columns: ['roomNumber'], ...overrides },
          gateway.asActor('uwe'),
        );
        assert.deepEqual(
          result.problems.first.map(({ message }) => message),
          what === 'people'
            ? []
            : [`no user is known as cn=Clinic,ou=People,${LDAP_BASE}; the group Clinic is a different entry`],
        );
        assert.equal(result.size, what === 'people' ? USER_COUNT + 4 : 6);
      }
      for (const uid of ['p1', 'al', 'bo'])
        assert.deepEqual(await readGroups(`${uid}@staff.example`), ['Night']);
      assert.deepEqual(await readGroups('eve@staff.example'), []);
      assert.deepEqual(await readGroups('physicians@staff.example'), ['Clinic', 'Physicians']);
      for (const overrides of [{ server: slapd.secureUrl }, { startTls: true }])
        await assert.rejects(
          directory.read({ ...readRequest, ...overrides, what: 'people' }),
          /not trusted.*--ca-file.*\(self.signed certificate\)$/,
        );
      const plainUrlOnTlsPort = slapd.secureUrl.replace('ldaps:', 'ldap:');
      for (const overrides of [{}, { user: null }, { startTls: true }])
        await assert.rejects(
          directory.read({ ...readRequest, ...overrides, server: plainUrlOnTlsPort, what: 'people' }),
          /port for TLS.*ldaps:/,
        );
      await assert.rejects(
        directory.read({ ...readRequest, server: slapd.url.replace('ldap:', 'ldaps:'), what: 'people' }),
        /port without TLS/,
      );
      assert.deepEqual(await directory.about({ address: 'zoe@staff.example' }), {
        attributes: { title: ['Chefärztin'], roomNumber: ['7'] },
        groups: ['Clinic', 'Physicians'],
      });
      await assert.rejects(
        directory.read({ ...readRequest, user: { ...LDAP_ADMIN, password: 'x' }, what: 'people' }),
        {
          message: 'The directory did not respond: wrong user or password',
        },
      );
      await assert.rejects(directory.read({ ...readRequest, filter: '(mail=nobody@x)', what: 'people' }), {
        code: 'unknown',
      });
    } finally {
      await slapd.stop();
    }
  });
});
