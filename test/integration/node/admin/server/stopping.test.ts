/** The admin server is stopped while it handles a change, as by a change of its own settings. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { runningWeb } from '#test/support/node/admin/server/running-web.ts';

const SLOW_CHANGE_MS = 1000;

it('the admin server responds to a change in progress before it stops', async (t) => {
  const web = await runningWeb();
  const { addDomain } = web.services.users;
  let stopping: Promise<void> | undefined;
  t.after(() => stopping ?? web.dispose());
  t.mock.method(web.services.users, 'addDomain', async (...request) => {
    const result = await addDomain(...request);
    stopping = web.dispose();
    await sleep(SLOW_CHANGE_MS);
    return result;
  });
  await assert.doesNotReject(web.admin.mutate('people.addDomain', { domain: 'example.net' }));
  assert.notEqual(stopping, undefined);
});
