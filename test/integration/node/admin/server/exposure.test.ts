/** The middleware for procedures that declare `sensitiveAction`, with a guard that approves everything. */

import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { GuardedAction } from '#node/admin/features/access/approvals/require-approval.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { PASSWORD, runningWeb } from '#test/support/node/admin/server/running-web.ts';
import { addPetrasCertificate } from '#test/support/node/admin/server/seed.ts';
import { webClient } from '#test/support/node/admin/server/web-client.ts';

function approveEverything(
  t: TestContext,
  web: RunningWeb,
  onRequest: (action: GuardedAction) => void,
): void {
  t.mock.method(web.services.guard, 'isGuarded', () => true);
  t.mock.method(
    web.services.guard,
    'withApproval',
    (action: GuardedAction, _by: unknown, run: () => unknown) => {
      onRequest(action);
      return run();
    },
  );
}

it('asks for recent authentication before a sensitive call, but not before a harmless or invalid one', async (t) => {
  const requests: string[] = [];
  const web = await runningWeb();
  t.after(() => web.dispose());
  const id = await addPetrasCertificate(web);
  approveEverything(t, web, ({ kind }) => requests.push(kind));
  t.mock.method(web.services.guard, 'protectsContent', () => true);
  await web.addOperator('anna', ['administrator']);
  const anna = webClient(web.url);
  await anna.signIn('anna', PASSWORD);
  const setTrust = (trust: string) => anna.mutate('certificates.setTrust', { id, trust, reason: 'compared' });
  assert.equal((await setTrust('trusted')).status, 200);
  web.advance(14 * 60_000);
  assert.equal((await setTrust('trusted')).error?.data.refusal, 'needs-confirmation');
  assert.equal((await setTrust('distrusted')).status, 200);
  assert.equal((await setTrust('maybe')).status, 400);
  assert.deepEqual(requests, ['change-keys']);
});

it('includes the target version in the text, the bound input and the stored call of an upgrade approval', async (t) => {
  const guardedActions: GuardedAction[] = [];
  const web = await runningWeb();
  t.after(() => web.dispose());
  approveEverything(t, web, (action) => guardedActions.push(action));
  await web.addOperator('anna', ['administrator']);
  const anna = webClient(web.url);
  await anna.signIn('anna', PASSWORD);
  await anna.mutate('upgrade.begin', { version: '9.1.0', reason: 'new release' });
  const [{ about, boundInput, call }] = guardedActions as [GuardedAction];
  assert.match(about.change!, /Version: 9\.1\.0/);
  assert.partialDeepStrictEqual(boundInput, { version: '9.1.0' });
  assert.equal(call?.input, '{"version":"9.1.0"}');
});
