/** History replication between admin servers in one process, with real stores and without a network. */

import assert from 'node:assert/strict';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, it, type TestContext } from 'node:test';
import { Lock } from '#domain/kernel/lock.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { addressDigest, type ErasedAddress } from '#domain/users/erasure/pseudonym.ts';
import { buildProtectionSummary } from '#node/admin/features/monitoring/reports/cluster-reports.ts';
import { createLocalReports, reportHandlers } from '#node/admin/features/monitoring/reports/local-reports.ts';
import { openReportTally } from '#node/admin/features/monitoring/reports/report-tally.ts';
import { replicationAlerts } from '#node/admin/features/monitoring/status/history-alerts.ts';
import { importJournals } from '#node/admin/features/pki/imports/import-journal.ts';
import { loadClusterHits } from '#node/admin/features/policy/decisions/cluster-hits.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import { recordJobs } from '#node/history/decisions/record-jobs.ts';
import { describeHistory, isHandedOver } from '#node/history/replication/history-status.ts';
import { openReplication } from '#node/history/replication/open-replication.ts';
import { createFlowQuery } from '#node/history/traces/flow/flow-steps.ts';
import { spoolIdFromTimeKey } from '#node/history/traces/model/build-trace.ts';
import { createClusterTraces } from '#node/history/traces/queries/cluster-traces.ts';
import { openLocalTraces } from '#node/history/traces/queries/local-traces.ts';
import { createGatewayQuerier, withHistoryCopies } from '#node/history/traces/queries/query-gateways.ts';
import { createWebKeysClient } from '#node/pki/keys/client.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { createLocalErasure } from '#node/privacy/erasure/local-erasure.ts';
import { createRetention } from '#node/privacy/retention/retention.ts';
import { listRecordFiles, readRecordLines } from '#node/storage/decisions/record-file.ts';
import { createRecordWriter } from '#node/storage/decisions/record-writer.ts';
import { listDecisionFolders } from '#node/storage/history/copy-layout.ts';
import { beginHistoryAfterRestore } from '#node/storage/history/own-history.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { filesContaining } from '#test/support/consensus/redactions.ts';
import { until } from '#test/support/gateway/until.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import { journals } from '#test/support/node/history/trace-fixture.ts';

/** Shares no text with anything else, so that compression cannot hide it. */
const MARKER = 'qzjxkvwq';
const isInternal = (address: string): boolean => address.endsWith('@example.org');
const { signal } = new AbortController();

type Gateway = Awaited<ReturnType<typeof startGateway>>;

let shared: RealParts;
/** The site of each member, by node ID. */
let members: Map<string, string>;
let admitted: Set<string>;
let running: Map<string, Gateway>;
let erasures: ErasedAddress[];
let transferredBytes: number;
/** Called before each request of a transfer. The request is lost if it returns true. */
let isLost: (part: string) => boolean;

beforeEach(async () => {
  shared = await realParts();
  await until(
    () => existsSync(shared.parts.layout.decisionsPublicKey),
    30_000,
    () => '`keys` has not published the key for decision records',
  );
  [members, admitted, running, erasures, transferredBytes] = [new Map(), new Set(), new Map(), [], 0];
  isLost = () => false;
});
afterEach(async () => {
  for (const gateway of running.values()) await gateway.stop();
  await shared.stop();
});

