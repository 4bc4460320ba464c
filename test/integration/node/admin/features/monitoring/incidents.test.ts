/** Which incidents simulated gateways report, with the real tracker, its file and a fake clock. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import pino from 'pino';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { IncidentTracker } from '#node/admin/features/monitoring/incidents/incident-tracker.ts';
import type { Sample } from '#node/admin/features/monitoring/incidents/observer.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import { dataLayout } from '#node/platform/config/layout.ts';

const CHANNELS = [{ name: 'team', least: 'amber' }];
const { signal } = new AbortController();

/** The first gateway is the voter of a pair. Each clock is 20 s ahead of the previous one. */
async function simulate(t: TestContext, names = ['a', 'b']) {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-incidents-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const environment = {
    nowMs: Date.now(),
    members: names,
    isPartitioned: false,
    isChannelUp: true,
    clusterId: 'one',
    generation: 1,
    holder: 'a',
  };
  const sent: string[] = [];
  const sentences: string[] = [];
  const isReachable = (name: string): boolean => !environment.isPartitioned && gateways[name]!.isUp;

  function createGateway(name: string, index: number) {
    const nowMs = (): number => environment.nowMs + index * 20_000;
    const listOtherMembers = (): string[] => environment.members.filter((other) => other !== name);
    const downtimes: { -readonly [K in keyof Sample['downtimes'][0]]: Sample['downtimes'][0][K] }[] = [];
    const openTracker = () =>
      new IncidentTracker({
        settings: { node: name, alarms: { raiseAfterMs: 120_000 } },
        layout: dataLayout(join(folder, name)),
        log: pino({ level: 'silent' }),
        models: { alertChannels: { all: () => CHANNELS } },
        nowMs,
        gateways: {
          isMember: true,
          queryAll: (query: (node: string, isOutdated: boolean) => Promise<unknown>) =>
            Promise.all(
              listOtherMembers().map(async (node) => ({
                node,
                name: node,
                response: await query(node, false),
              })),
            ),
        },
        peerProxy: {
          async adminRequest(node: string, request: string) {
            if (!isReachable(node)) return null;
            const dispatch = createPeerRequestDispatcher(gateways[node]!.tracker.peerHandlers);
            return JSON.stringify(await dispatch(JSON.parse(request)));
          },
        },
        takeSample: async (): Promise<Sample> => ({
          downtimes,
          cluster: {
            id: environment.clusterId,
            generation: environment.generation,
            hasMajority:
              names.length > 2 || name === environment.members[0] || isReachable(environment.members[0]!),
            members: listOtherMembers().map((node) => ({
              node,
              name: node,
              isWitness: false,
              isResponsive: isReachable(node),
            })),
            adopted: gateway.adopted,
            isHandover: false,
            wasReconfigured: false,
            isInMaintenance: false,
            holdsAddress: environment.holder === name,
          },
        }),
      } as never);
    const gateway = {
      isUp: true,
      adopted: 0,
      tracker: openTracker(),
      goDown(kind: Sample['downtimes'][0]['kind'], subject = ''): void {
        downtimes.push({ id: randomUUID(), kind, subject, sinceMs: nowMs(), untilMs: null });
        gateway.isUp = subject !== '';
      },
      comeUp(): void {
        downtimes.at(-1)!.untilMs = nowMs();
        if (!gateway.isUp) gateway.tracker = openTracker();
        gateway.isUp = true;
      },
      alert: (code: string, facts: Record<string, string>): void =>
        gateway.tracker.noteSentAlerts([{ code, facts, sinceMs: nowMs() }]),
      history: (): string[] => gateway.tracker.history().map(({ key }) => key),
      listDurationsInSeconds: (key: string): number[] =>
        gateway.tracker
          .history()
          .flatMap((item) => (item.key === key ? (item.endedAtMs - item.sinceMs) / 1000 : [])),
    };
    gateway.goDown('stop');
    gateway.comeUp();
    return gateway;
  }
  const gateways = Object.fromEntries(names.map((name, index) => [name, createGateway(name, index)]));

  async function advanceSeconds(seconds: number, step = 2): Promise<void> {
    for (let elapsed = 0; elapsed < seconds; elapsed += step) {
      environment.nowMs += step * 1000;
      for (const { isUp, tracker } of Object.values(gateways)) {
        if (!isUp) continue;
        for (const job of tracker.jobs) await job.run(signal);
        const due = environment.isChannelUp ? tracker.listDue('team') : [];
        sent.push(...due.map(({ key, alarm: alert }) => `${alert.severity} ${key}`));
        sentences.push(...due.map(({ alarm: alert }) => alert.sentence));
        await tracker.markSent(due, 'team');
      }
    }
  }
  await advanceSeconds(120);
  return { environment, sent, sentences, advanceSeconds, a: gateways.a!, b: gateways.b!, c: gateways.c! };
}

