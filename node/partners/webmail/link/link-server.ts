/**
 * The API that gateways use to talk to a webmail server, over mutual TLS. It is the only port that they need, and the
 * server makes no outgoing connections.
 *
 * Its routes are those of protocol/link-port.ts, and `POST /deliveries`. That takes a message (delivery.ts) or a change
 * of access to one (access-change.ts), and responds with 204 once it is on stable storage.
 */

import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import fastify, { type FastifyInstance, type FastifyRequest } from 'fastify';
import { z } from 'zod';
import type { AccessChangeDelivery } from '#node/partners/webmail/protocol/access-change.ts';
import {
  DELIVERY_BYTES_MAX,
  DELIVERY_PATH,
  type Delivery,
} from '#node/partners/webmail/protocol/delivery.ts';
import { type GatewayTime, TIME_HEADER } from '#node/partners/webmail/protocol/gateway-time.ts';
import { pairRequestSchema } from '#node/partners/webmail/protocol/link-port.ts';
import {
  type SharedSettings,
  sharedSettingsSchema,
} from '#node/partners/webmail/protocol/shared-settings.ts';
import type { FailedSignIns } from '#node/partners/webmail/store/failed-sign-ins.ts';
import { StoreFullError } from '#node/partners/webmail/store/item-files.ts';
import { isReadableBy, keyPrefix } from '#node/partners/webmail/store/mailbox-rows.ts';
import type { MailboxStore } from '#node/partners/webmail/store/mailbox-store.ts';
import { OpenConnections } from '#node/pki/tls/connection-limits.ts';
import { hostCertificatesSchema } from '#node/pki/tls/host-certificates.ts';
import type { TlsIdentity } from '#node/pki/tls/tls-identity.ts';
import { NO_ROUTE_SCHEMAS } from '#node/platform/http/no-route-schemas.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { HostStore } from './host-store.ts';
import type { Pairing, PairingResult } from './pairing.ts';
import { readDelivery } from './read-delivery.ts';
import { serveReplication } from './serve-replication.ts';
import { serveRoute } from './serve-route.ts';
import { type SubmissionsDeps, serveSubmissions } from './serve-submissions.ts';

const JSON_BYTES_MAX = 16 * 1024 * 1024; // Enough for four logos.
const PAIR_BYTES_MAX = 4096; // This route is unauthenticated.
const CONNECTIONS_MAX = 1000;
const SEALED_CONTENT_TYPE = 'application/octet-stream';

const PAIRING_RESPONSES: Readonly<Record<PairingResult, readonly [number, string]>> = {
  known: [204, ''],
  paired: [204, ''],
  'no-token': [403, 'this token is invalid, has already been used, or is more than a day old'],
  'other-owner': [409, 'this webmail server belongs to another gateway or cluster'],
};

/** Recalls a message, withdraws access to it or changes its expiry. */
export type ChangeAccess = (request: AccessChangeDelivery) => Promise<void>;

export interface LinkDeps extends SubmissionsDeps {
  readonly address: string;
  readonly port: number;
  readonly identity: TlsIdentity;
  readonly pairing: Pairing;
  readonly hosts: Pick<HostStore, 'installedDigest' | 'save'>;
  readonly failedSignIns: FailedSignIns;
  readonly changeAccess: ChangeAccess;
  readonly time: GatewayTime;
  readonly onSettings: (settings: SharedSettings) => void;
  readonly log: Log;
}

export async function startLinkServer(deps: LinkDeps): Promise<{ stop(): Promise<void> }> {
  const app = createLinkApp(deps);
  serveConfiguration(app, deps);
  serveDeliveries(app, deps);
  serveSubmissions(app, deps);
  serveReplication(app, deps.store, deps.sweep, deps.failedSignIns);
  await app.listen({ host: deps.address, port: deps.port });
  return { stop: () => app.close() };
}

