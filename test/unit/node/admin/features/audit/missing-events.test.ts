/** The missing events that an export of the event log reports, in the states that are costly to reach with real gateways. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { z } from 'zod';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import { divergenceId, divergenceStream } from '#domain/cluster/divergence.ts';
import { canonicalJson } from '#domain/kernel/canonical-json.ts';
import {
  findMissingEvents,
  type MissingEventsDeps,
  unrecordedCountHandler,
} from '#node/admin/features/audit/log-export/missing-events.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { leavePendingEvent } from '#node/storage/pending/pending-events.ts';

const event = (stream: string, kind: string, fields: object) => ({
  stream,
  kind,
  schema: 1,
  payload: canonicalJson({ at: 1, ...fields }),
});

/** A member whose status says that it is writable. `majorityHead` is null if the majority does not respond. */
function findMissing({
  events = [] as ReturnType<typeof event>[],
  changes = 0,
  layout = dataLayout('/nonexistent'),
  majorityHead = 5n as bigint | null,
  respond = (async () => 0) as (request: unknown) => Promise<unknown>,
}) {
  const ledger = {
    status: async () => ({ mode: 'client', writeBlocker: null }),
    async head(level?: 'quorum') {
      if (level && majorityHead === null) throw new Error('no quorum');
      return { position: level ? majorityHead : 5n };
    },
    readStream: async (name: string) => events.filter(({ stream }) => stream === name),
    offline: { status: async () => ({ changes, upToDateAtMs: 1234 }) },
  };
  const cluster = {
    view: async () => ({
      self: 'a',
      quorum: true,
      members: ['a', 'b'].map((node) => ({ node, alive: true })),
    }),
  };
  const peerProxy = {
    adminRequest: (_: string, query: string) => respond(JSON.parse(query)).then(JSON.stringify, () => null),
  };
  return findMissingEvents({
    ledger,
    cluster,
    peerProxy,
    layout,
  } as unknown as MissingEventsDeps);
}

it('finds nothing on a healthy gateway', async () => {
  assert.deepEqual(await findMissing({}), []);
});

it('reports a lost majority although the status still says writable, and counts the offline changes', async () => {
  assert.deepEqual(await findMissing({ majorityHead: null, changes: 3 }), [
    { kind: 'no-majority', sinceMs: 1234 },
    { kind: 'offline-changes', count: 3 },
  ]);
});

it('counts a pending event of a kind that it does not know', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'sealgate-missing-'));
  const layout = dataLayout(folder.path);
  leavePendingEvent(layout, { name: 'new', owner: 'web', schema: z.string(), key: (id) => id }, 'a');
  assert.deepEqual(await findMissing({ layout }), [{ kind: 'pending-records', count: 1 }]);
});

it('counts the events that the gateway has not received', async () => {
  assert.deepEqual(await findMissing({ majorityHead: 9n }), [{ kind: 'behind', count: 4 }]);
});

/** A writable gateway whose offline journal has these sizes in turn. The last one stays. */
function otherGateway(...sizes: number[]) {
  const ledger = {
    status: async () => ({ writable: true }),
    offline: { status: async () => ({ changes: sizes.length > 1 ? sizes.shift() : sizes[0] }) },
  };
  const deps = { ledger, layout: dataLayout('/nonexistent') } as unknown as MissingEventsDeps;
  return createPeerRequestDispatcher([unrecordedCountHandler(deps)]);
}

it('counts the unmerged offline changes of another gateway, unless they are merged during the check', async () => {
  assert.deepEqual(await findMissing({ respond: otherGateway(4) }), [
    { kind: 'other-gateway', node: 'b', count: 4 },
  ]);
  assert.deepEqual(await findMissing({ respond: otherGateway(4, 0) }), []);
});

it('reports a gateway as absent if it does not support the request', async () => {
  assert.deepEqual(await findMissing({ respond: createPeerRequestDispatcher([]) }), [
    { kind: 'absent-gateway', node: 'b' },
  ]);
});

it('names diverged events until they are dismissed', async () => {
  const divergence = { node: 'b', generation: 1, from: '3', events: 11 };
  const found = event(CLUSTER_STREAM, 'DivergenceFound', divergence);
  assert.deepEqual(await findMissing({ events: [found] }), [
    { kind: 'diverged-events', node: 'b', count: 11 },
  ]);
  const dismissed = event(divergenceStream(divergenceId(divergence)), 'DivergenceDismissed', {
    isForced: false,
  });
  assert.deepEqual(await findMissing({ events: [found, dismissed] }), []);
});
