/** Asks each gateway for its part in the failover drill: this one directly, and the others by a peer request. */

import { z } from 'zod';
import {
  DRILL_SERVICES,
  type DrillMeasurement,
  type DrillNote,
  type DrillReport,
} from '#domain/admin/system/drill-report.ts';
import {
  type MachineAction,
  machineEventsDecider,
  machineStream,
} from '#domain/admin/system/machine-events.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import type { StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import type { RecordDeps } from '#node/admin/features/system/host/action-record.ts';
import type { ServerList } from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { PEER_ACTION_TIMEOUT_MS, type PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import {
  definePeerRequest,
  type PeerHandler,
  peerHandler,
  sendRequest,
} from '#node/cluster/requests/gateway-requests.ts';
import { ROUTE_TEST_RESPONSE_MS, routeResultsSchema } from '#node/storage/queue/route-test-request.ts';
import { listDrillEndpoints } from './drill-endpoints.ts';
import { buildDrillFacts, type DrillFacts, drillNote } from './drill-facts.ts';
import { ROUND_TIMING, runRound } from './drill-round.ts';
import { testLocalRoutes, toRouteNotes } from './route-check.ts';

const ROUND_TIMEOUT_MS = ROUND_TIMING.limitMs + 2 * PEER_ACTION_TIMEOUT_MS;
const ROUTES_TIMEOUT_MS = ROUTE_TEST_RESPONSE_MS + PEER_ACTION_TIMEOUT_MS;

const roundSchema = z.object({
  /** A gateway refuses hosts other than the service address in its own settings. */
  endpoints: z.array(z.object({ service: z.enum(DRILL_SERVICES), host: z.string(), port: z.int() })),
  gateways: z.array(z.object({ name: z.string(), hostname: z.string() })),
  by: z.object({ actor: z.string(), reason: z.string(), requestId: z.string(), atMs: z.number() }),
});

type Round = z.infer<typeof roundSchema>;

const DRILL_FACTS = definePeerRequest('drill-facts', z.object({}), z.custom<DrillFacts>());
const DRILL_REPORT = definePeerRequest('drill-report', z.object({}), z.custom<DrillReport | null>());
const DRILL_ROUTES = definePeerRequest('drill-routes', z.object({}), routeResultsSchema.nullable());
const DRILL_ROUND = definePeerRequest('drill-round', roundSchema, z.custom<DrillMeasurement[] | null>());

export interface DrillDeps extends RecordDeps {
  readonly cluster: Pick<ClusterClient, 'view'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
}

interface Member {
  readonly node: string;
  readonly name: string;
  readonly isSelf: boolean;
}

interface MemberFacts extends Member {
  readonly hostname: string;
  /** Null if the gateway did not respond. */
  readonly facts: DrillFacts | null;
}

export class DrillGateways {
  readonly #deps: DrillDeps;
  readonly #status: StatusService;
  readonly #listCertificates: () => Promise<ServerList>;
  /** Returns the latest drill that this process has started. */
  readonly #getCurrent: () => DrillReport | null;

  constructor(
    deps: DrillDeps,
    status: StatusService,
    listCertificates: () => Promise<ServerList>,
    getCurrent: () => DrillReport | null,
  ) {
    this.#deps = deps;
    this.#status = status;
    this.#listCertificates = listCertificates;
    this.#getCurrent = getCurrent;
  }

  /** This gateway's responses to a drill that another one leads. */
  createPeerHandlers(): PeerHandler[] {
    return [
      peerHandler(DRILL_FACTS, () => this.#loadLocalFacts()),
      peerHandler(DRILL_REPORT, () => this.#getCurrent()),
      peerHandler(DRILL_ROUTES, () => testLocalRoutes(this.#deps)),
      peerHandler(DRILL_ROUND, (round) => this.#runLocalRound(round)),
    ];
  }

  async listMembers(): Promise<Member[]> {
    const view = await this.#deps.cluster.view();
    return view.members
      .filter(({ role }) => role !== 'witness')
      .map(({ node, name }) => ({ node, name, isSelf: node === view.self }));
  }

  async collectFacts(): Promise<{ gateways: MemberFacts[]; obstacles: DrillNote[] }> {
    const requests = (await this.listMembers()).map(async (member) => {
      const facts = member.isSelf
        ? await this.#loadLocalFacts()
        : await sendRequest(this.#deps.peerProxy, member.node, DRILL_FACTS, {}, PEER_ACTION_TIMEOUT_MS);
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
  async testRoutes(members: readonly Member[]): Promise<ReturnType<typeof toRouteNotes>> {
    const requests = members.map(async ({ node, name, isSelf }) => ({
      gateway: name,
      results: await (isSelf
        ? testLocalRoutes(this.#deps)
        : sendRequest(this.#deps.peerProxy, node, DRILL_ROUTES, {}, ROUTES_TIMEOUT_MS)),
    }));
    return toRouteNotes(await Promise.all(requests));
  }

  /** The newest drill that any gateway knows of. */
  async findLatestReport(): Promise<DrillReport | null> {
    const requests = (await this.listMembers()).map(async ({ node, name, isSelf }) => {
      const report = isSelf
        ? this.#getCurrent()
        : await sendRequest(this.#deps.peerProxy, node, DRILL_REPORT, {});
      return report ?? this.#loadRecordedReport(name);
    });
    const reports = (await Promise.all(requests)).filter((report) => report !== null);
    return reports.sort((a, b) => b.startedAtMs - a.startedAtMs)[0] ?? null;
  }

  /** Returns null if the gateway refuses the round or does not respond. */
  runRoundOn(member: Member, round: Round): Promise<DrillMeasurement[] | null> {
    return member.isSelf
      ? this.#runLocalRound(round)
      : sendRequest(this.#deps.peerProxy, member.node, DRILL_ROUND, round, ROUND_TIMEOUT_MS);
  }

  async #loadRecordedReport(gateway: string): Promise<DrillReport | null> {
    const events = await this.#deps.ledger.readStream(machineStream(gateway));
    const last = events.findLast(({ kind }) => kind === 'FailoverDrillFinished');
    const event = last && decodeEvent<MachineAction>(machineEventsDecider, last);
    return event?.type === 'FailoverDrillFinished' ? event.report : null;
  }

  async #loadLocalFacts(): Promise<DrillFacts> {
    const [gatewayStatus, list, offline] = await Promise.all([
      this.#status.status({ skipPortProbes: true }),
      this.#listCertificates(),
      this.#deps.ledger.offline.status(),
    ]);
    return buildDrillFacts(this.#deps.settings, gatewayStatus, list, {
      worksOffline: offline.untilMs !== null,
    });
  }

  async #runLocalRound(round: Round): Promise<DrillMeasurement[] | null> {
    const hosts = listDrillEndpoints(this.#deps.settings, []).endpoints.map(({ host }) => host);
    return round.endpoints.every(({ host }) => hosts.includes(host))
      ? runRound(this.#deps, round, round.by)
      : null;
  }
}
