/**
 * A worker thread of `protect`. It runs several messages through the pipeline at a time, and parses key server
 * responses.
 *
 * An exception is a bug or an attack on a parser; it fails only that message. If the thread dies (memory, a hang), all
 * its messages fail and the dispatcher finds the culprit.
 */

import { workerData } from 'node:worker_threads';
import { loadExtensions } from '#node/formats/extensions/load-extensions.ts';
import { makePdf } from '#node/formats/pdf/make-pdf.ts';
import { mailPrinter } from '#node/formats/pdf/print-mail.ts';
import { renderClient } from '#node/formats/render/client.ts';
import { importKeyUpdates } from '#node/mail/protect/pipeline/classify/find-keys.ts';
import type { KeyUpdateJob } from '#node/mail/protect/pipeline/contracts/discovered-keys.ts';
import type { MainPort } from '#node/mail/protect/pipeline/contracts/requests.ts';
import { createPipeline } from '#node/mail/protect/pipeline/pipeline.ts';
import { keysClient } from '#node/pki/keys/client.ts';
import { releaseMemoryWhenIdle } from '#node/platform/runtime/idle-memory.ts';
import { ruleSetCache } from './pipeline/classify/rule-set-cache.ts';
import type { MakePdf, PipelineSettings, SpooledJob } from './pipeline/contracts/ports.ts';
import { type ArchiveJob, decryptArchived } from './pipeline/later/archived-message.ts';
import { readOutline } from './pipeline/parse/parse.ts';
import type { OutlineJob } from './quarantine/quarantine-server.ts';
import type { PreviewJob } from './quarantine/read-preview.ts';
import { useSmallPools } from './small-pools.ts';
import { serveJobs } from './workers/worker-jobs.ts';

useSmallPools();
const settings = workerData as PipelineSettings;
await loadExtensions(settings.extensions ?? []);
const pdf: MakePdf = settings.render
  ? mailPrinter(renderClient(settings.layout))
  : async (request) => makePdf(request);
releaseMemoryWhenIdle([]);

serveJobs<SpooledJob | KeyUpdateJob | OutlineJob | PreviewJob | ArchiveJob, unknown, MainPort>((callMain) => {
  const runPipeline = createPipeline(settings, callMain, pdf);
  const keys = keysClient(settings.layout);
  const archiveFacts = ruleSetCache(callMain);
  return (job) => {
    if ('archived' in job) return decryptArchived(job, archiveFacts, { settings, callMain, keys });
    if ('preview' in job)
      return import('./quarantine/read-preview.ts').then(({ readPreview }) =>
        readPreview(job, archiveFacts, { settings, callMain, keys }),
      );
    if ('newsOf' in job) return importKeyUpdates(job, Date.now(), callMain);
    return 'lookAt' in job ? readOutline(job.lookAt, keys) : runPipeline(job);
  };
});
