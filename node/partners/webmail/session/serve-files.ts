/** What a partner takes along from a letter: its files, or the letter itself. */

import type { FastifyInstance } from 'fastify';
import { safeName } from '#domain/partners/pdf/attachment-name.ts';
import { fileHeaders } from '#node/partners/webmail/mailbox/file-headers.ts';
import { letterFiles } from '#node/partners/webmail/mailbox/letter-files.ts';
import { letterParts } from '#node/partners/webmail/mailbox/letter-parts.ts';
import { readLetter } from '#node/partners/webmail/mailbox/read-letter.ts';
import { zipStream } from '#node/partners/webmail/mailbox/zip-stream.ts';
import { webmailTexts } from '../pages/texts.ts';
import { type Asked, noLetter, withLetter } from './letter-request.ts';
import type { Session } from './session.ts';

export function serveFiles(app: FastifyInstance, session: Session): void {
  app.get<Asked>('/letters/:name/files/:number', (request, reply) =>
    withLetter(session, request, reply, async (letter, stream) => {
      const { language } = session.frame(request, null);
      const read = readLetter(letter.octets);
      const files = read
        ? letterFiles(read, await letterParts(read, { language, showsInternet: false }), language)
        : [];
      const file = files[Number(request.params.number)];
      if (!file) return noLetter(session, request, reply);
      return reply.headers(fileHeaders(file, request.query.look === '1')).send(stream(file.content()));
    }),
  );

  app.get<Asked>('/letters/:name/files.zip', (request, reply) =>
    withLetter(session, request, reply, async (letter, stream) => {
      const { language } = session.frame(request, null);
      const read = readLetter(letter.octets);
      if (!read) return noLetter(session, request, reply);
      const text = await letterParts(read, { language, showsInternet: false });
      const name = `${webmailTexts(language)('mailbox.zipName')}.zip`;
      const files = letterFiles(read, text, language);
      return reply
        .headers(fileHeaders({ name, type: 'application/zip' }, false))
        .send(stream(zipStream(files, letter.header.atMs)));
    }),
  );

  app.get<Asked>('/letters/:name/message.eml', (request, reply) =>
    withLetter(session, request, reply, async ({ header, octets }, stream) => {
      const t = webmailTexts(session.frame(request, null).language);
      const name = safeName(`${header.subject || t('mailbox.noSubject')}.eml`, 'message.eml');
      return reply
        .headers(fileHeaders({ name, type: 'message/rfc822' }, false))
        .send(stream(octets.chunks()));
    }),
  );
}
