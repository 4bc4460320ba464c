/** The link to the page on which a sender answers one question. Its token holds all that the page needs to ask it. */

import { z } from 'zod';
import type { SenderQuestion } from '#domain/policy/questions.ts';
import { senderQuestionSchema } from '#node/partners/webmail/protocol/answer-page.ts';
import { createPageLink, openPageToken, shortenSubject } from '#node/partners/webmail-accounts/page-token.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';

export interface QuestionToken {
  readonly spoolId: string;
  readonly author: string;
  /** Empty if a rule hides it. */
  readonly subject: string;
  readonly expiresAtMs: number;
  readonly question: SenderQuestion;
}

const contentSchema = z.tuple([z.string(), z.string(), z.string(), z.number(), senderQuestionSchema]);

export function createQuestionLink(
  keys: Pick<KeysPort, 'sealToken'>,
  input: QuestionToken & { readonly webmailUrl: string },
): Promise<string> {
  const { webmailUrl, spoolId, author, subject, expiresAtMs } = input;
  const question = senderQuestionSchema.parse(input.question); // Drops any other fields.
  const content = [spoolId, author, shortenSubject(subject), expiresAtMs, question];
  return createPageLink(keys, webmailUrl, 'confirm', content);
}

/** Returns null unless this cluster made the token for a question. Does not check the expiry. */
export async function openQuestionToken(
  keys: Pick<KeysPort, 'openToken'>,
  token: string,
): Promise<QuestionToken | null> {
  const content = await openPageToken(keys, 'confirm', token, contentSchema);
  if (content === null) return null;
  const [spoolId, author, subject, expiresAtMs, question] = content;
  return { spoolId, author, subject, expiresAtMs, question };
}
