/** What a new gateway requires of its operators, and an upgraded one does not, on a real event log. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { SIGN_IN_STREAM } from '#domain/admin/operators/sign-in-settings.ts';
import { createAdminClient } from '#node/admin/client/admin-client.ts';
import { ensureFirstOperator } from '#node/admin/features/access/operators/first-operator.ts';
import { catchUp } from '#node/admin/features/access/operators/sign-in-deps.ts';
import { webClient } from '#test/support/node/admin/server/web-client.ts';
import { twoAdminServers } from './two-admin-servers.ts';

const HOUR_MS = 3_600_000;
const CHOSEN_PASSWORD = 'plum kettle orbit sandal';

async function startGateway(t: TestContext, isDemo: boolean | 'upgraded') {
  const servers = await twoAdminServers();
  t.after(() => servers.stop());
  const { web, parts, port } = servers.all.a;
  const setDemoMode = (tryOut: boolean) => Object.assign(parts.settings, { tryOut });
  setDemoMode(isDemo === true);
  const first =
    isDemo === 'upgraded' ? null : await ensureFirstOperator(servers.real.parts.ledger, { isDemo });
  await catchUp(parts);
  servers.clock.nowMs = Date.now();
  const browser = webClient(web.url);
  return {
    servers,
    web,
    port,
    browser,
    setDemoMode,
    local: createAdminClient(web.layout),
    password: first?.password ?? '',
    signIn: async (password: string, name = 'admin') =>
      ((await browser.signIn(name, password)).data as { kind: string }).kind,
    async nextStep(): Promise<string> {
      const session = (await browser.query('session.current')).data as Record<string, boolean>;
      const step = session.mustChange ? 'password' : session.mustSetUpFactor ? '2fa' : 'none';
      assert.equal((await browser.query('operators.list')).status, step === 'none' ? 200 : 412);
      return step;
    },
  };
}

describe('a new gateway', () => {
  it('rejects an initial password after 72 hours, until it is reset on the machine, and then requires 2FA', async (t) => {
    const { servers, web, local, browser, password, signIn, nextStep } = await startGateway(t, false);
    servers.clock.nowMs += 71 * HOUR_MS;
    assert.equal(await signIn(password), 'signed-in');
    servers.clock.nowMs += HOUR_MS;
    assert.equal(await signIn('a guess'), 'wrong');
    assert.equal(await signIn(password), 'password-expired');
    await assert.rejects(
      createAdminClient(web.layout, { name: 'admin', password }).query('session.current'),
      /has expired. Run: sealgate operators reset-password admin/,
    );
    servers.clock.nowMs = Date.now();
    const request = { id: 'admin', reason: 'expired' };
    const { password: current } = await local.mutate<{ password: string }>(
      'operators.resetPassword',
      request,
    );
    assert.equal(await signIn(current), 'signed-in');
    assert.equal(await nextStep(), 'password');
    await browser.mutate('session.changePassword', { current, next: CHOSEN_PASSWORD });
    servers.clock.nowMs += 1_000 * HOUR_MS;
    assert.equal(await signIn(CHOSEN_PASSWORD), 'signed-in');
    assert.equal(await nextStep(), '2fa');
  });

  it('requires neither a new password nor 2FA in demo mode, and both once demo mode has ended', async (t) => {
    const { servers, local, browser, password, signIn, nextStep, setDemoMode } = await startGateway(t, true);
    await local.mutate('signIn.setPolicy', { callsPerMinute: 900, reason: 'another setting' });
    servers.clock.nowMs += 100 * HOUR_MS;
    await signIn(password);
    assert.equal(await nextStep(), 'none');
    setDemoMode(false);
    assert.equal(await nextStep(), 'password');
    await browser.mutate('session.changePassword', { current: password, next: CHOSEN_PASSWORD });
    await signIn(CHOSEN_PASSWORD);
    assert.equal(await nextStep(), '2fa');
    await local.mutate('signIn.setPolicy', { secondFactor: false, reason: 'our choice' });
    assert.equal(await nextStep(), 'none');
  });
});

describe('an upgraded gateway', () => {
  it('keeps initial passwords valid, and records the policy in event schema 1, until an operator chooses otherwise', async (t) => {
    const { servers, local, port, signIn } = await startGateway(t, 'upgraded');
    const otto = { id: 'otto', name: '', roles: ['auditor'] };
    const { password } = await local.mutate<{ password: string }>('operators.create', otto);
    servers.clock.nowMs += 1_000 * HOUR_MS;
    const unchanged = { secondFactor: false, initialPasswordHours: 0, callsPerMinute: 0 };
    await local.mutate('signIn.setPolicy', { ...unchanged, confirmDangerous: true, reason: 'a test' });
    assert.deepEqual((await port.state()).policy, { ...unchanged, confirmDangerous: true });
    assert.equal(await signIn(password, 'otto'), 'signed-in');
    await local.mutate('signIn.setPolicy', { initialPasswordHours: 72, reason: 'a test' });
    assert.equal(await signIn(password, 'otto'), 'password-expired');
    const events = await servers.real.parts.ledger.readStream(SIGN_IN_STREAM);
    assert.deepEqual(
      events.map(({ schema }) => schema),
      [1, 2],
    );
  });
});
