/** The routes for downloading a message's attachments, and the message itself as a file or an encrypted PDF. */

import type { FastifyInstance } from 'fastify';
import { sanitizeAttachmentName } from '#domain/partners/pdf/attachment-name.ts';
import { validateChosenPassword } from '#domain/partners/pdf/password-form.ts';
import { standardTemplate } from '#domain/partners/pdf/standard-texts.ts';
import type { PdfTemplate } from '#domain/partners/pdf/template.ts';
import type { PageContext } from '#node/partners/page-kit/frame.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { choosePasswordPage, type PasswordForm } from '#node/partners/page-kit/password-form.ts';
import { fileHeaders } from '#node/partners/webmail/mailbox/file-headers.ts';
import {
  extractMessageParts,
  listMessageFiles,
  type ParsedMessage,
  parseMessage,
} from '#node/partners/webmail/mailbox/message-parts.ts';
import { zipStream } from '#node/partners/webmail/mailbox/zip-stream.ts';
import { webmailTexts } from '../mailbox/texts.ts';
import { type MessageRoute, sendNotFound, withMessage } from './message-request.ts';
import { type Session, sessionTimeZone } from './session.ts';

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
