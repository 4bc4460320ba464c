/**
 * Serves the outline of a quarantined message (domain/mail/mail-outline.ts) to the admin API. Messages are parsed one
 * at a time in a dedicated worker, because they may have been quarantined for crashing workers. Only the outline leaves
 * this process. The same socket serves the calls in spool-commands.ts and archive-calls.ts.
 *
 * Errors: `unknown` if the message is not quarantined, `unreadable` if its file or structure cannot be read.
 */

import { existsSync } from 'node:fs';
import type { MailOutline } from '#domain/mail/mail-outline.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type IpcServer, ipcServer } from '#node/platform/ipc/server.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { heldFileOf, isHoldId } from '#node/storage/spool/hold-folder.ts';
import type { ArchiveCalls } from '../archive/archive-calls.ts';
import type { SpoolCalls } from '../spool/spool-commands.ts';
import type { JobResult } from '../workers/worker-pool.ts';

/** A worker job. */
export interface OutlineJob {
  /** The path of the sealed file. */
  readonly lookAt: string;
}

export interface QuarantineCalls {
  readonly outline: { readonly holdId: string };
}

export function serveQuarantine(
  layout: Layout,
  readOutline: (job: OutlineJob) => Promise<JobResult<unknown>>,
  otherCalls: SpoolCalls & ArchiveCalls,
  log: Log,
): Promise<IpcServer> {
  let last: Promise<unknown> = Promise.resolve();
  return ipcServer(layout.heldSocket, {
    calls: {
      ...otherCalls,
      async outline({ holdId }: QuarantineCalls['outline']): Promise<MailOutline> {
        const path = isHoldId(holdId) ? heldFileOf(layout, holdId) : '';
        if (!existsSync(path)) throw Object.assign(new Error('not held'), { code: 'unknown' });
        const next = last.then(() => readOutline({ lookAt: path }));
        last = next.catch(() => {});
        const result = await next;
        if (result.kind === 'done') return result.report as MailOutline;
        throw Object.assign(new Error(result.reason), {
          code: result.kind === 'later' && !result.doubtful ? 'unavailable' : 'unreadable',
        });
      },
    },
    onFault: (error, method) => log.error({ method, error: (error as Error).stack }, 'fault'),
  });
}
