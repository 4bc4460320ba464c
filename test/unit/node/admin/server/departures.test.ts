/** Asking gateways to hand over their messages or to stay, using the real log. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import { REPLACEMENT_STREAM, replacementDecider } from '#domain/cluster/replacement.ts';
import { createDrainService } from '#node/admin/features/system/cluster/departures.ts';
import type { DrainState } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import {
  REASON,
  type RecordedCluster,
  recordedCluster,
} from '#test/unit/node/cluster/membership/recorded-cluster.ts';

const actor = { actor: 'operator/ada', reason: REASON, requestId: 'request', atMs: 5 };
const NOT_DRAINING: DrainState = {
  draining: false,
  left: 0,
  inLine: 0,
  queued: 0,
  held: 0,
  handedOver: 0,
  waitsFor: '',
};

let cluster: RecordedCluster;
beforeEach(async () => {
  cluster = await recordedCluster('a', 'b', 'c');
});
afterEach(() => cluster.close());

async function beginReplacement(node: string): Promise<void> {
  const parts = { node, name: node, role: 'gateway', voters: 1, known: ['a', 'b', 'c'], withoutDrain: false };
  const command = { type: 'BeginReplacement', ...parts, at: 2 } as never;
  const meta = { requestId: 'replace', actor: 'operator/ada', reason: REASON, atMs: 2 };
  await execute(cluster.ledger, replacementDecider, REPLACEMENT_STREAM, command, meta);
}

function createService() {
  const members = ['a', 'b', 'c'].map((node) => ({ node, name: node }));
  return createDrainService(
    { ledger: cluster.ledger } as never,
    { view: async () => ({ members, self: 'a' }) } as never,
    { getDrainState: async () => NOT_DRAINING },
  );
}

describe('a gateway whose departure is cancelled', () => {
  it('also has its replacement cancelled, which would otherwise make it leave again', async () => {
    await beginReplacement('b');
    await cluster.change({ type: 'BeginDeparture', node: 'b', aim: 'out', toPair: false, at: 3 });
    await createService().drain({ member: 'b', on: false }, actor);
    assert.deepEqual(await cluster.kinds(CLUSTER_STREAM), ['DepartureBegun', 'DepartureCalledOff']);
    assert.deepEqual(await cluster.kinds(REPLACEMENT_STREAM), ['ReplacementBegun', 'ReplacementEnded']);
  });

  it('does not affect the replacement of another gateway', async () => {
    await beginReplacement('b');
    await cluster.change({ type: 'BeginDeparture', node: 'c', aim: 'empty', toPair: false, at: 3 });
    await createService().drain({ member: 'c', on: false }, actor);
    assert.deepEqual(await cluster.kinds(REPLACEMENT_STREAM), ['ReplacementBegun']);
  });
});
