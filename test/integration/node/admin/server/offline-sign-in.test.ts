/**
 * Authenticator codes and sessions on both sides of a partition. Gateway `a` keeps the majority and owns the even steps.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import { TOTP_STEP_MS, totpCode } from '#node/platform/auth/totp.ts';
import { until } from '#test/support/gateway/until.ts';
import { PASSWORD } from '#test/support/node/admin/server/running-web.ts';
import { twoAdminServers } from './two-admin-servers.ts';

let servers: Awaited<ReturnType<typeof twoAdminServers>>;
let secret: string;
let recoveryCodes: string[];

/** Advances the clock to ten seconds into a step that the gateway owns, and returns that step's code. */
function nextCodeFor(owner: 'a' | 'b'): string {
  const next = Math.floor(servers.clock.nowMs / TOTP_STEP_MS) + 1;
  const step = next % 2 === (owner === 'a' ? 0 : 1) ? next : next + 1;
  servers.clock.nowMs = step * TOTP_STEP_MS + 10_000;
  return totpCode(secret, step);
}
const signIn = (gateway: 'a' | 'b', code: string | undefined) =>
  servers.browser().signIn(gateway, 'tina', { code });
const readEvents = () => servers.real.parts.ledger.read(1n, 10_000);
const waitForEmptyOutbox = () =>
  until(
    () => servers.all.b.parts.outbox.pendingSessionEvents().length === 0,
    60_000,
    () => 'the outbox is not empty',
  );

before(async () => {
  servers = await twoAdminServers();
  for (const id of ['tina', 'otto']) await servers.add(id);
  await servers.all.a.port.setPolicy({ confirmDangerous: true }, servers.real.asActor('cli'));
  const tina = servers.browser();
  await tina.signIn('a', 'tina');
  const begun = await tina.call('a', 'session.beginApp', { host: 'gateway' });
  secret = begun.secret;
  ({ recoveryCodes } = await tina.call('a', 'session.addApp', {
    ticket: begun.ticket,
    code: nextCodeFor('a'),
  }));
});
beforeEach(() => {
  servers.offline.untilMs = servers.clock.nowMs + 86_400_000;
});
afterEach(() => servers.heal());
after(() => servers.stop());

describe('with offline operation enabled', () => {
  it('a healthy pair accepts every code on either gateway, once', async () => {
    for (const owner of ['a', 'b'] as const) {
      const code = nextCodeFor(owner);
      const results = await Promise.all([signIn('a', code), signIn('b', code)]);
      assert.deepEqual(results.sort(), ['signed-in', 'wrong-second-step']);
    }
    assert.equal(await signIn('a', nextCodeFor('b')), 'signed-in');
    assert.equal(await signIn('b', nextCodeFor('a')), 'signed-in');
  });

  it('a cut-off gateway accepts each code of its own time steps once, also after a restart, and records them later', async () => {
    await servers.cut();
    const eventsBefore = (await readEvents()).length;
    const tina = servers.browser();
    const code = nextCodeFor('b');
    assert.equal(await tina.signIn('b', 'tina', { code }), 'signed-in');
    await servers.restart('b');
    assert.equal(await tina.isIn('b'), true);
    assert.equal(await signIn('b', code), 'wrong-second-step');
    assert.equal(await signIn('b', recoveryCodes[0]), 'no-codes-now');
    assert.equal(await signIn('a', code), 'next-code');
    servers.heal();
    assert.equal(await signIn('a', code), 'wrong-second-step', 'even before the use is recorded');
    await waitForEmptyOutbox();
    assert.deepEqual(
      (await readEvents()).slice(eventsBefore).map(({ kind, reason }) => `${kind}: ${reason}`),
      ['OperatorAppCodeUsed: made offline on b', 'OperatorSignedIn: made offline on b'],
    );
    assert.ok(await tina.isIn('a'));
  });

  for (const isNoticed of [true, false]) {
    it(`each code works on one side of a partition that is ${isNoticed ? '' : 'not yet '}noticed`, async () => {
      await servers.cut({ isNoticed });
      const codeForA = nextCodeFor('a');
      assert.equal(await signIn('a', codeForA), 'signed-in');
      assert.equal(await signIn('b', codeForA), 'next-code');
      const codeForB = nextCodeFor('b');
      assert.equal(await signIn('a', codeForB), 'next-code');
      assert.equal(await signIn('b', codeForB), 'signed-in');
    });
  }

  it('a code granted to the other gateway stays used if the link fails before its use is replicated', async (t) => {
    const code = nextCodeFor('b');
    const { ledger } = servers.all.a.parts;
    const { append } = ledger;
    const cutFirst: typeof append = (...request) => servers.cut().then(() => append(...request));
    t.mock.method(ledger, 'append', cutFirst, { times: 1 });
    assert.equal(await signIn('a', code), 'signed-in');
    await servers.restart('b');
    assert.equal(await signIn('b', code), 'wrong-second-step');
  });

  it('a code of the other side gets the time to wait for the next one, and neither counts as a failure nor clears one', async () => {
    await servers.cut();
    const code = nextCodeFor('a');
    assert.deepEqual(
      await servers.browser().call('b', 'session.signIn', { name: 'tina', password: PASSWORD, code }),
      {
        kind: 'next-code',
        waitMs: 20_000,
      },
    );
    await servers.restart('b'); // Clears earlier failures.
    const results: string[] = [];
    for (const _ of [1, 2, 3, 4, 5]) results.push(await signIn('b', code), await signIn('b', 'abcdef'));
    assert.deepEqual(results, Array(5).fill(['next-code', 'wrong-second-step']).flat());
    assert.equal(await signIn('b', code), 'wait');
    servers.clock.nowMs += 20_000;
    assert.equal(await signIn('b', totpCode(secret, servers.clock.nowMs / TOTP_STEP_MS)), 'signed-in');
  });

  it('after the offline time limit, a code on the cut-off gateway confirms an existing session, but opens no new one', async () => {
    const tina = servers.browser();
    await tina.signIn('a', 'tina', { code: nextCodeFor('a') });
    await servers.cut();
    servers.offline.untilMs = servers.clock.nowMs;
    const confirm = async (code: string) =>
      (await tina.call('b', 'session.confirm', { password: PASSWORD, code })).kind;
    assert.equal(await confirm(nextCodeFor('a')), 'next-code');
    const code = nextCodeFor('b');
    assert.equal(await signIn('b', code), 'no-codes-now');
    assert.equal(await confirm(code), 'confirmed');
    assert.equal(await confirm(code), 'wrong-second-step');
  });

  it('an operator who was disabled meanwhile loses the session when the link returns', async () => {
    await servers.cut();
    await servers.all.a.operators.setEnabled({ id: 'otto', enabled: false }, servers.real.asActor('cli'));
    const otto = servers.browser();
    assert.equal(await otto.signIn('b', 'otto'), 'signed-in');
    servers.heal();
    assert.equal(await otto.isIn('b'), false);
    await waitForEmptyOutbox();
    await servers.all.a.operators.setEnabled({ id: 'otto', enabled: true }, servers.real.asActor('cli'));
    assert.equal(await otto.isIn('a'), false);
    assert.equal(await otto.isIn('b'), false);
  });

  it('another gateway cannot use up codes far in the future', async () => {
    const step = Math.floor(servers.clock.nowMs / TOTP_STEP_MS) + 1000;
    await createPeerRequestDispatcher(servers.all.b.parts.codes.peerHandlers)({
      ask: 'claim-code',
      operator: 'tina',
      step,
    });
    assert.equal(await signIn('b', nextCodeFor('b')), 'signed-in');
  });
});
