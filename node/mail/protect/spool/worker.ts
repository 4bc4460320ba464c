/**
 * A worker thread of `protect`. It runs several messages through the pipeline at a time, and parses key server
 * responses.
 *
 * An exception is a bug or an attack on a parser; it fails only that message. If the thread dies (memory, a hang), all
 * its messages fail and the dispatcher finds the culprit.
 */

import { workerData } from 'node:worker_threads';
import { loadExtensions } from '#node/formats/extensions/load-extensions.ts';
import { createRenderClient } from '#node/formats/render/client.ts';
import { importKeyUpdates } from '#node/mail/pipeline/classify/import-key-updates.ts';
import { createRuleSetCache } from '#node/mail/pipeline/classify/rule-set-cache.ts';
import type { PipelineSettings, RenderPdf } from '#node/mail/pipeline/contracts/ports.ts';
import type { MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import { createJobRouter } from '#node/mail/pipeline/jobs/route-job.ts';
import { decryptArchived } from '#node/mail/pipeline/later/archived-message.ts';
import { readOutline } from '#node/mail/protect/quarantine/read-outline.ts';
import { serveJobs } from '#node/mail/workers/worker-jobs.ts';
import { createKeysClient } from '#node/pki/keys/client.ts';
import type { Handlers } from '#node/platform/ipc/port.ts';
import { releaseMemoryWhenIdle } from '#node/platform/runtime/idle-memory.ts';
import { lazy } from '#node/platform/runtime/lazy.ts';
import type { ProtectJob, ProtectJobs } from './protect-pool.ts';
import { useSmallPools } from './small-pools.ts';

useSmallPools();
const settings = workerData as PipelineSettings;
await loadExtensions(settings.extensions ?? []);
const renderPdf: RenderPdf = lazy(async (): Promise<RenderPdf> => {
  if (settings.isRendererEnabled) {
    const { createMailPrinter } = await import('#node/formats/pdf/print-mail.ts');
    return createMailPrinter(createRenderClient(settings.layout));
  }
  const { makePdf } = await import('#node/formats/pdf/make-pdf.ts');
  return async (request) => makePdf(request);
});
releaseMemoryWhenIdle([]);

serveJobs<ProtectJob, unknown, MainPort>((callMain) => {
  const routeJob = createJobRouter(settings, callMain, renderPdf);
  const keys = createKeysClient(settings.layout);
  const requestFacts = createRuleSetCache(callMain);
  const jobs: Handlers<ProtectJobs> = {
    message: routeJob,
    keyUpdate: (job) => importKeyUpdates(job, Date.now(), callMain),
    outline: (job) => readOutline(job.outline, keys),
    async preview(job) {
      const { readPreview } = await import('#node/mail/protect/quarantine/read-preview.ts');
      return readPreview(job, requestFacts, { settings, callMain, keys });
    },
    archive: (job) => decryptArchived(job, requestFacts, { settings, callMain, keys }),
  };
  return async (job) => {
    if ('archived' in job) return jobs.archive(job);
    if ('preview' in job) return jobs.preview(job);
    if ('fingerprint' in job) return jobs.keyUpdate(job);
    return 'outline' in job ? jobs.outline(job) : jobs.message(job);
  };
});
