/** A DNS resolver for the checks of one message, limited in time and in the number of queries. */

import type { FetchPort, RecordType } from '#node/platform/fetch/port.ts';

const TOTAL_TIMEOUT_MS = 8_000; // For all DNS queries of one message.
const QUERY_TIMEOUT_MS = 5_000;
/** SPF alone allows ten lookups plus follow-ups (RFC 7208 §4.6.4), and the sender controls the number of signatures. */
const QUERIES_MAX = 80;

export function createLimitedResolver(fetch: Pick<FetchPort, 'resolveRecords'>) {
  const deadlineMs = performance.now() + TOTAL_TIMEOUT_MS;
  let queries = 0;
  let hasFailed = false;
  return {
    /** Whether at least one query went unanswered. */
    hasFailures: () => hasFailed,
    async resolve(name: string, type = 'A'): Promise<unknown> {
      const remainingMs = Math.round(Math.min(QUERY_TIMEOUT_MS, deadlineMs - performance.now()));
      queries += 1;
      if (remainingMs <= 0 || queries > QUERIES_MAX) {
        hasFailed = true;
        throw dnsError('ETIMEOUT', 'DNS time limit exceeded');
      }
      const result = await fetch.resolveRecords({ name, type: type as RecordType, timeoutMs: remainingMs });
      if (result.kind === 'ok') return result.records;
      if (result.kind === 'none') throw dnsError(result.code, 'no such record');
      hasFailed = true;
      throw dnsError('ETIMEOUT', result.detail);
    },
  };
}

const dnsError = (code: string, message: string): Error => Object.assign(new Error(message), { code });
