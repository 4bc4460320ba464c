/**
 * Routes to cloud mail servers, with the client certificate and the shared secrets to use. Each server has its own
 * connections, because the provider identifies the tenant by the certificate. TLS is mandatory; without it, messages
 * are deferred.
 *
 * `protect` publishes the routes in a sealed file (node/storage/queue/cloud-file.ts). If it cannot be opened, the
 * previous routes stay. At startup nothing is sent until it is read, or mail could take the wrong route.
 */

import { hash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { CLOUD_HEADERS } from '#domain/mail/cloud/cloud-routes.ts';
import { type DestinationSpec, getDomain, type Router } from '#node/mail/routing/mailer-table.ts';
import {
  createSmtpTlsOptions,
  MODERN_TLS,
  type SmtpTlsOptions,
} from '#node/mail/smtp-client/tls/tls-requirement.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { type CloudFile, type CloudRoute, routeDigest } from '#node/storage/queue/cloud-file.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import type { OpenBox } from './queue/queue-key.ts';
import { createSealedFileReader } from './queue/sealed-file-reader.ts';
import { type DeferredMessage, parseQueuedState } from './queue/state-journal.ts';
import type { TestedRoute } from './route-test.ts';

const POLL_MS = 250; // The same interval as in `receive`, so that accepted mail is not sent by an outdated route.
const START_ATTEMPTS_MAX = 40; // `protect` may still be encrypting the file to a new queue key.

export interface CloudRoutes {
  /** Returns a router that tries these routes first. */
  wrapRouter(fallback: Router): Router;
  listRoutes(): TestedRoute[];
  /** Calls `listener` whenever the routes have changed. */
  subscribe(listener: () => void): void;
  stop(): void;
}

interface Ports {
  readonly path: string;
  readonly openBox: OpenBox;
  /** PEM trust anchors in addition to the public roots. */
  readonly caFile: string | null;
  readonly log: Log;
}

type Direction = 'in' | 'out';

/** Makes a test message fail if its route is not known here yet. */
const UNKNOWN_ROUTE: Omit<CloudRoute, 'name'> = {
  domains: [],
  returns: false,
  host: 'not-known-yet.invalid',
  relayHost: 'not-known-yet.invalid',
  port: 25,
  user: null,
  identity: null,
  words: { in: [], out: [] },
};

export async function openCloudRoutes({ path, openBox, caFile, log }: Ports): Promise<CloudRoutes> {
  const table = new CloudRouteTable(caFile);
  const listeners: (() => void)[] = [];
  const read = createSealedFileReader<CloudFile>(path, openBox);

  async function reload(): Promise<void> {
    const file = await read();
    if (file === 'unchanged') return;
    table.replace(file?.servers ?? []);
    for (const listener of listeners) listener();
  }

  await retryAtStart(reload);
  const { stop } = startJobs(log, [{ name: 'reload cloud routes', intervalMs: POLL_MS, run: reload }]);
  return {
    wrapRouter: (fallback) => (address, requireTls, reentersGateway, header) => {
      const hasExplicitRoute = reentersGateway || header?.route !== undefined;
      const spec = hasExplicitRoute || !header ? null : table.findDestination(address, header);
      return spec ?? fallback(address, requireTls, reentersGateway, header);
    },
    listRoutes: () => table.listRoutes(),
    subscribe: (listener) => void listeners.push(listener),
    stop,
  };
}

class CloudRouteTable {
  readonly #caFile: string | null;
  #routes: readonly CloudRoute[] = [];
  /** By destination key. */
  readonly #tlsOptions = new Map<string, SmtpTlsOptions>();

  constructor(caFile: string | null) {
    this.#caFile = caFile;
  }

  replace(routes: readonly CloudRoute[]): void {
    this.#routes = routes;
    this.#tlsOptions.clear();
  }

  /** Null if the message does not go through a cloud mail server. */
  findDestination(address: string, header: QueueHeader): DestinationSpec | null {
    const found = this.#routes.length === 0 ? null : findRoute(this.#routes, address, header);
    return found && this.#toDestinationSpec(found.route, found.direction);
  }

  listRoutes(): TestedRoute[] {
    return this.#routes
      .filter(({ returns }) => returns)
      .flatMap((route) =>
        (['in', 'out'] as const).map((direction) => ({
          label: `${route.name} (${getHost(route, direction)}:${route.port})`,
          spec: this.#toDestinationSpec(route, direction),
        })),
      );
  }

  #toDestinationSpec(route: CloudRoute, direction: Direction): DestinationSpec {
    const host = getHost(route, direction);
    const user = direction === 'out' ? route.user : null;
    // A new certificate or password also gets new connections.
    const identity = hash('sha256', JSON.stringify([route.identity, user]));
    const key = `cloud/${route.name}/${direction}/${host}:${route.port}/${identity.slice(0, 12)}`;
    return {
      key,
      target: { kind: 'host', host },
      port: route.port,
      tls: 'verified',
      user: user?.name ?? null,
      passwordFile: null,
      tenant: {
        name: route.name,
        password: user?.password ?? '',
        tlsOptions: this.#getTlsOptions(route.identity, key),
        prefixHeader: (header) =>
          buildMarkerField(this.#routes.find(({ name }) => name === route.name) ?? route, direction, header),
      },
    };
  }

  #getTlsOptions(identity: CloudRoute['identity'], key: string): SmtpTlsOptions {
    const cached = this.#tlsOptions.get(key);
    if (cached) return cached;
    const clientCertificate = identity ? { cert: identity.certificate, key: identity.key } : {};
    const options = createSmtpTlsOptions(this.#caFile, { ...MODERN_TLS, ...clientCertificate });
    this.#tlsOptions.set(key, options);
    return options;
  }
}

const getHost = (route: CloudRoute, direction: Direction): string =>
  direction === 'in' ? route.host : route.relayHost;

async function retryAtStart(load: () => Promise<void>): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await load();
    } catch (error) {
      if (tries === START_ATTEMPTS_MAX) throw error;
      await sleep(POLL_MS);
    }
  }
}

