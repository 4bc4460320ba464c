/**
 * The `peer` process serves the other gateways of the cluster over HTTP/2 with mutual TLS.
 *
 * It stores copies of their messages and traces, and sends them ours (node/cluster/shadow/, node/storage/trace/). It
 * runs only on cluster members: the supervisor starts it when `cluster/cluster.json` appears. It parses data from other
 * gateways after TLS has authenticated them.
 */

import { clusterClient } from '#node/cluster/administration/client.ts';
import { formerCertificates } from '#node/cluster/membership/authorities/former-certificates.ts';
import { gatewayTls } from '#node/cluster/membership/authorities/node-certificates.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { segmentsRoute } from '#node/cluster/membership/generation/log-segments.ts';
import { peerClient } from '#node/cluster/peer/link/peer-client.ts';
import { peerServer } from '#node/cluster/peer/link/peer-server.ts';
import { requestDrain } from '#node/cluster/shadow/drain-protocol.ts';
import { startShadow } from '#node/cluster/shadow/start-shadow.ts';
import { fetchUncopied } from '#node/cluster/shadow/uncopied.ts';
import { pushTraces } from '#node/cluster/trace-replication/push-traces.ts';
import { traceCopies } from '#node/cluster/trace-replication/trace-copies.ts';
import { ipcServer } from '#node/platform/ipc/server.ts';
import type { StartProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { ledgerClient } from '#node/storage/ledger/client.ts';
import { type ClusterView, otherGatewaysIn } from '#node/storage/ledger/cluster-port.ts';
import { replicateConversations } from './conversation-replication.ts';
import { candidateGateways, hsmKeyRoute, requestHsmOperation } from './hsm-key-route.ts';
import { generationRoutes, joinRoute } from './membership-routes.ts';
import type { OthersPort } from './others-client.ts';
import { gatewayProbes } from './probes.ts';
import { requestTrace, requestWaiting, traceRoute, waitingRoute } from './web-routes.ts';

const RENEWED_POLL_MS = 2000; // The same interval at which `ledger` checks whether the certificates need renewal.
const STOP_GRACE_MS = 1000; // For the requests in progress. A gateway that responds at all does so sooner.

export const start: StartProcess = async ({ settings, layout, log }) => {
  if (!readClusterFile(layout)) throw new Error('this gateway is not a member of a cluster');
  const shutdown = new ShutdownStack();
  const ledger = shutdown.add(ledgerClient(layout.ledgerSocket));
  const cluster = shutdown.add(clusterClient(layout.ledgerSocket));
  let view: ClusterView | null = null;
  const subscription = cluster.follow((latest) => {
    view = latest;
  });
  const current = (): ClusterView | null => view;
  const client = shutdown.add(
    peerClient({
      tls: () => gatewayTls(layout),
      addressOf: (node) => current()?.members.find((member) => member.node === node)?.peerAddress || null,
    }),
  );
  const probes = gatewayProbes({ settings, layout, log }, client, current);
  const isSilent = (node: string): boolean =>
    probes.latest().some((probe) => probe.node === node && !probe.responds);
  const shadow = shutdown.add(
    await startShadow({ settings, layout, log, cluster, ledger, client, isSilent }),
  );
  const copies = shutdown.add(traceCopies(layout.traceCopies));
  const pushing = pushTraces({ folder: layout.trace, client, view: current, log });
  const gateways = (): string[] | null => view && otherGatewaysIn(view).map(({ node }) => node);
  const conversations = shutdown.add(
    replicateConversations({
      folder: layout.conversations,
      client,
      gateways,
      awaitsTakeover: shadow.awaitsTakeover,
      log,
    }),
  );
  const traceQueries = shutdown.add(traceRoute(layout));
  const waiting = shutdown.add(waitingRoute(layout));
  const hsmKeys = shutdown.add(hsmKeyRoute(layout));
  const others = await ipcServer<OthersPort>(layout.othersSocket, {
    calls: {
      trace: (request) => requestTrace(client, request),
      waiting: (request) => requestWaiting(client, request),
      drain: ({ node }) => requestDrain(client, node),
      uncopied: ({ node }) => fetchUncopied(client, node),
      probes: async () => probes.latest(),
      residentKey: (request) => requestHsmOperation(client, candidateGateways(current()), request),
    },
    onFault: (error, method) => log.error({ method, error: (error as Error).stack }, 'fault'),
  });
  const { address, port } = settings.cluster.peer;
  const server = await peerServer({
    address,
    port,
    tls: () => gatewayTls(layout),
    former: () => formerCertificates(layout),
    routes: [
      ...generationRoutes(cluster, log),
      segmentsRoute(ledger),
      joinRoute(cluster, settings.spool.shadow, log),
      copies.route,
      traceQueries.route,
      waiting.route,
      hsmKeys.route,
      probes.route,
      ...conversations.routes,
      ...shadow.routes,
    ],
    isMember: (node) => current()?.members.some((member) => member.node === node) ?? false,
    log,
  });
  log.info({ address, port: server.port }, 'listening for other gateways');
  let currentTls = gatewayTls(layout);
  function reloadCertificates(): void {
    const tls = gatewayTls(layout);
    if (tls.cert === currentTls.cert && tls.ca === currentTls.ca) return;
    currentTls = tls;
    client.redial();
    server.endDistrusted();
  }
  // Callers stop first, then the listener that other gateways use.
  for (const resource of [server, pushing, others, subscription]) shutdown.add(resource);
  shutdown.add(
    startJobs(log, [
      { name: 'reload certificates', intervalMs: RENEWED_POLL_MS, run: reloadCertificates },
      probes.job,
      ...conversations.jobs,
    ]),
  );
  // Runs first. Each of the steps above would otherwise wait in turn for its request to time out while the line is cut.
  shutdown.add(() => setTimeout(client.close, STOP_GRACE_MS).unref());
  return shutdown;
};