async function startGateway(node: string, { site = '', folder = node } = {}) {
  members.set(node, site);
  admitted.add(node);
  const { decisionsPublicKey, keysDecisionsSocket, root } = shared.parts.layout;
  const layout = { ...dataLayout(join(root, folder)), decisionsPublicKey, keysDecisionsSocket };
  mkdirSync(layout.trace, { recursive: true });
  const models = {
    gateways: {
      get signers() {
        return [...admitted].map((id) => ({ node: id }));
      },
      findMember: (id: string) => ({ site: members.get(id) }),
    },
    erasures: { all: () => erasures.map((erased) => ({ erased, inProgress: null })) },
  };
  const gateways = {
    self: () => ({ node, name: node }),
    queryAll: (query: (node: string, isOutdated: boolean) => Promise<unknown>) =>
      Promise.all(
        [...members.keys()]
          .filter((id) => id !== node)
          .map(async (id) => ({ node: id, name: id, response: await query(id, false) })),
      ),
  };
  async function adminRequest(id: string, query: string): Promise<string | null> {
    const part = /"part":"(\w+)"/.exec(query)?.[1];
    if (part && isLost(part)) return null;
    const response = JSON.stringify((await running.get(id)?.serve(JSON.parse(query))) ?? null);
    if (query.includes('history-read')) transferredBytes += response.length;
    return response;
  }
  const settings = structuredClone(shared.parts.settings);
  const deps = { ...shared.parts, settings, layout, models, gateways, peerProxy: { adminRequest } };
  let isRestartRequested = false;
  const restart = () => {
    isRestartRequested = true;
  };
  const history = openReplication(deps as never);
  const traces = await openLocalTraces(layout, deps.log, {} as never, isInternal, history);
  const tally = await openReportTally(layout, deps.log, { isInternal, getTimeZone: () => 'UTC' });
  const removal = {
    ...deps,
    traces,
    tally,
    removalLock: new Lock(),
    alertMonitor: { scrub() {}, expire() {} },
    imports: importJournals(layout),
  };
  const reader = { run: (_: string, request: never) => recordJobs(layout).erase(request) };
  const erasure = createLocalErasure({ ...removal, reader } as never);
  await erasure.erase();
  const retention = createRetention({ ...removal, settings, clock: { uncertainty: () => null } } as never);
  const replication = history.replicate({
    ...removal,
    counts: tally,
    retention,
    appliedErasures: erasure.applied,
    restart,
  });
  const localReports = createLocalReports(tally, () => null);
  const peerClient = {
    trace: async (id: string, query: string) =>
      JSON.stringify((await running.get(id)?.traces.handleQuery(JSON.parse(query))) ?? null),
  };
  const direct = createGatewayQuerier(traces, peerClient, gateways as never);
  const queryGateways = withHistoryCopies(direct, traces, peerClient, history.listCopies);
  const gateway = {
    traces,
    /** How many messages the search, the report, the chart and the rule hits show for the whole cluster. */
    async countEverywhere() {
      const cluster = createClusterTraces(queryGateways);
      const page = await cluster.search({ search: '', state: null, before: null, limit: 100 });
      const flow = await cluster.flow(createFlowQuery('7d', Date.now(), 0));
      const { hits } = await loadClusterHits(queryGateways, 0);
      return {
        search: page.rows.length,
        report: await gateway.countEncrypted(),
        chart: flow.rows.reduce((sum, { fromInside }) => sum + fromInside, 0),
        ruleHits: Math.max(
          0,
          ...[...Map.groupBy(hits, ({ rule }) => rule).values()].map((same) =>
            same.reduce((sum, { messages }) => sum + messages, 0),
          ),
        ),
      };
    },
    layout,
    settings,
    history,
    isRestartRequested: () => isRestartRequested,
    erase: erasure.erase,
    alerts: () => replicationAlerts(replication.listOverdue()),
    serve: createPeerRequestDispatcher([...replication.peerHandlers, ...reportHandlers(localReports)]),
    async poll(): Promise<void> {
      await replication.job.run(signal);
      await replication.idle();
    },
    expire(days: number): Promise<void> {
      Object.assign(settings.protect, { tracesKeptDays: days, decisionsKeptDays: days });
      return retention.poll(signal);
    },
    /** Traces an encrypted message and records its decision. */
    async deliver(name: string, atMs = Date.now() - HOUR_MS): Promise<string> {
      const sender = `${name}@example.org`;
      const spoolId = traceMessage(layout.trace, sender, atMs);
      const options = { publicKeyPath: decisionsPublicKey, nowMs: () => atMs, onError: assert.ifError };
      const writer = createRecordWriter({ folder: layout.decisions, ...options });
      for (const line of [{ atMs, sender }, { atMs }]) writer.write(JSON.stringify(line));
      await writer.close();
      return spoolId;
    },
    async find(search = ''): Promise<string[]> {
      const { sources } = await traces.handleQuery({
        ask: 'find',
        search,
        state: null,
        before: null,
        limit: 100,
      });
      return sources.flatMap(({ moments }) => moments.map(spoolIdFromTimeKey)).sort();
    },
    async recordedSenders(): Promise<string[]> {
      const keys = createWebKeysClient(layout);
      const lines = [];
      for (const { path } of listDecisionFolders(layout).flatMap(listRecordFiles))
        lines.push(...(await readRecordLines(path, (box) => keys.openDecisionFileKey({ box }))));
      keys.close();
      return lines.flatMap((line) => JSON.parse(line).sender?.split('@')[0] ?? []).sort();
    },
    async countEncrypted(): Promise<number> {
      const reportDeps = { ...deps, localReports, listHistoryCopies: history.listCopies };
      return (await buildProtectionSummary(reportDeps as never, '7d')).outgoing.smime;
    },
    holders: async (): Promise<string[]> =>
      describeHistory(await history.survey()).rows.map((row) => `${row.node}: ${row.holders.join(' ')}`),
    async stop(): Promise<void> {
      running.delete(node);
      await Promise.all([traces.close(), tally.close()]);
    },
    async leave(): Promise<void> {
      await gateway.stop();
      members.delete(node);
    },
  };
  running.set(node, gateway);
  return gateway;
}

