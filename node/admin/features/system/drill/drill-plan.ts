/** Plans a failover drill: which gateways and endpoints it would test, and what prevents it from starting. */

import type { DrillNote, DrillService } from '#domain/admin/system/drill-report.ts';
import { listDrillEndpoints } from './drill-endpoints.ts';
import { type DrillFacts, drillNote } from './drill-facts.ts';
import type { DrillDeps, DrillGateways } from './drill-gateways.ts';
import { formatEndpoint } from './drill-round.ts';
import { type Endpoint, type KnownGateway, probe } from './probe.ts';

export interface DrillPlan {
  /** In the order in which they would be taken out of service. */
  readonly gateways: readonly string[];
  readonly endpoints: readonly Endpoint[];
  /** Listeners and routes that would be left out. */
  readonly untested: readonly DrillNote[];
  /** The drill can start only if there are none. */
  readonly obstacles: readonly DrillNote[];
}

export async function planDrill(
  settings: DrillDeps['settings'],
  drillGateways: DrillGateways,
  skip: readonly DrillService[],
): Promise<DrillPlan> {
  const blockedPlan = (code: string): DrillPlan => ({
    gateways: [],
    endpoints: [],
    untested: [],
    obstacles: [drillNote(code)],
  });
  if ((await drillGateways.listMembers()).length < 2) return blockedPlan('no-cluster');
  if ((await drillGateways.findLatestReport())?.state === 'running') return blockedPlan('running');
  const { gateways, obstacles } = await drillGateways.collectFacts();
  const hasOlderGateway = gateways.some(({ facts }) => facts !== null && !facts.testsWebmail);
  const isWebmailUntestable = hasOlderGateway && settings.webmail?.builtIn && !skip.includes('webmail');
  const skipped: readonly DrillService[] = isWebmailUntestable ? [...skip, 'webmail'] : skip;
  const certificateSets = gateways.flatMap(({ facts }) => (facts ? [facts.certificates] : []));
  obstacles.push(...findCertificateObstacles(settings, certificateSets, skipped));
  const routes = await drillGateways.testRoutes(gateways.filter(({ facts }) => facts !== null));
  obstacles.push(...routes.obstacles);
  const names = gateways.map(({ name }) => name);
  if (settings.service.name === undefined && settings.service.addresses.length === 0)
    return {
      gateways: names,
      endpoints: [],
      untested: [],
      obstacles: [...obstacles, drillNote('no-address')],
    };
  const reachable = await reachableEndpoints(settings, gateways, skipped);
  return {
    gateways: names,
    endpoints: reachable.endpoints,
    untested: [...reachable.untested, ...routes.untested].map((note) =>
      isWebmailUntestable && note.params.service === 'webmail' ? { ...note, code: 'older-version' } : note,
    ),
    obstacles: [...obstacles, ...reachable.obstacles],
  };
}

/** Clients must see the same certificate on every gateway, and webmail needs one unless it is behind a TLS proxy. */
function findCertificateObstacles(
  settings: DrillDeps['settings'],
  certificateSets: readonly DrillFacts['certificates'][],
  skipped: readonly DrillService[],
): DrillNote[] {
  const obstacles: DrillNote[] = [];
  const servers = new Set(certificateSets.flatMap(Object.keys));
  if (skipped.includes('webmail')) servers.delete('webmail');
  for (const server of servers)
    if (new Set(certificateSets.map((byServer) => byServer[server])).size > 1)
      obstacles.push(drillNote('certificates', { server }));
  const lacksCertificate = certificateSets.some(({ webmail }) => webmail === 'none');
  if (servers.has('webmail') && lacksCertificate && !settings.webmail?.behindTls)
    obstacles.push(drillNote('webmail-without-tls'));
  return obstacles;
}

async function reachableEndpoints(
  settings: DrillDeps['settings'],
  gateways: readonly KnownGateway[],
  skip: readonly DrillService[],
): Promise<{ endpoints: Endpoint[]; obstacles: DrillNote[]; untested: DrillNote[] }> {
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
