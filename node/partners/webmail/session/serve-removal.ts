/** Deleting letters, after a question, and calling one new again. */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { sendPage } from '#node/partners/page-kit/http.ts';
import type { ListedLetter } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import { deletePage } from '#node/partners/webmail/pages/letter-pages.ts';
import { dropCatalogue } from './keep-catalogue.ts';
import { type Asked, noLetter } from './letter-request.ts';
import type { Session } from './session.ts';
import { formOf } from './session.ts';

export function serveRemoval(app: FastifyInstance, session: Session): void {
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
