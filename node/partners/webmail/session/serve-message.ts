/** The routes for one message: its page, its HTML frames, the print view and downloads. */

import type { FastifyInstance, FastifyReply } from 'fastify';
import { formatZonedTime } from '#domain/partners/notices/date-format.ts';
import { sanitizeAttachmentName } from '#domain/partners/pdf/attachment-name.ts';
import { validateChosenPassword } from '#domain/partners/pdf/password-form.ts';
import { PDF_LABELS, standardTemplate } from '#domain/partners/pdf/standard-texts.ts';
import type { PdfTemplate } from '#domain/partners/pdf/template.ts';
import type { PageContext } from '#node/partners/page-kit/frame.ts';
import { Html, html } from '#node/partners/page-kit/html.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { choosePasswordPage, type PasswordForm } from '#node/partners/page-kit/password-form.ts';
import { coRecipients } from '#node/partners/webmail/compose/contacts.ts';
import { fileHeaders } from '#node/partners/webmail/mailbox/file-headers.ts';
import { documentHeaders, encodeDocument } from '#node/partners/webmail/mailbox/message-document.ts';
import {
  extractMessageParts,
  findEmbeddedFiles,
  listMessageFiles,
  type ParsedMessage,
  parseMessage,
  replyToAddresses,
} from '#node/partners/webmail/mailbox/message-parts.ts';
import { zipStream } from '#node/partners/webmail/mailbox/zip-stream.ts';
import { renderPartsForPrinting, rowsHtml } from '#node/partners/webmail/pages/message-body.ts';
import { messagePage } from '#node/partners/webmail/pages/message-pages.ts';
import { isShownAsUnread } from '#node/partners/webmail/store/mailbox-rows.ts';
import { webmailTexts } from '../mailbox/texts.ts';
import { isOpenedByReader, type MessageRoute, sendNotFound, withMessage } from './message-request.ts';
import { type Session, sessionTimeZone } from './session.ts';

/** Allows same-origin frames for the message's HTML. Everything else stays forbidden (node/platform/http/security-headers.ts). */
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

const PRINT_STYLE = new Html(
  '<style>body{margin:1rem auto;max-width:50rem;padding:0 1rem}h1{font-size:1.4rem;line-height:1.3}</style>',
);

export function serveMessage(app: FastifyInstance, session: Session): void {
  const { parent, formToken } = session;

  app.get<MessageRoute>('/letters/:name', (request, reply) =>
    withMessage(session, request, reply, async (message) => {
      const { row, header, newer, older } = message;
      const { name } = row;
      const pageContext = session.buildPageContext(request, `letters/${name}`, header.from);
      const showsRemoteImages = request.query.pictures === '1';
      const parsed = parseMessage(message.octets);
      const text =
        parsed &&
        (await extractMessageParts(parsed, {
          language: pageContext.language,
          timeZone: sessionTimeZone(session),
          showsRemoteImages,
        }));
      const isReread = isOpenedByReader(request) && name.startsWith('m.') && row.readAtMs !== undefined;
      if (isReread && isShownAsUnread(row)) await parent.setUnread({ name, isUnread: false });
      const page = messagePage(pageContext, {
        name,
        header,
        text,
        showsRemoteImages,
        newer,
        older,
        formToken,
        isPdfCopy: session.config.isPdfMailbox,
        files: parsed && text ? listMessageFiles(parsed, text, pageContext.language) : [],
        embeddedIndexes: parsed && text ? findEmbeddedFiles(parsed, text) : new Set(),
        replyTo: parsed ? replyToAddresses(parsed) : [],
        hasCoRecipients: coRecipients(header, session.config.address).length > 0,
        expiresAtMs: row.expiresAtMs,
        fileIndex: (picture) =>
          parsed?.content.attachments.findIndex(({ entity }) => entity === picture) ?? -1,
      });
      return sendPage(reply.header('content-security-policy', PAGE_POLICY), 200, page);
    }),
  );

  /** The message's nth HTML part. */
  app.get<MessageRoute>('/letters/:name/text/:number', (request, reply) =>
    withMessage(session, request, reply, async (message, stream) => {
      const { language } = session.buildPageContext(request, null);
      const showsRemoteImages = request.query.pictures === '1';
      const parsed = parseMessage(message.octets);
      const { parts } = parsed
        ? await extractMessageParts(parsed, { language, showsRemoteImages })
        : { parts: [] };
      const part = parts.filter(({ kind }) => kind === 'html')[Number(request.params.number)];
      if (!parsed || part?.kind !== 'html') return sendNotFound(session, request, reply);
      const { pieces, hasColours } = part.sanitised;
      const document = { title: '', language, pieces, supportsDarkMode: !hasColours };
      return reply
        .headers(documentHeaders({ showsRemoteImages }))
        .send(stream(encodeDocument(parsed.octets, document)));
    }),
  );

  app.get<MessageRoute>('/letters/:name/print', (request, reply) =>
    withMessage(session, request, reply, async (message, stream): Promise<FastifyReply> => {
      const { language } = session.buildPageContext(request, null);
      const parsed = parseMessage(message.octets);
      if (!parsed) return sendNotFound(session, request, reply);
      const timeZone = sessionTimeZone(session);
      const text = await extractMessageParts(parsed, { language, timeZone, showsRemoteImages: false });
      const { from, to, cc, subject, atMs } = message.header;
      const labels = PDF_LABELS[language];
      const names = listMessageFiles(parsed, text, language).map(({ name }) => name);
      const title = html`${subject || labels.noSubject}`;
      const heading = html`${PRINT_STYLE}<h1>${title}</h1>${rowsHtml([
        [labels.from, from],
        [labels.to, to],
        [labels.cc, cc],
        [labels.date, formatZonedTime(atMs, language, timeZone)],
        [labels.attachments, names.join('\n')],
      ])}<hr>`;
      const pieces = [heading.text, ...renderPartsForPrinting(text.parts, language)];
      const document = { title: title.text, language, pieces, supportsDarkMode: false };
      return reply.headers(documentHeaders()).send(stream(encodeDocument(parsed.octets, document)));
    }),
  );
}