function traceMessage(folder: string, sender: string, atMs: number): string {
  const spoolId = newSpoolId('gw', 1, atMs);
  const append = (journal: string, record: object): void =>
    appendFileSync(join(folder, `${journal}.jsonl`), `${JSON.stringify({ ...record, atMs })}\n`);
  append('receive', { ...journals.receive[0], spoolId, sender });
  append('protect', { ...journals.protect[0], spoolId, sender });
  for (const sent of journals.send) append('send', { ...sent, traceId: spoolId });
  return spoolId;
}

/** What `countEverywhere` returns if all views agree on this number. */
const everywhere = (count: number) => ({ search: count, report: count, chart: count, ruleHits: count });

async function pollAll(): Promise<void> {
  for (const gateway of running.values()) await gateway.poll();
}

/** Polls with a transfer that takes long enough for its progress to be saved, and fails at `lostPart`. */
async function pollUntilLost(t: TestContext, gateway: Gateway, lostPart: string): Promise<void> {
  const now = performance.now.bind(performance);
  let delayMs = 0;
  const { mock } = t.mock.method(performance, 'now', () => now() + delayMs);
  isLost = (part) => {
    if (part === 'counts') delayMs = 11_000;
    return part === lostPart;
  };
  await gateway.poll();
  isLost = () => false;
  mock.restore();
}

function erase(name: string): void {
  const digests = [addressDigest('salt', `${name}@example.org`)];
  erasures.push({
    pseudonym: `erased-${erasures.length}@example.org`,
    salt: 'salt',
    digests,
    untilMs: Date.now(),
  });
}

it('keeps a copy of each history at the other site, and loses nothing when all gateways are replaced one by one', async () => {
  const originals = [
    await startGateway('a', { site: '1' }),
    await startGateway('b', { site: '1' }),
    await startGateway('c', { site: '2' }),
  ];
  const ids = [];
  for (const [index, gateway] of originals.entries()) ids.push(await gateway.deliver(`user${index}`));
  assert.deepEqual(await originals[0]!.holders(), ['a: a', 'b: b', 'c: c']);
  await pollAll();
  assert.match((await originals[0]!.holders()).join(), /^a: a c,b: b c,c: [ab] c$/);
  for (const [index, gateway] of originals.entries()) {
    await gateway.leave();
    const successor = await startGateway(`new-${index}`, { site: index < 2 ? '1' : '2' });
    assert.equal(describeHistory(await successor.history.survey()).isRedundant, false);
    await pollAll();
    assert.equal(describeHistory(await successor.history.survey()).isUpToDate, true);
    assert.deepEqual(await successor.countEverywhere(), everywhere(3));
  }
  for (const gateway of running.values()) {
    assert.deepEqual(await gateway.find(), ids.toSorted());
    assert.deepEqual(await gateway.recordedSenders(), ['user0', 'user1', 'user2']);
  }
});

it('copies traces that are no longer in the journals, then transfers only changes, and nothing when idle', async () => {
  const a = await startGateway('a');
  for (let n = 0; n < 600; n++)
    traceMessage(a.layout.trace, `user${n}@example.org`, Date.now() - HOUR_MS - n);
  await Promise.all([a.find(), a.countEncrypted()]);
  for (const path of readdirSync(a.layout.trace).map((name) => join(a.layout.trace, name)))
    writeFileSync(path, '\n'.repeat(statSync(path).size));
  await (await startGateway('b')).poll();
  assert.ok(transferredBytes > 1024 * 1024, 'several pages');
  await running.get('b')!.stop();
  const b = await startGateway('b');
  transferredBytes = 0;
  await b.poll();
  assert.equal(transferredBytes, 0);
  await a.deliver('late');
  assert.equal(isHandedOver(await a.history.survey(), Date.now() + HOUR_MS), false);
  await b.poll();
  assert.equal(isHandedOver(await a.history.survey(), Date.now() + HOUR_MS), true);
  assert.ok(transferredBytes < 20_000, `${transferredBytes} bytes`);
  await a.leave();
  assert.equal(await b.countEncrypted(), 601);
  for (const name of ['user0', 'user599', 'late'])
    assert.equal((await b.find(`${name}@example.org`)).length, 1);
});

