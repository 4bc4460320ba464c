/**
 * The cluster in the admin server: the ledger's view of it, and the membership changes that the ledger performs.
 * `engine` is etcd. A generation is the life of one etcd cluster; recovering from a lost majority starts a new one.
 */

import type { GatewayRole } from '#domain/cluster/gateway-role.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { whileGatewayWorks } from '#node/admin/server/api/while-gateway-works.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { FoundingSettings } from '#node/cluster/administration/port.ts';
import { ownAddresses } from '#node/cluster/membership/own-addresses.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { describeHistory, type HistoryStatus } from '#node/history/replication/history-status.ts';
import type { HistorySurvey } from '#node/history/replication/history-survey.ts';
import { retryFor } from '#node/platform/ipc/retry.ts';
import { isLogUnavailable } from '#node/storage/ledger/execute.ts';
import { loadBaseStatus } from './base-status.ts';
import { mapErrors, toClusterRefusal } from './cluster-refusal.ts';
import type { ClusterStatus } from './cluster-types.ts';
import { createDrainService } from './departures.ts';
import { loopbackWarnings, planInit } from './init-plan.ts';
import { createReplacementService } from './replacements.ts';
import { createSwitchoverService } from './switchovers.ts';
import {
  formatLeftBehindWarning,
  formatUncopiedWarning,
  listUncopiedMessages,
  queuedMessageWarnings,
} from './uncopied-messages.ts';

/** The event log is reopened when the voters change. A token request at that moment waits instead of failing. */
const TOKEN_TIMEOUT_MS = 15_000;
const TRANSIENT_CODES: ReadonlySet<unknown> = new Set(['no-quorum', 'unavailable', 'disconnected']);

/** A gateway that is only busy must not count as having lost its copies. */
const HISTORY_TIMEOUT_MS = 8000;

interface ClusterServiceDeps extends ServiceDeps {
  readonly cluster: ClusterClient;
  readonly surveyHistory: (timeoutMs: number) => Promise<HistorySurvey>;
  readonly peerProxy: Pick<PeerProxyClient, 'getDrainState' | 'listUncopied' | 'probes'>;
}

export function clusterService(deps: ClusterServiceDeps) {
  const { cluster, peerProxy, settings, layout, ledger } = deps;
  const { findDeparture, ...drainService } = createDrainService(deps, cluster, peerProxy);
  const switchoverService = createSwitchoverService(deps, cluster);
  const loadStatus = () => loadBaseStatus(deps, findDeparture, switchoverService);
  const { findReplacement, ...replacementService } = createReplacementService(deps, loadStatus);

  return {
    async status(): Promise<ClusterStatus> {
      const [status, uncopied] = await Promise.all([
        loadStatus(),
        mapErrors(cluster.view()).then((view) => listUncopiedMessages(view, peerProxy)),
      ]);
      const formatWarning =
        status.condition === 'superseded' ? formatLeftBehindWarning : formatUncopiedWarning;
      const uncopiedWarnings = settings.spool.shadow === 'off' ? [] : uncopied.map(formatWarning);
      const warnings = [...status.warnings, ...uncopiedWarnings];
      return { ...status, warnings, uncopied, replacement: await mapErrors(findReplacement(status)) };
    },
    /** Which gateways have each gateway's traces, decision records, report counts and pending CAs. */
    history: async (): Promise<HistoryStatus> =>
      describeHistory(await deps.surveyHistory(HISTORY_TIMEOUT_MS)),
    ...replacementService,
    /** The steps that `init` would take, one sentence each. Rejects if the cluster cannot be created, or exists. */
    async plan(): Promise<readonly string[]> {
      return [
        ...(await mapErrors(planInit(cluster, settings))),
        ...loopbackWarnings(settings),
        ...queuedMessageWarnings(layout),
      ];
    },
    /** Turns a standalone gateway into a cluster with one voter. */
    init: (founding: FoundingSettings, actor: Actor) => initCluster(deps, founding, actor),
    /** `member` is a node ID or name. A running gateway must have handed over its messages, unless `force` is set. */
    remove: (request: { member: string; toPair: boolean; force: boolean }, actor: Actor) =>
      mapErrors(cluster.remove(request, actor)),
    drain: (request: { member: string; on: boolean }, actor: Actor) =>
      mapErrors(drainService.drain(request, actor)),
    draining: (request: { member: string }) => mapErrors(drainService.draining(request)),
    takeOut: (request: { member: string; toPair: boolean; withoutDrain: boolean }, actor: Actor) =>
      mapErrors(drainService.takeOut(request, actor)),
    /** Rejects if `switchover` would. */
    switchoverPlan: (request: { member?: string | undefined }) => mapErrors(switchoverService.plan(request)),
    /** Makes the standby of a pair the voter. Repeating the request with the same `member` changes nothing. */
    switchover: (request: { member?: string | undefined }, actor: Actor) =>
      mapErrors(switchoverService.begin(request, actor)),
    /** Changes that other gateways recorded after `upToDateAtMs` may be missing here. */
    async recoverPlan(): Promise<{ readonly upToDateAtMs: number }> {
      const [{ upToDateAtMs }, head] = await mapErrors(Promise.all([ledger.offline.status(), ledger.head()]));
      // An earlier release may not have recorded it.
      return { upToDateAtMs: upToDateAtMs ?? (await ledger.read(head.position, 1))[0]?.atMs ?? 0 };
    },
    /** Starts a new generation on this gateway. The `dead` members are permanently excluded. */
    recover: (request: { dead: readonly string[]; cancel: boolean }, actor: Actor) =>
      mapErrors(cluster.recover(request, actor)),
    /** A join token, valid once and for one hour. */
    token: ({ role }: { role: GatewayRole | 'auto' }, actor: Actor) => issueJoinToken(deps, role, actor),
  };
}