function findRoute(
  routes: readonly CloudRoute[],
  address: string,
  { cloud }: QueueHeader,
): { route: CloudRoute; direction: Direction } | null {
  const domain = getDomain(address);
  if (cloud?.test) {
    const testRoute = routes.find(({ name }) => name === cloud.test?.server);
    // `way` is the digest of the route that the test message was created for.
    const isCurrent = testRoute && routeDigest(testRoute, testRoute.identity?.certificate) === cloud.test.way;
    const route = isCurrent ? testRoute : { ...UNKNOWN_ROUTE, name: cloud.test.server };
    return { route, direction: route.domains.includes(domain) ? 'in' : 'out' };
  }
  // `returns`: the gateway delivers processed mail back through this cloud server.
  const mailboxRoute = routes.find(({ returns, domains }) => returns && domains.includes(domain));
  if (mailboxRoute) return { route: mailboxRoute, direction: 'in' };
  const relay = routes.find(({ returns, name }) => returns && name === cloud?.out);
  return relay ? { route: relay, direction: 'out' } : null;
}

/** Whether a cloud mail server has deferred the message because it does not recognise the gateway. */
export const waitsForAttribution = (message: DeferredMessage): boolean =>
  parseQueuedState(message).recipients.some(({ unattributedBy }) => unattributedBy !== undefined);

/** The field by which the customer's rules, and the gateway itself, recognise a message that has already been processed. */
function buildMarkerField(
  { name, words: secrets }: CloudRoute,
  direction: Direction,
  { cloud }: QueueHeader,
): Buffer {
  const field = direction === 'in' ? CLOUD_HEADERS.incoming : CLOUD_HEADERS.outgoing;
  const loopMark = cloud?.marks[`${direction}/${name}`];
  const values = [...secrets[direction], ...(loopMark ? [loopMark] : [])];
  return Buffer.from(`${field}: ${values.join('\r\n ')}\r\n`);
}
