/** The thread of one question about records of decisions: it opens them, and ends with the answer. */
import { workerData } from 'node:worker_threads';
import { serveJobs } from '#node/mail/protect/workers/worker-jobs.ts';
import { type ReadLayout, type RecordJob, runRecordJob } from './record-jobs.ts';

const layout = workerData as ReadLayout;
serveJobs<RecordJob>(() => (job) => runRecordJob(job, layout));
