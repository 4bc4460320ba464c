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

let gateway: RealParts;
let self: string;
let gateways: { name: string; hostname: string }[];
let endpoints: Endpoint[];
/** Who answers the nth connection to a service, or null for nobody. */
let responder: (nth: number) => string | null;
const connectionCounts = { smtp: 0, http: 0 };

const respond = (name: string, headers: IncomingHttpHeaders) =>
  createDrillResponder(name, gateway.parts.layout, gateway.parts.log)(headers);
const smtp = createServer((socket) => {
  const name = responder(connectionCounts.smtp++);
  const isDraining = name === self && readRunLevel(gateway.parts.layout)?.level === 'draining';
  socket.on('error', () => {}).resume();
  socket.end(name === null ? '' : `${isDraining ? 421 : 220} ${name}.example.org ESMTP\r\n`);
});
const http = createHttpServer((request, response) => {
  const name = responder(connectionCounts.http++);
  if (name === null) request.destroy();
  else response.writeHead(200, respond(name, request.headers).headers).end();
});
const listen = async (server: Server): Promise<number> => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
};
const runDrillRound = (timing = TIMING) =>
  runRound(gateway.parts, { endpoints, gateways }, gateway.asActor('cli'), timing);
const currentLevel = () => readRunLevel(gateway.parts.layout)?.level ?? 'running';

before(async () => {
  gateway = await realParts();
  self = gateway.parts.settings.node;
  gateways = [self, 'other'].map((name) => ({ name, hostname: `${name}.example.org` }));
  endpoints = [
    { service: 'smtp', host: '127.0.0.1', port: await listen(smtp) },
    { service: 'portal', host: '127.0.0.1', port: await listen(http) },
  ];
});
beforeEach(() => {
  Object.assign(connectionCounts, { smtp: 0, http: 0 });
  writeRunLevel(gateway.parts.layout, { level: 'running', sinceMs: 0, actor: 'cli', reason: '' });
});
after(async () => {
  smtp.close();
  http.close();
  await gateway.stop();
});

describe('a round of the failover drill', () => {
  it('measures until only the other gateway answers, and returns to service', async () => {
    const levels = new Set<string>();
    responder = (nth) => {
      levels.add(currentLevel());
      return nth < 10 ? [self, 'other', null][nth % 3]! : 'other';
    };
    const measurements = await runDrillRound({ ...TIMING, limitMs: 60_000 });
    assert.equal(measurements?.length, 2);
    for (const { failoverMs, answeredBy } of measurements) {
      assert.deepEqual(answeredBy, ['other']);
      assert.ok(failoverMs !== null && failoverMs >= 9 * TIMING.intervalMs, `${failoverMs}`);
    }
    assert.deepEqual([...levels], ['draining']);
    assert.equal(currentLevel(), 'running');
  });

  for (const [title, pickResponder] of [
    ['stays on this gateway', () => self],
    ['leads nowhere', () => null],
    ['leads to a server that is not a gateway', () => 'stranger'],
    ['alternates between the gateways', (nth: number) => (nth % 2 ? self : 'other')],
  ] as const) {
    it(`reports no failover if the address ${title}`, async () => {
      responder = pickResponder;
      assert.deepEqual(
        (await runDrillRound())?.map(({ failoverMs }) => failoverMs),
        [null, null],
      );
      assert.equal(currentLevel(), 'running');
    });
  }

  it('sets a run level that ends by itself, also if the clock is set back', async (t) => {
    responder = () => 'other';
    const drillRound = runDrillRound();
    const startMs = Date.now();
    const follow = watchRunLevel(gateway.parts.layout, gateway.parts.log);
    const observeAt = (atMs: number) => {
      const now = t.mock.method(Date, 'now', () => atMs);
      const observed = { stored: currentLevel(), watched: follow(), status: respond(self, {}).status };
      now.mock.restore();
      return observed;
    };
    assert.deepEqual(observeAt(startMs), { stored: 'draining', watched: 'draining', status: 503 });
    for (const offsetMs of [10_000, -10_000])
      assert.deepEqual(observeAt(startMs + offsetMs), { stored: 'running', watched: 'running', status: 200 });
    await drillRound;
  });

  it("neither overrides nor undoes an operator's run level", async () => {
    responder = () => 'other';
    const drillRound = runDrillRound();
    await runHostAction(gateway.parts, { act: 'run-level', level: 'draining' }, gateway.asActor('cli'));
    assert.equal(await drillRound, null);
    assert.equal(await runDrillRound(), null);
    assert.equal(currentLevel(), 'draining');
    assert.equal(readRunLevel(gateway.parts.layout)?.untilMs, undefined);
  });

  it('attributes an SMTP greeting to no gateway if both have the same host name', async () => {
    responder = () => 'other';
    const twins = gateways.map(({ name }) => ({ name, hostname: 'other.example.org' }));
    assert.deepEqual(await probe(endpoints[0]!, twins), { kind: 'served', gateway: null });
  });
});
