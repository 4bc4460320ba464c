/** One round of the failover drill, against a stand-in for the service address. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer as createHttpServer, type IncomingHttpHeaders } from 'node:http';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { after, before, beforeEach, describe, it } from 'node:test';
import { runRound } from '#node/admin/features/system/drill/drill-round.ts';
import { type Endpoint, probe } from '#node/admin/features/system/drill/probe.ts';
import { runHostAction } from '#node/admin/features/system/host/local-host.ts';
import { createDrillResponder } from '#node/platform/http/drill-responder.ts';
import { readRunLevel, watchRunLevel, writeRunLevel } from '#node/platform/levels/run-level.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const TIMING = { intervalMs: 10, requiredResponses: 4, limitMs: 1500 };

let real: RealParts;
let self: string;
let gateways: { name: string; hostname: string }[];
let endpoints: Endpoint[];
/** Who answers the nth connection to a service, or null for nobody. */
let responder: (nth: number) => string | null;
const counts = { smtp: 0, http: 0 };

const respond = (name: string, headers: IncomingHttpHeaders) =>
  createDrillResponder(name, real.parts.layout, real.parts.log)(headers);
const smtp = createServer((socket) => {
  const name = responder(counts.smtp++);
  const isDraining = name === self && readRunLevel(real.parts.layout)?.level === 'draining';
  socket.on('error', () => {}).resume();
  socket.end(name === null ? '' : `${isDraining ? 421 : 220} ${name}.example.org ESMTP\r\n`);
});
const http = createHttpServer((request, response) => {
  const name = responder(counts.http++);
  if (name === null) request.destroy();
  else response.writeHead(200, respond(name, request.headers).headers).end();
});
const listen = async (server: Server): Promise<number> => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
};
const round = (timing = TIMING) => runRound(real.parts, { endpoints, gateways }, real.asActor('cli'), timing);
const level = () => readRunLevel(real.parts.layout)?.level ?? 'running';

before(async () => {
  real = await realParts();
  self = real.parts.settings.node;
  gateways = [self, 'other'].map((name) => ({ name, hostname: `${name}.example.org` }));
  endpoints = [
    { service: 'smtp', host: '127.0.0.1', port: await listen(smtp) },
    { service: 'portal', host: '127.0.0.1', port: await listen(http) },
  ];
});
beforeEach(() => {
  Object.assign(counts, { smtp: 0, http: 0 });
  writeRunLevel(real.parts.layout, { level: 'running', sinceMs: 0, actor: 'cli', reason: '' });
});
after(async () => {
  smtp.close();
  http.close();
  await real.stop();
});

describe('a round of the failover drill', () => {
  it('measures until only the other gateway answers, and returns to service', async () => {
    const levels = new Set<string>();
    responder = (nth) => {
      levels.add(level());
      return nth < 10 ? [self, 'other', null][nth % 3]! : 'other';
    };
    const measurements = await round({ ...TIMING, limitMs: 60_000 });
    assert.equal(measurements?.length, 2);
    for (const { failoverMs, answeredBy } of measurements) {
      assert.deepEqual(answeredBy, ['other']);
      assert.ok(failoverMs !== null && failoverMs >= 9 * TIMING.intervalMs, `${failoverMs}`);
    }
    assert.deepEqual([[...levels], level()], [['draining'], 'running']);
  });

  for (const [title, who] of [
    ['stays on this gateway', () => self],
    ['leads nowhere', () => null],
    ['leads to a server that is not a gateway', () => 'stranger'],
    ['alternates between the gateways', (nth: number) => (nth % 2 ? self : 'other')],
  ] as const) {
    it(`reports no failover if the address ${title}`, async () => {
      responder = who;
      assert.deepEqual(
        (await round())?.map(({ failoverMs }) => failoverMs),
        [null, null],
      );
      assert.equal(level(), 'running');
    });
  }

  it('sets a run level that ends by itself, also if the clock is set back', async (t) => {
    responder = () => 'other';
    const running = round();
    const startMs = Date.now();
    const follow = watchRunLevel(real.parts.layout, real.parts.log);
    const levelsAt = (atMs: number): string[] => {
      const now = t.mock.method(Date, 'now', () => atMs);
      const levels = [level(), follow(), `${respond(self, {}).status}`];
      now.mock.restore();
      return levels;
    };
    assert.deepEqual(levelsAt(startMs), ['draining', 'draining', '503']);
    for (const offsetMs of [10_000, -10_000])
      assert.deepEqual(levelsAt(startMs + offsetMs), ['running', 'running', '200']);
    await running;
  });

  it("neither overrides nor undoes an operator's run level", async () => {
    responder = () => 'other';
    const running = round();
    await runHostAction(real.parts, { act: 'run-level', level: 'draining' }, real.asActor('cli'));
    assert.equal(await running, null);
    assert.equal(await round(), null);
    assert.equal(level(), 'draining');
    assert.equal(readRunLevel(real.parts.layout)?.untilMs, undefined);
  });

  it('names no gateway for a greeting that could come from either', async () => {
    responder = () => 'other';
    const twins = gateways.map(({ name }) => ({ name, hostname: 'other.example.org' }));
    assert.deepEqual(await probe(endpoints[0]!, twins), { kind: 'served', gateway: null });
  });
});
