/**
 * The way back to the mail servers in clouds: which mail goes there, with which certificate, and with which secret words above
 * it. Each of them has connections of its own, since the certificate decides to which customer the cloud counts a mail.
 * Never without TLS: what cannot be shown who we are waits.
 *
 * `protect` tells it in a sealed file (node/storage/queue/cloud-file.ts). One that cannot be opened changes nothing; at the start
 * nothing is sent without it, or mail would take another way.
 */

import { createHash } from 'node:crypto';
import { setTimeout as wait } from 'node:timers/promises';
import { type ConnectionOptions, createSecureContext, getCACertificates } from 'node:tls';
import { MARKS } from '#domain/mail/cloud/cloud-routes.ts';
import { type DestinationSpec, domainOf, type RouteOf } from '#node/mail/routing/mailer-table.ts';
import { MODERN } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { type CloudFile, type CloudRoute, routeDigest } from '#node/storage/queue/cloud-file.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import { type OpenBox, sealedFileReader } from './queue/queue-key.ts';

const POLL_MS = 250; // As `receive` does: what came in is not sent by an older way.
const START_TRIES = 40; // `protect` may still be sealing it to a new key.

export interface CloudRoutes {
  /** Routes that ask here first. */
  before(others: RouteOf): RouteOf;
  stop(): void;
}

interface Ports {
  readonly path: string;
  readonly openBox: OpenBox;
  /** PEM trust anchors beside the built-in ones. */
  readonly caFile: string | null;
  readonly log: Log;
}

type Direction = 'in' | 'out';

/** For a test of what is not known here yet: it fails. */
const NOWHERE: Omit<CloudRoute, 'name'> = {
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
  let routes: readonly CloudRoute[] = [];
  const read = sealedFileReader<CloudFile>(path, openBox);
  const contexts = new Map<string, ConnectionOptions>();

  async function run(): Promise<void> {
    const file = await read();
    if (file === 'unchanged') return;
    routes = file?.servers ?? [];
    contexts.clear();
  }

  for (let tries = 1; ; tries += 1) {
    try {
      await run();
      break;
    } catch (error) {
      if (tries === START_TRIES) throw error;
      await wait(POLL_MS);
    }
  }
  const { stop } = startJobs(log, [{ name: 'reload cloud routes', intervalMs: POLL_MS, run }]);

  function routeOf(
    address: string,
    { cloud }: QueueHeader,
  ): { way: CloudRoute; direction: Direction } | null {
    const domain = domainOf(address);
    if (cloud?.test) {
      const test = routes.find(({ name }) => name === cloud.test?.server);
      const isMeant = test && routeDigest(test, test.identity?.certificate) === cloud.test.way;
      const route = isMeant ? test : { ...NOWHERE, name: cloud.test.server };
      return { way: route, direction: route.domains.includes(domain) ? 'in' : 'out' };
    }
    const home = routes.find(({ returns, domains }) => returns && domains.includes(domain));
    if (home) return { way: home, direction: 'in' };
    const relay = routes.find(({ returns, name }) => returns && name === cloud?.out);
    return relay ? { way: relay, direction: 'out' } : null;
  }

  function tlsOf(certificate: CloudRoute['identity'], key: string): ConnectionOptions {
    const known = contexts.get(key);
    if (known) return known;
    const ca = [...getCACertificates('default'), ...(caFile === null ? [] : [readPemFile(caFile)])];
    const own = certificate ? { cert: certificate.certificate, key: certificate.key } : {};
    const result = {
      secureContext: createSecureContext({ ...MODERN, ca, ...own }),
      rejectUnauthorized: true,
    };
    contexts.set(key, result);
    return result;
  }

  function specOf(route: CloudRoute, direction: Direction): DestinationSpec {
    const host = direction === 'in' ? route.host : route.relayHost;
    const user = direction === 'out' ? route.user : null;
    // A new certificate or password has connections of its own, too.
    const identity = createHash('sha256')
      .update(JSON.stringify([route.identity, user]))
      .digest('hex');
    const key = `cloud/${route.name}/${direction}/${host}:${route.port}/${identity.slice(0, 12)}`;
    return {
      key,
      way: { kind: 'host', host },
      port: route.port,
      tls: 'verified',
      user: user?.name ?? null,
      passwordFile: null,
      tenant: {
        password: user?.password ?? '',
        tlsOptions: tlsOf(route.identity, key),
        front: (header) =>
          markerField(routes.find(({ name }) => name === route.name) ?? route, direction, header),
      },
    };
  }

  return {
    before: (others) => (address, requireTls, comesBack, header) => {
      const found = routes.length === 0 || comesBack || !header ? null : routeOf(address, header);
      return found ? specOf(found.way, found.direction) : others(address, requireTls, comesBack, header);
    },
    stop,
  };
}

/** By it the customer's rules know that the gateway had the mail, and the gateway itself does, should it come again. */
function markerField({ name, words }: CloudRoute, direction: Direction, { cloud }: QueueHeader): Buffer {
  const field = direction === 'in' ? MARKS.incoming : MARKS.outgoing;
  const mark = cloud?.marks[`${direction}/${name}`];
  return Buffer.from(`${field}: ${[...words[direction], ...(mark ? [mark] : [])].join('\r\n ')}\r\n`);
}
