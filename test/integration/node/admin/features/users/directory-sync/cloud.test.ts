/** Entra ID and Google Workspace as connected directories, against a stand-in for their APIs. */

import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import {
  EXTERNAL_ISSUERS_STREAM,
  externalIssuersDecider,
} from '#domain/pki/certificates/external-issuers.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { RULE_SET_STREAM, ruleSetDecider } from '#domain/policy/rules/rule-set-record.ts';
import { directorySchema } from '#domain/users/directories.ts';
import { findPersonalName } from '#domain/users/personal-name.ts';
import {
  type DirectoriesService,
  directoriesService,
} from '#node/admin/features/users/directory-sync/directories-service.ts';
import { findDirectoryProblems } from '#node/admin/features/users/directory-sync/directory-problems.ts';
import { createDirectorySyncJob } from '#node/admin/features/users/directory-sync/sync-job.ts';
import { createReadScheduler } from '#node/admin/features/users/directory-sync/synchronise.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedExchange } from '#node/platform/fetch/guarded-request.ts';
import type { ExchangeRequest } from '#node/platform/fetch/port.ts';
import {
  ADMIN,
  apiError,
  CLIENT_ID,
  type CloudDirectoryServer,
  type CloudReply,
  cloudDirectoryServer,
  TENANT,
} from '#test/support/node/admin/features/users/cloud-directory-server.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
type Provider = 'entra' | 'google';

let gateway: RealParts;
let cloud: CloudDirectoryServer;
let directories: DirectoriesService;

const deps = () => ({
  ...gateway.parts,
  readScheduler: createReadScheduler(),
  pause: async (ms: number) => gateway.advance(ms),
  fetch: {
    searchDirectory: () => assert.fail('LDAP is not used here'),
    modifyDirectory: () => assert.fail('LDAP is not used here'),
    exchange(request: ExchangeRequest) {
      assert.equal(new URL(request.url).origin, cloud.url);
      return guardedExchange(request, parseAllowedRanges(['127.0.0.0/8']));
    },
  },
});

before(async () => {
  cloud = await cloudDirectoryServer(() => gateway.parts.nowMs());
});
after(() => cloud?.close());
beforeEach(async () => {
  gateway = await realParts();
  directories = directoriesService(deps());
  Object.assign(cloud, { intercept: null, isSecretExpired: false, denied: new Set(), requests: [] });
  cloud.users = [
    { id: 'anna', mail: 'Anna.Berg@example.org', aliases: ['ab@example.org'], department: 'Ärzte' },
    ...['bert', 'carl', 'dora', 'emil'].map((id) => ({ id, mail: `${id}@example.org` })),
    { id: 'left', mail: 'left@example.org', isDisabled: true },
    { id: 'admin', mail: null },
    { id: 'guest', mail: 'guest@partner.example', isGuest: true },
    { id: 'visitor', mail: 'visitor@partner.example', isGuest: true },
  ];
  cloud.groups = [
    { id: 'g1', name: 'Board, R&D; Köln', mail: 'board@example.org', members: ['anna', 'guest'] },
    { id: 'g2', name: 'Staff', members: ['bert', 'carl', 'left', 'dora', 'g1'] },
    { id: 'g3', name: 'Empty', members: [] },
  ];
});
afterEach(() => gateway?.stop());

function settings(provider: Provider, connection: object = {}, overrides: object = {}) {
  const credentials =
    provider === 'entra'
      ? { tenant: TENANT, clientId: CLIENT_ID, secret: cloud.clientSecret }
      : { admin: ADMIN, secret: cloud.googleKey };
  return directorySchema.parse({
    name: 'Cloud',
    authority: cloud.trust,
    seats: {},
    ...overrides,
    cloud: { provider, signInUrl: cloud.url, apiUrl: cloud.url, ...credentials, ...connection },
  });
}
const saveSettings = (...args: Parameters<typeof settings>) =>
  directories.set({ settings: settings(...args) }, gateway.asActor('uwe'));
const sync = (confirmed = false) => directories.sync({ name: 'Cloud', confirmed }, gateway.asActor('uwe'));
const connect = (...args: Parameters<typeof settings>) => saveSettings(...args).then(() => sync(true));
const testConnection = async (...args: Parameters<typeof settings>): Promise<string> => {
  const [server] = (await directories.test({ settings: settings(...args) })).servers;
  return `${server?.finding}: ${server?.detail}`;
};
const getUserFacts = (address: string) => gateway.parts.models.directory.getUserFacts([address]);
const listSeats = (): string[] =>
  [...gateway.parts.models.users.listEnrolledUsers()].map(({ address }) => address.split('@')[0]!).sort();
