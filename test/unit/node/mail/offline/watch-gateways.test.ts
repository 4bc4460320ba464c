/** When another gateway may hold changes that the log lacks. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { watchGateways } from '#node/mail/offline/watch-gateways.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';

function startWatching(untilMs: number | null) {
  let nowMs = 0;
  let onView: (view: ClusterView) => void = () => {};
  const follow = (handler: typeof onView) => {
    onView = handler;
    return { done: Promise.resolve(), stop() {} };
  };
  const ledger = { offline: { status: async () => ({ untilMs }) } } as never;
  const watch = watchGateways({ follow }, ledger, () => nowMs);
  return {
    see: (...others: object[]) =>
      onView({ self: 'a', quorum: true, members: [{ node: 'a', alive: true }, ...others] } as never),
    after(ms: number) {
      nowMs += ms;
      return watch.mayHaveUnmergedChanges();
    },
  };
}

const standby = (alive: boolean) => ({ node: 'b', role: 'standby', alive });

it('expects changes while a gateway is unreachable, and for two minutes after its return or a start', async () => {
  const { see, after } = startWatching(1);
  for (let outage = 0; outage < 2; outage++) {
    assert.equal(await after(86_400_000), true);
    see(standby(true));
    assert.equal(await after(119_000), true);
    see(standby(true));
    assert.equal(await after(1000), false);
    see(standby(false));
  }
});

it('expects none from a witness, or if offline operation is off', async () => {
  const alone = startWatching(1);
  alone.see({ node: 'w', role: 'witness', alive: false });
  assert.equal(await alone.after(0), false);
  const off = startWatching(null);
  off.see(standby(false));
  assert.equal(await off.after(0), false);
});
