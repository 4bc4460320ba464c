/**
 * Asks the mail server behind the gateway whether it takes a recipient, before a stranger's mail for him is taken.
 *
 * Shape:  canonical address → `taken`, `refused`, or `unsure`. Answers are remembered; a question costs one round of
 *         MAIL, RCPT and RSET (RFC 5321 §3.3, §4.1.1.5) in a session that is kept for the next ones.
 * Errors: never rejects. A server that is silent, has no route, or refuses for another reason than the address leaves it
 *         `unsure`, and the mail is taken as if nobody had asked: a fault inside must not turn mail away.
 */

import type { DestinationSpec, RouteOf } from '#node/mail/routing/mailer-table.ts';
import type { ProbeSession } from '#node/mail/smtp-client/probe-session.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { CloudPeer } from './cloud/cloud-servers.ts';

export type VerificationResult = 'taken' | 'refused' | 'unsure';

export interface RecipientVerifier {
  ask(address: string): Promise<VerificationResult>;
  close(): void;
}

const TIMEOUT_MS = 15_000; // Some milliseconds, but Exchange delays what it refuses by 5 s. The client waits meanwhile.
const QUEUED_MS_MAX = 5000; // Behind others who try many names: real mail must not wait for each of them.
const BACKOFF_MS = 30_000; // After a failure nobody is asked for so long: the mail would wait for each recipient again.
const IDLE_MS = 20_000; // Servers close a silent session after minutes.
const POSITIVE_TTL_MS = 3_600_000;
const NEGATIVE_TTL_MS = 60_000; // A mailbox that was just made gets mail after a minute.
const CACHE_ENTRIES_MAX = 50_000;

/** One server: questions go to it one after the other. */
interface Server {
  session: ProbeSession | null;
  last: Promise<unknown>;
  restUntilMs: number;
  idle: NodeJS.Timeout | undefined;
}

export function recipientVerifier(
  { send, hostname }: Settings,
  cloudPeers: () => readonly CloudPeer[],
  log: Log,
): RecipientVerifier {
  const cache = boundedCache<VerificationResult>(CACHE_ENTRIES_MAX);
  const servers = new Map<string, Server>();
  let route: RouteOf | null = null;

  async function ask(address: string): Promise<VerificationResult> {
    const key = address.toLowerCase();
    const known = cache.get(key);
    if (known) return known;
    const { createRouter: routesBy } = await import('#node/mail/routing/mailer-table.ts');
    route ??= routesBy(send.routes);
    const spec = cloudRoute(cloudPeers(), key) ?? route(address, false);
    // Without a row in the mailer table the MX of our own domain decides, which is where strangers send: this gateway.
    if (spec.way.kind === 'mx' && !spec.way.isNamed) return 'unsure';
    const server = serverOf(spec.key);
    if (performance.now() < server.restUntilMs) return 'unsure';
    const queuedAtMs = performance.now();
    const pending = server.last.then(() =>
      performance.now() - queuedAtMs > QUEUED_MS_MAX ? 'unsure' : whenFree(server, spec, address),
    );
    server.last = pending;
    const answer = await pending;
    if (answer !== 'unsure')
      cache.set(key, answer, { ttl: answer === 'taken' ? POSITIVE_TTL_MS : NEGATIVE_TTL_MS });
    return answer;
  }

  function serverOf(key: string): Server {
    const known = servers.get(key);
    if (known) return known;
    const result: Server = { session: null, last: Promise.resolve(), restUntilMs: 0, idle: undefined };
    servers.set(key, result);
    return result;
  }

  async function whenFree(
    server: Server,
    spec: DestinationSpec,
    address: string,
  ): Promise<VerificationResult> {
    if (performance.now() < server.restUntilMs) return 'unsure'; // It failed while this one waited.
    clearTimeout(server.idle);
    const late = setTimeout(() => server.session?.close(), TIMEOUT_MS);
    try {
      const { openProbeSession: openQuestionSession } = await import(
        '#node/mail/smtp-client/probe-session.ts'
      );
      if (!server.session?.isQuiet) {
        server.session?.close();
        server.session = await openQuestionSession(spec, hostname, send, TIMEOUT_MS);
      }
      return await probe(server.session, address, hostname);
    } catch (error) {
      server.session?.close();
      server.session = null;
      server.restUntilMs = performance.now() + BACKOFF_MS;
      log.warn({ server: spec.key, error: (error as Error).message }, 'recipient verification failed');
      return 'unsure';
    } finally {
      clearTimeout(late);
      server.idle = setTimeout(() => {
        server.session?.quit();
        server.session = null;
      }, IDLE_MS).unref();
    }
  }

  return {
    ask,
    close() {
      for (const { session, idle } of servers.values()) {
        clearTimeout(idle);
        session?.close();
      }
    },
  };
}

