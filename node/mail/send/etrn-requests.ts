/** Flushes the queue for a domain when `receive` requests it (ETRN, RFC 1985), and responds with the number of messages. */

import type { Log } from '#node/platform/runtime/log.ts';
import { FLUSH_REQUEST } from '#node/storage/queue/flush-request.ts';
import { serveRequests } from '#node/storage/queue/send-request.ts';
import { parseDomainPattern } from './queue/domain-pattern.ts';
import type { Scheduler } from './scheduler.ts';

/** The returned function takes the name of a file in the folder. */
export function createEtrnRequestHandler(
  folder: string,
  scheduler: Pick<Scheduler, 'tryNow'>,
  log: Log,
): (name: string) => void {
  function flush({ domain }: { domain: string }): { waiting: number } {
    const pattern = parseDomainPattern(domain);
    let waiting = 0;
    scheduler.tryNow((message) => {
      const matches = pattern.hasWaitingRecipient(message);
      if (matches) waiting += 1;
      return matches;
    });
    return { waiting };
  }
  return serveRequests(FLUSH_REQUEST, folder, flush, (error) =>
    log.warn({ error: error.message }, 'cannot handle ETRN request'),
  );
}
