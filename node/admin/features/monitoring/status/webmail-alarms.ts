/** What is wrong with webmail, server by server. Pure. */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { WebmailHealth } from './webmail-health.ts';

const MEGABYTE = 1024 * 1024;
const PATIENCE_MS = 3 * MINUTE_MS; // A restart of the machine is over by then.
const ENDING_MS = 14 * 24 * 60 * MINUTE_MS; // Whoever renews by a program has done so by then.
const FREE_BYTES_WARN = 1024 * MEGABYTE;

export type WebmailAlarm =
  | 'webmail-away'
  | 'webmail-strange'
  | 'webmail-damaged'
  | 'webmail-full'
  | 'webmail-behind'
  | 'webmail-certificate'
  | 'webmail-answers';

interface Alarm {
  readonly code: WebmailAlarm;
  readonly severity: 'red' | 'amber';
  readonly facts: Readonly<Record<string, string | number>>;
}

export function webmailAlarms({ servers, mails, refusedPosts }: WebmailHealth, nowMs: number): Alarm[] {
  const minutesSince = (atMs: number): number => Math.floor((nowMs - atMs) / MINUTE_MS);
  // One that answers is enough for partners to read, and for mails to arrive.
  const severity = servers.some(({ problem }) => problem === null) ? 'amber' : 'red';
  const alarms = servers.flatMap(({ name, problem, counts, behindSinceMs }): Alarm[] => {
    if (problem?.kind === 'another' || problem?.kind === 'unknown')
      return [{ code: 'webmail-strange', severity, facts: { name } }];
    if (problem?.kind === 'damaged') return [{ code: 'webmail-damaged', severity, facts: { name } }];
    if (problem && problem.kind !== 'full') {
      if (nowMs - problem.sinceMs < PATIENCE_MS) return [];
      return [
        { code: 'webmail-away', severity, facts: { name, minutes: minutesSince(problem.sinceMs), mails } },
      ];
    }
    const found: Alarm[] = [];
    if (problem || (counts && counts.freeBytes < Math.max(FREE_BYTES_WARN, 2 * counts.freeBytesMin))) {
      const megabytes = Math.floor((counts?.freeBytes ?? 0) / MEGABYTE);
      found.push({ code: 'webmail-full', severity, facts: { name, megabytes } });
    }
    const endsAtMs = counts?.pageEndsAtMs ?? Number.POSITIVE_INFINITY;
    if (endsAtMs - nowMs < ENDING_MS)
      found.push({
        ...{ code: 'webmail-certificate', severity: endsAtMs < nowMs ? 'red' : 'amber' },
        facts: { name, day: new Date(endsAtMs).toISOString().slice(0, 10) },
      });
    if (behindSinceMs !== null && nowMs - behindSinceMs >= PATIENCE_MS)
      found.push({
        ...{ code: 'webmail-behind', severity: 'amber' },
        facts: { name, minutes: minutesSince(behindSinceMs) },
      });
    return found;
  });
  if (refusedPosts > 0)
    alarms.push({ code: 'webmail-answers', severity: 'amber', facts: { count: refusedPosts } });
  return alarms;
}
