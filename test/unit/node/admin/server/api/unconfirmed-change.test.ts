/** Which gateways are reported as not having confirmed the change that an admin API call made. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createChangeWatcher, markMessageStopped } from '#node/admin/server/api/unconfirmed-change.ts';
import { createOtherGateways } from '#node/cluster/requests/other-gateways.ts';

/** This gateway is `self`. `slow` has stored position 10, `down` does not respond, and `fine` has everything. */
async function findUnconfirmedAfter(
  quorum: boolean,
  run: (ledger: { head: bigint; quorumHead: bigint; changes: number }) => void,
) {
  const state = { head: 10n, quorumHead: 10n, changes: 0 };
  const requests: string[] = [];
  const members = ['self', 'fine', 'slow', 'down', 'witness'].map((node) => ({
    node,
    name: node,
    role: node === 'witness' ? 'witness' : 'voter',
    alive: node !== 'down' || !quorum,
  }));
  const gateways = createOtherGateways(
    { follow: (onView) => onView({ mode: 'voter', self: 'self', quorum, members } as never) as never },
    { probes: async () => [{ node: 'down', isResponsive: false }] as never },
  );
  const watchChange = createChangeWatcher({
    gateways,
    ledger: {
      head: async (level) => ({ position: level ? state.quorumHead : state.head }) as never,
      offline: { status: async () => ({ changes: state.changes }) as never },
    },
    peerProxy: {
      async waitUntilStored(node, position) {
        requests.push(node);
        return node === 'fine' || position <= 10n;
      },
    },
  });
  const change = await (await watchChange(async () => run(state))).findUnconfirmed();
  assert.ok(!requests.includes('down'), 'it waited for a gateway that is known to be down');
  return change;
}

it('names no gateway after a call that changes nothing', async () => {
  assert.deepEqual((await findUnconfirmedAfter(true, () => {})).gateways, []);
});

it('names the gateways that have not stored the event', async () => {
  assert.deepEqual(await findUnconfirmedAfter(true, (ledger) => ledger.head++), {
    gateways: ['slow', 'down'],
    stopsMessages: false,
  });
});

it('names all others after a change that was made offline', async () => {
  assert.deepEqual((await findUnconfirmedAfter(false, (ledger) => ledger.changes++)).gateways, [
    'fine',
    'slow',
    'down',
  ]);
});

it('names the unconfirmed gateways after a message was deleted on another gateway or put on hold without a majority', async () => {
  const deleted = await findUnconfirmedAfter(true, (ledger) => {
    ledger.quorumHead++;
    markMessageStopped();
  });
  assert.deepEqual(deleted, { gateways: ['slow', 'down'], stopsMessages: true });
  assert.deepEqual(await findUnconfirmedAfter(false, markMessageStopped), {
    gateways: ['down'],
    stopsMessages: true,
  });
});

/** A pair whose ledger head advances each time it is read. The reads numbered in `failing` throw instead. */
function watchPair(waitUntilStored: () => Promise<boolean>, { failing = [] as number[], alive = true } = {}) {
  const members = ['self', 'other'].map((node) => ({ node, name: node, role: 'voter', alive }));
  let readings = 0;
  const watchChange = createChangeWatcher({
    gateways: createOtherGateways(
      {
        follow: (onView) => onView({ mode: 'voter', self: 'self', quorum: true, members } as never) as never,
      },
      { probes: async () => [] },
    ),
    ledger: {
      async head() {
        if (failing.includes(++readings)) throw new Error('busy');
        return { position: BigInt(readings) } as never;
      },
      offline: { status: async () => ({ changes: 0 }) as never },
    },
    peerProxy: { waitUntilStored },
  });
  return async () => (await (await watchChange(async () => {})).findUnconfirmed()).gateways;
}

it('still warns if the ledger could not be read before or after the change', async () => {
  assert.deepEqual(await watchPair(async () => false, { failing: [1] })(), ['other']);
  assert.deepEqual(await watchPair(async () => true, { failing: [1] })(), []);
  assert.deepEqual(await watchPair(async () => false, { failing: [2], alive: false })(), ['other']);
});

it('waits only briefly for a gateway that missed the last change, until it has caught up', async () => {
  const late = Promise.withResolvers<boolean>();
  const responses = [async () => false, () => late.promise, () => sleep(400, true)];
  const change = watchPair(() => responses.shift()!());
  assert.deepEqual(await change(), ['other']);
  assert.deepEqual(await change(), ['other']);
  late.resolve(true);
  assert.deepEqual(await change(), []);
});
