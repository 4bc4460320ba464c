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
    publishView: (...others: object[]) =>
      onView({ self: 'a', quorum: true, members: [{ node: 'a', alive: true }, ...others] } as never),
    expectsChangesAfter(ms: number) {
      nowMs += ms;
      return watch.mayHaveUnmergedChanges();
    },
  };
}

const standby = (alive: boolean) => ({ node: 'b', role: 'standby', alive });

it('expects unmerged changes while a gateway is unreachable, and for two minutes after its return or a start', async () => {
  const { publishView, expectsChangesAfter } = startWatching(1);
  for (let outage = 0; outage < 2; outage++) {
    assert.equal(await expectsChangesAfter(86_400_000), true);
    publishView(standby(true));
    assert.equal(await expectsChangesAfter(119_000), true);
    publishView(standby(true));
    assert.equal(await expectsChangesAfter(1000), false);
    publishView(standby(false));
  }
});

it('expects no unmerged changes from a witness, or if offline operation is off', async () => {
  const withWitness = startWatching(1);
  withWitness.publishView({ node: 'w', role: 'witness', alive: false });
  assert.equal(await withWitness.expectsChangesAfter(0), false);
  const disabled = startWatching(null);
  disabled.publishView(standby(false));
  assert.equal(await disabled.expectsChangesAfter(0), false);
});
