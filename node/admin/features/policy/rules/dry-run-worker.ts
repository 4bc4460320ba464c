/** The worker thread for one dry run. It parses untrusted input and can be terminated. */
import type { MainPort } from '#node/mail/protect/pipeline/contracts/requests.ts';
import { serveJobs } from '#node/mail/protect/workers/worker-jobs.ts';
import { type DryRunRequest, type DryRunResult, dryRunMessage } from './dry-run-message.ts';

serveJobs<DryRunRequest, DryRunResult, MainPort>((callMain) => (request) => dryRunMessage(request, callMain));
