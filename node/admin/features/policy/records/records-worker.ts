/** The worker thread for one job on decision records. It exits after responding. */
import { workerData } from 'node:worker_threads';
import { serveJobs } from '#node/mail/protect/workers/worker-jobs.ts';
import { type ReadLayout, type RecordJob, runRecordJob } from './record-jobs.ts';

const layout = workerData as ReadLayout;
serveJobs<RecordJob, unknown>(() => (job) => runRecordJob(job, layout));
