/** A message is decided with every change that was recorded before it was accepted. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { awaitLogHead } from '#node/mail/pipeline/requests/await-log-head.ts';

const logHead = (position: number) => ({ position: String(position), hash: '0'.repeat(16) });

function portsWith(head: () => Promise<{ position: bigint }>) {
  const awaited: bigint[] = [];
  const applied = Promise.withResolvers<void>();
  const waitForPosition = (position: bigint) => {
    awaited.push(position);
    return applied.promise;
  };
  return {
    ports: { models: { position: 7n }, ledger: { head }, feed: { waitForPosition } },
    awaited,
    applied,
  };
}

describe('a message that was accepted after a change', () => {
  it('waits until the read models have everything in the local log', async () => {
    const { ports, awaited, applied } = portsWith(async () => ({ position: 8n }));
    let isDone = false;
    const waiting = awaitLogHead(ports, logHead(500)).then(() => {
      isDone = true;
    });
    await setImmediate();
    assert.equal(isDone, false);
    assert.deepEqual(awaited, [8n]);
    applied.resolve();
    await waiting;
  });

  it('does not wait if the read models already have that change', async () => {
    const { ports, awaited } = portsWith(async () => ({ position: 9n }));
    await awaitLogHead(ports, logHead(7));
    assert.deepEqual(awaited, []);
  });

  it('proceeds if the log is unavailable', async () => {
    const { ports } = portsWith(() => Promise.reject(new Error('not running')));
    await assert.doesNotReject(awaitLogHead(ports, logHead(8)));
  });
});
