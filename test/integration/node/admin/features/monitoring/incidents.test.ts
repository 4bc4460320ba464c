/** Which incidents simulated gateways report, with the real tracker, its file and a fake clock. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import pino from 'pino';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { createIncidentTracker } from '#node/admin/features/monitoring/incidents/incident-tracker.ts';
import type { Sample } from '#node/admin/features/monitoring/incidents/observer.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import { dataLayout } from '#node/platform/config/layout.ts';

const CHANNELS = [{ name: 'team', least: 'amber' }];
const { signal } = new AbortController();

/** The first gateway is the voter of a pair. Each clock is 20 s ahead of the previous one. */
async function simulate(t: TestContext, names = ['a', 'b']) {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-incidents-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const world = {
    nowMs: Date.now(),
    members: names,
    isCut: false,
    isChannelUp: true,
    clusterId: 'one',
    generation: 1,
    holder: 'a',
  };
  const sent: string[] = [];
  const sentences: string[] = [];
  const isReachable = (name: string): boolean => !world.isCut && gateways[name]!.isUp;

  function createGateway(name: string, index: number) {
    const nowMs = (): number => world.nowMs + index * 20_000;
    const listOtherMembers = (): string[] => world.members.filter((other) => other !== name);
    const downtimes: { -readonly [K in keyof Sample['downtimes'][0]]: Sample['downtimes'][0][K] }[] = [];
    const open = () =>
      createIncidentTracker({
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
            id: world.clusterId,
            generation: world.generation,
            hasMajority: names.length > 2 || name === world.members[0] || isReachable(world.members[0]!),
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
            holdsAddress: world.holder === name,
          },
        }),
      } as never);
    const gateway = {
      isUp: true,
      adopted: 0,
      tracker: open(),
      down(kind: Sample['downtimes'][0]['kind'], subject = ''): void {
        downtimes.push({ id: randomUUID(), kind, subject, sinceMs: nowMs(), untilMs: null });
        gateway.isUp = subject !== '';
      },
      up(): void {
        downtimes.at(-1)!.untilMs = nowMs();
        if (!gateway.isUp) gateway.tracker = open();
        gateway.isUp = true;
      },
      alert: (code: string, facts: Record<string, string>): void =>
        gateway.tracker.noteSentAlerts([{ code, facts, sinceMs: nowMs() }]),
      history: (): string[] => gateway.tracker.history().map(({ key }) => key),
      secondsOf: (key: string): number[] =>
        gateway.tracker
          .history()
          .flatMap((item) => (item.key === key ? (item.endedAtMs - item.sinceMs) / 1000 : [])),
    };
    gateway.down('stop');
    gateway.up();
    return gateway;
  }
  const gateways = Object.fromEntries(names.map((name, index) => [name, createGateway(name, index)]));

  async function advanceSeconds(seconds: number, step = 2): Promise<void> {
    for (let elapsed = 0; elapsed < seconds; elapsed += step) {
      world.nowMs += step * 1000;
      for (const { isUp, tracker } of Object.values(gateways)) {
        if (!isUp) continue;
        for (const job of tracker.jobs) await job.run(signal);
        const due = world.isChannelUp ? tracker.listDue('team') : [];
        sent.push(...due.map(({ key, alarm }) => `${alarm.severity} ${key}`));
        sentences.push(...due.map(({ alarm }) => alarm.sentence));
        await tracker.markSent(due, 'team');
      }
    }
  }
  await advanceSeconds(120);
  return { world, sent, sentences, advanceSeconds, a: gateways.a!, b: gateways.b!, c: gateways.c! };
}

