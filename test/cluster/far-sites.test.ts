/**
 * Three voters at three sites with a round-trip time of 100 ms. They share one log, copy each message to another site
 * before replying 250, and still accept changes when the leader's site is lost.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { addDomain, ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import { Wires } from '#test/support/cluster/wires.ts';
import { lose, waitForLeader } from '#test/support/fault/cluster-nemesis.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const LATENCY_MS = 50; // One way, as between continents. A timer may fire a millisecond early.
const WITHIN_MS = 120_000;
const TO = 'someone@known.example';
let cluster: ScratchCluster;

before(async () => {
  const wires = new Wires({ lengthMs: LATENCY_MS });
  const settings = { spool: { shadow: 'require' } };
  cluster = await ScratchCluster.voters(3, { wires, settings });
});
after(() => cluster?.remove());

async function send(by: Gateway, body: string): Promise<number> {
  const startMs = performance.now();
  const mail = `From: a@b.example\r\nTo: ${TO}\r\nSubject: test\r\n\r\n${body}\r\n`;
  await submit(by.outsidePort, { from: 'a@b.example', to: [TO], mail });
  const tookMs = performance.now() - startMs;
  await by.arrival(TO, ({ text }) => text.includes(body));
  return tookMs;
}

const waitUntilAccepted = (by: Gateway, body: string): Promise<void> =>
  until(
    () => send(by, body).then(Boolean, () => false),
    WITHIN_MS,
    () => cluster.output(),
  );

describe('gateways at distant sites', () => {
  it('share every change', async () => {
    for (const [n, gateway] of cluster.gateways.entries()) {
      await addDomain(gateway, `from-${n}.example`);
      for (const other of cluster.gateways) await cluster.waitForDomain(other, `from-${n}.example`);
    }
    await addDomain(cluster.first, 'known.example');
  });

  it('reply 250 only once the message is also stored at another site', async () => {
    for (const gateway of cluster.gateways) await waitUntilAccepted(gateway, 'until the domain is known');
    for (const gateway of cluster.gateways) {
      const tookMs = await send(gateway, 'across');
      assert.ok(tookMs >= 1.8 * LATENCY_MS, `${tookMs} ms: no copy can have been there`);
    }
  });

  it("keep working when the leader's site is lost", async () => {
    const leader = await waitForLeader(cluster.gateways);
    await lose(leader);
    const [first, second] = cluster.gateways.filter((gateway) => gateway !== leader) as [Gateway, Gateway];
    await until(
      () =>
        addDomain(first, 'without-a-place.example').then(
          () => true,
          () => false,
        ),
      WITHIN_MS,
      () => cluster.output(),
    );
    await cluster.waitForDomain(second, 'without-a-place.example');
    await waitUntilAccepted(second, 'without a place');
  });
});
