/** A queue file that cannot be read for a while. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { queueFileName } from '#node/storage/queue/queue-header.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { routeTo, runningSend, waitUntil } from '#test/support/node/mail/send/running-send.ts';

it('a message that is temporarily unreadable is deferred, not put on hold as damaged', async () => {
  let path = '';
  const greeting = (): string => {
    rmSync(path, { recursive: true, force: true });
    mkdirSync(path); // Opens, but cannot be read.
    return '220 hop.example ESMTP';
  };
  const hops = [await nextHop({ greeting }), await nextHop({ greeting })];
  const send = await runningSend([
    routeTo(hops[0]?.port ?? 0, 'a.example'),
    routeTo(hops[1]?.port ?? 0, 'b.example'),
  ]);
  try {
    await send.stop();
    const queueId = await send.queue({ recipients: ['x@a.example', 'y@b.example'] });
    path = join(send.layout.queueReady, queueFileName(queueId));
    await send.start();
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'the message is deferred');
    const [state] = listQueue(send.layout).deferred;
    assert.equal(state?.held, false);
    assert.equal(state?.lastAnswer, 'queued message cannot be read at the moment');
  } finally {
    for (const hop of hops) await hop.close();
    await send.stop();
    send.remove();
  }
});
