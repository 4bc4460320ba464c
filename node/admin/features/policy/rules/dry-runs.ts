/** Runs each dry run in its own short-lived thread, so that a message that crashes the parser cannot affect the admin server. */

import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type PoolOptions, workerPool } from '#node/mail/protect/workers/worker-pool.ts';
import type { DryRunResult, Trial } from './dry-run-message.ts';
import type { CandidateRuleSet } from './dry-run-rule-sets.ts';
import type { DryRunFile, DryRunMail } from './policy-types.ts';

const MEMORY_MB = 256; // Enough for the facts of a 100 MB message; its bytes do not count.
const TIMEOUT_MS = 20_000; // Longer than any message takes; an operator is waiting.

export interface DryRuns {
  /** Rejects with `AdminRefusal` if the message cannot be tested. */
  run(
    mail: DryRunMail | DryRunFile,
    candidate: CandidateRuleSet,
  ): Promise<Exclude<DryRunResult, { kind: 'refused' }>>;
  stop(): Promise<void>;
}

/** `onLookup` supplies facts, and must not create or record anything. */
export function dryRuns(
  onLookup: PoolOptions<Trial>['answer'],
  hostname: string,
  nowMs: () => number,
): DryRuns {
  const pool = workerPool<Trial, DryRunResult>({
    entry: new URL('./dry-run-worker.ts', import.meta.url),
    workers: 0, // No idle workers.
    perWorkerMax: 1,
    memoryMb: MEMORY_MB,
    timeoutMs: TIMEOUT_MS,
    workerData: null,
    answer: onLookup,
  });
  return {
    async run(mail, candidate) {
      const result = await pool.run({ mail, tried: candidate, hostname, atMs: nowMs() }, 'alone');
      if (result.kind === 'later') throw new AdminRefusal('unavailable', result.reason);
      if (result.kind === 'crashed')
        throw new AdminRefusal(
          'malformed',
          `Processing would fail, and the message would be retried and then quarantined: ${result.reason}`,
        );
      if (result.report.kind === 'refused') throw new AdminRefusal('malformed', result.report.reason);
      return result.report;
    },
    stop: () => pool.stop(),
  };
}
