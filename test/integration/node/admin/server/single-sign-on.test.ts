/** Single sign-on and account checks on two web servers with one event log, against stand-ins for the providers. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { SESSION_GRACE_MS } from '#domain/admin/operators/provider-grant.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import {
  CHECK_INTERVAL_MS,
  createProviderChecksJob,
} from '#node/admin/features/access/operators/provider-checks.ts';
import { providerAlerts } from '#node/admin/features/access/operators/provider-status.ts';
import { TOKEN_OVERLAP_MS } from '#node/admin/features/access/operators/sessions.ts';
import { RECENT_AUTH_MS } from '#node/admin/features/access/operators/sign-in.ts';
import { catchUp } from '#node/admin/features/access/operators/sign-in-deps.ts';
import { totpCode } from '#node/platform/auth/totp.ts';
import {
  type ProviderStandIn,
  providerStandIn,
  STAND_IN_CLIENT,
  type Vendor,
} from '#test/support/node/admin/server/provider-stand-in.ts';
import { PASSWORD } from '#test/support/node/admin/server/running-web.ts';
import { twoAdminServers } from './two-admin-servers.ts';

const ADMIN_UI_URL = 'https://gateway.example.org';
const ROLES = [
  { value: 'it', role: 'administrator' },
  { value: 'audit', role: 'auditor' },
];

let servers: Awaited<ReturnType<typeof twoAdminServers>>;
let provider: ProviderStandIn;
let leader: 'a' | 'b' = 'a';
let jobs: ReturnType<typeof createProviderChecksJob>[];

const asActor = (operator: string) => ({ ...servers.real.asActor(operator), atMs: servers.clock.nowMs });
const readEvents = (kind: string) =>
  servers.real.parts.ledger.read(1n, 10_000).then((events) => events.filter((event) => event.kind === kind));

before(async () => {
  servers = await twoAdminServers({ exchange: (request) => provider.exchange(request) });
  await servers.add('anna', 'administrator');
  await servers.all.a.port.setPolicy({ confirmDangerous: true }, asActor('cli'));
  jobs = (['a', 'b'] as const).map((name) =>
    createProviderChecksJob(
      servers.all[name].parts,
      servers.all[name].operators,
      async () => leader === name,
    ),
  );
});
after(() => servers.stop());

function configure(overrides: object = {}) {
  const settings = {
    name: 'Staff',
    issuer: provider.issuer,
    ...STAND_IN_CLIENT,
    trust: '',
    pages: [ADMIN_UI_URL],
    scopes: '',
  };
  const requirements = { checkAccounts: true, graceHours: 24, acr: [], amr: [] };
  return servers.all.a.port.setProvider(
    { ...settings, rolesClaim: 'groups', roles: ROLES, ...requirements, ...overrides },
    asActor('cli'),
  );
}

/** Replaces the provider, and retires the previous test's operators. */
async function useProvider(vendor: Vendor, overrides: object = {}): Promise<void> {
  for (const { id, enabled } of await servers.all.a.operators.list())
    if (enabled && id !== 'anna')
      await servers.all.a.operators.setEnabled({ id, enabled: false }, asActor('cli'));
  provider = providerStandIn(vendor, () => servers.clock.nowMs);
  await configure(overrides);
}

/** Advances the clock, and runs the job on both gateways. It runs only once, so both must have seen the whole log. */
async function advanceTime(ms: number): Promise<void> {
  servers.clock.nowMs += ms;
  await Promise.all([catchUp(servers.all.a.parts), catchUp(servers.all.b.parts)]);
  for (const job of jobs) await job.run(new AbortController().signal);
}

async function createToken(operator: string) {
  const { id, token } = await servers.all.a.tokens.create(
    { name: 'script', scope: ['read'], days: 90, organisation: null },
    asActor(operator),
  );
  async function status(): Promise<number> {
    await catchUp(servers.all.b.parts);
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
    return (
      await fetch(`${servers.all.b.web.url}/api/v1/tokens/list`, { method: 'POST', headers, body: '{}' })
    ).status;
  }
  return { id, status };
}

/** A user of the provider, with a browser. */
function user(claims: object = { groups: ['it'] }) {
  const id = `u${randomUUID().slice(0, 8)}`;
  const browser = servers.browser();
  const setClaims = (next: object) => provider.users.set(id, { upn: `${id}@example.org`, ...next });
  setClaims(claims);
  async function signInAtProvider(confirms = false): Promise<string> {
    const { url, ticket } = await browser.call('a', 'session.beginAtProvider', {
      page: ADMIN_UI_URL,
      confirms,
    });
    return (
      await browser.call('a', 'session.finishAtProvider', { ticket, query: provider.authorize(url, id) })
    ).kind;
  }
  const readProviderCheck = async () =>
    (await servers.all.a.port.state()).accounts.find((row) => row.id === id)?.providerCheck;
  return { id, browser, signInAtProvider, setClaims, readProviderCheck };
}

