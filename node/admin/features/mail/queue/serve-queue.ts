/** Answers what other gateways ask about the mails that wait here (queue-protocol.ts); a refusal is an answer, too. */
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { OwnWaiting } from './local-queue.ts';
import { fittingRows } from './quarantined-messages.ts';
import { type WaitingAnswer, type WaitingQuestion, waitingQuestionSchema } from './queue-protocol.ts';

const CANDIDATES_MAX = 50;

/** Rejects with the code `malformed` for what is no question. */
export async function answerWaiting(own: OwnWaiting, asked: unknown): Promise<WaitingAnswer> {
  const question = waitingQuestionSchema.safeParse(asked);
  if (!question.success) throw Object.assign(new Error('not understood'), { code: 'malformed' });
  try {
    return await answer(own, question.data);
  } catch (error) {
    if (error instanceof AdminRefusal) return { refused: error.code, message: error.message };
    throw error;
  }
}

async function answer(own: OwnWaiting, question: WaitingQuestion): Promise<WaitingAnswer> {
  switch (question.ask) {
    case 'held':
      return { held: fittingRows(own.held(), question.question) };
    case 'queued':
      return { queued: await own.queued(question.question) };
    case 'domain-act':
      return { done: true, messages: await own.obeyForDomain(question.request, question.by) };
    case 'candidates':
      return { candidates: own.candidates(question.where, question.typed).slice(0, CANDIDATES_MAX) };
    case 'outline':
      return { outline: await own.outline(question.holdId) };
    case 'act': {
      const request = { ...question.request, text: question.request.text ?? '' };
      return { done: true, outcome: await own.act(request, question.by) };
    }
  }
}