it('reports a power loss once with its effects, also after restarts, and keeps it on both gateways', async (t) => {
  const { environment, sent, sentences, advanceSeconds, a, b } = await simulate(t);
  a.goDown('crash');
  await advanceSeconds(6);
  environment.holder = 'b';
  b.adopted = 3;
  await advanceSeconds(40);
  a.comeUp();
  await advanceSeconds(4);
  environment.holder = 'a';
  await advanceSeconds(60);
  for (const gateway of [a, b]) {
    gateway.goDown('stop');
    await advanceSeconds(20);
    gateway.comeUp();
    await advanceSeconds(300);
  }
  assert.deepEqual(sent, ['red gateway-crashed a']);
  assert.match(sentences[0]!, /on a\. No changes .* on b.* 3 messages were taken over\. .* moved to b\./);
  for (const gateway of [a, b]) assert.ok(gateway.history().includes('gateway-crashed a'));
});

it('sends nothing about a planned stop, and keeps its takeover in the history', async (t) => {
  const { sent, advanceSeconds, a, b } = await simulate(t);
  b.goDown('stop');
  await advanceSeconds(20);
  a.adopted = 1;
  await advanceSeconds(40);
  b.comeUp();
  await advanceSeconds(300);
  assert.deepEqual(sent, []);
  assert.ok(b.history().includes('takeover a'));
});

it('reports an outage of the whole cluster once, whichever gateway starts first', async (t) => {
  const { sent, advanceSeconds, a, b } = await simulate(t);
  for (const [first, second] of [
    [a, b],
    [b, a],
  ] as const) {
    for (const gateway of [a, b]) gateway.goDown('crash');
    await advanceSeconds(30);
    first.comeUp();
    await advanceSeconds(60);
    second.comeUp();
    await advanceSeconds(300);
  }
  assert.deepEqual(sent, ['red cluster-outage a, b', 'red cluster-outage a, b']);
});

it('dates an outage of the whole cluster from the last failure to the first return', async (t) => {
  const { advanceSeconds, a, b } = await simulate(t);
  b.goDown('stop');
  await advanceSeconds(60);
  a.goDown('crash');
  await advanceSeconds(50);
  b.comeUp();
  await advanceSeconds(280);
  a.comeUp();
  await advanceSeconds(300);
  assert.deepEqual(a.listDurationsInSeconds('cluster-outage a'), [50]);

  b.goDown('crash');
  await advanceSeconds(10);
  a.goDown('crash');
  await advanceSeconds(30);
  a.comeUp();
  await advanceSeconds(60);
  b.comeUp();
  await advanceSeconds(300);
  assert.deepEqual(a.listDurationsInSeconds('cluster-outage a, b'), [30]);
});

it('reports each lost link once, and an unexplained move of the service address', async (t) => {
  const { environment, sent, advanceSeconds } = await simulate(t);
  for (const seconds of [8, 60]) {
    environment.isPartitioned = true;
    await advanceSeconds(seconds);
    environment.isPartitioned = false;
    await advanceSeconds(30);
  }
  environment.holder = 'b';
  await advanceSeconds(300);
  assert.deepEqual(sent, ['red contact-lost a, b', 'red contact-lost a, b', 'amber address-moved b']);
});

it('sends no incident for a crash that a lasting alert covers, but reports another crash meanwhile', async (t) => {
  const { sent, advanceSeconds, a, b, c } = await simulate(t, ['a', 'b', 'c']);
  c.goDown('crash');
  await advanceSeconds(120);
  a.alert('gateway-gone', { names: 'c' });
  await advanceSeconds(600, 10);
  b.goDown('crash');
  await advanceSeconds(20);
  b.comeUp();
  await advanceSeconds(60);
  c.comeUp();
  await advanceSeconds(300);
  assert.deepEqual(sent, ['amber gateway-crashed b']);
  assert.ok(a.history().includes('gateway-crashed c'));
});

it('reports the first three crashes of a crash loop separately, and the rest in one incident with their count', async (t) => {
  const { sent, sentences, advanceSeconds, a } = await simulate(t, ['a']);
  for (let crash = 0; crash < 40; crash++) {
    a.goDown('process-crash', 'send');
    await advanceSeconds(2);
    a.comeUp();
    await advanceSeconds(30);
  }
  assert.equal(sent.length, 3);
  await advanceSeconds(7200, 60);
  assert.deepEqual(sent, Array(4).fill('red process-crashed a send'));
  assert.match(sentences[3]!, /This happened 37 times/);
});