const user = (id: string) => cloud.users.find((account) => account.id === id)!;
const ALL_SEATS = ['anna.berg', 'bert', 'carl', 'dora', 'emil'];
const isLaterPage = (url: URL): boolean => /skiptoken|pageToken/.test(url.search);
const isMembers = (url: URL): boolean => url.pathname.endsWith('/g2/members');

/** Gives these replies to the first matching requests. */
function replyFirst(matches: (url: URL) => boolean, ...replies: (CloudReply | 'lost')[]): void {
  cloud.intercept = (url) => (matches(url) ? replies.shift() : null);
}

for (const provider of ['entra', 'google'] as const)
  describe(`a directory in ${provider === 'entra' ? 'Entra ID' : 'Google Workspace'}`, () => {
    it('supplies users, aliases, attributes and nested groups after a confirmed preview', async () => {
      await saveSettings(provider, {}, { seats: { groups: ['Staff'] }, columns: ['mobile'] });
      const preview = await directories.preview({ name: 'Cloud' });
      assert.equal(preview.seats?.given.count, 4);
      assert.equal(preview.groups?.problems.count, 0);
      assert.deepEqual(listSeats(), []);
      await assert.rejects(sync(), /has not been synchronised before/);
      await sync(true);
      assert.deepEqual(listSeats(), ['anna.berg', 'bert', 'carl', 'dora']);
      const { groups, attributes } = getUserFacts('ab@example.org');
      assert.deepEqual(groups, ['Board, R&D; Köln', 'Staff']);
      assert.deepEqual(attributes.department, ['Ärzte']);
      assert.deepEqual(attributes.mobile, ['+49 170 1234567']);
      for (const address of ['board@example.org', 'guest@partner.example'])
        assert.deepEqual(getUserFacts(address).groups, groups);
      for (const address of ['login-anna@example.org', 'login-admin@example.org', 'visitor@partner.example'])
        assert.equal(gateway.parts.models.directory.findPrimaryAddress(address), null);
    });

    it('retires disabled users, renames users whose address changes, and halts before it removes many', async () => {
      await connect(provider);
      user('bert').mail = 'bert.new@example.org';
      user('carl').isDisabled = true;
      const changes = (await sync()).seats;
      assert.deepEqual(changes?.renamed.first, [{ from: 'bert@example.org', to: 'bert.new@example.org' }]);
      assert.deepEqual(changes?.retired.first, ['carl@example.org']);
      cloud.users = [user('anna')];
      await assert.rejects(sync(), /would remove too much/);
      assert.deepEqual(listSeats(), ['anna.berg', 'bert.new', 'dora', 'emil']);
    });

    it('resolves nested members despite another group of the same name, and through a group outside the filter', async () => {
      cloud.groups.push(
        { id: 'g4', name: 'staff', members: ['emil'] },
        { id: 'g5', name: 'Paris', members: ['g4', 'g6'] },
        { id: 'g6', name: 'Other', members: ['g5', 'carl'], isFilteredOut: true },
      );
      const { warnings } = await connect(provider, {}, { groupsFilter: "a eq 'b&c'" });
      assert.deepEqual(warnings, [{ kind: 'same-name', names: { count: 1, first: ['Staff'] } }]);
      const inParis = ['bert', 'carl', 'emil'].filter((id) =>
        getUserFacts(`${id}@example.org`).groups.includes('Paris'),
      );
      assert.deepEqual(inParis, ['carl', 'emil']);
      assert.deepEqual(getUserFacts('carl@example.org').groups, ['Paris', 'Staff']);
    });

    it('halts if another group is renamed to match a group name that a rule uses', async () => {
      const rules = [
        {
          name: 'exempt',
          when: { group: { of: 'sender', is: ['Staff', 'Ward *'] } },
          passes: [{ actions: [{ do: 'sign' }] }],
        },
        { name: 'rest', when: { always: true }, passes: [{ actions: [{ do: 'sign' }] }] },
      ];
      const parsed = parseRuleSet({ version: 1, rules });
      assert.ok('ruleSet' in parsed);
      const at = gateway.parts.nowMs();
      for (const command of [
        { type: 'SaveRuleSetDraft', book: parsed.ruleSet, at },
        { type: 'PublishRuleSetDraft', at },
      ] as const)
        await perform(gateway.parts, ruleSetDecider, RULE_SET_STREAM, command, gateway.asActor('uwe'));
      await connect(provider);
      const team = { id: 'team', name: 'Chess', members: ['emil'] };
      cloud.groups.push(team);
      await sync();
      for (const name of [' STAFF', 'Ward 7']) {
        team.name = name;
        await assert.rejects(sync(), /has halted: group (Staff|Ward 7) would gain members/);
        assert.deepEqual(getUserFacts('emil@example.org').groups, ['Chess']);
      }
      const [problem] = findDirectoryProblems(gateway.parts.models.directories.all(), 0);
      assert.equal(problem?.code, 'directory-namesake');
      assert.equal(problem?.why, 'Ward 7');
      await sync(true);
      team.members.push('bert');
      await sync();
      assert.deepEqual(getUserFacts('bert@example.org').groups, ['Staff', 'Ward 7']);
    });

    it('changes no membership when a group is named after another user or group', async () => {
      const names = ['bert@example.org', 'board@example.org', 'CN=Staff,DC=cloud', 'Board, R&D; Köln'];
      cloud.groups.push(...names.map((name, n) => ({ id: `team${n}`, name, members: ['emil'] })));
      await connect(provider);
      const isStaff = (id: string): boolean => getUserFacts(`${id}@example.org`).groups.includes('Staff');
      assert.equal(isStaff('emil'), false);
      assert.equal(isStaff('bert'), true);
      assert.equal(isStaff('ab'), true);
      assert.equal(isStaff('board'), true);
    });

    it('changes nothing if any page cannot be read', async () => {
      await connect(provider, {}, { vanishPercentMax: 100 });
      const failures = [
        apiError(500, 'internal'),
        apiError(404, 'gone'),
        { status: 200, body: {} },
        'lost',
      ] as const;
      for (const [index, failure] of [
        ...failures,
        { status: 200, body: '<html>' },
        { status: 302 },
      ].entries()) {
        const where = index % 2 === 0 ? '/users' : '/members';
        cloud.intercept = (url) => (isLaterPage(url) && url.pathname.endsWith(where) ? failure : null);
        await assert.rejects(sync(true), /could not be read/);
      }
      assert.deepEqual(listSeats(), ALL_SEATS);
      assert.deepEqual(getUserFacts('dora@example.org').groups, ['Staff']);
    });

    it('honours Retry-After, and retries transient failures', async () => {
      const limit = provider === 'google' ? apiError(403, 'userRateLimitExceeded') : apiError(503, 'busy');
      replyFirst(isMembers, apiError(429, 'TooManyRequests', { 'Retry-After': '100' }), limit, 'lost');
      await connect(provider);
      assert.deepEqual(getUserFacts('dora@example.org').groups, ['Staff']);
      const [first, second] = cloud.requests.filter(({ url }) => isMembers(url));
      assert.ok(second!.atMs - first!.atMs >= 100_000);
    });

    it('renews its token when that expires or is revoked during a read', async () => {
      const events = [() => gateway.advance(56 * MINUTE_MS), () => {}, cloud.revokeTokens];
      cloud.intercept = (url) => void (url.pathname.endsWith('/users') && events.shift()?.());
      await connect(provider);
      assert.deepEqual(listSeats(), ALL_SEATS);
      assert.equal(cloud.requests.filter(({ url }) => url.pathname.endsWith('/token')).length, 3);
    });

    it('names an expired secret as the cause, and keeps its users', async () => {
      await connect(provider);
      cloud.isSecretExpired = true;
      await assert.rejects(sync(), /has expired.*enter a new one/);
      assert.match(await testConnection(provider, { secret: '' }), /^secret-expired/);
      assert.match(
        findDirectoryProblems(gateway.parts.models.directories.all(), 0)[0]?.why ?? '',
        /has expired/,
      );
      assert.deepEqual(listSeats(), ALL_SEATS);
    });

    it('never returns the secret, and reuses it only for the same endpoints', async () => {
      await connect(provider);
      const stored = gateway.parts.models.directories.find('Cloud')?.settings.cloud?.secret ?? '';
      assert.doesNotMatch(Buffer.from(stored, 'base64url').toString() + stored, /\.secret|PRIVATE KEY/);
      assert.equal((await directories.list())[0]?.settings.cloud?.secret, '');
      await saveSettings(provider, { secret: '' }, { everyMinutes: 15 });
      await sync();
      for (const field of ['signInUrl', 'apiUrl'])
        await assert.rejects(
          testConnection(provider, { secret: '', [field]: 'https://other.invalid' }),
          /Enter the secret/,
        );
      await assert.rejects(saveSettings(provider, { secret: '' }, { authority: null }), /Enter the secret/);
    });
  });

