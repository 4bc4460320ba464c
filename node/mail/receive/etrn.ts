/**
 * ETRN (RFC 1985): a mail server that was offline requests delivery of the mail queued for its domain.
 *
 * The mail takes its normal route and is never sent over this connection. Internal clients may request any domain;
 * others only one that the mailer table routes to their own address.
 */

import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import { LRUCache } from 'lru-cache';
import type { SessionInfo } from '#domain/formats/smtp/envelope.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { requestFlush } from '#node/storage/queue/flush-request.ts';
import { REPLIES, type Reply } from './replies.ts';

const COMMAND_CHARS = 'ETRN '.length;
const DOMAIN = /^(?=.{1,255}$)[a-z0-9_](?:[a-z0-9_-]*[a-z0-9])?(?:\.[a-z0-9_](?:[a-z0-9_-]*[a-z0-9])?)+$/;
const CACHE_TTL_MS = 5000; // A repeated request gets the cached reply, because scanning a long queue is expensive.
const CACHE_ENTRIES_MAX = 1000;

export type EtrnHandler = (command: Buffer, session: Omit<SessionInfo, 'receivedAtMs'>) => Promise<Reply>;

/** `folder` is where `send` picks up requests. */
export function createEtrnHandler(folder: string, { send }: Pick<Settings, 'send'>, log: Log): EtrnHandler {
  const replies = new LRUCache<string, Promise<Reply>>({ max: CACHE_ENTRIES_MAX, ttl: CACHE_TTL_MS });
  return async (command, { zone, peerAddress }) => {
    const argument = command.toString('utf8').slice(COMMAND_CHARS).trim();
    if (argument.startsWith('#')) return REPLIES.queueNotAllowed; // Named queues are not supported.
    const includesSubdomains = argument.startsWith('@');
    const domain = domainToASCII(includesSubdomains ? argument.slice(1) : argument);
    if (!DOMAIN.test(domain)) return REPLIES.syntax;
    if (
      zone !== 'inside' &&
      (includesSubdomains || !(await isRoutedToPeer(send.routes, domain, peerAddress)))
    )
      return REPLIES.queueNotAllowed;
    const flushTarget = includesSubdomains ? `.${domain}` : domain;
    const cached = replies.get(flushTarget);
    if (cached) return cached;
    const reply = flush(folder, flushTarget, log);
    replies.set(flushTarget, reply);
    return reply;
  };
}

async function isRoutedToPeer(
  routes: Settings['send']['routes'],
  domain: string,
  peerAddress: string,
): Promise<boolean> {
  const { createRowFinder } = await import('#node/mail/routing/mailer-table.ts');
  const row = createRowFinder(routes)(`postmaster@${domain}`);
  // The catch-all route names a smart host, not this domain's server.
  if (row === null || row.domain === '*' || row.host.startsWith('mx:')) return false;
  const { host } = row;
  if (isIP(host)) return host === peerAddress;
  const addresses = await lookup(host, { all: true }).catch(() => []);
  return addresses.some(({ address }) => address === peerAddress);
}

async function flush(folder: string, domain: string, log: Log): Promise<Reply> {
  const node = domain.replace(/^\./, '');
  try {
    const waiting = await requestFlush(folder, domain);
    if (waiting === null) return { ...REPLIES.queueStarted, text: `OK, queuing for node ${node} started` };
    if (waiting === 0) return { ...REPLIES.queueEmpty, text: `OK, no messages waiting for node ${node}` };
    return { ...REPLIES.queueWaiting, text: `OK, ${waiting} pending messages for node ${node} started` };
  } catch (error) {
    log.error({ error: (error as Error).message }, 'cannot pass ETRN to the queue');
    return { ...REPLIES.queueNotStarted, text: `Unable to queue messages for node ${node}` };
  }
}