const listFiles = async (parsed: ParsedMessage, language: PageContext['language']) =>
  listMessageFiles(
    parsed,
    await extractMessageParts(parsed, { language, showsRemoteImages: false }),
    language,
  );

/** Downloads of the attachments and of the message itself. */
export function serveFiles(app: FastifyInstance, session: Session): void {
  app.get<MessageRoute>('/letters/:name/files/:number', (request, reply) =>
    withMessage(session, request, reply, async (message, stream) => {
      const { language } = session.buildPageContext(request, null);
      const parsed = parseMessage(message.octets);
      const file = parsed && (await listFiles(parsed, language))[Number(request.params.number)];
      if (!file) return sendNotFound(session, request, reply);
      return reply
        .headers(fileHeaders(file, { wantsInline: request.query.look === '1' }))
        .send(stream(file.content()));
    }),
  );

  app.get<MessageRoute>('/letters/:name/files.zip', (request, reply) =>
    withMessage(session, request, reply, async (message, stream) => {
      const { language } = session.buildPageContext(request, null);
      const parsed = parseMessage(message.octets);
      if (!parsed) return sendNotFound(session, request, reply);
      const name = `${webmailTexts(language)('mailbox.zipName')}.zip`;
      const files = await listFiles(parsed, language);
      return reply
        .headers(fileHeaders({ name, type: 'application/zip' }))
        .send(stream(zipStream(files, message.header.atMs)));
    }),
  );

  app.get<MessageRoute>('/letters/:name/message.eml', (request, reply) =>
    withMessage(session, request, reply, async ({ header, octets }, stream) => {
      const t = webmailTexts(session.buildPageContext(request, null).language);
      const name = sanitizeAttachmentName(`${header.subject || t('mailbox.noSubject')}.eml`, 'message.eml');
      return reply.headers(fileHeaders({ name, type: 'message/rfc822' })).send(stream(octets.chunks()));
    }),
  );
}

/** Downloads a message as a PDF, encrypted with a password that the partner chooses. */
export function servePdf(app: FastifyInstance, session: Session): void {
  const { formToken, config } = session;
  const { charactersMin } = config.shared;

  function renderForm(pageContext: PageContext, problem: PasswordForm['problem']): string {
    const t = webmailTexts(pageContext.language);
    const labels = { title: t('mailbox.savePdf'), lead: t('mailbox.pdfLead'), button: t('mailbox.save') };
    return choosePasswordPage(pageContext, labels, { charactersMin, problem, formToken });
  }

  function checkPassword(password: string, confirmation: string): PasswordForm['problem'] {
    if (password !== confirmation) return 'differ';
    return validateChosenPassword(password, { charactersMin, encryption: 'aes-256' }, []);
  }

  app.get<MessageRoute>('/letters/:name/pdf', (request, reply) =>
    withMessage(session, request, reply, async () =>
      sendPage(reply, 200, renderForm(session.buildPageContext(request, null), null)),
    ),
  );

  app.post<MessageRoute>('/letters/:name/pdf', (request, reply) =>
    withMessage(session, request, reply, async ({ octets, header }, stream) => {
      const fields = request.body as URLSearchParams;
      const pageContext = session.buildPageContext(request, null);
      const { language, branding } = pageContext;
      const password = fields.get('password') ?? '';
      const problem =
        fields.get('token') === formToken ? checkPassword(password, fields.get('again') ?? '') : 'differ';
      if (problem !== null) return sendPage(reply, 422, renderForm(pageContext, problem));
      const parsed = parseMessage(octets);
      if (!parsed) return sendNotFound(session, request, reply);
      // Loaded on demand, since it is the largest module and few sessions need it.
      const { makePdf } = await import('#node/formats/pdf/make-pdf.ts');
      const pdf = makePdf({
        octets: parsed.octets,
        entity: parsed.entity,
        language,
        password,
        timeZone: sessionTimeZone(session),
        template: toPdfTemplate(branding, language),
        algorithm: 'aes-256',
        recipient: session.config.address,
        reply: null,
        attachOriginal: false,
        nowMs: Date.now(),
      });
      if ('refused' in pdf) return sendPage(reply, 422, renderForm(pageContext, 'odd-character'));
      const subject = header.subject || webmailTexts(language)('mailbox.noSubject');
      const name = sanitizeAttachmentName(`${subject}.pdf`, 'message.pdf');
      return reply.headers(fileHeaders({ name, type: 'application/pdf' })).send(stream(pdf.chunks));
    }),
  );
}

function toPdfTemplate(
  { organisation, logo }: PageContext['branding'],
  language: PageContext['language'],
): PdfTemplate {
  const template = standardTemplate(organisation, language);
  const isPicture = logo !== null && /^image\/(?:png|jpeg)$/.test(logo.type);
  return isPicture ? { ...template, logo: Buffer.from(logo.base64, 'base64') } : template;
}