async function signedIn() {
  const account = user();
  assert.equal(await account.signInAtProvider(), 'signed-in');
  return { ...account, token: await createToken(account.id) };
}

const alerts = async () => await providerAlerts(servers.all.a.parts.models)(servers.clock.nowMs);
const alertCodes = async () => (await alerts()).map(({ code }) => code);

describe('an operator who is disabled at the provider', () => {
  for (const vendor of ['entra', 'google', 'okta', 'adfs'] as const) {
    it(`loses sessions and tokens on every gateway within 15 minutes (${vendor})`, async () => {
      await useProvider(vendor);
      const nora = await signedIn();
      const colleague = await signedIn();
      await advanceTime(CHECK_INTERVAL_MS);
      assert.equal(provider.refreshes, 2, 'once per cluster');
      assert.equal(await nora.browser.isIn('b'), true);
      assert.equal(await nora.token.status(), 200);
      leader = leader === 'a' ? 'b' : 'a';
      provider.users.delete(nora.id);
      await advanceTime(CHECK_INTERVAL_MS);
      assert.equal(await nora.browser.isIn('a'), false);
      assert.equal(await nora.browser.isIn('b'), false);
      assert.equal(await nora.token.status(), 401);
      assert.equal(await colleague.browser.isIn('b'), true);
      assert.equal(await colleague.token.status(), 200);
      assert.equal((await nora.readProviderCheck())?.problem, 'invalid_grant: The account is disabled.');
      assert.deepEqual(await alertCodes(), ['sso-tokens-suspended']);
    });
  }

  it('is checked without a session, and regains tokens but not sessions by signing in', async () => {
    await useProvider('google');
    const nora = await signedIn();
    await advanceTime(5 * DAY_MS);
    assert.equal(await nora.token.status(), 200);
    await nora.signInAtProvider();
    const oldSession = Object.assign(servers.browser(), { cookie: nora.browser.cookie });
    nora.browser.cookie = '';
    provider.users.delete(nora.id);
    await advanceTime(CHECK_INTERVAL_MS);
    await configure({ checkAccounts: false });
    assert.equal(await nora.token.status(), 401, 'turning the checks off does not lift a refusal');
    nora.setClaims({ groups: ['it'] });
    await nora.signInAtProvider();
    assert.equal(await nora.token.status(), 200);
    assert.equal(await nora.browser.isIn('b'), true);
    assert.equal(await oldSession.isIn('b'), false);
  });
});

