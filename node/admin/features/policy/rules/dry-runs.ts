/** Runs each dry run in its own short-lived thread, so that a message that crashes the parser cannot affect the admin server. */

import { formatReason } from '#domain/policy/reasons.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { lazyDocumentProcesses } from '#node/formats/inspection/lazy-processes.ts';
import { MESSAGE_MS_MAX } from '#node/formats/inspection/limits.ts';
import type { CallMain, MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import type { DryRunFile, DryRunMail } from '#node/mail/pipeline/dry-run/described-mail.ts';
import type {
  CandidateRuleSet,
  DryRunRequest,
  DryRunResult,
} from '#node/mail/pipeline/dry-run/dry-run-message.ts';
import type { PictureRequest, PictureResult } from '#node/mail/pipeline/dry-run/find-pictures.ts';
import type { FoundPicture } from '#node/mail/pipeline/dry-run/results.ts';
import { createWorkerPool } from '#node/mail/workers/worker-pool.ts';
import { withOverrides } from '#node/platform/ipc/port.ts';

const MEMORY_MB = 256; // Enough for the facts of a 100 MB message; its bytes do not count.
const TIMEOUT_MS = 20_000 + MESSAGE_MS_MAX; // Longer than any message and its documents take; an operator is waiting.

export type DryRuns = ReturnType<typeof createDryRunner>;

/** `onLookup` supplies facts, and must not create or record anything. */
export function createDryRunner(
  onLookup: CallMain,
  hostname: string,
  nowMs: () => number,
  ocr: string | false,
) {
  const documents = lazyDocumentProcesses(ocr);
  const pool = createWorkerPool<DryRunRequest | PictureRequest, DryRunResult | PictureResult, MainPort>({
    entry: new URL('./dry-run-worker.ts', import.meta.url),
    workers: 0, // No idle workers.
    perWorkerMax: 1,
    memoryMb: MEMORY_MB,
    timeoutMs: TIMEOUT_MS,
    workerData: null,
    onRequest: withOverrides(onLookup, { readDocuments: (request) => documents.read(request) }),
  });
  /** Rejects with `AdminRefusal` if the file or message cannot be processed. */
  async function runJob<Result extends DryRunResult | PictureResult>(
    request: DryRunRequest | PictureRequest,
  ) {
    const result = await pool.run(request, 'dedicated');
    if (result.kind === 'deferred') throw new AdminRefusal('unavailable', quotedText(result.reason));
    if (result.kind === 'crashed')
      throw new AdminRefusal('malformed', 'policy.processingFails', { detail: result.reason });
    if (result.report.kind === 'refused') {
      const messageCode = result.report.reason;
      throw new AdminRefusal('malformed', { message: formatReason(messageCode), messageCode });
    }
    return result.report as Exclude<Result, { kind: 'refused' }>;
  }
  return {
    run: (mail: DryRunMail | DryRunFile, candidate: CandidateRuleSet) =>
      runJob<DryRunResult>({ mail, candidate, hostname, atMs: nowMs() }),
    findPictures: async (file: Uint8Array): Promise<readonly FoundPicture[]> =>
      (await runJob<PictureResult>({ file })).pictures,
    async stop(): Promise<void> {
      await Promise.all([pool.stop(), documents.stop()]);
    },
  };
}
