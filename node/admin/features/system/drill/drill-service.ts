/**
 * The failover drill. The gateway on which it is started checks the preconditions, asks one gateway after another to run
 * its round (drill-round.ts), and records the report.
 */

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import {
  DRILL_SERVICES,
  type DrillMeasurement,
  type DrillNote,
  type DrillReport,
  type DrillService,
} from '#domain/admin/system/drill-report.ts';
import {
  type MachineAction,
  machineEventsDecider,
  machineStream,
} from '#domain/admin/system/machine-events.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import type { StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import { type RecordDeps, recordAction } from '#node/admin/features/system/host/action-record.ts';
import type { ServerList } from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { PEER_ACTION_TIMEOUT_MS, type PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import {
  ROUTE_TEST_RESPONSE_MS,
  type RouteResult,
  routeResultsSchema,
} from '#node/storage/queue/route-test-request.ts';
import { buildDrillFacts, type DrillFacts, drillNote, listDrillEndpoints } from './drill-facts.ts';
import { formatEndpoint, ROUND_TIMING, runRound } from './drill-round.ts';
import { obstacleText } from './drill-texts.ts';
import { type Endpoint, type KnownGateway, probe } from './probe.ts';
import { testLocalRoutes, toRouteNotes } from './route-check.ts';

const RETURN_TIMEOUT_MS = 60_000; // Longer than a round's run level lasts.
const ROUND_TIMEOUT_MS = ROUND_TIMING.limitMs + 2 * PEER_ACTION_TIMEOUT_MS;
const ROUTES_TIMEOUT_MS = ROUTE_TEST_RESPONSE_MS + PEER_ACTION_TIMEOUT_MS;
const POLL_MS = 1000;
/** keepalived and load balancers need a few checks before they use a gateway again. */
const SETTLE_MS = 6000;

const roundSchema = z.object({
  /** A gateway refuses hosts other than the service address in its own settings. */
  endpoints: z.array(z.object({ service: z.enum(DRILL_SERVICES), host: z.string(), port: z.int() })),
  gateways: z.array(z.object({ name: z.string(), hostname: z.string() })),
  by: z.object({ actor: z.string(), reason: z.string(), requestId: z.string(), atMs: z.number() }),
});

const DRILL_FACTS = definePeerRequest('drill-facts', z.object({}), z.custom<DrillFacts>());
const DRILL_REPORT = definePeerRequest('drill-report', z.object({}), z.custom<DrillReport | null>());
const DRILL_ROUTES = definePeerRequest('drill-routes', z.object({}), routeResultsSchema.nullable());
const DRILL_ROUND = definePeerRequest('drill-round', roundSchema, z.custom<DrillMeasurement[] | null>());

export interface DrillPlan {
  /** In the order in which they would be taken out of service. */
  readonly gateways: readonly string[];
  readonly endpoints: readonly Endpoint[];
  /** Listeners and routes that would be left out. */
  readonly untested: readonly DrillNote[];
  /** The drill can start only if there are none. */
  readonly obstacles: readonly DrillNote[];
}

interface DrillDeps extends RecordDeps {
  readonly cluster: Pick<ClusterClient, 'view'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
}

interface Member {
  readonly node: string;
  readonly name: string;
  readonly isSelf: boolean;
}

export type DrillOperations = ReturnType<typeof createFailoverDrill>['service'];

export function createFailoverDrill(
  deps: DrillDeps,
  status: StatusService,
  certificates: () => Promise<ServerList>,
) {
  const { settings, ledger, cluster, peerProxy, log } = deps;
  /** The latest drill that this process has started. */
  let current: DrillReport | null = null;

  async function loadRecordedReport(gateway: string): Promise<DrillReport | null> {
    const events = await ledger.readStream(machineStream(gateway));
    const last = events.findLast(({ kind }) => kind === 'FailoverDrillFinished');
    const event = last && decodeEvent<MachineAction>(machineEventsDecider, last);
    return event?.type === 'FailoverDrillFinished' ? event.report : null;
  }

  async function loadLocalFacts(): Promise<DrillFacts> {
    const [gatewayStatus, list, offline] = await Promise.all([
      status.status({ skipPortProbes: true }),
      certificates(),
      ledger.offline.status(),
    ]);
    return buildDrillFacts(settings, gatewayStatus, list, offline.untilMs !== null);
  }

  async function runLocalRound(round: z.infer<typeof roundSchema>): Promise<DrillMeasurement[] | null> {
    const hosts = listDrillEndpoints(settings, []).endpoints.map(({ host }) => host);
    return round.endpoints.every(({ host }) => hosts.includes(host)) ? runRound(deps, round, round.by) : null;
  }

  async function listMembers(): Promise<Member[]> {
    const view = await cluster.view();
    return view.members
      .filter(({ role }) => role !== 'witness')
      .map(({ node, name }) => ({ node, name, isSelf: node === view.self }));
  }

  async function collectFacts() {
    const requests = (await listMembers()).map(async (member) => {
      const facts = member.isSelf
        ? await loadLocalFacts()
        : await sendRequest(peerProxy, member.node, DRILL_FACTS, {}, PEER_ACTION_TIMEOUT_MS);
      return { ...member, hostname: facts?.hostname ?? '', facts };
    });
    // The holder of the address goes first, so that the address moves in both directions and ends where it was.
    const rank = ({ facts }: { facts: DrillFacts | null }): number => (facts?.holdsAddress ? 0 : 1);
    const gateways = (await Promise.all(requests)).sort(
      (a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name),
    );
    const obstacles = gateways.flatMap(
      ({ name, facts }) => facts?.obstacles ?? [drillNote('silent', { gateway: name })],
    );
    return { gateways, obstacles };
  }

  /** A round moves mail to the other gateways, so each must be able to deliver it. */
  async function testRoutes(members: readonly Member[]) {
    const requests = members.map(async ({ node, name, isSelf }) => ({
      gateway: name,
      results: await (isSelf
        ? testLocalRoutes(deps)
        : sendRequest(peerProxy, node, DRILL_ROUTES, {}, ROUTES_TIMEOUT_MS)),
    }));
    return toRouteNotes(await Promise.all(requests));
  }

  /** The newest drill that any gateway knows of. */
  async function findLatestReport(): Promise<DrillReport | null> {
    const requests = (await listMembers()).map(async ({ node, name, isSelf }) => {
      const report = isSelf ? current : await sendRequest(peerProxy, node, DRILL_REPORT, {});
      return report ?? loadRecordedReport(name);
    });
    const reports = (await Promise.all(requests)).filter((report) => report !== null);
    return reports.sort((a, b) => b.startedAtMs - a.startedAtMs)[0] ?? null;
  }

  async function plan({ skip }: { readonly skip: readonly DrillService[] }): Promise<DrillPlan> {
    const blockedPlan = (code: string): DrillPlan => ({
      gateways: [],
      endpoints: [],
      untested: [],
      obstacles: [drillNote(code)],
    });
    if ((await listMembers()).length < 2) return blockedPlan('no-cluster');
    if ((await findLatestReport())?.state === 'running') return blockedPlan('running');
    const { gateways, obstacles } = await collectFacts();
    const hasOlderGateway = gateways.some(({ facts }) => facts !== null && !facts.testsWebmail);
    const isWebmailUntestable = hasOlderGateway && settings.webmail?.builtIn && !skip.includes('webmail');
    const skipped: readonly DrillService[] = isWebmailUntestable ? [...skip, 'webmail'] : skip;
    const certificateSets = gateways.flatMap(({ facts }) => (facts ? [facts.certificates] : []));
    const servers = new Set(certificateSets.flatMap(Object.keys));
    if (skipped.includes('webmail')) servers.delete('webmail');
    for (const server of servers)
      if (new Set(certificateSets.map((byServer) => byServer[server])).size > 1)
        obstacles.push(drillNote('certificates', { server }));
    const lacksCertificate = certificateSets.some(({ webmail }) => webmail === 'none');
    if (servers.has('webmail') && lacksCertificate && !settings.webmail?.behindTls)
      obstacles.push(drillNote('webmail-without-tls'));
    const routes = await testRoutes(gateways.filter(({ facts }) => facts !== null));
    obstacles.push(...routes.obstacles);
    const names = gateways.map(({ name }) => name);
    if (settings.service.name === undefined && settings.service.addresses.length === 0)
      return {
        gateways: names,
        endpoints: [],
        untested: [],
        obstacles: [...obstacles, drillNote('no-address')],
      };
    const reachable = await reachableEndpoints(gateways, skipped);
    return {
      gateways: names,
      endpoints: reachable.endpoints,
      untested: [...reachable.untested, ...routes.untested].map((note) =>
        isWebmailUntestable && note.params.service === 'webmail' ? { ...note, code: 'older-version' } : note,
      ),
      obstacles: [...obstacles, ...reachable.obstacles],
    };
  }

  async function reachableEndpoints(gateways: readonly KnownGateway[], skip: readonly DrillService[]) {
    const { endpoints: candidates, untested } = listDrillEndpoints(settings, skip);
    const responses = await Promise.all(candidates.map((endpoint) => probe(endpoint, gateways)));
    const withResponse = (kind: string) => candidates.filter((_, i) => responses[i]?.kind === kind);
    const toNote = (code: string) => (endpoint: Endpoint) =>
      drillNote(code, { service: endpoint.service, endpoint: formatEndpoint(endpoint) });
    const endpoints = withResponse('served');
    const obstacles = withResponse('none').map(toNote('unanswered'));
    const testsMail = skip.includes('smtp') || endpoints.some(({ service }) => service === 'smtp');
    if (obstacles.length === 0 && (endpoints.length === 0 || !testsMail))
      obstacles.push(drillNote(testsMail ? 'nothing' : 'no-smtp'));
    return {
      endpoints,
      obstacles,
      untested: [...untested, ...withResponse('rejected').map(toNote('rejected'))],
    };
  }

  /** Returns the obstacles that remain after the timeout. */
  async function awaitHealth(): Promise<DrillNote[]> {
    const deadlineMs = performance.now() + RETURN_TIMEOUT_MS;
    while ((await collectFacts()).obstacles.length > 0 && performance.now() < deadlineMs)
      await sleep(POLL_MS);
    await sleep(SETTLE_MS);
    return (await collectFacts()).obstacles;
  }

  /** Stops at the first failure, and returns the reasons. */
  async function runRounds(
    drill: DrillReport,
    endpoints: readonly Endpoint[],
    actor: Actor,
  ): Promise<DrillNote[]> {
    const members = (await collectFacts()).gateways;
    const gateways = members.map(({ name, hostname }) => ({ name, hostname }));
    for (const gateway of drill.gateways) {
      const member = members.find(({ name }) => name === gateway);
      const round = { endpoints: [...endpoints], gateways, by: actor };
      const measurements = member?.isSelf
        ? await runLocalRound(round)
        : member && (await sendRequest(peerProxy, member.node, DRILL_ROUND, round, ROUND_TIMEOUT_MS));
      if (!measurements) return [drillNote('interrupted', { gateway })];
      current = { ...drill, rounds: [...(current?.rounds ?? []), { gateway, measurements }] };
      const problems = measurements
        .filter(({ failoverMs }) => failoverMs === null)
        .map(({ service, endpoint }) => drillNote('no-failover', { gateway, service, endpoint }));
      problems.push(...(await awaitHealth()));
      if (problems.length > 0) return problems;
    }
    return [];
  }

  async function run(drill: DrillReport, endpoints: readonly Endpoint[], actor: Actor): Promise<void> {
    const problems = await runRounds(drill, endpoints, actor).catch((error: Error) => [
      drillNote('error', { error: error.message }),
    ]);
    const report: DrillReport = {
      ...(current ?? drill),
      state: problems.length === 0 ? 'passed' : 'failed',
      problems,
    };
    await recordAction(deps, { type: 'FailoverDrillFinished', report }, { ...actor, atMs: Date.now() }).catch(
      (error: Error) => log.error({ error: error.message }, 'cannot record the failover drill'),
    );
    current = report;
  }

  const service = {
    /** Tests this gateway's routes without a drill. `routes` is null if `send` does not respond. */
    async testOwnRoutes(): Promise<{ readonly routes: readonly RouteResult[] | null }> {
      const hasSendStarted = readLockHolder(deps.layout.root, 'send') !== null;
      return { routes: hasSendStarted ? await testLocalRoutes(deps) : null };
    },
    plan,
    /** The running or most recent drill. */
    status: findLatestReport,
    /** Returns at once. The drill continues without the caller. */
    async start(request: { readonly skip: readonly DrillService[] }, actor: Actor): Promise<DrillReport> {
      checkLogFormatFor(deps, 'FailoverDrillFinished');
      const { gateways, endpoints, untested, obstacles } = await plan(request);
      const [obstacle] = current?.state === 'running' ? [drillNote('running')] : obstacles;
      if (obstacle) throw new AdminRefusal('not-allowed', obstacleText(obstacle));
      current = {
        id: randomUUID(),
        startedAtMs: Date.now(),
        state: 'running',
        gateways,
        rounds: [],
        problems: [],
        untested,
      };
      void run(current, endpoints, actor);
      return current;
    },
  };
  const peerHandlers = [
    peerHandler(DRILL_FACTS, loadLocalFacts),
    peerHandler(DRILL_REPORT, () => current),
    peerHandler(DRILL_ROUTES, () => testLocalRoutes(deps)),
    peerHandler(DRILL_ROUND, runLocalRound),
  ];
  return { service, peerHandlers };
}
