/** A request about one letter: it is open for as long as the answer takes. */

import { Readable } from 'node:stream';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { sendPage } from '#node/partners/page-kit/http.ts';
import type { OpenLetter } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import { copied } from '#node/partners/webmail/mailbox/zip-stream.ts';
import { noLetterPage } from '#node/partners/webmail/pages/message-pages.ts';
import type { Session } from './session.ts';

export interface Asked {
  readonly Params: { readonly name: string; readonly number?: string };
  readonly Querystring: { readonly pictures?: string; readonly look?: string };
}

/** The octets as they are taken; the letter stays open until the last one, or until the browser has gone. */
type Streamed = (octets: Iterable<Uint8Array> | Readable) => Readable;

export async function withLetter(
  session: Session,
  request: FastifyRequest<Asked>,
  reply: FastifyReply,
  answer: (letter: OpenLetter, stream: Streamed) => Promise<FastifyReply>,
): Promise<FastifyReply> {
  // A browser that fetches what might be wanted next: shown later, it would not count as read.
  if (request.headers['sec-purpose'] !== undefined) return reply.code(503).send();
  const letter = await session.mailbox().letter(request.params.name);
  if (!letter) return noLetter(session, request, reply);
  let isStreamed = false;
  try {
    const { name, readAtMs } = letter.row;
    // Before anything of it is shown: a letter that was read cannot be taken back.
    const isFirst = readAtMs === undefined && name.startsWith('m.') && isOpenedByReader(request);
    if (isFirst) for (const _ of letter.octets.chunks()); // One that is damaged was not read: it throws.
    if (isFirst && !(await session.parent.call<boolean>('mark', { name, what: 'read' })))
      return noLetter(session, request, reply);
    return await answer(letter, (octets) => {
      isStreamed = true;
      const out = octets instanceof Readable ? octets : Readable.from(copied(octets), { objectMode: false });
      return out.once('close', () => letter.close());
    });
  } finally {
    if (!isStreamed) letter.close();
  }
}

/** A picture or a frame of some mail must not mark letters as read. */
export const isOpenedByReader = ({ headers }: Pick<FastifyRequest, 'headers'>): boolean =>
  ['document', undefined].includes(headers['sec-fetch-dest'] as string | undefined);

export const noLetter = (session: Session, request: FastifyRequest, reply: FastifyReply): FastifyReply =>
  sendPage(reply, 404, noLetterPage(session.frame(request, null)));
