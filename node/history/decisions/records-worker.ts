/** The worker thread for one job on decision records. It exits after responding. */

import { workerData } from 'node:worker_threads';
import { serveJobs } from '#node/mail/workers/worker-jobs.ts';
import { callHandlers } from '#node/platform/ipc/port.ts';
import { type ReadLayout, type RecordJob, type RecordJobs, recordJobs } from './record-jobs.ts';

const call = callHandlers<RecordJobs>(recordJobs(workerData as ReadLayout));
serveJobs<RecordJob, unknown>(() => async (job) => call(job.method, job.params));
