/** The lists of letters, and all that a letter's own pages need. */

import type { FastifyInstance, FastifyRequest } from 'fastify';
import { sendPage } from '#node/partners/page-kit/http.ts';
import type { Box } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import { letterSearch } from '#node/partners/webmail/mailbox/search-letters.ts';
import { letterListPage } from '#node/partners/webmail/pages/letter-list-page.ts';
import { keepCatalogue } from './keep-catalogue.ts';
import { serveFiles } from './serve-files.ts';
import { serveLetter } from './serve-letter.ts';
import { servePdf } from './serve-pdf.ts';
import { serveRemoval } from './serve-removal.ts';
import type { Session } from './session.ts';
import { waitingNames } from './waiting-names.ts';

const PAGE_LETTERS = 50;
const ASKED_CHARS_MAX = 200;

interface Asked {
  readonly page?: string | string[];
  readonly q?: string | string[];
}

const one = (value: string | string[] | undefined): string =>
  (Array.isArray(value) ? value[0] : value)?.slice(0, ASKED_CHARS_MAX) ?? '';

export function serveLetters(app: FastifyInstance, session: Session): void {
  const serveBox = (box: Box): void => {
    app.get<{ Querystring: Asked }>(`/${box}`, async (request, reply) =>
      sendPage(reply, 200, await listPage(box, request, request.query)),
    );
  };

  async function listPage(box: Box, request: FastifyRequest, query: Asked): Promise<string> {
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