it('reports a power loss once with its effects, also after restarts, and keeps it on both gateways', async (t) => {
  const { world, sent, sentences, advanceSeconds, a, b } = await simulate(t);
  a.down('crash');
  await advanceSeconds(6);
  world.holder = 'b';
  b.adopted = 3;
  await advanceSeconds(40);
  a.up();
  await advanceSeconds(4);
  world.holder = 'a';
  await advanceSeconds(60);
  for (const gateway of [a, b]) {
    gateway.down('stop');
    await advanceSeconds(20);
    gateway.up();
    await advanceSeconds(300);
  }
  assert.deepEqual(sent, ['red gateway-crashed a']);
  assert.match(sentences[0]!, /on a\. No changes .* on b.* 3 messages were taken over\. .* moved to b\./);
  for (const gateway of [a, b]) assert.ok(gateway.history().includes('gateway-crashed a'));
});

it('sends nothing about a planned stop, and keeps its takeover in the history', async (t) => {
  const { sent, advanceSeconds, a, b } = await simulate(t);
  b.down('stop');
  await advanceSeconds(20);
  a.adopted = 1;
  await advanceSeconds(40);
  b.up();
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
    for (const gateway of [a, b]) gateway.down('crash');
    await advanceSeconds(30);
    first.up();
    await advanceSeconds(60);
    second.up();
    await advanceSeconds(300);
  }
  assert.deepEqual(sent, ['red cluster-outage a, b', 'red cluster-outage a, b']);
});

it('dates an outage of the whole cluster from the last failure to the first return', async (t) => {
  const { advanceSeconds, a, b } = await simulate(t);
  b.down('stop');
  await advanceSeconds(60);
  a.down('crash');
  await advanceSeconds(50);
  b.up();
  await advanceSeconds(280);
  a.up();
  await advanceSeconds(300);
  assert.deepEqual(a.secondsOf('cluster-outage a'), [50]);

  b.down('crash');
  await advanceSeconds(10);
  a.down('crash');
  await advanceSeconds(30);
  a.up();
  await advanceSeconds(60);
  b.up();
  await advanceSeconds(300);
  assert.deepEqual(a.secondsOf('cluster-outage a, b'), [30]);
});

it('reports each lost link once, and a move of the address that nothing explains', async (t) => {
  const { world, sent, advanceSeconds } = await simulate(t);
  for (const seconds of [8, 60]) {
    world.isCut = true;
    await advanceSeconds(seconds);
    world.isCut = false;
    await advanceSeconds(30);
  }
  world.holder = 'b';
  await advanceSeconds(300);
  assert.deepEqual(sent, ['red contact-lost a, b', 'red contact-lost a, b', 'amber address-moved b']);
});

it('sends no incident for a crash that a lasting alert covers, but reports another crash meanwhile', async (t) => {
  const { sent, advanceSeconds, a, b, c } = await simulate(t, ['a', 'b', 'c']);
  c.down('crash');
  await advanceSeconds(120);
  a.alert('gateway-gone', { names: 'c' });
  await advanceSeconds(600, 10);
  b.down('crash');
  await advanceSeconds(20);
  b.up();
  await advanceSeconds(60);
  c.up();
  await advanceSeconds(300);
  assert.deepEqual(sent, ['amber gateway-crashed b']);
  assert.ok(a.history().includes('gateway-crashed c'));
});

it('combines a crash loop, and counts every crash', async (t) => {
  const { sent, sentences, advanceSeconds, a } = await simulate(t, ['a']);
  for (let crash = 0; crash < 40; crash++) {
    a.down('process-crash', 'send');
    await advanceSeconds(2);
    a.up();
    await advanceSeconds(30);
  }
  assert.equal(sent.length, 3);
  await advanceSeconds(7200, 60);
  assert.deepEqual(sent, Array(4).fill('red process-crashed a send'));
  assert.match(sentences[3]!, /This happened 37 times/);
});

it('does not repeat what a gateway sent just before it was lost', async (t) => {
  const { world, sent, advanceSeconds, a, b } = await simulate(t);
  world.isChannelUp = false;
  a.down('process-crash', 'web');
  a.up();
  await advanceSeconds(60);
  await a.tracker.markSent(a.tracker.listDue('team'), 'team');
  a.down('crash');
  Object.assign(world, { members: ['b'], isChannelUp: true });
  await advanceSeconds(60);
  assert.deepEqual(sent, []);
  assert.equal(b.history().includes('process-crashed a web'), true);
});

