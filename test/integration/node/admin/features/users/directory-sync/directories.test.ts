/**
 * Directory synchronisation against OpenLDAP.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { directorySchema } from '#domain/users/directories.ts';
import type { DirectoryService } from '#node/admin/features/users/directory/directory-service.ts';
import { directoryService } from '#node/admin/features/users/directory/directory-service.ts';
import type { DirectoriesService } from '#node/admin/features/users/directory-sync/directories-service.ts';
import { directoriesService } from '#node/admin/features/users/directory-sync/directories-service.ts';
import { createDirectorySyncJob } from '#node/admin/features/users/directory-sync/sync-job.ts';
import { createReadScheduler } from '#node/admin/features/users/directory-sync/synchronise.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { createDirectoryCache } from '#node/mail/directory/directory-cache.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { searchDirectory } from '#node/platform/fetch/directory.ts';
import type { DirectorySearch } from '#node/platform/fetch/port.ts';
import { LDAP_ADMIN, LDAP_BASE, type Slapd, startSlapd } from '#test/support/gateway/slapd.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const STAFF_COUNT = 30;

let gateway: RealParts;
let slapd: Slapd;
let directories: DirectoriesService;
let files: DirectoryService;
let poll: () => Promise<void>;
const network = { isUp: true, isFetchReachable: true, searches: 0 };

const ou = (name: string): string =>
  `dn: ou=${name},${LDAP_BASE}\nobjectClass: organizationalUnit\nou: ${name}\n\n`;
const getDn = (uid: string): string => `uid=${uid},ou=People,${LDAP_BASE}`;
const userLdif = (uid: string): string =>
  `dn: ${getDn(uid)}\nobjectClass: inetOrgPerson\nuid: ${uid}\ncn: ${uid}\nsn: ${uid}\nmail: ${uid}@example.org\n\n`;
const group = (name: string, members: readonly string[]): string =>
  [
    `dn: cn=${name},ou=Groups,${LDAP_BASE}\nobjectClass: groupOfNames\ncn: ${name}`,
    ...members.map((dn) => `member: ${dn}`),
    '\n',
  ].join('\n');
const changeMember = (how: 'add' | 'delete', uid: string): void =>
  slapd.modify(
    `dn: cn=Mail,ou=Groups,${LDAP_BASE}\nchangetype: modify\n${how}: member\nmember: ${getDn(uid)}\n`,
  );

const settings = () =>
  directorySchema.parse({
    name: 'Office',
    servers: [slapd.url],
    user: LDAP_ADMIN,
    seats: { groups: ['Mail'] },
  });
const sync = (confirmed = false) => directories.sync({ name: 'Office', confirmed }, gateway.asActor('uwe'));
const readHeadPosition = async () => (await gateway.parts.ledger.head()).position;
const findUser = (address: string) => gateway.parts.models.users.findEnrolled(address);

before(async () => {
  [gateway, slapd] = await Promise.all([realParts(), startSlapd()]);
  const staff = Array.from({ length: STAFF_COUNT }, (_, n) => `p${n}`);
  slapd.add(
    [
      ou('People'),
      ou('Groups'),
      ...staff.map(userLdif),
      userLdif('guest'),
      group('Team', staff.slice(1).map(getDn)),
      group('Mail', [getDn('p0'), `cn=Team,ou=Groups,${LDAP_BASE}`]),
    ].join(''),
  );
  const fetch = {
    modifyDirectory: () => assert.fail('nothing is written here'),
    exchange: () => assert.fail('only LDAP is used here'),
    async searchDirectory(search: DirectorySearch) {
      network.searches += 1;
      if (!network.isFetchReachable) throw new Error('fetch is unreachable');
      if (!network.isUp) return { kind: 'timeout', detail: 'no answer' } as const;
      return searchDirectory(search, parseAllowedRanges(['127.0.0.0/8']));
    },
  };
  const parts = { ...gateway.parts, fetch, readScheduler: createReadScheduler(), isLeader: async () => true };
  directories = directoriesService(parts);
  poll = createDirectorySyncJob(parts);
  files = directoryService({ ...gateway.parts, fetch, directoryCache: createDirectoryCache(parts) });
});
after(async () => {
  await gateway?.stop();
  await slapd?.stop();
});

describe('a company directory', () => {
  it('can be tested, with a specific cause for each kind of failure', async () => {
    const testConnection = async (overrides: object) => {
      const { servers } = await directories.test({ settings: { ...settings(), ...overrides } });
      return servers.map((server) => server.finding);
    };
    assert.deepEqual(await testConnection({}), ['well']);
    assert.deepEqual(await testConnection({ servers: ['ldap://127.0.0.1:1', slapd.url] }), [
      'no-connection',
      'well',
    ]);
    assert.deepEqual(await testConnection({ servers: [slapd.secureUrl] }), ['certificate']);
    assert.deepEqual(await testConnection({ user: { ...LDAP_ADMIN, password: 'x' } }), ['sign-in']);
    assert.deepEqual(await testConnection({ base: `ou=Nowhere,${LDAP_BASE}` }), ['base']);
    assert.deepEqual(await testConnection({ base: 'ou=People, partner' }), ['base']);
    assert.deepEqual(await testConnection({ peopleFilter: '(uid=nobody)' }), ['nobody']);
  });

  it('reports referrals that are not followed, and never sends a password to them silently', async () => {
    const reference = `ref: ldap://127.0.0.1:1/${LDAP_BASE}??sub`;
    const classes = 'objectClass: referral\nobjectClass: extensibleObject';
    slapd.add(`dn: ou=Berlin,${LDAP_BASE}\n${classes}\nou: Berlin\n${reference}\n`);
    assert.deepEqual((await directories.test({ settings: settings() })).notAsked, ['127.0.0.1:1']);
    await directories.set({ settings: settings() }, gateway.asActor('uwe'));
    assert.deepEqual((await directories.preview({ name: 'Office' })).notAsked, ['127.0.0.1:1']);
    const follow = ['127.0.0.1:1'];
    const { servers } = await directories.test({ settings: { ...settings(), follow } });
    assert.match(servers[0]?.detail ?? '', /password would be sent there unencrypted/);
    const user = { ...LDAP_ADMIN, password: '' };
    const again = directories.test({ settings: { ...settings(), follow, user } });
    await assert.rejects(again, /Enter the user's password/);
  });

  it('names the groups with members in a domain that it does not read', async () => {
    const member = `member: cn=Ida,dc=child,${LDAP_BASE}`;
    slapd.add(`dn: cn=Forest,${LDAP_BASE}\nobjectClass: groupOfNames\ncn: Forest\n${member}\n`);
    await directories.set({ settings: settings() }, gateway.asActor('uwe'));
    const { warnings } = await directories.preview({ name: 'Office' });
    assert.deepEqual(
      warnings.map(({ kind, names }) => ({ kind, count: names.count })),
      [{ kind: 'other-domains', count: 1 }],
    );
  });

  it('changes no user before an operator has previewed the changes', async () => {
    await directories.set({ settings: settings() }, gateway.asActor('uwe'));
    const { people, seats, isStarted } = await directories.preview({ name: 'office' });
    assert.equal(isStarted, false);
    assert.equal(people.size, STAFF_COUNT + 1);
    assert.equal(seats?.given.count, STAFF_COUNT);
    await directories.set(
      {
        settings: {
          ...settings(),
          base: `ou=People,${LDAP_BASE}`,
          seats: { groups: ['Mail', 'Mial'], takesOver: false },
        },
      },
      gateway.asActor('uwe'),
    );
    const seatsOutsideBase = (await directories.preview({ name: 'Office' })).seats;
    assert.equal(
      seatsOutsideBase?.given.count,
      STAFF_COUNT,
      'the groups are outside the search base for users',
    );
    assert.deepEqual(
      seatsOutsideBase?.emptyGroups,
      ['Mial'],
      'the groups are outside the search base for users',
    );
    await directories.set({ settings: settings() }, gateway.asActor('uwe'));
    await poll();
    await assert.rejects(sync(), /not been synchronised before/);
    assert.equal(findUser('p0@example.org'), null);
    await sync(true);
    assert.equal(findUser('p0@example.org')?.name, 'p0');
    assert.equal(findUser('p9@example.org')?.name, 'p9', 'a member through a nested group');
    assert.equal(findUser('guest@example.org'), null);
    const [row] = await directories.list();
    assert.equal(row?.seats, STAFF_COUNT);
    assert.deepEqual(row?.settings.user, { dn: LDAP_ADMIN.dn, password: '' });
  });

  it('records nothing when nothing has changed', async () => {
    const before = await readHeadPosition();
    await sync();
    await poll();
    assert.equal(await readHeadPosition(), before);
  });

  it('retires a user who leaves the group, restores the same user later, and keeps seats that operators assigned', async () => {
    await usersService(gateway.parts).enroll(
      { address: 'guest@example.org', name: 'Guest' },
      gateway.asActor('uwe'),
    );
    changeMember('add', 'guest');
    changeMember('delete', 'p0');
    assert.deepEqual((await sync()).seats?.operators.first, ['guest@example.org']);
    assert.equal(findUser('p0@example.org'), null);
    assert.equal(gateway.parts.models.users.mayHaveSeat('p0@example.org'), false);
    changeMember('delete', 'guest');
    changeMember('add', 'p0');
    await sync();
    assert.ok(findUser('p0@example.org'));
    assert.ok(findUser('guest@example.org'));
    await usersService(gateway.parts).withdraw({ address: 'p0@example.org' }, gateway.asActor('uwe'));
    await sync();
    assert.equal(findUser('p0@example.org'), null, 'the decision of the operator takes precedence');
  });

  it('recognises a user after a change of name and address', async () => {
    const changes = [
      'replace: mail\nmail: ann.new@example.org',
      'replace: displayName\ndisplayName: Ann New',
    ];
    slapd.modify(`dn: ${getDn('p1')}\nchangetype: modify\n${changes.join('\n-\n')}\n`);
    assert.deepEqual((await sync()).seats?.renamed.first, [
      { from: 'p1@example.org', to: 'ann.new@example.org' },
    ]);
    assert.equal(findUser('ann.new@example.org')?.name, 'Ann New');
    assert.deepEqual([...gateway.parts.models.users.formerAddresses()], ['p1@example.org']);
  });

  it('does not confuse a user with the previous owner of the address, and keeps seats that operators assigned', async () => {
    await usersService(gateway.parts).enroll(
      { address: 'boss@example.org', name: 'Boss' },
      gateway.asActor('uwe'),
    );
    const moves = { p12: 'p13', p13: 'p12', p14: 'p15', p15: 'p15.new', p16: 'boss' };
    for (const [uid, to] of Object.entries(moves))
      slapd.modify(`dn: ${getDn(uid)}\nchangetype: modify\nreplace: mail\nmail: ${to}@example.org\n`);
    await sync();
    const expectedNames = {
      p12: 'p13',
      p13: 'p12',
      p14: undefined,
      p15: 'p14',
      'p15.new': 'p15',
      p16: undefined,
      boss: 'Boss',
    };
    for (const [localPart, name] of Object.entries(expectedNames))
      assert.equal(findUser(`${localPart}@example.org`)?.name, name, localPart);
    assert.equal(findUser('boss@example.org')?.link, undefined);
    const before = await readHeadPosition();
    await sync();
    assert.equal(await readHeadPosition(), before);
  });

  it('halts if many users would be removed, until an operator confirms', async () => {
    for (let n = 2; n < 12; n++) slapd.modify(`dn: ${getDn(`p${n}`)}\nchangetype: delete\n`);
    gateway.advance(HOUR_MS);
    await poll();
    const [row] = await directories.list();
    const reasons = row?.condition.kind === 'halted' ? row.condition.reasons.map(({ what }) => what) : [];
    assert.deepEqual(reasons, ['people', 'group', 'seats']);
    assert.ok(findUser('p2@example.org'));
    await assert.rejects(sync(), /remove too much/);
    await sync(true);
    assert.equal(findUser('p2@example.org'), null);
    assert.equal((await directories.list())[0]?.condition.kind, 'well');
  });

  it('is synchronised at once when its connection settings change', async () => {
    await poll();
    const searchesBefore = network.searches;
    await poll();
    assert.equal(network.searches, searchesBefore);
    await directories.set({ settings: { ...settings(), patienceHours: 71 } }, gateway.asActor('uwe'));
    await poll();
    assert.ok(network.searches > searchesBefore);
    await directories.set({ settings: settings() }, gateway.asActor('uwe'));
    await poll();
  });

  it('loses no data during an outage, and is retried with back-off', async () => {
    network.isUp = false;
    const before = await readHeadPosition();
    const attemptMinutes: number[] = [];
    for (let minute = 1; minute <= 240; minute++) {
      gateway.advance(MINUTE_MS);
      const searchesBefore = network.searches;
      await poll();
      if (network.searches > searchesBefore) attemptMinutes.push(minute);
    }
    const pauses = attemptMinutes.slice(1).map((minute, n) => minute - attemptMinutes[n]!);
    assert.deepEqual(pauses.slice(0, 7), [1, 2, 4, 8, 16, 32, 60]);
    assert.equal(await readHeadPosition(), before + 1n, 'recorded only once');
    assert.ok(findUser('p20@example.org'));
    const isStale = async () => (await directories.list())[0]?.isStale;
    assert.equal(await isStale(), false);
    gateway.advance(72 * HOUR_MS);
    assert.equal(await isStale(), true);
    const readCondition = async () => (await directories.list())[0]?.condition.kind;
    network.isUp = true;
    await poll();
    assert.equal(await readCondition(), 'well');
    network.isFetchReachable = false;
    for (let hour = 1; hour <= 2; hour++) {
      gateway.advance(HOUR_MS);
      await poll();
    }
    assert.equal(await readCondition(), 'silent', 'the same condition for any kind of failure');
    network.isFetchReachable = true;
    gateway.advance(HOUR_MS);
    await poll();
    assert.equal(await readCondition(), 'well');
  });

  it('keeps users who share an address separate', async () => {
    for (const uid of ['p20', 'p21', 'p22']) {
      const addressLines = ['info', uid].map((name) => `mail: ${name}@example.org`).join('\n');
      slapd.modify(`dn: ${getDn(uid)}\nchangetype: modify\nreplace: mail\n${addressLines}\n`);
    }
    const { renamed, retired } = (await sync()).seats!;
    assert.equal(renamed.count, 0);
    assert.equal(retired.count, 0);
  });
});

describe('imported files alongside a directory', () => {
  const importText = (text: string, list = '') =>
    files.import(
      { bytes: Buffer.from(text), encoding: null, columns: [], list, isPartial: false, confirmed: true },
      gateway.asActor('uwe'),
    );
  const getGroups = (address: string) => gateway.parts.models.directory.getUserFacts([address]).groups;
  const members = ['p23', 'p24', 'p25', 'p26'].map((uid) => `Mail;${uid}@example.org\n`);
  const groupsFile = `Group;Member\n${members.join('')}`;

  it('get their own list, so that neither overwrites the other', async () => {
    const { list } = await importText('Mail;Groups\np23@example.org;Board\n');
    assert.equal(list, 'people of files');
    await assert.rejects(importText(groupsFile, 'groups'), /The directory Office maintains the list groups/);
    const before = await readHeadPosition();
    await sync();
    assert.equal(await readHeadPosition(), before);
    assert.deepEqual(getGroups('p23@example.org'), ['Board', 'Mail', 'Team']);
  });

  it('supply the groups once the directory has none, and do not halt a synchronisation', async () => {
    for (const name of ['Team', 'Mail'])
      slapd.modify(`dn: cn=${name},ou=Groups,${LDAP_BASE}\nchangetype: delete\n`);
    await assert.rejects(sync(), /group Mail: \d+ → 0/);
    await sync(true);
    assert.deepEqual(getGroups('p24@example.org'), []);
    assert.equal((await importText(groupsFile)).list, 'groups');
    const { halts, seats } = await sync();
    assert.deepEqual(halts, []);
    assert.equal(seats?.given.count, members.length);
    assert.deepEqual(getGroups('p24@example.org'), ['Mail']);
  });
});
