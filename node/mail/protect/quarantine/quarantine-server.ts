/**
 * Shows the management the outline of a held mail (domain/mail/mail-outline.ts). The mail is opened and read in a worker of its
 * own, one after the other, since it may be held because it kills workers; only the outline leaves this process.
 * The same socket serves the calls of spool-commands.ts.
 *
 * Errors: `unknown`: not held, or not any more. `unreadable`: its file or its structure cannot be read.
 */
import { existsSync } from 'node:fs';
import type { MailOutline } from '#domain/mail/mail-outline.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type IpcServer, ipcServer } from '#node/platform/ipc/server.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { isHoldId, sealedOf } from '#node/storage/spool/hold-folder.ts';
import type { SpoolCalls } from '../spool/spool-commands.ts';
import type { JobEnd } from '../workers/worker-pool.ts';

/** For a worker. */
export interface LookJob {
  /** The sealed file. */
  readonly lookAt: string;
}

export interface LookCalls {
  readonly outline: { readonly holdId: string };
}

export function serveLooks(
  layout: Layout,
  look: (job: LookJob) => Promise<JobEnd<unknown>>,
  spool: SpoolCalls,
  log: Log,
): Promise<IpcServer> {
  let last: Promise<unknown> = Promise.resolve();
  return ipcServer(layout.heldSocket, {
    calls: {
      ...spool,
      async outline({ holdId }: LookCalls['outline']): Promise<MailOutline> {
        const path = isHoldId(holdId) ? sealedOf(layout, holdId) : '';
        if (!existsSync(path)) throw Object.assign(new Error('not held'), { code: 'unknown' });
        const turn = last.then(() => look({ lookAt: path }));
        last = turn.catch(() => {});
        const end = await turn;
        if (end.kind === 'done') return end.report as MailOutline;
        throw Object.assign(new Error(end.reason), {
          code: end.kind === 'later' && !end.doubtful ? 'unavailable' : 'unreadable',
        });
      },
    },
    onFault: (error, method) => log.error({ method, error: (error as Error).stack }, 'fault'),
  });
}
