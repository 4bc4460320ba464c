/** A letter's page, the HTML in its frames, and the page for printing. */

import type { FastifyInstance, FastifyReply } from 'fastify';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import { Html, html } from '#node/partners/page-kit/html.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { documentHeaders, documentOctets } from '#node/partners/webmail/mailbox/letter-document.ts';
import { letterFiles } from '#node/partners/webmail/mailbox/letter-files.ts';
import { letterParts } from '#node/partners/webmail/mailbox/letter-parts.ts';
import { readLetter } from '#node/partners/webmail/mailbox/read-letter.ts';
import { dayWords } from '#node/partners/webmail/pages/day-words.ts';
import { letterPage } from '#node/partners/webmail/pages/letter-pages.ts';
import { partsInOne, rowsHtml } from '#node/partners/webmail/pages/letter-parts-html.ts';
import { isNew } from '#node/partners/webmail/store/mailbox-rows.ts';
import { type Asked, isOpenedByReader, noLetter, withLetter } from './letter-request.ts';
import type { Session } from './session.ts';

/** Our own pages show foreign HTML in frames of this server; all else stays forbidden (node/platform/http/security-headers.ts). */
const PAGE_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "frame-src 'self'",
  "form-action 'self'",
  "base-uri 'none'",
  "frame-ancestors 'none'",
].join('; ');

const PRINTED = new Html(
  '<style>body{margin:1rem auto;max-width:50rem;padding:0 1rem}h1{font-size:1.4rem;line-height:1.3}</style>',
);

export function serveLetter(app: FastifyInstance, session: Session): void {
  const { parent, formToken } = session;

  app.get<Asked>('/letters/:name', (request, reply) =>
    withLetter(session, request, reply, async (letter) => {
      const { row, header, newer, older } = letter;
      const { name } = row;
      const frame = session.frame(request, `letters/${name}`);
      const showsInternet = request.query.pictures === '1';
      const read = readLetter(letter.octets);
      const text = read && (await letterParts(read, { language: frame.language, showsInternet }));
      const isAgain = isOpenedByReader(request) && name.startsWith('m.') && row.readAtMs !== undefined;
      if (isAgain && isNew(row)) await parent.call('setNew', { name, is: false });
      const page = letterPage(frame, {
        ...{ name, header, text, showsInternet, newer, older, formToken, ofPdf: session.start.ofPdf },
        files: read && text ? letterFiles(read, text, frame.language) : [],
        fileOf: (picture) => read?.content.attachments.findIndex(({ entity }) => entity === picture) ?? -1,
      });
      return sendPage(reply.header('content-security-policy', PAGE_POLICY), 200, page);
    }),
  );

  /** The HTML with this number. */
  app.get<Asked>('/letters/:name/text/:number', (request, reply) =>
    withLetter(session, request, reply, async (letter, stream) => {
      const { language } = session.frame(request, null);
      const showsInternet = request.query.pictures === '1';
      const read = readLetter(letter.octets);
      const { parts } = read ? await letterParts(read, { language, showsInternet }) : { parts: [] };
      const part = parts.filter(({ kind }) => kind === 'html')[Number(request.params.number)];
      if (!read || part?.kind !== 'html') return noLetter(session, request, reply);
      const { pieces, hasColours } = part.clean;
      const document = { title: '', language, pieces, canBeDark: !hasColours };
      return reply
        .headers(documentHeaders(showsInternet))
        .send(stream(documentOctets(read.octets, document)));
    }),
  );

  app.get<Asked>('/letters/:name/print', (request, reply) =>
    withLetter(session, request, reply, async (letter, stream): Promise<FastifyReply> => {
      const { language } = session.frame(request, null);
      const read = readLetter(letter.octets);
      if (!read) return noLetter(session, request, reply);
      const text = await letterParts(read, { language, showsInternet: false });
      const { from, to, cc, subject, atMs } = letter.header;
      const labels = PDF_LABELS[language];
      const names = letterFiles(read, text, language).map(({ name }) => name);
      const title = html`${subject || labels.noSubject}`;
      const heading = html`${PRINTED}<h1>${title}</h1>${rowsHtml([
        [labels.from, from],
        [labels.to, to],
        [labels.cc, cc],
        [labels.date, dayWords(language, atMs, 0)],
        [labels.attachments, names.join('\n')],
      ])}<hr>`;
      const pieces = [heading.text, ...partsInOne(text.parts, language)];
      const document = { title: title.text, language, pieces, canBeDark: false };
      return reply.headers(documentHeaders(false)).send(stream(documentOctets(read.octets, document)));
    }),
  );
}