describe('account checks', () => {
  it('follow the roles claim, and end access when no role is left', async () => {
    await useProvider('entra');
    const nora = await signedIn();
    const otto = await signedIn();
    assert.equal(provider.lastRequest.get('prompt'), null, 'Entra ID is not asked for consent');
    nora.setClaims({ groups: ['audit'] });
    await advanceTime(CHECK_INTERVAL_MS);
    assert.deepEqual((await nora.browser.call('b', 'session.current')).roles, ['auditor']);
    nora.setClaims({});
    await advanceTime(CHECK_INTERVAL_MS);
    assert.equal(await nora.browser.isIn('b'), false);
    assert.equal(await nora.token.status(), 401);
    otto.setClaims({});
    assert.equal(await otto.signInAtProvider(), 'no-role', 'without waiting for a check');
    assert.equal(await otto.token.status(), 401, 'without waiting for a check');
  });

  it('notice a lost role if the provider refreshes the ID token only on request', async () => {
    await useProvider('okta');
    const nora = await signedIn();
    nora.setClaims({});
    await advanceTime(CHECK_INTERVAL_MS);
    assert.equal(await nora.browser.isIn('b'), false);
    assert.equal(await nora.token.status(), 401);
  });

  for (const fault of ['isDown', 'isSecretExpired'] as const) {
    it(`neither lock out at once nor extend access for ever if ${fault === 'isDown' ? 'the provider is down' : 'the client secret has expired'}`, async () => {
      await useProvider('okta');
      const nora = await signedIn();
      provider[fault] = true;
      const failures = (await readEvents('ProviderCheckFailed')).length;
      for (let passed = 0; passed < SESSION_GRACE_MS; passed += 20 * MINUTE_MS) {
        await advanceTime(20 * MINUTE_MS);
        assert.ok(await nora.browser.isIn('a'));
      }
      assert.equal((await readEvents('ProviderCheckFailed')).length, failures + 1);
      assert.match(
        (await alerts())[0]?.sentence ?? '',
        fault === 'isDown' ? /no connection/ : /AADSTS7000222.*expired/,
      );
      await advanceTime(MINUTE_MS);
      assert.equal(await nora.browser.isIn('a'), false);
      assert.equal(await nora.token.status(), 200);
      await advanceTime(20 * HOUR_MS);
      assert.equal(await nora.token.status(), 401);
      provider[fault] = false;
      await advanceTime(CHECK_INTERVAL_MS);
      assert.equal(await nora.token.status(), 200);
      assert.deepEqual(await alertCodes(), []);
    });
  }

  it('limit access to the grace period if there is no refresh token, and warn beforehand', async () => {
    await useProvider('withoutRefresh', { graceHours: 48 });
    const nora = await signedIn();
    await advanceTime(48 * HOUR_MS);
    assert.equal(await nora.token.status(), 200);
    assert.deepEqual(await alertCodes(), ['sso-tokens-unchecked']);
    await advanceTime(1);
    assert.equal(await nora.token.status(), 401);
    assert.deepEqual(await alertCodes(), ['sso-tokens-suspended']);
  });

  it('pause while the log is read-only, but signing in still works', async () => {
    await useProvider('okta');
    const nora = await signedIn();
    servers.log.isWritable = false;
    await advanceTime(CHECK_INTERVAL_MS);
    assert.equal(await nora.signInAtProvider(), 'signed-in');
    assert.equal(provider.refreshes, 0);
    servers.log.isWritable = true;
    await nora.signInAtProvider();
    await advanceTime(CHECK_INTERVAL_MS);
    assert.equal(provider.refreshes, 1);
    assert.equal(await nora.browser.isIn('b'), true);
  });

  it('record one confirmation for five checks, keep refresh tokens sealed, and never send them to another provider', async () => {
    await useProvider('entra');
    const nora = await signedIn();
    const before = (await readEvents('ProviderAccountConfirmed')).length;
    for (let round = 0; round < 5; round++) await advanceTime(CHECK_INTERVAL_MS);
    assert.equal(provider.refreshes, 5);
    assert.equal((await readEvents('ProviderAccountConfirmed')).length - before, 1);
    const stored = (await readEvents('ProviderGrantReceived')).map(({ payload }) => Buffer.from(payload));
    assert.doesNotMatch(
      stored.join() + JSON.stringify(await servers.all.a.port.state()),
      /refresh-[0-9a-f]{8}/,
    );
    provider = providerStandIn('okta', () => servers.clock.nowMs);
    await configure();
    await advanceTime(CHECK_INTERVAL_MS);
    assert.equal(provider.refreshes, 0);
    assert.equal(await nora.readProviderCheck(), null);
  });

  it('write nothing that an older version cannot read while they are off', async () => {
    await useProvider('entra', { checkAccounts: false });
    const before = (await readEvents('ProviderGrantReceived')).length;
    const nora = await signedIn();
    await advanceTime(30 * DAY_MS);
    assert.equal(await nora.token.status(), 200);
    assert.equal((await readEvents('ProviderGrantReceived')).length, before);
    assert.equal((await readEvents('SignInProviderSet')).at(-1)?.schema, 1);
    await configure();
    assert.equal(await nora.token.status(), 200);
    assert.deepEqual(await alertCodes(), ['sso-tokens-unchecked']);
  });
});

describe('a sign-in at the provider', () => {
  it('names the cause if the user is in too many groups', async () => {
    await useProvider('entra');
    assert.equal(await user({ _claim_names: { groups: 'src1' } }).signInAtProvider(), 'too-many-groups');
    assert.equal(await user({ groups: ['staff'] }).signInAtProvider(), 'no-role');
    await useProvider('adfs');
    assert.equal(await user({}).signInAtProvider(), 'no-role');
  });

  it('requires the configured authentication method and class, also after a change that omits them', async () => {
    await useProvider('entra', { amr: ['mfa', 'hwk'], acr: ['gold'] });
    await configure({ name: 'Renamed', amr: undefined, acr: undefined });
    const signInAtProvider = (claims: object) => user({ groups: ['it'], ...claims }).signInAtProvider();
    assert.equal(await signInAtProvider({ acr: 'gold', amr: ['pwd'] }), 'weak-authentication');
    assert.equal(await signInAtProvider({ amr: ['mfa'] }), 'weak-authentication');
    assert.equal(await signInAtProvider({ acr: 'gold', amr: ['pwd', 'mfa'] }), 'signed-in');
    assert.equal(provider.lastRequest.get('acr_values'), 'gold');
  });
});

