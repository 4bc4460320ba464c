/** A failed change that may have been saved is never reported as one that was not. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { formatNoQuorum, LogError, type LogErrorCode } from '#consensus/event-log.ts';
import { createAdminClient } from '#node/admin/client/admin-client.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { appendWithRetry } from '#node/storage/ledger/execute.ts';

/** Successive appends fail with these codes, and the last one repeats. */
function appendFailingWith(...codes: LogErrorCode[]): Promise<void> {
  const append = () => Promise.reject(new LogError(codes.length > 1 ? codes.shift()! : codes[0]!, 'detail'));
  return appendWithRetry({ append }, [], 'any').catch(throwRefusal);
}

it('reports an unknown outcome after a failed sync, even if the repeated append is definitely refused', async () => {
  const unknown = { code: 'not-writable', message: /^It is not known whether the change was saved.*detail/ };
  await assert.rejects(appendFailingWith('unresolved', 'log-damaged'), unknown);
  await assert.rejects(appendFailingWith('unresolved'), unknown);
  await assert.rejects(appendFailingWith('log-damaged'), { message: /^Changes cannot be saved/ });
});

it('gives the next step if there is no majority, and reports any other cause unchanged', () => {
  const refuse = (reason: string) => () => throwRefusal(new LogError('no-quorum', reason));
  assert.throws(refuse(formatNoQuorum('connection refused')), {
    code: 'not-writable',
    message: /no majority, so this change has to wait\. Start the missing gateway/,
  });
  assert.throws(refuse('upgrade all gateways first'), { message: /: upgrade all gateways first$/ });
});

it('reports an unknown outcome if the gateway stops after it has received a change', async (t) => {
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-outcome-')));
  t.after(() => rmSync(layout.root, { recursive: true }));
  const admin = createAdminClient(layout);
  await assert.rejects(admin.mutate('people.enroll', {}), /No gateway is responding/);
  mkdirSync(dirname(layout.webSocket));
  const server = createServer((request) => request.socket.destroy()).listen(layout.webSocket);
  t.after(() => server.close());
  await once(server, 'listening');
  await assert.rejects(admin.mutate('people.enroll', {}), /not known whether the command took effect/);
  await assert.rejects(admin.query('people.domains'), /No gateway is responding/);
});
