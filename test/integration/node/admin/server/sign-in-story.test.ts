/**
 * Sessions and two-factor authentication on two gateways that share one event log.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { SESSION_IDLE_MS } from '#domain/admin/operators/session.ts';
import { breakGlassAlerts } from '#node/admin/features/access/operators/break-glass.ts';
import { RECENT_AUTH_MS } from '#node/admin/features/access/operators/sign-in.ts';
import { totpCode } from '#node/platform/auth/totp.ts';
import { until } from '#test/support/gateway/until.ts';
import { PASSWORD } from '#test/support/node/admin/server/running-web.ts';
import { softwarePasskey } from '#test/support/node/admin/server/software-passkey.ts';
import { twoAdminServers } from './two-admin-servers.ts';

const ADMIN_UI_URL = 'https://gateway.example.org';
const STEP_MS = 30_000;
let servers: Awaited<ReturnType<typeof twoAdminServers>>;
type Browser = ReturnType<typeof servers.browser>;

before(async () => {
  servers = await twoAdminServers();
  for (const id of ['otto', 'tina', 'paul']) await servers.add(id);
  await servers.add('anna', 'administrator');
});
after(() => servers.stop());

const cliActor = () => servers.real.asActor('cli');
const readEvents = () => servers.real.parts.ledger.read(1n, 10_000);

async function signedIn(name: string): Promise<Browser> {
  const browser = servers.browser();
  assert.equal(await browser.signIn('a', name), 'signed-in');
  return browser;
}

describe('a session', () => {
  it('survives a restart, and records no event that would stop an older version from reading the log', async () => {
    const before = (await readEvents()).length;
    const otto = await signedIn('otto');
    await servers.restart('a');
    assert.ok(await otto.isIn('a'));
    assert.equal((await readEvents()).length, before);
    await otto.call('a', 'session.signOut', {});
    await servers.all.a.port.setPolicy({ confirmDangerous: true }, cliActor());
  });

  it('is valid on every gateway, records no event per request, and ends everywhere', async () => {
    const otto = await signedIn('otto');
    const before = await readEvents();
    assert.equal(before.at(-1)?.kind, 'OperatorSignedIn');
    assert.equal(before.at(-1)?.actor, 'operator/otto');
    for (const gateway of ['b', 'a', 'b'] as const) assert.ok(await otto.isIn(gateway));
    assert.equal((await readEvents()).length, before.length);
    for (const _ of [1, 2]) {
      servers.clock.nowMs += SESSION_IDLE_MS - 1;
      assert.ok(await otto.isIn('a'));
      await until(
        () => servers.all.a.parts.outbox.pendingSessionEvents().length === 0,
        60_000,
        () => 'its use is not recorded',
      );
    }
    assert.ok(await otto.isIn('b'), 'use on one gateway keeps it alive on the other');
    const { cookie } = otto;
    await otto.call('b', 'session.signOut', {});
    otto.cookie = cookie;
    assert.equal(await otto.isIn('a'), false);
  });

  it('stays ended when its operator is disabled and enabled again', async () => {
    const otto = await signedIn('otto');
    for (const enabled of [false, true])
      await servers.all.a.operators.setEnabled({ id: 'otto', enabled }, cliActor());
    assert.equal(await otto.isIn('b'), false);
  });

  it('can be listed and ended only by its operator and by an administrator', async () => {
    const otto = await signedIn('otto');
    const other = await signedIn('otto');
    const anna = await signedIn('anna');
    const ownSessions: { id: string; isThis: boolean }[] = await otto.call('b', 'session.list');
    assert.equal(ownSessions.length, 2);
    const [{ id: annasSessionId }] = await anna.call('b', 'session.list');
    assert.equal(await otto.call('b', 'session.end', { id: annasSessionId }), 'unknown');
    assert.equal(
      await otto.call('b', 'signIn.endSession', { id: annasSessionId, reason: 'why not' }),
      'FORBIDDEN',
    );
    await otto.call('b', 'session.end', { id: ownSessions.find(({ isThis }) => !isThis)?.id });
    assert.equal(await other.isIn('a'), false);
    assert.equal(await otto.isIn('a'), true);
    await anna.call('b', 'signIn.endSession', {
      id: ownSessions.find(({ isThis }) => isThis)?.id,
      reason: 'stolen',
    });
    assert.equal(await otto.isIn('a'), false);
  });

  it('needs re-authentication before dangerous actions if the policy requires it', async () => {
    const anna = await signedIn('anna');
    const enable = () =>
      anna.call('b', 'operators.setEnabled', { id: 'otto', enabled: true, reason: 'back' });
    servers.clock.nowMs += RECENT_AUTH_MS + 1;
    assert.equal(await enable(), 'needs-confirmation');
    await servers.all.a.port.setPolicy({ confirmDangerous: false }, cliActor());
    assert.equal(await enable(), undefined);
    assert.equal(await anna.call('a', 'session.beginApp', { host: 'x' }), 'needs-confirmation');
    await servers.all.a.port.setPolicy({ confirmDangerous: true }, cliActor());
    assert.deepEqual(await anna.call('a', 'session.confirm', { password: 'wrong' }), { kind: 'wrong' });
    assert.equal(await enable(), 'needs-confirmation');
    await anna.call('a', 'session.confirm', { password: PASSWORD });
    assert.equal(await enable(), undefined);
    const commonPassword = { current: PASSWORD, next: 'password1234' };
    assert.equal(await anna.call('a', 'session.changePassword', commonPassword), 'guessable');
  });
});

describe('two-factor authentication with an authenticator app', () => {
  let secret: string;
  let recoveryCodes: string[];
  let tina: Browser;
  const nextCode = (): string => {
    servers.clock.nowMs += STEP_MS;
    return totpCode(secret, Math.floor(servers.clock.nowMs / STEP_MS));
  };

  it('must be set up first if it is required, ends other sessions, and keeps its secrets out of the log', async () => {
    const other = await signedIn('tina');
    tina = await signedIn('tina');
    await servers.all.a.port.setPolicy({ secondFactor: true }, cliActor());
    assert.equal(await tina.call('b', 'operators.list'), 'PRECONDITION_FAILED');
    const { ticket, ...begun } = await tina.call('a', 'session.beginApp', { host: 'gateway' });
    secret = begun.secret;
    assert.equal(await tina.call('b', 'session.addApp', { ticket, code: '12345' }), 'wrong-code');
    recoveryCodes = (await tina.call('b', 'session.addApp', { ticket, code: nextCode() })).recoveryCodes;
    assert.equal((await tina.call('a', 'operators.list')).length, 4);
    assert.equal(await other.isIn('a'), false);
    await servers.all.a.port.setPolicy({ secondFactor: false }, cliActor());
    const logText = (await readEvents()).map(({ payload }) => Buffer.from(payload).toString()).join();
    for (const hidden of [secret, ...recoveryCodes, tina.cookie.split('=')[1]!])
      assert.ok(!logText.includes(hidden));
  });

  it('is requested after the password, and each code works once across all gateways', async () => {
    const browser = servers.browser();
    assert.equal(await browser.signIn('a', 'tina'), 'second-step');
    assert.equal(browser.cookie, '');
    assert.equal((await tina.call('a', 'session.confirm', { password: PASSWORD })).kind, 'second-step');
    for (const code of [nextCode(), recoveryCodes[0]]) {
      const results = await Promise.all(
        (['a', 'b'] as const).map((gateway) => servers.browser().signIn(gateway, 'tina', { code })),
      );
      assert.deepEqual(results.sort(), ['signed-in', 'wrong-second-step']);
    }
  });

  it('does not count a code as a failed attempt while the keys process is down', async (t) => {
    const unavailable = Object.assign(new Error('keys is down'), { code: 'unavailable' });
    const openToken = t.mock.method(servers.real.parts.keys, 'openToken', () => Promise.reject(unavailable));
    const code = nextCode();
    for (let attempt = 0; attempt < 7; attempt++)
      assert.equal(await servers.browser().signIn('a', 'tina', { code }), 'no-codes-now');
    openToken.mock.restore();
    assert.equal(await servers.browser().signIn('a', 'tina', { code }), 'signed-in');
  });

  it('slows down guessing, even if the password is right each time', async () => {
    const results: string[] = [];
    while (results.length < 6 && !results.includes('wait')) {
      results.push(await servers.browser().signIn('a', 'tina', { code: 'guessed' }));
    }
    assert.equal(results.at(-1), 'wait');
  });

  it('accepts no code while the log is read-only, but the break-glass account signs in and raises an alert', async () => {
    const { id, password } = await servers.all.a.port.createBreakGlassAccount(cliActor());
    const countAlerts = async (gateway: 'a' | 'b') =>
      (await breakGlassAlerts(servers.all[gateway].parts)(0)).length;
    servers.log.isWritable = false;
    assert.equal(await servers.browser().signIn('b', 'tina', { code: nextCode() }), 'no-codes-now');
    const rescuer = servers.browser();
    assert.equal(await rescuer.signIn('a', id, { password }), 'signed-in');
    await servers.restart('a');
    assert.equal(await rescuer.isIn('a'), true);
    assert.equal(await countAlerts('a'), 1);
    assert.equal(await countAlerts('b'), 0);
    servers.log.isWritable = true;
    await rescuer.call('a', 'session.confirm', { password });
    assert.equal(
      await rescuer.call('b', 'signIn.acknowledgeBreakGlass', { reason: 'it was me' }),
      'not-allowed',
    );
    assert.equal(await countAlerts('b'), 1);
    await servers.all.b.port.acknowledge(undefined, cliActor());
    assert.equal(await countAlerts('b'), 0);
  });

  it('is removed by an administrator when the app is lost, which ends all sessions', async () => {
    assert.ok(await tina.isIn('b'));
    await servers.all.a.port.removeFactor({ id: 'tina', factor: 'all' }, cliActor());
    assert.equal(await tina.isIn('b'), false);
    assert.equal((await (await signedIn('tina')).call('a', 'session.factors')).recoveryCodes, 0);
  });
});

/** A software passkey can send what a browser never would. `test/system/e2e/sign-in-page.test.ts` uses Chromium's authenticator. */
describe('a passkey', () => {
  const passkey = softwarePasskey(ADMIN_UI_URL);
  const passkeyResponse = async (type: string, options?: Parameters<typeof passkey>[2]) =>
    passkey(type, await servers.browser().call('a', 'session.challenge', {}), options);
  const signInWithPasskey = async (gateway: 'a' | 'b', passkey: object): Promise<string> =>
    (await servers.browser().call(gateway, 'session.signIn', { passkey })).kind;

  it('replaces the password only with user verification, only at its own origin, and only once per challenge', async () => {
    const paul = await signedIn('paul');
    await paul.call('b', 'session.addPasskey', {
      ...(await passkeyResponse('create')),
      name: 'key',
      page: ADMIN_UI_URL,
    });
    const unverified = await passkeyResponse('get', { isVerified: false });
    assert.equal(await signInWithPasskey('b', unverified), 'wrong');
    assert.equal(await servers.browser().signIn('b', 'paul', { passkey: unverified }), 'signed-in');
    assert.equal(
      await signInWithPasskey('b', await passkeyResponse('get', { origin: 'https://gateway.example.net' })),
      'wrong',
    );
    const validResponse = await passkeyResponse('get');
    assert.equal(await signInWithPasskey('b', validResponse), 'signed-in');
    assert.equal(await signInWithPasskey('a', validResponse), 'wrong');
  });

  it('works on a gateway that is cut off', async () => {
    await servers.cut();
    const validResponse = await passkeyResponse('get');
    assert.equal(await signInWithPasskey('b', validResponse), 'signed-in');
    assert.equal(await signInWithPasskey('b', validResponse), 'wrong');
    servers.heal();
  });

  it('confirms the session of its own operator only', async () => {
    const anna = await signedIn('anna');
    assert.equal(
      (await anna.call('a', 'session.confirm', { passkey: await passkeyResponse('get') })).kind,
      'wrong',
    );
  });
});
