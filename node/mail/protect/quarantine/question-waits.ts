/** Determines when a message that waits for its sender's answer must be decided again. */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { QuestionWait } from '#domain/policy/questions.ts';
import { findRecalledRecipients } from '#node/mail/protect/partners/webmail/sender-requests.ts';
import { type AnswerPorts, expireQuestions, readAnswers } from '#node/mail/questions/answers.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { isUnavailable } from '#node/storage/ledger/execute.ts';
import type { QuarantineMetadata } from '#node/storage/spool/quarantine-folder.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** Catches a recall that has reached the read models in a snapshot. */
const RECALL_RECHECK_MS = 5 * MINUTE_MS;

interface Ports extends AnswerPorts {
  readonly models: Pick<ReadModels, 'recallRevision'>;
  readonly log: Log;
}

/** Returns why the message must be decided again, or null if it must keep waiting. */
export type QuestionCheck = (entry: QuarantineMetadata, wait: QuestionWait) => Promise<string | null>;

export function createQuestionCheck(ports: Ports): QuestionCheck {
  const isRecalled = createRecallCheck(ports);
  return async (entry, { ids, remindAtMs, expiresAtMs }) => {
    const { spoolId } = entry;
    try {
      if (ports.nowMs() >= expiresAtMs) {
        // Expiry is recorded as an answer, so that a late `send` cannot contradict a bounce.
        await expireQuestions(ports, spoolId, ids);
        return 'the sender has not answered';
      }
      const answers = await readAnswers(ports.ledger, spoolId);
      if (ids.some((id) => answers.has(id))) return 'the sender has answered';
      if (await isRecalled(entry)) return 'the sender has recalled it';
    } catch (error) {
      // The other quarantined messages must still be checked.
      if (!isUnavailable(error))
        ports.log.error({ spoolId, error: (error as Error).message }, "cannot check for a sender's answer");
      return null;
    }
    return remindAtMs !== undefined && ports.nowMs() >= remindAtMs ? 'the sender is due a reminder' : null;
  };
}

/** A check reads one stream for each recipient, so it is not repeated for every event. */
function createRecallCheck(ports: Ports): (entry: QuarantineMetadata) => Promise<boolean> {
  let checked = { epoch: '', holdIds: new Set<string>() };
  return async (entry) => {
    const epoch = `${ports.models.recallRevision} ${Math.floor(ports.nowMs() / RECALL_RECHECK_MS)}`;
    if (epoch !== checked.epoch) checked = { epoch, holdIds: new Set() };
    const { holdIds } = checked;
    if (holdIds.has(entry.holdId)) return false;
    if ((await findRecalledRecipients(ports, entry)).length > 0) return true;
    holdIds.add(entry.holdId);
    return false;
  };
}
