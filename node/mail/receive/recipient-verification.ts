/**
 * Verifies a recipient with the internal mail server before incoming mail is accepted.
 *
 * Results are cached. A probe is one MAIL, RCPT and RSET (RFC 5321 §3.3, §4.1.1.5) in a session that is reused.
 *
 * Never rejects. If the server is unreachable, has no route or fails for a reason other than the address, the result is
 * `unsure` and the message is accepted: an internal fault must not reject mail.
 */

import { Lock } from '#domain/kernel/lock.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { DestinationSpec, RouteRow, Router } from '#node/mail/routing/mailer-table.ts';
import type { ProbeSession } from '#node/mail/smtp-client/probe-session.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { derived } from '#node/platform/runtime/derived.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { CloudPeer } from './cloud/cloud-servers.ts';
import { probeRecipient, type VerificationResult } from './probe-recipient.ts';

const TIMEOUT_MS = 15_000; // Usually milliseconds, but Exchange delays rejections by 5 s. The client is waiting.
const QUEUED_MS_MAX = 5000; // Legitimate mail must not queue behind a dictionary attack.
const BACKOFF_MS = 30_000; // No probes for this long after a failure, or every recipient would wait for the timeout.
const IDLE_MS = 20_000; // Servers close idle sessions after a few minutes.
const POSITIVE_TTL_MS = HOUR_MS;
const NEGATIVE_TTL_MS = 60_000; // A new mailbox receives mail after a minute.
const CACHE_ENTRIES_MAX = 50_000;

/** Probes to a server are serialised. */
interface Server {
  session: ProbeSession | null;
  readonly lock: Lock;
  backoffUntilMs: number;
  idleTimer: NodeJS.Timeout | undefined;
}

/** What is known under one version of the routes. */
interface Routing {
  readonly rows: readonly RouteRow[];
  readonly cache: ReturnType<typeof boundedCache<VerificationResult>>;
  readonly serversByKey: Map<string, Server>;
  /** Loaded on first use. */
  router?: Router;
}

export class RecipientVerifier {
  readonly #send: Settings['send'];
  readonly #hostname: string;
  readonly #cloudPeers: () => readonly CloudPeer[];
  readonly #log: Log;
  /** The servers that may have an open session. */
  readonly #servers = new Set<Server>();
  /** Other routes may lead to other servers, so neither the results nor the sessions carry over. Idle sessions time out. */
  readonly #getRouting: () => Routing;

  constructor({ send, hostname }: Settings, cloudPeers: () => readonly CloudPeer[], log: Log) {
    this.#send = send;
    this.#hostname = hostname;
    this.#cloudPeers = cloudPeers;
    this.#log = log;
    this.#getRouting = derived(
      () => send.routes,
      (rows): Routing => ({ rows, cache: boundedCache(CACHE_ENTRIES_MAX), serversByKey: new Map() }),
    );
  }

  async verify(address: string): Promise<VerificationResult> {
    const routing = this.#getRouting();
    const { cache } = routing;
    const key = address.toLowerCase();
    const cached = cache.get(key);
    if (cached) return cached;
    const { createRouter } = await import('#node/mail/routing/mailer-table.ts');
    routing.router ??= createRouter(routing.rows);
    const spec = findCloudRoute(this.#cloudPeers(), key) ?? routing.router(address, false);
    // Without a route, our own domain's MX would be used, and that is this gateway.
    if (spec.target.kind === 'mx' && !spec.target.isNamed) return 'unsure';
    const server = getOrAddServer(routing, spec.key);
    if (performance.now() < server.backoffUntilMs) return 'unsure';
    const queuedAtMs = performance.now();
    const outcome = await server.lock.run(() =>
      performance.now() - queuedAtMs > QUEUED_MS_MAX ? 'unsure' : this.#runProbe(server, spec, address),
    );
    if (outcome !== 'unsure')
      cache.set(key, outcome, { ttl: outcome === 'accepted' ? POSITIVE_TTL_MS : NEGATIVE_TTL_MS });
    return outcome;
  }

  close(): void {
    for (const { session, idleTimer } of this.#servers) {
      clearTimeout(idleTimer);
      session?.close();
    }
  }

  async #runProbe(server: Server, spec: DestinationSpec, address: string): Promise<VerificationResult> {
    if (performance.now() < server.backoffUntilMs) return 'unsure'; // The server failed while this probe was queued.
    this.#servers.add(server);
    clearTimeout(server.idleTimer);
    const timer = setTimeout(() => server.session?.close(), TIMEOUT_MS);
    try {
      const { openProbeSession } = await import('#node/mail/smtp-client/probe-session.ts');
      if (!server.session?.isReusable) {
        server.session?.close();
        server.session = await openProbeSession(spec, this.#hostname, this.#send, TIMEOUT_MS);
      }
      return await probeRecipient(server.session, address, this.#hostname);
    } catch (error) {
      server.session?.close();
      server.session = null;
      server.backoffUntilMs = performance.now() + BACKOFF_MS;
      this.#log.warn({ server: spec.key, error: (error as Error).message }, 'recipient verification failed');
      return 'unsure';
    } finally {
      clearTimeout(timer);
      server.idleTimer = setTimeout(() => {
        server.session?.quit();
        server.session = null;
        this.#servers.delete(server);
      }, IDLE_MS).unref();
    }
  }
}

function getOrAddServer({ serversByKey }: Routing, key: string): Server {
  const existing = serversByKey.get(key);
  if (existing) return existing;
  const server: Server = { session: null, lock: new Lock(), backoffUntilMs: 0, idleTimer: undefined };
  serversByKey.set(key, server);
  return server;
}

/** The host that `send` delivers to. This process lacks the gateway's certificate, so the host treats it as any other client. */
function findCloudRoute(clouds: readonly CloudPeer[], address: string): DestinationSpec | null {
  const domain = address.slice(address.lastIndexOf('@') + 1);
  const mailboxHost = clouds.find((cloud) => cloud.mailboxHost && cloud.domains.has(domain))?.mailboxHost;
  if (!mailboxHost) return null;
  const { host, port } = mailboxHost;
  const target = { kind: 'host', host } as const;
  return { key: `cloud/${host}:${port}`, target, port, tls: 'verified', user: null, passwordFile: null };
}
