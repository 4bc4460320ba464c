/**
 * Sends what waits for a domain when `receive` asks for it (ETRN, RFC 1985), and says how many mails that are.
 *
 * Questions come by files in a folder of their own, where they can ask for nothing else: `receive` talks to strangers, and must
 * not be able to stop or delete mail (node/storage/queue/flush-request.ts).
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Log } from '#node/platform/runtime/log.ts';
import {
  FLUSH_REQUEST_SUFFIX,
  flushRequestSchema,
  writeFlushResponse,
} from '#node/storage/queue/flush-request.ts';
import { domainPattern } from './domain-pattern.ts';
import type { Scheduler } from './scheduler.ts';

/** Takes the names of files in the folder. */
export function questionsAnswered(
  folder: string,
  scheduler: Pick<Scheduler, 'tryNow'>,
  log: Log,
): (name: string) => void {
  return (name) => {
    if (!name.endsWith(FLUSH_REQUEST_SUFFIX)) return;
    const path = join(folder, name);
    try {
      const { domain } = flushRequestSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
      rmSync(path, { force: true });
      const pattern = domainPattern(domain);
      let waiting = 0;
      scheduler.tryNow((mail) => {
        const isMeant = pattern.isWaitedFor(mail);
        if (isMeant) waiting += 1;
        return isMeant;
      });
      writeFlushResponse(folder, name, waiting);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return; // The notification of its removal.
      rmSync(path, { force: true });
      log.warn({ error: (error as Error).message }, 'question about the queue not answered');
    }
  };
}
