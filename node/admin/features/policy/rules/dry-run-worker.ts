/** The thread of one dry run: it reads a mail of anybody, and can be ended. */
import { serveJobs } from '#node/mail/protect/workers/worker-jobs.ts';
import { dryRunMessage, type Trial } from './dry-run-message.ts';

serveJobs<Trial>((ask) => (trial) => dryRunMessage(trial, ask));
