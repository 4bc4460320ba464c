/** Rate limits for operators and API tokens, over real HTTP. The server's clock stands still unless a test moves it. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it, type TestContext } from 'node:test';
import { createCallLimits } from '#node/admin/server/api/call-limits.ts';
import { PASSWORD, runningWeb } from '#test/support/node/admin/server/running-web.ts';
import { webClient } from '#test/support/node/admin/server/web-client.ts';

const COSTLY_CALLS = 30; // Costly calls may use a twentieth of the limit, here 600 a minute.

async function startLimitedServer(t: TestContext, callsPerMinute = 600) {
  const web = await runningWeb();
  t.after(() => web.dispose());
  web.stopClock();
  await web.admin.mutate('signIn.setPolicy', { callsPerMinute, reason: 'a test' });
  return { web, local: web.admin };
}

async function listDistinctStatuses(
  count: number,
  call: () => Promise<{ status: number }>,
): Promise<number[]> {
  const distinct = new Set<number>();
  for (let n = 0; n < count; n++) distinct.add((await call()).status);
  return [...distinct];
}

describe('the rate limit', () => {
  it('rejects an operator’s costly calls until Retry-After has passed, but not cheap calls or those of others', async (t) => {
    const { web } = await startLimitedServer(t);
    const anna = webClient(web.url);
    const ben = webClient(web.url);
    for (const [name, client] of Object.entries({ anna, ben })) {
      await web.addOperator(name, ['auditor']);
      await client.signIn(name, PASSWORD);
    }
    assert.deepEqual(await listDistinctStatuses(COSTLY_CALLS, () => anna.query('mails.list', {})), [200]);
    const { status, headers, error } = await anna.query('mails.list', {});
    assert.equal(status, 429);
    assert.equal(headers.get('retry-after'), '2');
    assert.equal(error?.data.refusal, 'rate-limited');
    assert.equal(web.lines.findLast(({ msg }) => msg === 'rate limit exceeded')?.actor, 'operator/anna');
    assert.equal((await anna.query('people.domains')).status, 200);
    assert.equal((await ben.query('mails.list', {})).status, 200);
    web.advance(2_000);
    assert.deepEqual(await listDistinctStatuses(2, () => anna.query('mails.list', {})), [200, 429]);
  });

  it('counts each token separately, and never the local command line', async (t) => {
    const { web, local } = await startLimitedServer(t);
    const newToken = async (name: string) =>
      (await local.mutate<{ token: string }>('tokens.make', { name, scope: ['mails.list'] })).token;
    const one = await newToken('one');
    const search = (token: string) =>
      fetch(`${web.url}/api/v1/mails/list`, {
        method: 'POST',
        headers: { authorization: `Bearer ${token}`, 'idempotency-key': randomUUID() },
      });
    assert.deepEqual(await listDistinctStatuses(COSTLY_CALLS, () => search(one)), [200]);
    const rejected = await search(one);
    const { code } = (await rejected.json()) as { code: string };
    assert.equal(rejected.status, 429);
    assert.equal(rejected.headers.get('retry-after'), '2');
    assert.equal(code, 'rate-limited');
    assert.equal((await search(await newToken('two'))).status, 200);
    for (let n = 0; n <= COSTLY_CALLS; n++) await assert.doesNotReject(local.query('mails.list', {}));
  });

  it('covers all calls except those of the session, survives a clock that is set back, and can be turned off', () => {
    const state = { limit: 600, nowMs: 1e12 };
    const limits = createCallLimits(
      () => state.limit,
      () => state.nowMs,
      () => {},
    );
    const countAccepted = (name: string): number =>
      Array.from({ length: 1_000 }, () => limits('operator/anna', { name })).filter((wait) => !wait).length;
    assert.equal(countAccepted('people.list'), 600);
    assert.equal(countAccepted('session.signOut'), 1_000);
    state.nowMs -= 3_600_000;
    assert.equal(countAccepted('people.list'), 0);
    state.nowMs += 1_000;
    assert.equal(countAccepted('people.list'), 10);
    state.limit = 0;
    assert.equal(countAccepted('people.list'), 1_000);
  });
});