/** Admits only paired gateways, except to `/pair`. */
function createLinkApp({ identity, pairing, time, log }: LinkDeps): FastifyInstance {
  const app = fastify({
    https: {
      key: identity.key,
      cert: identity.certificate,
      requestCert: true,
      rejectUnauthorized: false, // The onRequest hook compares it with the paired certificate.
      minVersion: 'TLSv1.3' as const,
    },
    bodyLimit: JSON_BYTES_MAX,
    requestTimeout: 0, // Allows for a large message over a slow connection.
    keepAliveTimeout: 75_000, // Gateways close idle connections sooner, so a request never hits a closed one.
    forceCloseConnections: true,
    schemaController: NO_ROUTE_SCHEMAS,
  }) as unknown as FastifyInstance;
  const connections = new OpenConnections({ total: CONNECTIONS_MAX, perNetwork: Number.POSITIVE_INFINITY });
  connections.attachTo(app.server);
  app.addHook('preClose', async () => connections.closeAll());
  app.addContentTypeParser(
    SEALED_CONTENT_TYPE,
    { bodyLimit: DELIVERY_BYTES_MAX },
    (_request, payload, done) => done(null, payload),
  );

  app.addHook('onRequest', async (request, reply) => {
    if (pairing.isKnown(clientFingerprint(request))) time.record(request.headers[TIME_HEADER]);
    else if (request.url !== '/pair')
      return reply.code(403).send('this gateway is not paired with this webmail server\n');
  });
  app.setErrorHandler((error: Error & { statusCode?: number }, request, reply) => {
    const defaultStatus = error instanceof z.ZodError || error instanceof SyntaxError ? 400 : 500;
    const status = error instanceof StoreFullError ? 507 : (error.statusCode ?? defaultStatus);
    if (status >= 500)
      log.error({ error: error.message, route: request.routeOptions.url }, 'gateway request failed');
    return reply.code(status).type('text/plain').send(`${error.message}\n`);
  });

  return app;
}

/** Pairing, the shared settings and the host certificates. */
function serveConfiguration(app: FastifyInstance, deps: LinkDeps): void {
  const { pairing, log } = deps;
  serveRoute(
    app,
    'pair',
    async (request, reply) => {
      const { secret, owner } = pairRequestSchema.parse(request.body);
      const certificate = clientFingerprint(request);
      const result = certificate === '' ? 'no-token' : pairing.pair(certificate, secret, owner);
      if (result === 'paired')
        log.info({ certificate: certificate.slice(0, 12) }, 'paired with the gateways');
      const [status, text] = PAIRING_RESPONSES[result];
      return reply.code(status).send(text);
    },
    { bodyLimit: PAIR_BYTES_MAX },
  );

  serveRoute(app, 'putSettings', async (request, reply) => {
    deps.onSettings(sharedSettingsSchema.parse(request.body));
    return reply.code(204).send();
  });

  serveRoute(app, 'putHosts', async (request, reply) => {
    deps.hosts.save(hostCertificatesSchema.parse(request.body));
    return reply.code(204).send();
  });
}

function serveDeliveries(app: FastifyInstance, deps: LinkDeps): void {
  const { store } = deps;
  app.post(DELIVERY_PATH, { bodyLimit: DELIVERY_BYTES_MAX }, async (request, reply) => {
    const { delivery, rest } = await readDelivery(request.body as Readable);
    if ('change' in delivery) {
      await deps.changeAccess(delivery);
      return reply.code(204).send();
    }
    const { item, record, recall } = delivery;
    await store.putMailbox(record);
    if (item) await storeMessage(store, record, item, rest);
    if (recall) {
      const change = { action: 'recall' } as const;
      await deps.changeAccess({ v: 1, mailbox: record.mailbox, ...recall, requestedAtMs: 0, change });
    }
    return reply.code(204).send();
  });
}

/** The SHA-256 of the client certificate in hex, or empty if there is none. */
function clientFingerprint({ raw }: FastifyRequest): string {
  const certificate = (raw.socket as TLSSocket).getPeerCertificate();
  return certificate?.raw ? createHash('sha256').update(certificate.raw).digest('hex') : '';
}

/**
 * Stores a message delivered by a gateway. If the account was closed and reopened with a new key while the message was in
 * transit, nobody can read it, and its sender is notified as for the messages that were already in the mailbox.
 */
async function storeMessage(
  store: MailboxStore,
  { mailbox, publicKey }: Delivery['record'],
  item: NonNullable<Delivery['item']>,
  content: AsyncIterable<Uint8Array>,
): Promise<void> {
  await store.putItem(mailbox, { ...item, version: 1, sealedTo: keyPrefix(publicKey) }, content);
  const owner = await store.getMailbox(mailbox);
  const stored = await store.getItem(mailbox, item.name);
  if (owner && stored && !isReadableBy(owner, stored)) await store.dropUnreadable(mailbox, stored);
}
