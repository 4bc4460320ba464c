/** The worker thread for one dry run. It parses untrusted input and can be terminated. */
import { serveJobs } from '#node/mail/protect/workers/worker-jobs.ts';
import { type DryRunRequest, dryRunMessage } from './dry-run-message.ts';

serveJobs<DryRunRequest>((ask) => (trial) => dryRunMessage(trial, ask));