it('does not repeat what a gateway sent just before it was lost', async (t) => {
  const { environment, sent, advanceSeconds, a, b } = await simulate(t);
  environment.isChannelUp = false;
  a.goDown('process-crash', 'web');
  a.comeUp();
  await advanceSeconds(60);
  await a.tracker.markSent(a.tracker.listDue('team'), 'team');
  a.goDown('crash');
  Object.assign(environment, { members: ['b'], isChannelUp: true });
  await advanceSeconds(60);
  assert.deepEqual(sent, []);
  assert.equal(b.history().includes('process-crashed a web'), true);
});

it('sends the unsent incidents of a lost gateway, and reports the recovery', async (t) => {
  const { environment, sent, advanceSeconds, a, b } = await simulate(t);
  environment.isChannelUp = false;
  a.goDown('process-crash', 'web');
  a.comeUp();
  await advanceSeconds(60);
  a.goDown('crash');
  await advanceSeconds(120);
  b.alert('pair-apart', { names: 'a' });
  Object.assign(environment, { members: ['b'], generation: 2, isChannelUp: true });
  await advanceSeconds(300);
  assert.deepEqual(sent, ['amber process-crashed a web', 'red cluster-recovered 2 one']);
});

it('reports seven power losses in ten minutes seven times', async (t) => {
  const { sent, advanceSeconds, b } = await simulate(t);
  for (let loss = 0; loss < 7; loss++) {
    b.goDown('crash');
    await advanceSeconds(40);
    b.comeUp();
    await advanceSeconds(44);
  }
  assert.deepEqual(sent, Array(7).fill('amber gateway-crashed b'));
});

it('reports each crash of a gateway that fails twice while the other is down', async (t) => {
  for (const [failsTwice, failsOnce] of [
    ['a', 'b'],
    ['b', 'a'],
  ] as const) {
    const cluster = await simulate(t);
    cluster[failsOnce].goDown('crash');
    for (let loss = 0; loss < 2; loss++) {
      cluster[failsTwice].goDown('crash');
      await cluster.advanceSeconds(10);
      cluster[failsTwice].comeUp();
      await cluster.advanceSeconds(10);
    }
    cluster[failsOnce].comeUp();
    await cluster.advanceSeconds(300);
    assert.deepEqual(
      cluster.sent.sort(),
      ['red cluster-outage a, b', `red cluster-outage ${failsTwice}`].sort(),
    );
  }
});

it('names every gateway when they fail one after another', async (t) => {
  const { sent, advanceSeconds, a, b, c } = await simulate(t, ['a', 'b', 'c']);
  for (const gateway of [a, b, c]) {
    gateway.goDown('crash');
    await advanceSeconds(24);
  }
  for (const gateway of [a, b, c]) gateway.comeUp();
  await advanceSeconds(300);
  assert.deepEqual(sent, ['amber gateway-crashed a, b', 'red cluster-outage c']);
});

it('sends nothing when the service address moves some time after a planned start', async (t) => {
  const { environment, sent, advanceSeconds, b } = await simulate(t);
  b.goDown('stop');
  await advanceSeconds(20);
  b.comeUp();
  await advanceSeconds(30);
  environment.holder = 'b';
  await advanceSeconds(300);
  assert.deepEqual(sent, []);
});

it('reports the recovery of a new cluster that has reached the same generation', async (t) => {
  const { environment, sent, advanceSeconds } = await simulate(t);
  for (const clusterId of ['one', 'two']) {
    for (const generation of [1, 2]) {
      Object.assign(environment, { clusterId, generation });
      await advanceSeconds(30);
    }
  }
  assert.deepEqual(sent, ['red cluster-recovered 2 one', 'red cluster-recovered 2 two']);
});

it('reports a crash at once if the gateway starts with a wrong clock, whenever that is corrected', async (t) => {
  for (const errorMs of [2 * HOUR_MS, -400 * DAY_MS]) {
    for (const secondsUntilCorrected of [4, 60]) {
      const { environment, sent, advanceSeconds, a } = await simulate(t, ['a']);
      environment.nowMs += errorMs;
      environment.isChannelUp = false;
      a.goDown('crash');
      a.comeUp();
      await advanceSeconds(secondsUntilCorrected);
      environment.nowMs -= errorMs;
      environment.isChannelUp = true;
      await advanceSeconds(30);
      assert.equal(sent.length, 1, `${errorMs} ms wrong for ${secondsUntilCorrected} s`);
      a.goDown('crash');
      a.comeUp();
      await advanceSeconds(30);
      assert.equal(sent.length, 2);
    }
  }
});
