/** Drafts: kept while somebody writes, listed, removed. */

import type { FastifyInstance } from 'fastify';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { readFields } from '#node/partners/page-kit/upload.ts';
import { draftsPage, otherAccountPage } from '#node/partners/webmail/pages/written-pages.ts';
import { placeIn } from '#node/partners/webmail/writing/drafts.ts';
import { type Writing, writingOf } from '#node/partners/webmail/writing/open-writing.ts';
import { readForm } from '#node/partners/webmail/writing/written-form.ts';
import { webmailTexts } from '../pages/texts.ts';
import { formOf, type Session } from './session.ts';
import { languageOf, type WritingPages } from './writing-pages.ts';

/** `app` hands over forms with files unread. */
export function serveDrafts(app: FastifyInstance, session: Session, pages: WritingPages): void {
  const writing = (): Writing => writingOf(session);

  /** The script asks for JSON; without one it is a button. */
  app.post('/draft', async (request, reply) => {
    const fields = await readFields(request.raw, request.headers);
    const form = readForm(fields);
    if (!form || fields.get('token') !== pages.formToken()) {
      const page = otherAccountPage(session.frame(request, null), fields.get('message') ?? '');
      return sendPage(reply, 422, page);
    }
    const draft = placeIn(fields);
    try {
      const { place, isApart } = await writing().drafts.keep(draft, form);
      if (request.headers.accept === 'application/json') return { ...place, isApart };
      const t = webmailTexts(languageOf(request));
      const done = isApart ? t('compose.draftConflict') : t('compose.draftSaved');
      const letter = await pages.about(request, form);
      const shown = await pages.show(request, reply, 200, { form, draft: place, about: letter, done });
      letter?.close();
      return shown;
    } catch {
      // A full disk, or a server that ends: the text is still there.
      const told = pages.problem(request, 'unavailableText');
      return pages.show(request, reply, 503, { form, draft, about: null, told });
    }
  });

  app.get('/drafts', async (request, reply) => {
    const list = await writing().drafts.list();
    return sendPage(reply, 200, draftsPage(session.frame(request, null), list, session.formToken));
  });

  app.post('/drafts', async (request, reply) => {
    const fields = formOf(request, session);
    if (fields) await writing().drafts.remove(fields.get('draft') ?? '');
    return reply.redirect('./drafts', 303);
  });
}
