/**
 * A worker thread of `protect`: runs mails through the line, a few at a time, and reads what key servers say in between.
 *
 * An exception inside one mail is a bug of ours or an attack on a parser: it ends that mail as crashed, and this thread
 * goes on. What ends the thread (memory, a hang) ends all its mails; the dispatcher sorts that out.
 */
import { workerData } from 'node:worker_threads';
import { loadExtensions } from '#node/formats/extensions/load-extensions.ts';
import { makePdf } from '#node/formats/pdf/make-pdf.ts';
import { mailPrinter } from '#node/formats/pdf/print-mail.ts';
import { renderClient } from '#node/formats/render/client.ts';
import { readNews } from '#node/mail/protect/pipeline/classify/find-keys.ts';
import type { NewsJob } from '#node/mail/protect/pipeline/contracts/discovered-keys.ts';
import { openLine } from '#node/mail/protect/pipeline/pipeline.ts';
import { keysClient } from '#node/pki/keys/client.ts';
import { releaseMemoryWhenIdle } from '#node/platform/runtime/idle-memory.ts';
import type { LineSettings, MakePdf, SpooledJob } from './pipeline/contracts/ports.ts';
import { lookAt } from './pipeline/parse/parse.ts';
import type { LookJob } from './quarantine/quarantine-server.ts';
import { useSmallPools } from './small-pools.ts';
import { serveJobs } from './workers/worker-jobs.ts';

useSmallPools();
const settings = workerData as LineSettings;
await loadExtensions(settings.extensions ?? []);
const pdf: MakePdf = settings.render
  ? mailPrinter(renderClient(settings.layout))
  : async (request) => makePdf(request);
releaseMemoryWhenIdle([]);

serveJobs<SpooledJob | NewsJob | LookJob>((ask) => {
  const line = openLine(settings, ask, pdf);
  const keys = keysClient(settings.layout);
  return (job) => {
    if ('newsOf' in job) return readNews(job, Date.now(), ask);
    return 'lookAt' in job ? lookAt(job.lookAt, keys) : line.run(job);
  };
});
