/** The folder routes, and the registration of all routes for single messages. */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { buildSentHeader, EMPTY_FORM } from '#node/partners/webmail/compose/compose-form.ts';
import { getComposer } from '#node/partners/webmail/compose/composer.ts';
import { newUploadId } from '#node/partners/webmail/compose/drafts.ts';
import type { Folder, ListedMessage } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import { createMessageFilter } from '#node/partners/webmail/mailbox/search.ts';
import { messageListPage } from '#node/partners/webmail/pages/message-list-page.ts';
import { deletePage } from '#node/partners/webmail/pages/message-pages.ts';
import { domainForHost } from '#node/partners/webmail/protocol/site-branding.ts';
import { type MessageRoute, sendNotFound } from './message-request.ts';
import { serveFiles, serveMessage, servePdf } from './serve-message.ts';
import { listUncollectedNames, readVerifiedForm, type Session, sessionTimeZone } from './session.ts';

async function saveIndex(session: Session): Promise<void> {
  const created = await session.mailbox().newIndex();
  if (!created) return;
  const upload = newUploadId();
  const header = buildSentHeader(EMPTY_FORM, '', created.content.length, 0); // A placeholder that is never read.
  const { signIn, publicKey } = session.keyring.sealing();
  await (await getComposer(session).files()).draft(upload, header, created.content, publicKey);
  await session.parent.keepDraft({ name: `c.${upload}`, base: 0, upload, signIn });
  await removeAll(session, created.replaced);
}

/** Called after deleting messages, so that no trace of them remains. */
async function dropIndex(session: Session): Promise<void> {
  const items = await session.parent.items({});
  const indexes = items.map(({ name }) => name).filter((name) => name.startsWith('c.'));
  await removeAll(session, indexes);
}

async function removeAll({ parent }: Session, names: readonly string[]): Promise<void> {
  for (const name of names) await parent.mark({ name, what: 'gone' });
}

const PAGE_SIZE = 50;
const QUERY_CHARS_MAX = 200;

interface ListQuery {
  readonly page?: string | string[];
  readonly q?: string | string[];
}

const firstValue = (value: string | string[] | undefined): string =>
  (Array.isArray(value) ? value[0] : value)?.slice(0, QUERY_CHARS_MAX) ?? '';

export function serveFolders(app: FastifyInstance, session: Session): void {
  async function listPage(folder: Folder, request: FastifyRequest, query: ListQuery): Promise<string> {
    const mailbox = session.mailbox();
    const rows = await mailbox.rows(folder);
    const searchText = firstValue(query.q).trim();
    const matches = createMessageFilter(searchText);
    const matching = matches && (await mailbox.withHeaders(rows)).filter(({ header }) => matches(header));
    // The index is only a cache, so a failure can be ignored.
    if (matching) saveIndex(session).catch(() => {});
    const count = matching?.length ?? rows.length;
    const pages = Math.max(1, Math.ceil(count / PAGE_SIZE));
    const page = Math.min(pages, Math.max(1, Number.parseInt(firstValue(query.page), 10) || 1));
    const from = (page - 1) * PAGE_SIZE;
    const to = page * PAGE_SIZE;
    const messages = matching?.slice(from, to) ?? (await mailbox.withHeaders(rows.slice(from, to)));
    const domain = domainForHost(session.start.shared, request.host) ?? messages[0]?.header.from;
    return messageListPage(session.pageContext(request, folder, domain), {
      folder,
      page,
      pages,
      isEmpty: rows.length === 0,
      messages,
      search: matching && { query: searchText, matchCount: count },
      waiting: folder === 'sent' ? await listUncollectedNames(session.parent) : [],
      locked: folder === 'inbox' ? await session.parent.locked({}) : [],
      formToken: session.formToken,
      nowMs: Date.now(),
      timeZone: sessionTimeZone(session),
    });
  }

  for (const folder of ['inbox', 'sent'] as const)
    app.get<{ Querystring: ListQuery }>(`/${folder}`, async (request, reply) =>
      sendPage(reply, 200, await listPage(folder, request, request.query)),
    );
  serveMessage(app, session);
  serveFiles(app, session);
  servePdf(app, session);
  serveRemoval(app, session);
}

/** Deleting messages after confirmation, and marking one as unread. */
function serveRemoval(app: FastifyInstance, session: Session): void {
  const { parent, formToken } = session;

  /** Names that are not in this mailbox are ignored. */
  async function findMessages(names: readonly string[]): Promise<readonly ListedMessage[]> {
    const mailbox = session.mailbox();
    const rows = [...(await mailbox.rows('inbox')), ...(await mailbox.rows('sent'))];
    return mailbox.withHeaders(rows.filter(({ name }) => names.includes(name)));
  }

  function confirmPage(
    request: FastifyRequest,
    reply: FastifyReply,
    messages: readonly ListedMessage[],
  ): FastifyReply {
    const selected = messages.map(({ row, header }) => ({ name: row.name, subject: header.subject }));
    const page = deletePage(session.pageContext(request, null), selected, formToken);
    return sendPage(reply, 200, page);
  }

  app.get<MessageRoute>('/letters/:name/delete', async (request, reply) => {
    const messages = await findMessages([request.params.name]);
    if (messages.length === 0) return sendNotFound(session, request, reply);
    return confirmPage(request, reply, messages);
  });

  app.post('/delete', async (request, reply) => {
    const fields = readVerifiedForm(request, session);
    if (!fields) return reply.code(403).send();
    const messages = await findMessages(fields.getAll('letter'));
    const isSent = messages[0]?.row.name.startsWith('s.') ?? false;
    if (messages.length > 0 && fields.get('sure') !== '1') return confirmPage(request, reply, messages);
    for (const { row } of messages) await parent.mark({ name: row.name, what: 'gone' });
    if (messages.length > 0) await dropIndex(session);
    return reply.redirect(isSent ? './sent' : './inbox', 303);
  });

  app.post<MessageRoute>('/letters/:name/unread', async (request, reply) => {
    if (!readVerifiedForm(request, session)) return reply.code(403).send();
    const [message] = await findMessages([request.params.name]);
    if (!message) return sendNotFound(session, request, reply);
    await parent.setNew({ name: message.row.name, is: true });
    return reply.redirect('../../inbox', 303);
  });
}
