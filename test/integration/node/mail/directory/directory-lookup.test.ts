/** On-demand directory lookups, against OpenLDAP and against a server that accepts the connection but never responds. */
import assert from 'node:assert/strict';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { type Directory, directorySchema } from '#domain/users/directories.ts';
import { createDirectoryCache, type DirectoryCache } from '#node/mail/directory/directory-cache.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { searchDirectory } from '#node/platform/fetch/directory.ts';
import type { DirectorySearch } from '#node/platform/fetch/port.ts';
import { DirectoryProjection } from '#projections/directory.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { LDAP_ADMIN, LDAP_BASE, type Slapd, startSlapd } from '#test/support/gateway/slapd.ts';

const MINUTE = 60_000;
const zoe = 'zoe@example.org';
let slapd: Slapd;
const sockets: Socket[] = [];
const silent = createServer((socket) => void sockets.push(socket));
let silentUrl = '';

before(async () => {
  slapd = await startSlapd();
  const group = (name: string, member: string): string =>
    `dn: cn=${name},${LDAP_BASE}\nobjectClass: groupOfNames\ncn: ${name}\nmember: ${member},${LDAP_BASE}\n\n`;
  const userLines = [
    'objectClass: inetOrgPerson',
    'cn: Zoe (HR)',
    'sn: Zoe',
    `mail: ${zoe}`,
    'title: Nurse',
    'roomNumber: 7',
  ];
  slapd.add(`dn: cn=Zoe (HR),${LDAP_BASE}\n${userLines.join('\n')}\n\n`);
  slapd.add(
    [group('Nurses', 'cn=Zoe (HR)'), group('Clinic', 'cn=Nurses'), group('Other', 'cn=none')].join(''),
  );
  await new Promise<void>((done) => silent.listen(0, '127.0.0.1', done));
  silentUrl = `ldap://127.0.0.1:${(silent.address() as AddressInfo).port}`;
});
after(async () => {
  await slapd?.stop();
  for (const socket of sockets) socket.destroy();
  silent.close();
});

interface Stage {
  readonly people: DirectoryCache;
  readonly searches: DirectorySearch[];
  nowMs: number;
  /** Replaces the real lookup timeout, so that tests do not wait for it. */
  timeoutMs: number;
}

function stage(servers: readonly string[], lookup: object = {}, base = '', userFilter = ''): Stage {
  const settings = directorySchema.parse({
    name: 'office',
    servers,
    base,
    peopleFilter: userFilter,
    user: { dn: LDAP_ADMIN.dn, password: 'sealed' },
    columns: ['roomNumber'],
    lookup: { partners: ['partner.example'], ...lookup },
  });
  const directory: Directory = { settings, isStarted: false, condition: { kind: 'well' } };
  const models = {
    directory: new DirectoryProjection(),
    directories: { all: () => [directory] },
    users: { findDomain: (address: string) => (address.endsWith('@example.org') ? {} : null) },
    keyAssignments: { listAddressVariants: (address: string) => [address, address.replace(/\+[^@]*/, '')] },
  } as unknown as ReadModels;
  const state: Omit<Stage, 'people'> = { searches: [], nowMs: Date.now(), timeoutMs: 5000 };
  const fetch = {
    searchDirectory(request: DirectorySearch) {
      state.searches.push(request);
      const timeoutMs = Math.min(request.timeoutMs, state.timeoutMs);
      return searchDirectory({ ...request, timeoutMs }, parseAllowedRanges(['127.0.0.0/8']));
    },
  };
  const keys = { openToken: async () => Buffer.from(LDAP_ADMIN.password) };
  return Object.assign(state, {
    people: createDirectoryCache({ models, fetch, keys, nowMs: () => state.nowMs }),
  });
}