describe('re-authentication', () => {
  const callSensitiveProcedure = (browser: ReturnType<typeof servers.browser>) =>
    browser.call('b', 'operators.setEnabled', { id: 'anna', enabled: true, reason: 'a test' });

  it('uses an authenticator app registered on the gateway if the provider cannot authenticate again', async () => {
    await useProvider('google');
    const { browser, signInAtProvider } = await signedIn();
    const confirm = async (input: object) => (await browser.call('a', 'session.confirm', input)).kind;
    const beginApp = () => browser.call('a', 'session.beginApp', { host: 'x' });
    assert.equal(await confirm({}), 'use-provider');
    assert.equal(await callSensitiveProcedure(browser), 'needs-confirmation');
    servers.clock.nowMs += RECENT_AUTH_MS + 1;
    assert.equal(await beginApp(), 'needs-confirmation');
    assert.equal(await signInAtProvider(true), 'needs-factor');
    const { secret, ticket } = await beginApp();
    const code = () => totpCode(secret, Math.floor(servers.clock.nowMs / 30_000));
    await browser.call('a', 'session.addApp', { ticket, code: code() });
    await signInAtProvider();
    assert.equal(await browser.call('a', 'session.removeFactor', { factor: 'app' }), 'needs-confirmation');
    servers.clock.nowMs += 30_000;
    assert.equal(await confirm({}), 'second-step');
    assert.equal(await confirm({ code: 'wrong' }), 'wrong-second-step');
    assert.equal(await confirm({ code: code() }), 'confirmed');
    assert.equal(await callSensitiveProcedure(browser), undefined);
  });

  it('at the provider is required before an authenticator app is set up, and replaces the session cookie', async () => {
    await useProvider('entra');
    const { browser, signInAtProvider } = await signedIn();
    assert.equal(await browser.call('a', 'session.beginApp', { host: 'x' }), 'needs-confirmation');
    const before = browser.cookie;
    assert.equal(await signInAtProvider(true), 'confirmed');
    assert.equal(await callSensitiveProcedure(browser), undefined);
    assert.notEqual(browser.cookie, before);
  });

  it('keeps the session cookie valid for a client that does not ask for a new one', async () => {
    const anna = servers.browser();
    await anna.signIn('a', 'anna');
    const script = Object.assign(servers.browser(), { cookie: anna.cookie });
    servers.clock.nowMs += RECENT_AUTH_MS + 1;
    await anna.call('a', 'session.confirm', { password: PASSWORD });
    servers.clock.nowMs += TOKEN_OVERLAP_MS + 1;
    assert.equal(await callSensitiveProcedure(script), undefined);
  });

  it('replaces the session cookie on request, and is needed to end another session', async () => {
    const anna = servers.browser();
    const other = servers.browser();
    await other.signIn('a', 'anna');
    const [{ id }] = (await other.call('a', 'session.list')).filter((row: { isThis: boolean }) => row.isThis);
    await anna.signIn('a', 'anna');
    for (const round of [1, 2]) {
      servers.clock.nowMs += RECENT_AUTH_MS + 1;
      const stolen = Object.assign(servers.browser(), { cookie: anna.cookie });
      assert.equal(await anna.call('a', 'session.end', { id }), 'needs-confirmation');
      await anna.call('a', 'session.confirm', { password: PASSWORD, replaceCookie: true });
      assert.equal(await callSensitiveProcedure(anna), undefined);
      assert.equal(await callSensitiveProcedure(stolen), 'needs-confirmation');
      servers.clock.nowMs += TOKEN_OVERLAP_MS + 1;
      assert.equal(await anna.isIn('b'), true, `round ${round}`);
      assert.equal(await stolen.isIn('b'), false, `round ${round}`);
    }
    await anna.call('a', 'session.end', { id });
    const copy = Object.assign(servers.browser(), { cookie: anna.cookie });
    await anna.call('a', 'session.signOut', {});
    assert.equal(await other.isIn('b'), false);
    assert.equal(await copy.isIn('b'), false);
  });
});

describe('a password reset', () => {
  it("revokes and lists that operator's tokens", async () => {
    await servers.add('rita', 'administrator');
    const ritasToken = await createToken('rita');
    const annasToken = await createToken('anna');
    const anna = servers.browser();
    await anna.signIn('a', 'anna');
    assert.equal(await ritasToken.status(), 200);
    const { revokedTokens } = await anna.call('a', 'operators.resetPassword', {
      id: 'rita',
      reason: 'taken over',
    });
    assert.deepEqual(revokedTokens, [ritasToken.id]);
    assert.equal(await ritasToken.status(), 401);
    assert.equal(await annasToken.status(), 200);
  });
});