it('copies nothing from a gateway that has not applied an erasure, and erases every copy', async () => {
  const a = await startGateway('a');
  const b = await startGateway('b');
  await a.deliver(MARKER);
  await b.poll();
  await a.deliver(MARKER, Date.now() - 1000);
  const kept = await a.deliver('kept', Date.now() - 2000);
  erase(MARKER);
  await b.erase();
  await b.poll();
  assert.deepEqual(await b.recordedSenders(), []);
  assert.deepEqual(await filesContaining(b.layout.root, MARKER), []);
  await a.erase();
  await b.poll();
  assert.deepEqual(await b.recordedSenders(), ['kept']);
  assert.deepEqual(await filesContaining(b.layout.root, MARKER), []);
  assert.deepEqual(await b.find('kept@example.org'), [kept]);
  assert.equal(listDecisionFolders(b.layout).flatMap(listRecordFiles).length, 3, 'each file once');
});

it('applies to its copies the erasures that release 0.3.0 carried out during a downgrade', async () => {
  const a = await startGateway('a');
  const b = await startGateway('b');
  await a.deliver(MARKER);
  await b.poll();
  await a.leave();
  await b.stop();
  erase(MARKER);
  writeFileSync(b.layout.erasureProgress, JSON.stringify({ done: [erasures[0]!.pseudonym], offsets: {} }));
  assert.deepEqual(await (await startGateway('b')).recordedSenders(), []);
});

it('applies a merged erasure again to the copies that it has made since it rejoined', async () => {
  erase(MARKER);
  await (await startGateway('voter')).leave();
  const [diverged] = erasures.splice(0);
  const standby = await startGateway('standby');
  await standby.deliver(MARKER);
  const rejoined = await startGateway('rejoined', { folder: 'voter' });
  await rejoined.poll();
  assert.deepEqual(await rejoined.recordedSenders(), [MARKER]);
  await rejoined.stop();

  erasures.push({ ...diverged!, untilMs: Date.now() });
  const restarted = await startGateway('rejoined', { folder: 'voter' });
  assert.deepEqual(await restarted.recordedSenders(), []);
  assert.deepEqual(await filesContaining(restarted.layout.root, MARKER), []);
});

it('does not bring back expired records from a gateway that still has them', async () => {
  const a = await startGateway('a');
  const b = await startGateway('b');
  await a.deliver(MARKER, Date.now() - 9 * DAY_MS);
  const recent = await a.deliver('recent');
  await b.expire(7);
  await b.poll();
  assert.deepEqual(await b.find(), [recent]);
  assert.deepEqual(await b.recordedSenders(), ['recent']);
  assert.deepEqual(await filesContaining(b.layout.root, MARKER), []);
});

it('expires the copy of a former gateway, except its counts', async () => {
  const a = await startGateway('a');
  const b = await startGateway('b');
  await a.deliver(MARKER, Date.now() - 3 * DAY_MS);
  await b.poll();
  await a.leave();
  await b.expire(2);
  assert.deepEqual(await b.recordedSenders(), []);
  assert.deepEqual(await filesContaining(b.layout.root, MARKER), []);
  assert.equal(await b.countEncrypted(), 1);
  await b.stop();
  const { histories } = await (await startGateway('b')).history.survey();
  assert.equal(histories.find(({ origin }) => origin === 'a')?.holdings[0]?.isComplete, true);
});

it('counts a removed gateway once when it joins again with its data folder', async () => {
  const a = await startGateway('a');
  const b = await startGateway('b');
  await a.deliver('before');
  await b.poll();
  await a.deliver('uncopied', Date.now() - 1000);
  await a.leave();
  await startGateway('a-again', { folder: 'a' });
  assert.equal(await b.countEncrypted(), 2);
  await pollAll();
  assert.deepEqual(await b.holders(), ['a-again: a-again b', 'b: a-again b']);
  await running.get('a-again')!.leave();
  assert.equal(await b.countEncrypted(), 2);
  assert.deepEqual(await b.recordedSenders(), ['before', 'uncopied']);
});

