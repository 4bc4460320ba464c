/** The lists of letters, and all that a letter's own pages need. */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { LetterHeader } from '#domain/partners/webmail/message-header.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { writingOf } from '#node/partners/webmail/compose/composer.ts';
import { newUploadId } from '#node/partners/webmail/compose/drafts.ts';
import type { Box, ListedLetter } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import { letterSearch } from '#node/partners/webmail/mailbox/search.ts';
import { letterListPage } from '#node/partners/webmail/pages/message-list-page.ts';
import { deletePage } from '#node/partners/webmail/pages/message-pages.ts';
import { type Asked, noLetter } from './message-request.ts';
import { serveFiles, serveLetter, servePdf } from './serve-message.ts';
import type { Session } from './session.ts';
import { formOf, waitingNames } from './session.ts';

/** Leaves the headers of a large mailbox for the next session (mailbox/header-index.ts). */
const NO_LETTER: Omit<LetterHeader, 'atMs' | 'sizeBytes'> = {
  ...{ v: 1, from: '', to: '', cc: '', subject: '' },
  ...{ files: 0, writer: '', messageId: '' },
};

async function keepCatalogue(session: Session): Promise<void> {
  const made = await session.mailbox().newCatalogue();
  if (!made) return;
  const upload = newUploadId();
  const header = { ...NO_LETTER, atMs: Date.now(), sizeBytes: made.content.length };
  await (await writingOf(session).files()).draft(upload, header, made.content);
  await session.parent.call('keepDraft', { name: `c.${upload}`, base: 0, upload });
  await removeAll(session, made.replaced);
}

/** After letters were deleted: nothing of them is to stay. */
async function dropCatalogue(session: Session): Promise<void> {
  const items = await session.parent.call<readonly { readonly name: string }[]>('items', {});
  await removeAll(
    session,
    items.map(({ name }) => name).filter((name) => name.startsWith('c.')),
  );
}

async function removeAll({ parent }: Session, names: readonly string[]): Promise<void> {
  for (const name of names) await parent.call('mark', { name, what: 'gone' });
}

const PAGE_LETTERS = 50;
const ASKED_CHARS_MAX = 200;

interface ListQuery {
  readonly page?: string | string[];
  readonly q?: string | string[];
}

const one = (value: string | string[] | undefined): string =>
  (Array.isArray(value) ? value[0] : value)?.slice(0, ASKED_CHARS_MAX) ?? '';

export function serveLetters(app: FastifyInstance, session: Session): void {
  const serveBox = (box: Box): void => {
    app.get<{ Querystring: ListQuery }>(`/${box}`, async (request, reply) =>
      sendPage(reply, 200, await listPage(box, request, request.query)),
    );
  };

  async function listPage(box: Box, request: FastifyRequest, query: ListQuery): Promise<string> {
    const mailbox = session.mailbox();
    const rows = await mailbox.rows(box);
    const words = one(query.q).trim();
    const fits = letterSearch(words);
    const found = fits && (await mailbox.listed(rows)).filter(({ header }) => fits(header));
    // It only saves time: without it the next session reads the letters.
    if (found) keepCatalogue(session).catch(() => {});
    const count = found?.length ?? rows.length;
    const pages = Math.max(1, Math.ceil(count / PAGE_LETTERS));
    const page = Math.min(pages, Math.max(1, Number.parseInt(one(query.page), 10) || 1));
    const [from, to] = [(page - 1) * PAGE_LETTERS, page * PAGE_LETTERS];
    return letterListPage(session.frame(request, box), {
      ...{ box, page, pages, isEmpty: rows.length === 0 },
      letters: found?.slice(from, to) ?? (await mailbox.listed(rows.slice(from, to))),
      search: found && { words, found: count },
      waiting: box === 'sent' ? await waitingNames(session.parent) : [],
      formToken: session.formToken,
      nowMs: Date.now(),
    });
  }

  serveBox('inbox');
  serveBox('sent');
  serveLetter(app, session);
  serveFiles(app, session);
  servePdf(app, session);
  serveRemoval(app, session);
}

/** Deleting letters, after a question, and calling one new again. */
function serveRemoval(app: FastifyInstance, session: Session): void {
  const { parent, formToken } = session;

  /** Of this mailbox; others are as if they were not named. */
  async function named(names: readonly string[]): Promise<readonly ListedLetter[]> {
    const mailbox = session.mailbox();
    const rows = [...(await mailbox.rows('inbox')), ...(await mailbox.rows('sent'))];
    return mailbox.listed(rows.filter(({ name }) => names.includes(name)));
  }

  function question(
    request: FastifyRequest,
    reply: FastifyReply,
    letters: readonly ListedLetter[],
  ): FastifyReply {
    const asked = letters.map(({ row, header }) => ({ name: row.name, subject: header.subject }));
    const page = deletePage(session.frame(request, null), asked, formToken);
    return sendPage(reply, 200, page);
  }

  app.get<Asked>('/letters/:name/delete', async (request, reply) => {
    const letters = await named([request.params.name]);
    return letters.length === 0 ? noLetter(session, request, reply) : question(request, reply, letters);
  });

  app.post('/delete', async (request, reply) => {
    const fields = formOf(request, session);
    if (!fields) return reply.code(403).send();
    const letters = await named(fields.getAll('letter'));
    const isSent = letters[0]?.row.name.startsWith('s.') ?? false;
    if (letters.length > 0 && fields.get('sure') !== '1') return question(request, reply, letters);
    for (const { row } of letters) await parent.call('mark', { name: row.name, what: 'gone' });
    if (letters.length > 0) await dropCatalogue(session);
    return reply.redirect(isSent ? './sent' : './inbox', 303);
  });

  app.post<Asked>('/letters/:name/unread', async (request, reply) => {
    if (!formOf(request, session)) return reply.code(403).send();
    const [letter] = await named([request.params.name]);
    if (!letter) return noLetter(session, request, reply);
    await parent.call('setNew', { name: letter.row.name, is: true });
    return reply.redirect('../../inbox', 303);
  });
}
