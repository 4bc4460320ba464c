/** Tests this gateway's routes for a drill, and keeps the result for the go-live checklist. */
import { hash } from 'node:crypto';
import { z } from 'zod';
import type { DrillNote } from '#domain/admin/system/drill-report.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import {
  type RouteResult,
  requestRouteTest,
  routeResultsSchema,
} from '#node/storage/queue/route-test-request.ts';
import { drillNote } from './drill-facts.ts';

type Deps = Pick<ProcessContext, 'settings' | 'layout'>;

const savedSchema = z.object({ digest: z.string(), results: routeResultsSchema });

function digestRoutes({ settings }: Deps): string {
  const routes = settings.send.routes.map(({ domain, name, host, otherHosts, port, tls, user, oauth }) => {
    const fields = [domain, name, host, otherHosts, port, tls, user];
    return oauth ? [...fields, oauth] : fields;
  });
  return hash('sha256', JSON.stringify(routes));
}

/** Returns null if `send` does not respond. */
export async function testLocalRoutes(deps: Deps): Promise<RouteResult[] | null> {
  const results = await requestRouteTest(deps.layout);
  if (results !== null)
    writeDurable(deps.layout.routeTestResult, JSON.stringify({ digest: digestRoutes(deps), results }));
  return results;
}

/** The routes that failed their last test. Null if this machine has not tested the routes that it has now. */
export function readFailedRoutes(deps: Deps): string[] | null {
  const saved = readJsonFile(deps.layout.routeTestResult, savedSchema);
  if (saved?.digest !== digestRoutes(deps)) return null;
  return saved.results.filter(({ outcome }) => outcome === 'failed').map(({ route }) => route);
}

/** `results` is null for a gateway that did not report any. */
export function toRouteNotes(
  gateways: readonly { readonly gateway: string; readonly results: readonly RouteResult[] | null }[],
): { obstacles: DrillNote[]; untested: DrillNote[] } {
  const obstacles = gateways.flatMap(({ gateway, results }) =>
    results === null
      ? [drillNote('routes-unknown', { gateway })]
      : results
          .filter(({ outcome }) => outcome === 'failed')
          .map(({ route, cause }) => drillNote('route-failed', { gateway, route, cause })),
  );
  const untested = gateways
    .flatMap(({ results }) => results ?? [])
    .filter(({ outcome }) => outcome === 'untested')
    .map(({ route }) => route);
  return {
    obstacles,
    untested: [...new Set(untested)].map((route) => drillNote('route-untested', { route })),
  };
}