describe('an on-demand directory lookup', () => {
  it('returns attributes and groups, including parent groups, in one query for several users', async () => {
    const { people, searches } = stage([slapd.url]);
    assert.equal(people.getUserFacts(zoe).unknown?.because, 'not-asked');
    await people.prefetch([
      'Zoe+tag@example.org',
      'nobody@example.org',
      'bob@partner.example',
      'x)(cn=*@example.org',
    ]);
    const known = { attributes: { title: ['Nurse'], roomNumber: ['7'] }, groups: ['Clinic', 'Nurses'] };
    assert.deepEqual(people.getUserFacts(zoe), { ...known, unknown: undefined });
    const unlisted = { attributes: {}, groups: [], unknown: undefined };
    assert.deepEqual(people.getUserFacts('nobody@example.org'), unlisted);
    assert.deepEqual(people.getUserFacts('x)(cn=*@example.org'), unlisted);
    const mailSearches = searches.filter(({ filter }) => filter.includes('(mail='));
    assert.equal(mailSearches.length, 1);
  });

  it('accepts a filter without parentheses, as a synchronisation does', async () => {
    const { people } = stage([slapd.url], {}, '', 'title=Nurse');
    await people.prefetch([zoe]);
    assert.deepEqual(people.getUserFacts(zoe).groups, ['Clinic', 'Nurses']);
  });

  it('finds groups outside the user search base', async () => {
    const userBase = `ou=Ward,${LDAP_BASE}`;
    const kim = 'objectClass: inetOrgPerson\ncn: Kim\nsn: Kim\nmail: kim@example.org';
    slapd.add(
      [
        `dn: ${userBase}\nobjectClass: organizationalUnit\nou: Ward\n\ndn: cn=Kim,${userBase}\n${kim}\n\n`,
        `dn: cn=Board,${LDAP_BASE}\nobjectClass: groupOfNames\ncn: Board\nmember: cn=Kim,${userBase}\n`,
      ].join(''),
    );
    const { people } = stage([slapd.url], {}, userBase);
    await people.prefetch(['kim@example.org']);
    assert.deepEqual(people.getUserFacts('kim@example.org'), {
      attributes: {},
      groups: ['Board'],
      unknown: undefined,
    });
  });

  it('is repeated only when the cached result is old, and never made for external addresses', async () => {
    const fixture = stage([slapd.url], { answerMinutes: 10 });
    await fixture.people.prefetch([zoe, 'nobody@example.org', 'eve@stranger.example']);
    const { length } = fixture.searches;
    assert.equal(
      fixture.searches.some(({ filter }) => filter.includes('stranger')),
      false,
    );
    assert.equal(fixture.people.getUserFacts('eve@stranger.example').unknown, undefined);
    await fixture.people.prefetch([zoe, 'nobody@example.org', 'eve@stranger.example']);
    assert.equal(fixture.searches.length, length);
    fixture.nowMs += 11 * MINUTE;
    assert.equal(fixture.people.getUserFacts(zoe).unknown?.because, 'not-asked');
    await fixture.people.prefetch([zoe]);
    assert.ok(fixture.searches.length > length);
  });

  it('leaves a user unknown while the directory is not responding, and backs off', async () => {
    const fixture = stage([silentUrl]);
    fixture.timeoutMs = 200;
    await fixture.people.prefetch([zoe]);
    const { unknown } = fixture.people.getUserFacts(zoe);
    assert.equal(unknown?.because, 'silent');
    assert.equal(unknown?.otherwise, 'hold');
    assert.equal(unknown?.waitMs, 10 * MINUTE);
    assert.match(fixture.people.listFactsByDirectory(zoe)[0]?.outage ?? '', /no answer within 200 ms/);
    const { length } = fixture.searches;
    await fixture.people.prefetch([zoe, 'another@example.org']);
    assert.equal(fixture.searches.length, length);
  });

  it('tries the next server, and uses the last known result until that is too old', async () => {
    const fixture = stage([silentUrl, slapd.url], { answerMinutes: 10, lastKnownHours: 2 });
    fixture.timeoutMs = 2000;
    await fixture.people.prefetch([zoe]);
    assert.deepEqual(fixture.people.getUserFacts(zoe).groups, ['Clinic', 'Nurses']);
    fixture.nowMs += 60 * MINUTE;
    fixture.timeoutMs = 1;
    await fixture.people.prefetch([zoe]);
    assert.deepEqual(fixture.people.getUserFacts(zoe).groups, ['Clinic', 'Nurses']);
    fixture.nowMs += 61 * MINUTE;
    await fixture.people.prefetch([zoe]);
    assert.equal(fixture.people.getUserFacts(zoe).unknown?.because, 'silent');
  });
});