describe('Entra ID', () => {
  it('supplies the names of users, not of shared mailboxes, while a CA may certify them', async () => {
    cloud.users.push({ id: 'shared', mail: 'shared@example.org', isDisabled: true, mailbox: 'shared' });
    await connect('entra');
    const job = createDirectorySyncJob({ ...deps(), isLeader: async () => true });
    const findName = (id: string) => findPersonalName(getUserFacts(`${id}@example.org`).attributes);
    const readNames = () => ({ user: findName('bert'), sharedMailbox: findName('shared') });
    const changeIssuer = (command: object) =>
      perform(
        gateway.parts,
        externalIssuersDecider,
        EXTERNAL_ISSUERS_STREAM,
        { domain: '*', ...command },
        gateway.asActor('uwe'),
      );
    await job();
    assert.deepEqual(readNames(), { user: null, sharedMailbox: null });
    const account = { user: null, secret: 'sealed', product: 'secure_email_sponsor', organisationId: '1' };
    await changeIssuer({
      type: 'SetExternalIssuer',
      protocol: 'digicert',
      url: `${cloud.url}/v2`,
      trust: null,
      ...account,
    });
    await job();
    assert.deepEqual(readNames(), { user: { givenName: 'User', surname: 'bert' }, sharedMailbox: null });
    await changeIssuer({ type: 'RemoveExternalIssuer' });
    await sync();
    assert.deepEqual(readNames(), { user: null, sharedMailbox: null });
  });

  it('gives seats to shared, room and equipment mailboxes, but not to guests', async () => {
    const kinds = ['equipment', 'room', 'shared'];
    for (const mailbox of [...kinds, 404, ...Array<string>(20).fill('user')]) {
      const id = kinds.includes(`${mailbox}`) ? `${mailbox}` : `left${cloud.users.length}`;
      cloud.users.push({ id, mail: `${id}@example.org`, isDisabled: true, mailbox });
    }
    user('guest').mail = 'guest@example.org';
    assert.deepEqual((await connect('entra')).warnings, []);
    assert.deepEqual(listSeats(), [...ALL_SEATS, ...kinds]);
    assert.deepEqual(getUserFacts('bert@example.org').attributes, { extensionAttribute2: ['ward 3'] });

    for (const [id, mailbox] of Object.entries({ shared: 503, room: 401, left: 403 }))
      user(id).mailbox = mailbox;
    const [warning] = (await sync()).warnings;
    assert.equal(warning?.kind, 'unknown-mailboxes');
    assert.equal(warning?.names.count, 3);
    cloud.denied.add('MailboxSettings.Read');
    await assert.rejects(sync(true), /MailboxSettings\.Read/);
    assert.deepEqual(listSeats(), [...ALL_SEATS, ...kinds]);

    await saveSettings('entra', { readsMailboxes: false });
    await assert.rejects(sync(), /confirm/);
    await sync(true);
    assert.deepEqual(listSeats(), ALL_SEATS);
  });

  it('names groups whose members are hidden', async () => {
    cloud.groups[0]!.isHidden = true;
    const [warning] = (await connect('entra')).warnings;
    assert.deepEqual(warning, { kind: 'hidden-groups', names: { count: 1, first: ['Board, R&D; Köln'] } });
  });

  it('follows no link to another server, or back to the same page', async () => {
    await saveSettings('entra');
    const links = {
      'https://other.invalid/v1.0/users': /another server/,
      [`${cloud.url}/v1.0/users`]: /same page/,
    };
    for (const [link, message] of Object.entries(links)) {
      const page = { status: 200, body: { value: [], '@odata.nextLink': link } };
      cloud.intercept = (url) => (url.pathname.endsWith('/users') ? page : null);
      await assert.rejects(sync(true), message);
    }
  });

  it('is not read again before a long Retry-After has passed', async () => {
    await connect('entra');
    replyFirst(isLaterPage, apiError(429, 'TooManyRequests', { 'retry-after': '1800' }));
    const job = createDirectorySyncJob({ ...deps(), isLeader: async () => true });
    const countRequestsAfter = async (minutes: number): Promise<number> => {
      gateway.advance(minutes * MINUTE_MS);
      cloud.requests = [];
      await job();
      return cloud.requests.length;
    };
    assert.equal(await countRequestsAfter(0), 3);
    assert.equal(await countRequestsAfter(25), 0);
    assert.ok((await countRequestsAfter(6)) > 3);
  });

  it('accepts a certificate, and raises alerts as it expires', async () => {
    await connect('entra', { secret: cloud.identity });
    const listProblemCodesIn = (days: number) =>
      findDirectoryProblems(gateway.parts.models.directories.all(), Date.now() + days * DAY_MS).map(
        ({ code }) => code,
      );
    assert.deepEqual(listProblemCodesIn(-12), []);
    assert.deepEqual(listProblemCodesIn(0), ['directory-secret-expiring']);
    assert.deepEqual(listProblemCodesIn(22), ['directory-secret-expired']);
    await saveSettings('entra', { expiresOn: '2099-01-01' });
    assert.deepEqual(listProblemCodesIn(22), []);
    await sync();
  });

  it('explains each mistake in its set-up', async () => {
    assert.equal(await testConnection('entra'), 'well: ');
    assert.match(
      await testConnection('entra', { tenant: 'other.example' }),
      /^sign-in: the tenant does not exist/,
    );
    assert.match(await testConnection('entra', { clientId: CLIENT_ID.replace('0', '9') }), /no application/);
    assert.match(
      await testConnection('entra', { secret: 'wrong' }),
      /^sign-in: the client secret is not valid/,
    );
    await assert.rejects(testConnection('entra', { secret: CLIENT_ID }), /ID of the client secret/);
    await assert.rejects(
      testConnection('entra', { secret: cloud.trust }),
      /certificate and its unencrypted RSA key/,
    );
    assert.match(await testConnection('entra', {}, { authority: null }), /^certificate/);
    for (const permission of ['User.Read.All', 'GroupMember.Read.All', 'MailboxSettings.Read']) {
      cloud.denied = new Set([permission]);
      assert.match(await testConnection('entra'), new RegExp(`^permission: .*${permission}`));
    }
  });
});

