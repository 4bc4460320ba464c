/**
 * The `peer` process serves the other gateways of the cluster over HTTP/2 with mutual TLS.
 *
 * It stores copies of their messages, sends them ours (node/cluster/shadow/), and relays the requests of `web`. It
 * runs only on cluster members: the supervisor starts it when `cluster/cluster.json` appears. It parses data from other
 * gateways after TLS has authenticated them.
 */

import { createClusterClient } from '#node/cluster/administration/client.ts';
import { readFormerCertificates } from '#node/cluster/membership/authorities/former-certificates.ts';
import { loadGatewayTls } from '#node/cluster/membership/authorities/node-certificates.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { segmentsRoute, waitUntilStored } from '#node/cluster/membership/generation/log-segments.ts';
import { createPeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { startPeerServer } from '#node/cluster/peer/link/peer-server.ts';
import { requestDrain } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import { fetchUncopied } from '#node/cluster/shadow/protocol/uncopied.ts';
import { startShadow } from '#node/cluster/shadow/start-shadow.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';
import type { StartProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { type ClusterView, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import { replicateConversations } from './conversation-replication.ts';
import { candidateGateways, hsmKeyRoute, requestHsmOperation } from './hsm-key-route.ts';
import { generationRoutes, joinRoute } from './membership-routes.ts';
import type { PeerProxyPort } from './peer-proxy-client.ts';
import { createGatewayProbes } from './probes.ts';
import { pushedTracesRoute } from './pushed-traces.ts';
import { adminRequestRoute, sendAdminRequest, sendTraceQuery, traceRoute } from './web-routes.ts';

const CERTIFICATE_POLL_MS = 2000; // The same interval at which `ledger` checks whether the certificates need renewal.
const STOP_GRACE_MS = 1000; // For the requests in progress. A gateway that responds at all does so sooner.

export const start: StartProcess = async ({ settings, layout, log }) => {
  if (!readClusterFile(layout)) throw new Error('this gateway is not a member of a cluster');
  const shutdown = new ShutdownStack();
  const ledger = shutdown.add(createLedgerClient(layout.ledgerSocket));
  const cluster = shutdown.add(createClusterClient(layout.ledgerSocket));
  let view: ClusterView | null = null;
  const subscription = cluster.follow((latest) => {
    view = latest;
  });
  const currentView = (): ClusterView | null => view;
  const client = shutdown.add(
    createPeerClient({
      tls: () => loadGatewayTls(layout),
      resolveAddress: (node) =>
        currentView()?.members.find((member) => member.node === node)?.peerAddress || null,
    }),
  );
  const probes = createGatewayProbes({ settings, layout, log }, client, currentView);
  const isUnresponsive = (node: string): boolean =>
    probes.latest().some((probe) => probe.node === node && !probe.isResponsive);
  const shadow = shutdown.add(
    await startShadow({ settings, layout, log, cluster, ledger, client, isUnresponsive }),
  );
  const pushedTraces = shutdown.add(pushedTracesRoute(layout.traceReplicas));
  const otherGateways = (): string[] | null => view && listOtherGateways(view).map(({ node }) => node);
  const conversations = shutdown.add(
    replicateConversations({
      folder: layout.conversations,
      client,
      gateways: otherGateways,
      isTakeoverPending: shadow.isTakeoverPending,
      log,
    }),
  );
  const traceQueries = shutdown.add(traceRoute(layout));
  const adminRequests = shutdown.add(adminRequestRoute(layout));
  const hsmKeys = shutdown.add(hsmKeyRoute(layout));
  const proxyServer = await startIpcServer<PeerProxyPort>(layout.peerRequestSocket, {
    calls: {
      trace: (request) => sendTraceQuery(client, request),
      adminRequest: (request) => sendAdminRequest(client, request),
      getDrainState: ({ node }) => requestDrain(client, node),
      listUncopied: ({ node }) => fetchUncopied(client, node),
      waitUntilStored: (request) => waitUntilStored(client, request),
      probes: async () => probes.latest(),
      forwardHsmOperation: (request) =>
        requestHsmOperation(client, candidateGateways(currentView()), request),
    },
    onError: (error, method) => log.error({ method, error: (error as Error).stack }, 'fault'),
  });
  const { address, port } = settings.cluster.peer;
  const server = await startPeerServer({
    address,
    port,
    tls: () => loadGatewayTls(layout),
    formerCertificates: () => readFormerCertificates(layout),
    routes: [
      ...generationRoutes(cluster, log),
      segmentsRoute(ledger),
      joinRoute(cluster, ledger, settings, log),
      pushedTraces.route,
      traceQueries.route,
      adminRequests.route,
      hsmKeys.route,
      probes.route,
      ...conversations.routes,
      ...shadow.routes,
    ],
    isMember: (node) => currentView()?.members.some((member) => member.node === node) ?? false,
    log,
  });
  log.info({ address, port: server.port }, 'listening for other gateways');
  const reloadCertificates = createCertificateReloader(layout, () => {
    client.reconnect();
    server.closeUntrustedSessions();
  });
  // Callers stop first, then the listener that other gateways use.
  for (const resource of [server, proxyServer, subscription]) shutdown.add(resource);
  shutdown.add(
    startJobs(log, [
      { name: 'reload certificates', intervalMs: CERTIFICATE_POLL_MS, run: reloadCertificates },
      probes.job,
      ...conversations.jobs,
    ]),
  );
  // Runs first. Each of the steps above would otherwise wait in turn for its request to time out during a partition.
  shutdown.add(() => setTimeout(client.close, STOP_GRACE_MS).unref());
  return shutdown;
};

/** Returns a function that calls `onChange` if the certificate or the CAs have changed since its last call. */
function createCertificateReloader(layout: Layout, onChange: () => void): () => void {
  let currentTls = loadGatewayTls(layout);
  return () => {
    const tls = loadGatewayTls(layout);
    if (tls.cert === currentTls.cert && tls.ca === currentTls.ca) return;
    currentTls = tls;
    onChange();
  };
}
