/** Responds to the answer page: verifies its token, records the answer, and reports what has become of the message. */

import { setTimeout as sleep } from 'node:timers/promises';
import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import { type AnswerPorts, questionId, readAnswers, recordAnswer } from '#node/mail/questions/answers.ts';
import { openQuestionToken, type QuestionToken } from '#node/mail/questions/question-link.ts';
import {
  ANSWER_PAGE,
  type AnswerPageParams,
  type AnswerPageResult,
  type AnswerView,
  type CopyState,
} from '#node/partners/webmail/protocol/answer-page.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { SentMessages, SentRecipient } from '#node/storage/trace/sent-messages.ts';
import { findRecalledRecipients } from './sender-requests.ts';
import { defineHandler, type RequestHandler } from './serve-requests.ts';

/** An answer does not wait any longer for the trace. */
const TRACE_TIMEOUT_MS = 2500;
/** Long enough for a healthy gateway to act on an answer, so that the page shows the result. */
const RESULT_MS = 3000;
const POLL_MS = 250;

interface Ports extends AnswerPorts {
  readonly keys: Pick<KeysPort, 'openToken'>;
  readonly sentMessages: Pick<SentMessages, 'byId'>;
}

type Progress = Pick<AnswerView, 'copies' | 'cause'>;

export const answerPageHandler = (ports: Ports): RequestHandler =>
  defineHandler(ANSWER_PAGE, (params) => respond(ports, params));

/** Rejects if the answer cannot be recorded. */
async function respond(ports: Ports, { token, answer }: AnswerPageParams): Promise<AnswerPageResult> {
  const tokenData = await openQuestionToken(ports.keys, token);
  if (tokenData === null) return { kind: 'invalid' };
  const { spoolId, author, subject, expiresAtMs, question } = tokenData;
  const id = questionId(spoolId, question.topic, question.topic === 'list' ? '' : question.recipient);
  let progress = await loadProgress(ports, tokenData);
  const recorded = (await readAnswers(ports.ledger, spoolId)).get(id);
  let status: AnswerView['status'] = recorded ?? getUnansweredStatus(progress, ports.nowMs() >= expiresAtMs);
  if (answer && status === 'open') {
    status = await recordAnswer(ports, { spoolId, question: id, answer, author });
    progress = await waitForResult(ports, tokenData, progress);
  }
  return { kind: 'question', domain: getDomain(author), subject, expiresAtMs, question, status, ...progress };
}

const countUndecided = ({ copies: { asking = 0, processing = 0 } }: Progress): number => asking + processing;

/** Without a trace, the question counts as open. */
function getUnansweredStatus(progress: Progress, isExpired: boolean): AnswerView['status'] {
  const isKnown = Object.keys(progress.copies).length > 0;
  if (isKnown && countUndecided(progress) === 0) return 'closed';
  return isExpired ? 'expired' : 'open';
}

async function waitForResult(ports: Ports, tokenData: QuestionToken, before: Progress): Promise<Progress> {
  const deadlineMs = performance.now() + RESULT_MS;
  let progress = before;
  const isUnchanged = (): boolean => countUndecided(progress) >= Math.max(1, countUndecided(before));
  while (isUnchanged() && performance.now() < deadlineMs) {
    await sleep(POLL_MS);
    progress = await loadProgress(ports, tokenData);
  }
  return progress;
}

async function loadProgress(ports: Ports, { spoolId, question }: QuestionToken): Promise<Progress> {
  const message = await withTimeout(
    ports.sentMessages.byId(spoolId).catch(() => null),
    TRACE_TIMEOUT_MS,
  );
  const isInQuestion = ({ address }: SentRecipient): boolean =>
    question.topic === 'list' || addressKey(address) === addressKey(question.recipient);
  const recipients = message?.recipients.filter(isInQuestion) ?? [];
  // A copy that was recalled in the quarantine is traced as waiting, and then as deleted.
  const unsent = recipients.filter(({ status }) => status !== 'sent').map(({ address }) => address);
  const recalled = new Set(await findRecalledRecipients(ports, { spoolId, recipients: unsent }));
  const copies: Progress['copies'] = {};
  for (const recipient of recipients) {
    const state =
      recipient.isRecalled || recalled.has(recipient.address) ? 'recalled' : toCopyState(recipient);
    copies[state] = (copies[state] ?? 0) + 1;
  }
  const delivery = question.topic === 'address' ? recipients[0]?.delivery : undefined;
  return { copies, cause: delivery?.state === 'failed' ? delivery.cause : undefined };
}

function toCopyState({ status, delivery, waitCause, hasUnverifiedBounce }: SentRecipient): CopyState {
  if (status === 'not-sent' || delivery?.state === 'failed') return 'failed';
  if (status === 'sent')
    return delivery?.state === 'delivered' && !hasUnverifiedBounce ? 'delivered' : 'released';
  if (waitCause === undefined) return 'processing';
  return waitCause === 'sender' ? 'asking' : 'held';
}
