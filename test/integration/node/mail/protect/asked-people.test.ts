/** On-demand directory lookups, against OpenLDAP and against a server that accepts the connection but never responds. */
import assert from 'node:assert/strict';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { type Directory, directorySchema } from '#domain/users/directories.ts';
import { createDirectoryCache, type DirectoryCache } from '#node/mail/protect/directory/directory-cache.ts';
import { allowedRanges } from '#node/platform/fetch/address-guard.ts';
import { searchDirectory } from '#node/platform/fetch/directory.ts';
import type { DirectorySearch } from '#node/platform/fetch/port.ts';
import { DirectoryProjection } from '#projections/directory.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { LDAP_ADMIN, LDAP_BASE, type Slapd, startSlapd } from '../../../../support/gateway/slapd.ts';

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
  const person = [
    'objectClass: inetOrgPerson',
    'cn: Zoe (HR)',
    'sn: Zoe',
    `mail: ${zoe}`,
    'title: Nurse',
    'roomNumber: 7',
  ];
  slapd.add(`dn: cn=Zoe (HR),${LDAP_BASE}\n${person.join('\n')}\n\n`);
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
  withinMs: number;
}

function stage(servers: readonly string[], lookup: object = {}, base = '', peopleFilter = ''): Stage {
  const settings = directorySchema.parse({
    name: 'office',
    ...{ servers, base, peopleFilter },
    user: { dn: LDAP_ADMIN.dn, password: 'sealed' },
    columns: ['roomNumber'],
    lookup: { partners: ['partner.example'], ...lookup },
  });
  const directory: Directory = { settings, isStarted: false, condition: { kind: 'well' } };
  const models = {
    directory: new DirectoryProjection(),
    directories: { all: () => [directory] },
    people: { domainOf: (address: string) => (address.endsWith('@example.org') ? {} : null) },
    reach: { namesOf: (address: string) => [address, address.replace(/\+[^@]*/, '')] },
  } as unknown as ReadModels;
  const made: Omit<Stage, 'people'> = { searches: [], nowMs: Date.now(), withinMs: 5000 };
  const fetch = {
    searchDirectory(wanted: DirectorySearch) {
      made.searches.push(wanted);
      const timeoutMs = Math.min(wanted.timeoutMs, made.withinMs);
      return searchDirectory({ ...wanted, timeoutMs }, allowedRanges(['127.0.0.0/8']));
    },
  };
  const keys = { openToken: async () => Buffer.from(LDAP_ADMIN.password) };
  return Object.assign(made, {
    people: createDirectoryCache({ models, fetch, keys, nowMs: () => made.nowMs }),
  });
}

describe('an on-demand directory lookup', () => {
  it('returns attributes and groups, including parent groups, in one query for several users', async () => {
    const { people, searches } = stage([slapd.url]);
    assert.equal(people.about(zoe).unknown?.because, 'not-asked');
    await people.ask([
      'Zoe+tag@example.org',
      'nobody@example.org',
      'bob@partner.example',
      'x)(cn=*@example.org',
    ]);
    const known = { attributes: { title: ['Nurse'], roomNumber: ['7'] }, groups: ['Clinic', 'Nurses'] };
    assert.deepEqual(people.about(zoe), known);
    assert.deepEqual(people.about('nobody@example.org'), { attributes: {}, groups: [] });
    assert.deepEqual(people.about('x)(cn=*@example.org'), { attributes: {}, groups: [] });
    const asked = searches.filter(({ filter }) => filter.includes('(mail='));
    assert.equal(asked.length, 1);
  });

  it('accepts a filter without parentheses, as a synchronisation does', async () => {
    const { people } = stage([slapd.url], {}, '', 'title=Nurse');
    await people.ask([zoe]);
    assert.deepEqual(people.about(zoe).groups, ['Clinic', 'Nurses']);
  });

  it('finds groups outside the user search base', async () => {
    const place = `ou=Ward,${LDAP_BASE}`;
    const kim = 'objectClass: inetOrgPerson\ncn: Kim\nsn: Kim\nmail: kim@example.org';
    slapd.add(
      [
        `dn: ${place}\nobjectClass: organizationalUnit\nou: Ward\n\ndn: cn=Kim,${place}\n${kim}\n\n`,
        `dn: cn=Board,${LDAP_BASE}\nobjectClass: groupOfNames\ncn: Board\nmember: cn=Kim,${place}\n`,
      ].join(''),
    );
    const { people } = stage([slapd.url], {}, place);
    await people.ask(['kim@example.org']);
    assert.deepEqual(people.about('kim@example.org'), { attributes: {}, groups: ['Board'] });
  });

  it('is repeated only when the cached result is old, and never made for external addresses', async () => {
    const one = stage([slapd.url], { answerMinutes: 10 });
    await one.people.ask([zoe, 'nobody@example.org', 'eve@stranger.example']);
    const { length } = one.searches;
    assert.equal(
      one.searches.some(({ filter }) => filter.includes('stranger')),
      false,
    );
    assert.equal(one.people.about('eve@stranger.example').unknown, undefined);
    await one.people.ask([zoe, 'nobody@example.org', 'eve@stranger.example']);
    assert.equal(one.searches.length, length);
    one.nowMs += 11 * MINUTE;
    assert.equal(one.people.about(zoe).unknown?.because, 'not-asked');
    await one.people.ask([zoe]);
    assert.ok(one.searches.length > length);
  });

  it('leaves a user unknown while the directory is not responding, and backs off', async () => {
    const one = stage([silentUrl]);
    one.withinMs = 200;
    await one.people.ask([zoe]);
    const { unknown } = one.people.about(zoe);
    assert.deepEqual(
      [unknown?.because, unknown?.otherwise, unknown?.waitMs],
      ['silent', 'hold', 10 * MINUTE],
    );
    assert.match(one.people.factsByDirectory(zoe)[0]?.silence ?? '', /no answer within 200 ms/);
    const { length } = one.searches;
    await one.people.ask([zoe, 'another@example.org']);
    assert.equal(one.searches.length, length);
  });

  it('tries the next server, and uses the last known result until that is too old', async () => {
    const one = stage([silentUrl, slapd.url], { answerMinutes: 10, lastKnownHours: 2 });
    one.withinMs = 2000;
    await one.people.ask([zoe]);
    assert.deepEqual(one.people.about(zoe).groups, ['Clinic', 'Nurses']);
    one.nowMs += 60 * MINUTE;
    one.withinMs = 1;
    await one.people.ask([zoe]);
    assert.deepEqual(one.people.about(zoe).groups, ['Clinic', 'Nurses']);
    one.nowMs += 61 * MINUTE;
    await one.people.ask([zoe]);
    assert.equal(one.people.about(zoe).unknown?.because, 'silent');
  });
});
