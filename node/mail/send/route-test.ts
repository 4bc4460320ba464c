/**
 * Tests routes on request (node/storage/queue/route-test-request.ts). It connects as a delivery would, with the route's
 * TLS policy and credentials, and quits before MAIL.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type DestinationSpec, type RouteRow, toDestinationSpec } from '#node/mail/routing/mailer-table.ts';
import { concurrencyLimit } from '#node/platform/runtime/concurrency-limit.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { resultFilePath } from '#node/storage/queue/queue-command.ts';
import {
  ROUTE_TEST_MS_MAX,
  ROUTE_TEST_SUFFIX,
  type RouteResult,
} from '#node/storage/queue/route-test-request.ts';
import { type ConnectorPorts, createConnector } from './connections/connector.ts';

const CONNECT_TIMEOUT_MS = 8000; // Leaves time for a route's other hosts.
const CONNECTIONS_MAX = 20;
const CAUSE_CHARS_MAX = 300; // It may quote the server.

export interface TestedRoute {
  readonly label: string;
  /** Null if the server depends on the recipient. */
  readonly spec: DestinationSpec | null;
}

export function toTestedRoute(row: RouteRow): TestedRoute {
  const domain = row.domain.slice(row.domain.lastIndexOf('@') + 1);
  const hasOneDomain = row.name === undefined && !domain.includes('*') && !domain.startsWith('.');
  const dependsOnRecipient = !hasOneDomain && row.host === 'mx:*';
  const otherHosts = row.otherHosts?.filter((host) => hasOneDomain || !host.startsWith('mx:*'));
  return {
    label: `${row.name ?? row.domain} (${row.host}:${row.port})`,
    spec: dependsOnRecipient ? null : toDestinationSpec({ ...row, otherHosts }, domain, row.tls),
  };
}

interface RouteTestPorts extends Pick<ConnectorPorts, 'dial' | 'connectionSettings' | 'now' | 'log'> {
  listRoutes(): readonly TestedRoute[];
}

/** Resolves to the cause of the failure, or to null. */
async function tryConnect(spec: DestinationSpec, ports: RouteTestPorts): Promise<string | null> {
  const { connectionSettings } = ports;
  const connectTimeoutMs = Math.min(connectionSettings.connectTimeoutMs, CONNECT_TIMEOUT_MS);
  const connector = createConnector(spec, {
    ...ports,
    connectionSettings: { ...connectionSettings, connectTimeoutMs },
    retryDelayMs: () => 0, // Opportunistic TLS falls back to plain text at once, instead of at the next attempt.
  });
  try {
    (await connector.connect([], () => false)).connection.quit();
    return null;
  } catch (error) {
    return (error as Error).message.replace(/\p{Cc}+/gu, ' ').slice(0, CAUSE_CHARS_MAX);
  }
}

async function testRoutes(ports: RouteTestPorts): Promise<RouteResult[]> {
  const limit = concurrencyLimit(CONNECTIONS_MAX);
  /** Routes that share their connections are tested once, because failed logins can lock an account. */
  const attempts = new Map<string, Promise<string | null>>();
  const results = ports.listRoutes().map(async ({ label: route, spec }): Promise<RouteResult> => {
    if (spec === null) return { route, outcome: 'untested', cause: '' };
    const attempt = attempts.get(spec.key) ?? limit(() => tryConnect(spec, ports));
    attempts.set(spec.key, attempt);
    const cause = await withTimeout(attempt, ROUTE_TEST_MS_MAX, () => 'the server did not respond in time');
    return { route, outcome: cause === null ? 'passed' : 'failed', cause: cause ?? '' };
  });
  return Promise.all(results);
}

/** The returned function takes the name of a file in the folder. */
export function createRouteTestHandler(folder: string, ports: RouteTestPorts): (name: string) => void {
  async function respond(path: string): Promise<void> {
    rmSync(path);
    writeFileSync(resultFilePath(path), JSON.stringify(await testRoutes(ports)), { flag: 'r+' });
  }
  return (name) => {
    if (!name.endsWith(ROUTE_TEST_SUFFIX)) return;
    respond(join(folder, name)).catch(({ code, message }: NodeJS.ErrnoException) => {
      // The watcher also reports our own removal of the request, and the caller may have given up.
      if (code !== 'ENOENT') ports.log.warn({ error: message }, 'cannot test the routes');
    });
  };
}
