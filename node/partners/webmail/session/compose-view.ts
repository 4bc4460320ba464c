/**
 * The page on which a partner writes, for all who show it: what it offers, and the token of its form, which is the same in each session of
 * a mailbox. Whoever was signed out while writing signs in again in another window, and sends what is still in this one.
 */

import { createHmac } from 'node:crypto';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import type { LetterHeader } from '#domain/partners/webmail/message-header.ts';
import { type FormProblem, problemText, type ReplyLimits } from '#node/partners/page-kit/compose-form.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import type { WrittenForm } from '#node/partners/webmail/compose/compose-form.ts';
import { knownPeople, type Person } from '#node/partners/webmail/compose/contacts.ts';
import { type DraftPlace, newUploadId } from '#node/partners/webmail/compose/drafts.ts';
import { type AboutLetter, aboutLetter } from '#node/partners/webmail/compose/original-message.ts';
import type { OpenMailbox } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import { writePage } from '#node/partners/webmail/pages/compose-pages.ts';
import { LANGUAGE_FIELD, type Session } from './session.ts';

const MESSAGE_BYTES_MAX = 256 * 1024; // A hundred pages.
/** Who wrote longer ago is offered in the answer to that letter only. */
const LETTERS_MAX = 500;

interface Shown {
  readonly form: WrittenForm;
  readonly draft: DraftPlace;
  readonly about: AboutLetter | null;
  readonly told?: string | null;
  readonly done?: string;
  readonly submission?: string;
}

export interface WritingPages {
  readonly limits: ReplyLimits;
  formToken(): string;
  people(): Promise<readonly Person[]>;
  /** The letter that is answered or passed on, to be closed by the caller; null: none, or it is gone. */
  about(request: FastifyRequest, form: Pick<WrittenForm, 'kind' | 'about'>): Promise<AboutLetter | null>;
  problem(request: FastifyRequest, problem: FormProblem): string;
  show(request: FastifyRequest, reply: FastifyReply, status: number, shown: Shown): Promise<FastifyReply>;
}

export const languageOf = (request: FastifyRequest): Language => request.headers[LANGUAGE_FIELD] as Language;

export function writingPages(session: Session): WritingPages {
  const { shared } = session.start;
  const limits = {
    filesMax: shared.filesMax,
    bytesMax: shared.attachmentsBytesMax,
    messageBytesMax: MESSAGE_BYTES_MAX,
  };
  const secret = (purpose: string): string =>
    createHmac('sha256', session.privateKey()).update(purpose).digest('base64url').slice(0, 22);
  const people = async () => knownPeople(await latestHeaders(session.mailbox()), shared.domains);
  return {
    limits,
    people,
    formToken: () => secret('form'),
    about: async (request, { kind, about }) =>
      about === '' ? null : aboutLetter(session.mailbox(), about, kind, languageOf(request)),
    problem: (request, problem) => problemText(languageOf(request), problem, limits),
    async show(
      request,
      reply,
      status,
      { form, draft, about, told = null, done = null, submission = newUploadId() },
    ) {
      const page = writePage(session.frame(request, null), {
        ...{ form, draft, about, told, done, submission, limits, people: await people() },
        ...{ formToken: secret('form'), owner: secret('owner'), sessionToken: session.formToken },
      });
      return sendPage(reply, status, page);
    },
  };
}

async function latestHeaders(mailbox: OpenMailbox): Promise<LetterHeader[]> {
  const rows = await mailbox.rows('inbox');
  return (await mailbox.listed(rows.slice(0, LETTERS_MAX))).map(({ header }) => header);
}
