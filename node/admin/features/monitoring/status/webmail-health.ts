/** The webmail section of the status: server states, waiting messages and alerts. */

import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { isServerOutdated } from '#node/storage/queue/queue-answer.ts';
import type { QueueListing } from '#node/storage/queue/queue-listing.ts';
import { readWebmailState, type WebmailServerState } from '#node/storage/queue/webmail-state.ts';

export interface WebmailHealth {
  readonly servers: readonly WebmailServerState[];
  /** Messages that no server has accepted yet. */
  readonly mails: number;
  /** Messages that wait because a server is too old for them. Absent if there are none. */
  readonly awaitingUpgrade?: number;
  /** Messages written by external users that the pipeline could not accept. */
  readonly refusedPosts: number;
}

/** Returns null if no webmail server is known. */
export function readWebmailHealth(
  layout: Pick<Layout, 'webmailState'>,
  { deferred }: Pick<QueueListing, 'deferred'>,
): WebmailHealth | null {
  const { servers, refusedPosts } = readWebmailState(layout);
  if (servers.length === 0 && refusedPosts === 0) return null;
  const mails = deferred.filter(({ unreachable }) => unreachable?.startsWith('webmail/')).length;
  const awaitingUpgrade = deferred.filter(({ lastAnswer }) => isServerOutdated(lastAnswer)).length;
  return { servers, mails, refusedPosts, ...(awaitingUpgrade > 0 && { awaitingUpgrade }) };
}

const MEGABYTE = 1024 * 1024;
const GRACE_MS = 3 * MINUTE_MS; // Longer than a reboot.
const EXPIRY_WARNING_MS = 14 * DAY_MS; // An automatic renewal has happened by then.
const FREE_BYTES_WARN = 1024 * MEGABYTE;

/** Derives alerts from the health of the webmail servers. Pure. */
export function webmailAlerts(health: WebmailHealth, nowMs: number): Alert[] {
  const { servers, mails, refusedPosts, awaitingUpgrade = 0 } = health;
  // One working server is enough to deliver and read messages.
  const severity = servers.some(({ problem }) => problem === null) ? 'amber' : 'red';
  const alerts = servers.flatMap((server) => serverAlerts(server, severity, mails, nowMs));
  if (awaitingUpgrade > 0 || servers.some(({ isOutdated }) => isOutdated))
    alerts.push(createAlert('amber', 'webmail-outdated', { mails: awaitingUpgrade }));
  if (refusedPosts > 0) alerts.push(createAlert('amber', 'webmail-answers', { count: refusedPosts }));
  return alerts;
}

function serverAlerts(
  { name, problem, counts, behindSinceMs }: WebmailServerState,
  severity: Alert['severity'],
  mails: number,
  nowMs: number,
): Alert[] {
  const minutesSince = (atMs: number): number => Math.floor((nowMs - atMs) / MINUTE_MS);
  // The server's certificate is not the paired one, or the server does not recognise this gateway.
  if (problem?.kind === 'another' || problem?.kind === 'unknown')
    return [createAlert(severity, 'webmail-strange', { name })];
  if (problem?.kind === 'damaged') return [createAlert(severity, 'webmail-damaged', { name })];
  if (problem && problem.kind !== 'full') {
    if (nowMs - problem.sinceMs < GRACE_MS) return [];
    return [createAlert(severity, 'webmail-away', { name, minutes: minutesSince(problem.sinceMs), mails })];
  }
  const alerts: Alert[] = [];
  if (problem || (counts && counts.freeBytes < Math.max(FREE_BYTES_WARN, 2 * counts.freeBytesMin))) {
    const megabytes = Math.floor((counts?.freeBytes ?? 0) / MEGABYTE);
    alerts.push(createAlert(severity, 'webmail-full', { name, megabytes }));
  }
  const expiresAtMs = counts?.pageEndsAtMs ?? Number.POSITIVE_INFINITY;
  if (expiresAtMs - nowMs < EXPIRY_WARNING_MS) {
    const day = new Date(expiresAtMs).toISOString().slice(0, 10);
    alerts.push(createAlert(expiresAtMs < nowMs ? 'red' : 'amber', 'webmail-certificate', { name, day }));
  }
  if (behindSinceMs !== null && nowMs - behindSinceMs >= GRACE_MS)
    alerts.push(createAlert('amber', 'webmail-behind', { name, minutes: minutesSince(behindSinceMs) }));
  return alerts;
}
