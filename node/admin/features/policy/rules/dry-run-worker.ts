/** The worker thread for one dry run. It parses untrusted input and can be terminated. */
import type { MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import {
  type DryRunRequest,
  type DryRunResult,
  dryRunMessage,
} from '#node/mail/pipeline/dry-run/dry-run-message.ts';
import {
  findPictures,
  type PictureRequest,
  type PictureResult,
} from '#node/mail/pipeline/dry-run/find-pictures.ts';
import { serveJobs } from '#node/mail/workers/worker-jobs.ts';

serveJobs<DryRunRequest | PictureRequest, DryRunResult | PictureResult, MainPort>(
  (callMain) => (request) =>
    'file' in request
      ? findPictures(request, (document) => callMain('readDocuments', document))
      : dryRunMessage(request, callMain),
);
