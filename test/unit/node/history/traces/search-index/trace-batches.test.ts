/** Reading the trace journals in batches for the search index. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { type Checkpoints, readTraceBatches } from '#node/history/traces/search-index/trace-batches.ts';
import { journals } from '#test/support/node/history/trace-fixture.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-batches-'));
after(() => rmSync(folder, { recursive: true }));

/** `send` is 300 messages behind, so it begins with earlier ones and lacks the last. */
function writeBacklog(messages: number): void {
  const lines = (record: (n: number) => object): string =>
    Array.from({ length: messages }, (_, n) => `${JSON.stringify(record(n))}\n`).join('');
  const received = lines((n) => ({ ...journals.receive[0], spoolId: `m${n + 300}` }));
  writeFileSync(join(folder, 'receive.jsonl'), received);
  const sent = lines((n) => ({ ...journals.send[0], traceId: `m${n}` }));
  writeFileSync(join(folder, 'send.jsonl'), sent);
}

const readBatches = (from: Checkpoints) =>
  [...readTraceBatches(folder, ['receive', 'send'], from)].map(({ records, checkpoints }) => ({
    names: records.map(({ source, spoolId }) => `${source} ${spoolId}`),
    messages: new Set(records.map(({ spoolId }) => spoolId)).size,
    checkpoints,
  }));

it('puts the records of a message into one batch although one journal lags', () => {
  writeBacklog(1000);
  const batches = readBatches({});
  assert.equal(batches.flatMap(({ names }) => names).length, 2000);
  // There are 1,300 distinct messages; one that is split over two batches would count twice.
  assert.equal(
    batches.reduce((sum, { messages }) => sum + messages, 0),
    1300,
  );
});

it('loses no record when reading resumes after any batch, and advances within a long backlog', () => {
  writeBacklog(2500);
  const received: string[] = [];
  const saved: Checkpoints = {};
  const remaining = readBatches({}).map(({ names, checkpoints }) => {
    received.push(...names);
    const rest = readBatches(Object.assign(saved, checkpoints)).flatMap((batch) => batch.names);
    assert.equal(new Set([...received, ...rest]).size, 5000);
    return rest.length;
  });
  // The checkpoints of both journals advance in steps of 2,048 records (eight chunks of 256 lines).
  assert.deepEqual([...new Set(remaining)], [5000, 5000 - 2 * 2048, 0]);
});