it('keeps what a restored gateway recorded after its backup, and counts everything once', async () => {
  const b = await startGateway('b');
  const original = await startGateway('a');
  await original.deliver('counted', Date.now() - 9 * HOUR_MS);
  await pollAll();
  await original.stop();
  const { root } = shared.parts.layout;
  traceMessage(original.layout.trace, 'only-in-the-journals@example.org', Date.now() - 8 * HOUR_MS);
  cpSync(original.layout.root, join(root, 'backup'), { recursive: true });
  async function restore(folder: string): Promise<Gateway> {
    await running.get('a')?.stop();
    cpSync(join(root, 'backup'), join(root, folder), { recursive: true });
    beginHistoryAfterRestore(dataLayout(join(root, folder)), 'a', Date.now() - 7 * HOUR_MS);
    return startGateway('a', { folder });
  }
  await (await startGateway('a')).deliver('after-backup', Date.now() - 5 * HOUR_MS);
  await pollAll();

  for (const count of [4, 5]) {
    const restored = await restore(`restored-${count}`);
    await restored.deliver(`after-restore-${count}`, Date.now() - count * 1000);
    await pollAll();
    await pollAll();
    for (const gateway of [restored, b]) assert.deepEqual(await gateway.countEverywhere(), everywhere(count));
    assert.equal(describeHistory(await b.history.survey()).isUpToDate, true);
  }
  await b.leave();
  const last = running.get('a')!;
  assert.deepEqual(await last.countEverywhere(), everywhere(5));
  assert.ok((await last.recordedSenders()).includes('after-backup'));
});

it('keeps the counts from the backup on a restored gateway that has no peers, also after a restart', async () => {
  const original = await startGateway('a');
  await original.deliver('before');
  await original.poll();
  await original.stop();
  beginHistoryAfterRestore(original.layout, 'a', Date.now());
  for (const count of [2, 3]) {
    const restored = await startGateway('a');
    await restored.deliver(`after-${count}`, Date.now() + count);
    assert.deepEqual(await restored.countEverywhere(), everywhere(count));
    await restored.stop();
  }
});

it('does not wait for a handover to gateways that cannot hold a copy', async () => {
  const a = await startGateway('a');
  await (await startGateway('b')).stop();
  const survey = await a.history.survey();
  assert.equal(isHandedOver(survey, 0), false);
  const gateways = survey.gateways.map((gateway) => ({ ...gateway, isOutdated: !gateway.isSelf }));
  assert.equal(isHandedOver({ ...survey, gateways }, 0), true);
});

it('marks a copy as final only if it was up to date when its gateway went away', async () => {
  const a = await startGateway('a');
  const c = await startGateway('c');
  await c.poll();
  await a.stop();
  await c.poll();
  const listFinal = async (on: Gateway) =>
    (await on.history.listCopies()).filter(({ origin }) => origin === 'a').map(({ isFinal }) => isFinal);
  assert.deepEqual(await listFinal(c), [true]);
  const restarted = await startGateway('a');
  await c.poll();
  await c.stop();
  await restarted.leave();
  const returned = await startGateway('c');
  await returned.poll();
  assert.deepEqual(await listFinal(returned), [false]);
});

it('hands over the traces that release 0.3.0 pushed, but not those of another cluster', async () => {
  const a = await startGateway('a');
  const b = await startGateway('b');
  admitted.add('old');
  const pushTrace = (origin: string) => {
    const folder = join(a.layout.traceReplicas, origin);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'send.at'), '1.1');
    return traceMessage(folder, 'anna@example.org', Date.now() - HOUR_MS);
  };
  const pushed = pushTrace('old');
  pushTrace('foreign');
  await pollAll();
  assert.deepEqual(await b.holders(), ['a: a b', 'b: a b', 'old: a b']);
  await a.leave();
  rmSync(a.layout.root, { recursive: true });
  assert.deepEqual(await b.find(), [pushed]);
});

it('keeps what a gateway recorded after the snapshot to which its machine is reverted', async () => {
  const b = await startGateway('b');
  const original = await startGateway('a');
  await original.deliver('before', Date.now() - 5 * HOUR_MS);
  await pollAll();
  await original.stop();
  const { root } = shared.parts.layout;
  cpSync(original.layout.root, join(root, 'snapshot'), { recursive: true });
  const restarted = await startGateway('a');
  await restarted.deliver('later', Date.now());
  await restarted.deliver('last', Date.now());
  await pollAll();
  assert.equal(restarted.isRestartRequested(), false);
  await restarted.stop();

  const reverted = await startGateway('a', { folder: 'snapshot' });
  await reverted.deliver('before-it-is-noticed', Date.now());
  await pollAll();
  assert.equal(reverted.isRestartRequested(), true);
  await reverted.stop();
  const a = await startGateway('a', { folder: 'snapshot' });
  await pollAll();
  await pollAll();
  for (const gateway of [a, b]) assert.equal(await gateway.countEncrypted(), 4);
  assert.equal(describeHistory(await b.history.survey()).isUpToDate, true);
  assert.equal(a.isRestartRequested(), false);
  await b.leave();
  assert.partialDeepStrictEqual(await a.countEverywhere(), { search: 4, report: 4 });
  assert.ok((await a.recordedSenders()).includes('last'));
});