describe('Google Workspace', () => {
  it('expands the member that stands for all users', async () => {
    cloud.groups[2]!.members = ['*'];
    await connect('google', {}, { seats: { groups: ['Empty'] } });
    assert.deepEqual(listSeats(), ALL_SEATS);
  });

  it('explains each mistake in its set-up', async () => {
    assert.equal(await testConnection('google'), 'well: ');
    assert.match(await testConnection('google', { admin: 'nobody@example.org' }), /account does not exist/);
    await assert.rejects(testConnection('google', { secret: '{"web":{}}' }), /not the JSON key/);
    replyFirst(
      (url) => url.pathname.endsWith('/users'),
      apiError(403, 'forbidden'),
      apiError(403, 'quotaExceeded'),
    );
    assert.match(await testConnection('google'), /^permission: .*role that may read users/);
    assert.match(await testConnection('google'), /^throttled/);
    cloud.denied.add('https://www.googleapis.com/auth/admin.directory.group.readonly');
    assert.match(await testConnection('google'), /^permission: delegate the scopes/);
  });
});

it("reads a nested Google group in a secondary domain, and keeps only the address of another customer's", async () => {
  cloud.groups.push({ id: 'g4', name: 'Executives', members: ['emil'], isFilteredOut: true });
  const members = [
    { id: 'g4', email: 'executives@groups.example.org', type: 'GROUP' },
    { id: 'g9', email: 'auditors@other.example', type: 'GROUP' },
  ];
  cloud.intercept = (url) => {
    if (isMembers(url)) return { status: 200, body: { kind: 'admin#directory#members', members } };
    return url.pathname.endsWith('/g9/members') ? apiError(403, 'forbidden') : null;
  };
  await connect('google', {}, { groupsFilter: 'name=Staff' });
  for (const address of ['emil@example.org', 'auditors@other.example'])
    assert.deepEqual(getUserFacts(address).groups, ['Staff']);
});