/** The host that `send` delivers to. Without the gateway's certificate, which this process does not have, it answers as to anyone. */
function cloudRoute(clouds: readonly CloudPeer[], address: string): DestinationSpec | null {
  const domain = address.slice(address.lastIndexOf('@') + 1);
  const target = clouds.find(({ mailboxHost, domains }) => mailboxHost && domains.has(domain))?.mailboxHost;
  if (!target) return null;
  const { host, port } = target;
  const way = { kind: 'host', host } as const;
  return { key: `cloud/${host}:${port}`, way, port, tls: 'verified', user: null, passwordFile: null };
}

/**
 * A refusal without a word of its reason (Exim has no enhanced codes) may be one of all reports, or of all that this gateway
 * brings: `550 relay not permitted`. So it counts when the address is refused to a real sender, too, and postmaster is
 * taken, whom every server must know (RFC 5321 §4.5.1).
 */
async function probe(session: ProbeSession, address: string, hostname: string): Promise<VerificationResult> {
  const [first = ''] = await repliesTo(session, '', [address]);
  if (resultOf(first) !== 'refused' || ENHANCED.test(first)) return resultOf(first);
  const postmaster = `postmaster${address.slice(address.lastIndexOf('@'))}`;
  const [again = '', control = ''] = await repliesTo(session, `postmaster@${hostname}`, [
    address,
    postmaster,
  ]);
  return control.startsWith('2') ? resultOf(again) : 'unsure';
}

/** What is said to each recipient; nothing when the sender is refused. */
async function repliesTo(
  session: ProbeSession,
  sender: string,
  recipients: readonly string[],
): Promise<string[]> {
  const utf8 = recipients.some((address) => /[^\x00-\x7f]/.test(address)) ? ' SMTPUTF8' : '';
  const replies: string[] = [];
  if ((await session.ask(`MAIL FROM:<${sender}>${utf8}`)).startsWith('2')) {
    for (const address of recipients) replies.push(await session.ask(`RCPT TO:<${address}>`));
  }
  await session.ask('RSET');
  return replies;
}

const ENHANCED = /^5\d\d[ -]5\.(\d{1,3})\.(\d{1,3})\b/;

/** RFC 5321 §4.2.3 and, where it is given, the enhanced code (RFC 3463 §3.2, §3.3): only what speaks of the address counts. */
export function resultOf(reply: string): VerificationResult {
  if (reply.startsWith('2')) return 'taken';
  // Exchange Online's reply for an address that is not in the directory (Directory-Based Edge Blocking).
  if (/^550[ -]5\.4\.1 .*Recipient address rejected/i.test(reply)) return 'refused';
  const [, subject, detail = ''] = ENHANCED.exec(reply) ?? [];
  if (subject === undefined) return /^55[013]/.test(reply) ? 'refused' : 'unsure';
  // 5.1.7 and 5.1.8 speak of the sender's address; 5.2.1: the mailbox is disabled.
  const isAddress = subject === '1' ? !['7', '8'].includes(detail) : subject === '2' && detail === '1';
  return isAddress ? 'refused' : 'unsure';
}
