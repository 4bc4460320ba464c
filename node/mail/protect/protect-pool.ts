/** The jobs of worker.ts, and a pool whose result type depends on the kind of job. */

import type { MessageOutline } from '#domain/mail/quarantine/message-outline.ts';
import type { MessagePreview } from '#domain/mail/quarantine/message-preview.ts';
import type { Method, Request, Result } from '#node/platform/ipc/port.ts';
import type { KeyUpdateJob } from './pipeline/contracts/discovered-keys.ts';
import type { SpooledJob } from './pipeline/contracts/ports.ts';
import type { MainPort } from './pipeline/contracts/requests.ts';
import type { ArchiveJob, ArchiveResult } from './pipeline/later/archived-message.ts';
import type { PipelineResult } from './pipeline/pipeline.ts';
import type { OutlineJob } from './quarantine/quarantine-server.ts';
import type { PreviewJob } from './quarantine/read-preview.ts';
import { createWorkerPool, type PoolOptions, type WorkerPool } from './workers/worker-pool.ts';

/** The names are not sent: the worker recognises a job by a field that no other kind has. */
export interface ProtectJobs {
  message(job: SpooledJob): PipelineResult;
  keyUpdate(job: KeyUpdateJob): void;
  outline(job: OutlineJob): MessageOutline;
  preview(job: PreviewJob): MessagePreview;
  archive(job: ArchiveJob): ArchiveResult;
}

export type ProtectJob = Request<ProtectJobs[keyof ProtectJobs]>;

type PoolFor<Name extends Method<ProtectJobs>> = WorkerPool<
  Request<ProtectJobs[Name]>,
  Result<ProtectJobs[Name]>
>;

export type ProtectPool = PoolFor<'message'> &
  PoolFor<'keyUpdate'> &
  PoolFor<'outline'> &
  PoolFor<'preview'> &
  PoolFor<'archive'>;

export function createProtectPool(options: Omit<PoolOptions<ProtectJob, MainPort>, 'entry'>): ProtectPool {
  const entry = new URL('./worker.ts', import.meta.url);
  return createWorkerPool<ProtectJob, unknown, MainPort>({ ...options, entry }) as ProtectPool;
}