it('sends what a lost gateway could not send, and the recovery', async (t) => {
  const { world, sent, advanceSeconds, a, b } = await simulate(t);
  world.isChannelUp = false;
  a.down('process-crash', 'web');
  a.up();
  await advanceSeconds(60);
  a.down('crash');
  await advanceSeconds(120);
  b.alert('pair-apart', { names: 'a' });
  Object.assign(world, { members: ['b'], generation: 2, isChannelUp: true });
  await advanceSeconds(300);
  assert.deepEqual(sent, ['amber process-crashed a web', 'red cluster-recovered 2 one']);
});

it('reports seven power losses in ten minutes seven times', async (t) => {
  const { sent, advanceSeconds, b } = await simulate(t);
  for (let loss = 0; loss < 7; loss++) {
    b.down('crash');
    await advanceSeconds(40);
    b.up();
    await advanceSeconds(44);
  }
  assert.deepEqual(sent, Array(7).fill('amber gateway-crashed b'));
});

it('reports each crash of a gateway that fails twice while the other is down', async (t) => {
  for (const [twice, once] of [
    ['a', 'b'],
    ['b', 'a'],
  ] as const) {
    const cluster = await simulate(t);
    cluster[once].down('crash');
    for (let loss = 0; loss < 2; loss++) {
      cluster[twice].down('crash');
      await cluster.advanceSeconds(10);
      cluster[twice].up();
      await cluster.advanceSeconds(10);
    }
    cluster[once].up();
    await cluster.advanceSeconds(300);
    assert.deepEqual(cluster.sent.sort(), ['red cluster-outage a, b', `red cluster-outage ${twice}`].sort());
  }
});

it('names every gateway when they fail one after another', async (t) => {
  const { sent, advanceSeconds, a, b, c } = await simulate(t, ['a', 'b', 'c']);
  for (const gateway of [a, b, c]) {
    gateway.down('crash');
    await advanceSeconds(24);
  }
  for (const gateway of [a, b, c]) gateway.up();
  await advanceSeconds(300);
  assert.deepEqual(sent, ['amber gateway-crashed a, b', 'red cluster-outage c']);
});

it('sends nothing when the address arrives some time after a planned start', async (t) => {
  const { world, sent, advanceSeconds, b } = await simulate(t);
  b.down('stop');
  await advanceSeconds(20);
  b.up();
  await advanceSeconds(30);
  world.holder = 'b';
  await advanceSeconds(300);
  assert.deepEqual(sent, []);
});

it('reports the recovery of a new cluster that has reached the same generation', async (t) => {
  const { world, sent, advanceSeconds } = await simulate(t);
  for (const clusterId of ['one', 'two']) {
    for (const generation of [1, 2]) {
      Object.assign(world, { clusterId, generation });
      await advanceSeconds(30);
    }
  }
  assert.deepEqual(sent, ['red cluster-recovered 2 one', 'red cluster-recovered 2 two']);
});

it('reports a crash at once if the gateway starts with a wrong clock, whenever that is corrected', async (t) => {
  for (const errorMs of [2 * HOUR_MS, -400 * DAY_MS]) {
    for (const secondsUntilCorrected of [4, 60]) {
      const { world, sent, advanceSeconds, a } = await simulate(t, ['a']);
      world.nowMs += errorMs;
      world.isChannelUp = false;
      a.down('crash');
      a.up();
      await advanceSeconds(secondsUntilCorrected);
      world.nowMs -= errorMs;
      world.isChannelUp = true;
      await advanceSeconds(30);
      assert.equal(sent.length, 1, `${errorMs} ms wrong for ${secondsUntilCorrected} s`);
      a.down('crash');
      a.up();
      await advanceSeconds(30);
      assert.equal(sent.length, 2);
    }
  }
});