async function initCluster(
  { cluster, layout }: ClusterServiceDeps,
  founding: FoundingSettings,
  actor: Actor,
): Promise<void> {
  // A ledger that has restarted has completed or undone the request, so it can be repeated.
  const form = (): Promise<void> => cluster.formCluster(founding, actor);
  await whileGatewayWorks(layout, form, { isTransient: ({ code }) => code === 'disconnected' }).catch(
    (error: Error) => {
      const messageKey =
        isLogUnavailable(error) || error instanceof AdminRefusal
          ? 'cluster.creationUnknown'
          : 'cluster.notCreated';
      const cause = toClusterRefusal(error);
      throw new AdminRefusal(cause instanceof AdminRefusal ? cause.code : 'unavailable', messageKey, {
        cause,
      });
    },
  );
}

async function issueJoinToken(
  deps: ClusterServiceDeps,
  role: GatewayRole | 'auto',
  actor: Actor,
): Promise<{ token: string; expiresAtMs: number; address: string }> {
  const { cluster, models } = deps;
  // A joining gateway receives every private key. A user of the local command line has access to them already.
  if (role !== 'witness' && actor.actor !== 'cli' && models.approvals.isRequiredFor('export-private-key'))
    await withApproval(deps, { kind: 'export-private-key', about: { joins: role } }, actor, async () => {});
  const issue = () => cluster.createToken(role, actor);
  const { text, expiresAtMs } = await mapErrors(
    retryFor(issue, TOKEN_TIMEOUT_MS, ({ code }) => TRANSIENT_CODES.has(code)),
  );
  return { token: text, expiresAtMs, address: await findJoinAddress(deps) };
}

/** Only voters admit new members; with an external etcd, any gateway does. */
async function findJoinAddress({ cluster, settings }: ClusterServiceDeps): Promise<string> {
  const ownAddress = ownAddresses(settings).peerAddress;
  if (settings.cluster.external) return ownAddress;
  const { members, self } = await cluster.view();
  const voters = members.filter(({ role }) => role === 'voter');
  if (voters.length === 0 || voters.some(({ node }) => node === self)) return ownAddress;
  return (voters.find(({ alive }) => alive) ?? voters[0]!).peerAddress;
}
