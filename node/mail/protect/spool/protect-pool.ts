/** The jobs of worker.ts, and a pool whose result type depends on the kind of job. */

import type { MessageOutline } from '#domain/mail/quarantine/message-outline.ts';
import type { MessagePreview } from '#domain/mail/quarantine/message-preview.ts';
import type { ArchiveJob, ArchiveResult } from '#node/mail/pipeline/contracts/archive-job.ts';
import type { KeyUpdateJob } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { SpooledJob } from '#node/mail/pipeline/contracts/ports.ts';
import type { MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import type { PipelineResult } from '#node/mail/pipeline/contracts/result.ts';
import type { OutlineJob } from '#node/mail/protect/quarantine/quarantine-server.ts';
import type { PreviewJob } from '#node/mail/protect/quarantine/read-preview.ts';
import { createWorkerPool, type PoolOptions, type WorkerPool } from '#node/mail/workers/worker-pool.ts';
import type { Method, Request, Result } from '#node/platform/ipc/port.ts';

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