it('makes no copy on a gateway whose disk is full, and catches up afterwards', async () => {
  const a = await startGateway('a');
  const b = await startGateway('b');
  await a.deliver('anna');
  const { freeBytesMin } = b.settings.receive;
  Object.assign(b.settings.receive, { freeBytesMin: Number.MAX_SAFE_INTEGER });
  await pollAll();
  assert.deepEqual(await a.holders(), ['a: a', 'b: a b']);
  Object.assign(b.settings.receive, { freeBytesMin });
  await pollAll();
  await a.leave();
  assert.deepEqual(await b.countEverywhere(), everywhere(1));
});

it('puts the copy on another gateway if the preferred one has a full disk', async () => {
  const a = await startGateway('a', { site: '1' });
  await startGateway('b', { site: '1' });
  const c = await startGateway('c', { site: '2' });
  await a.deliver('anna');
  Object.assign(c.settings.receive, { freeBytesMin: Number.MAX_SAFE_INTEGER });
  await pollAll();
  assert.equal((await a.holders())[0], 'a: a b');
});

it('raises an alert when a history has had only one copy for ten minutes', async (t) => {
  const a = await startGateway('a');
  const b = await startGateway('b');
  await a.deliver('anna');
  const now = performance.now.bind(performance);
  let offsetMs = 0;
  t.mock.method(performance, 'now', () => now() + offsetMs);
  const alertsAfter = async (minutes: number) => {
    offsetMs += minutes * 60_000;
    await pollAll();
    return a.alerts().map(({ code, facts }) => `${code} ${facts.names}`);
  };
  isLost = (part) => part === 'traces';
  assert.deepEqual(await alertsAfter(0), []);
  assert.deepEqual(await alertsAfter(9), []);
  assert.deepEqual(await alertsAfter(2), ['history-uncopied a, b']);
  isLost = () => false;
  await pollAll();
  assert.deepEqual(await alertsAfter(0), []);
  // A gateway that is down has its own alert.
  await b.stop();
  await pollAll();
  assert.deepEqual(await alertsAfter(11), []);
});

it('copies a history again if part of its copy was deleted', async () => {
  const a = await startGateway('a');
  await a.deliver('anna', Date.now() - 5 * HOUR_MS);
  let b = await startGateway('b');
  await b.poll();
  for (const folder of ['historyCopies', 'reportCountCopies', 'traceReplicaIndexes'] as const) {
    await b.stop();
    rmSync(b.layout[folder], { recursive: true });
    b = await startGateway('b');
    assert.equal((await a.holders())[0], 'a: a', folder);
    await b.poll();
  }
  await a.leave();
  assert.deepEqual(await b.countEverywhere(), everywhere(1));
  assert.deepEqual(await b.recordedSenders(), ['anna']);
});

it('resumes the transfer of a history that is itself incomplete', async (t) => {
  const a = await startGateway('a');
  const b = await startGateway('b');
  await a.deliver('anna');
  await pollUntilLost(t, b, 'traces');
  await a.leave();
  const c = await startGateway('c');
  await pollUntilLost(t, c, 'decisions');
  assert.equal((await b.holders())[0], 'a: b');
  await c.poll();
  assert.equal((await b.holders())[0], 'a: b c');
  assert.deepEqual(await c.recordedSenders(), ['anna']);
});

it('repairs what an outdated copy has overwritten during an interrupted transfer', async (t) => {
  const a = await startGateway('a', { site: '1' });
  const outdated = await startGateway('b', { site: '1' });
  const atMs = Date.now() - HOUR_MS;
  await a.deliver('first', atMs);
  await outdated.poll();
  await a.deliver('second', atMs);
  const holder = await startGateway('c', { site: '2' });
  await pollUntilLost(t, holder, 'traces');
  await a.stop();
  await holder.poll();
  const restarted = await startGateway('a', { site: '1' });
  await holder.poll();
  await restarted.leave();
  assert.deepEqual(await holder.countEverywhere(), everywhere(2));
});
