/** Handles a request for one message, keeping the message open until the response is complete. */

import { Readable } from 'node:stream';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { requestPath, sendPage } from '#node/partners/page-kit/http.ts';
import type { OpenMessage } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import { copyChunks } from '#node/partners/webmail/mailbox/zip-stream.ts';
import { notFoundPage } from '#node/partners/webmail/pages/message-pages.ts';
import { removedPage } from '#node/partners/webmail/pages/recall-page.ts';
import { notInMailboxPage } from '#node/partners/webmail/pages/sign-in-pages.ts';
import type { Session } from './session.ts';

export interface MessageRoute {
  readonly Params: { readonly name: string; readonly number?: string };
  /** `pictures=1` loads remote images; `look=1` displays an attachment instead of downloading it. */
  readonly Querystring: { readonly pictures?: string; readonly look?: string };
}

/** Streams a response body. The message stays open until the stream ends or the browser disconnects. */
export type StreamBody = (bytes: Iterable<Uint8Array> | Readable) => Readable;

export async function withMessage(
  session: Session,
  request: FastifyRequest<MessageRoute>,
  reply: FastifyReply,
  respond: (message: OpenMessage, stream: StreamBody) => Promise<FastifyReply>,
): Promise<FastifyReply> {
  // Reject prefetches, since a page shown later from the cache would not be marked as read.
  if (request.headers['sec-purpose'] !== undefined) return reply.code(503).send();
  const message = await session.getMailbox().openMessage(request.params.name);
  if (!message) return sendRemoved(session, request, reply);
  let isStreamed = false;
  try {
    const { name, readAtMs } = message.row;
    // Mark it as read before showing anything, so that it can no longer be recalled.
    const isFirstRead = readAtMs === undefined && name.startsWith('m.') && isOpenedByReader(request);
    if (isFirstRead) {
      assertReadable(message);
      const isMarked = await session.parent.setFlag({ name, flag: 'read' });
      if (!isMarked) return sendRemoved(session, request, reply);
    }
    return await respond(message, (bytes) => {
      isStreamed = true;
      const out = bytes instanceof Readable ? bytes : Readable.from(copyChunks(bytes), { objectMode: false });
      return out.once('close', () => message.close());
    });
  } finally {
    if (!isStreamed) message.close();
  }
}

/** Throws for a damaged message, which must not count as read. */
function assertReadable(message: OpenMessage): void {
  for (const _chunk of message.octets.chunks()) {
    // Reading is the check.
  }
}

async function sendRemoved(
  session: Session,
  request: FastifyRequest<MessageRoute>,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const removal = await session.parent.getRemovalReason({ name: request.params.name });
  if (removal === null) return sendNotFound(session, request, reply);
  return sendPage(reply, 404, removedPage(session.buildPageContext(request, null), removal));
}

/** An image or frame embedded in some message must not mark messages as read. */
export const isOpenedByReader = ({ headers }: Pick<FastifyRequest, 'headers'>): boolean =>
  ['document', undefined].includes(headers['sec-fetch-dest'] as string | undefined);

export function sendNotFound(session: Session, request: FastifyRequest, reply: FastifyReply): FastifyReply {
  const pageContext = session.buildPageContext(request, null);
  const { address, isPdfMailbox } = session.config;
  const isLink = request.routeOptions.url === '/letters/:name' && !isPdfMailbox;
  const page = isLink
    ? notInMailboxPage(pageContext, { address, next: requestPath(request).slice(1) }, session.formToken)
    : notFoundPage(pageContext);
  return sendPage(reply, 404, page);
}
