/** The thread of one dry run: it reads a mail of anybody, and can be ended. */
import { serveJobs } from '#node/mail/protect/workers/worker-jobs.ts';
import { type Trial, tryMail } from './dry-run-message.ts';

serveJobs<Trial>((ask) => (trial) => tryMail(trial, ask));
