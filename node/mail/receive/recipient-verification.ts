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

/** The mail server's verdict on a recipient. */
export type VerificationResult = 'accepted' | 'rejected' | 'unsure';

export interface RecipientVerifier {
  verify(address: string): Promise<VerificationResult>;
  close(): void;
}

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

export function createRecipientVerifier(
  { send, hostname }: Settings,
  cloudPeers: () => readonly CloudPeer[],
  log: Log,
): RecipientVerifier {
  /** The servers that may have an open session. */
  const servers = new Set<Server>();
  /** Other routes may lead to other servers, so neither the results nor the sessions carry over. Idle sessions time out. */
  const getRouting = derived(
    () => send.routes,
    (rows): Routing => ({ rows, cache: boundedCache(CACHE_ENTRIES_MAX), serversByKey: new Map() }),
  );

  async function verify(address: string): Promise<VerificationResult> {
    const routing = getRouting();
    const { cache } = routing;
    const key = address.toLowerCase();
    const cached = cache.get(key);
    if (cached) return cached;
    const { createRouter } = await import('#node/mail/routing/mailer-table.ts');
    routing.router ??= createRouter(routing.rows);
    const spec = findCloudRoute(cloudPeers(), key) ?? routing.router(address, false);
    // Without a route, our own domain's MX would be used, and that is this gateway.
    if (spec.target.kind === 'mx' && !spec.target.isNamed) return 'unsure';
    const server = getServer(routing, spec.key);
    if (performance.now() < server.backoffUntilMs) return 'unsure';
    const queuedAtMs = performance.now();
    const outcome = await server.lock.run(() =>
      performance.now() - queuedAtMs > QUEUED_MS_MAX ? 'unsure' : runProbe(server, spec, address),
    );
    if (outcome !== 'unsure')
      cache.set(key, outcome, { ttl: outcome === 'accepted' ? POSITIVE_TTL_MS : NEGATIVE_TTL_MS });
    return outcome;
  }

  function getServer({ serversByKey }: Routing, key: string): Server {
    const existing = serversByKey.get(key);
    if (existing) return existing;
    const server: Server = { session: null, lock: new Lock(), backoffUntilMs: 0, idleTimer: undefined };
    serversByKey.set(key, server);
    return server;
  }

  async function runProbe(
    server: Server,
    spec: DestinationSpec,
    address: string,
  ): Promise<VerificationResult> {
    if (performance.now() < server.backoffUntilMs) return 'unsure'; // The server failed while this probe was queued.
    servers.add(server);
    clearTimeout(server.idleTimer);
    const timer = setTimeout(() => server.session?.close(), TIMEOUT_MS);
    try {
      const { openProbeSession } = await import('#node/mail/smtp-client/probe-session.ts');
      if (!server.session?.isReusable) {
        server.session?.close();
        server.session = await openProbeSession(spec, hostname, send, TIMEOUT_MS);
      }
      return await probe(server.session, address, hostname);
    } catch (error) {
      server.session?.close();
      server.session = null;
      server.backoffUntilMs = performance.now() + BACKOFF_MS;
      log.warn({ server: spec.key, error: (error as Error).message }, 'recipient verification failed');
      return 'unsure';
    } finally {
      clearTimeout(timer);
      server.idleTimer = setTimeout(() => {
        server.session?.quit();
        server.session = null;
        servers.delete(server);
      }, IDLE_MS).unref();
    }
  }

  return {
    verify,
    close() {
      for (const { session, idleTimer } of servers) {
        clearTimeout(idleTimer);
        session?.close();
      }
    },
  };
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

/**
 * A rejection without an enhanced code, as from Exim, may apply to the null sender or to this gateway as a whole (`550
 * relay not permitted`). It therefore counts only if the address is also rejected for a real sender and postmaster is
 * accepted (RFC 5321 §4.5.1).
 */
async function probe(session: ProbeSession, address: string, hostname: string): Promise<VerificationResult> {
  const [firstReply = ''] = await probeRecipients(session, '', [address]);
  if (classifyProbeReply(firstReply) !== 'rejected' || ENHANCED_STATUS.test(firstReply))
    return classifyProbeReply(firstReply);
  const recipients = [address, `postmaster${address.slice(address.lastIndexOf('@'))}`];
  const [retryReply = '', controlReply = ''] = await probeRecipients(
    session,
    `postmaster@${hostname}`,
    recipients,
  );
  return controlReply.startsWith('2') ? classifyProbeReply(retryReply) : 'unsure';
}

/** The reply for each recipient; empty if the sender is rejected. */
async function probeRecipients(
  session: ProbeSession,
  sender: string,
  recipients: readonly string[],
): Promise<string[]> {
  const utf8 = recipients.some((address) => /[^\x00-\x7f]/.test(address)) ? ' SMTPUTF8' : '';
  const replies: string[] = [];
  if ((await session.sendCommand(`MAIL FROM:<${sender}>${utf8}`)).startsWith('2')) {
    for (const address of recipients) replies.push(await session.sendCommand(`RCPT TO:<${address}>`));
  }
  const reset = await session.sendCommand('RSET');
  // An unexpected reply means that replies and commands are out of step, so none can be trusted.
  if (!/^(?:2|421)/.test(reset)) throw new Error(`unexpected reply to RSET: ${reset}`);
  return replies;
}

const ENHANCED_STATUS = /^5\d\d[ -]5\.(\d{1,3})\.(\d{1,3})\b/;

/** Only a reply about the address counts as a rejection (RFC 5321 §4.2.3; enhanced codes: RFC 3463 §3.2, §3.3). */
export function classifyProbeReply(reply: string): VerificationResult {
  if (reply.startsWith('25')) return 'accepted';
  // Exchange Online's reply for an address that is not in the directory (Directory-Based Edge Blocking).
  if (/^550[ -]5\.4\.1 .*Recipient address rejected/i.test(reply)) return 'rejected';
  const [, subject, detail = ''] = ENHANCED_STATUS.exec(reply) ?? [];
  if (subject === undefined) return /^55[013]/.test(reply) ? 'rejected' : 'unsure';
  // 5.1.7 and 5.1.8 concern the sender's address. 5.2.1 is a disabled mailbox.
  const isAddress = subject === '1' ? !['7', '8'].includes(detail) : subject === '2' && detail === '1';
  return isAddress ? 'rejected' : 'unsure';
}
