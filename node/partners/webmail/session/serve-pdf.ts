/** A letter to take along as a PDF that only a password of the partner's own choice opens. */

import type { FastifyInstance } from 'fastify';
import { safeName } from '#domain/partners/pdf/attachment-name.ts';
import { problemOfChosen } from '#domain/partners/pdf/password-form.ts';
import { standardTemplate } from '#domain/partners/pdf/standard-texts.ts';
import type { PdfTemplate } from '#domain/partners/pdf/template.ts';
import type { Frame } from '#node/partners/page-kit/frame.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { chooseForm, type PasswordForm } from '#node/partners/page-kit/password-form.ts';
import { fileHeaders } from '#node/partners/webmail/mailbox/file-headers.ts';
import { readLetter } from '#node/partners/webmail/mailbox/read-letter.ts';
import { webmailTexts } from '../pages/texts.ts';
import { type Asked, noLetter, withLetter } from './letter-request.ts';
import type { Session } from './session.ts';

export function servePdf(app: FastifyInstance, session: Session): void {
  const { formToken, start } = session;
  const { charactersMin } = start.shared;

  function form(frame: Frame, problem: PasswordForm['problem']): string {
    const t = webmailTexts(frame.language);
    return chooseForm(
      frame,
      { title: t('mailbox.savePdf'), lead: t('mailbox.pdfLead'), button: t('mailbox.save') },
      { charactersMin, problem, formToken },
    );
  }

  function problemOf(password: string, again: string): PasswordForm['problem'] {
    if (password !== again) return 'differ';
    return problemOfChosen(password, { charactersMin, encryption: 'aes-256' }, []);
  }

  app.get<Asked>('/letters/:name/pdf', (request, reply) =>
    withLetter(session, request, reply, async () =>
      sendPage(reply, 200, form(session.frame(request, null), null)),
    ),
  );

  app.post<Asked>('/letters/:name/pdf', (request, reply) =>
    withLetter(session, request, reply, async ({ octets, header }, stream) => {
      const fields = request.body as URLSearchParams;
      const frame = session.frame(request, null);
      const { language, look } = frame;
      const password = fields.get('password') ?? '';
      const problem =
        fields.get('token') === formToken ? problemOf(password, fields.get('again') ?? '') : 'differ';
      if (problem !== null) return sendPage(reply, 422, form(frame, problem));
      const read = readLetter(octets);
      if (!read) return noLetter(session, request, reply);
      // Nine of ten sessions never need it, and it is larger than all else.
      const { makePdf } = await import('#node/formats/pdf/make-pdf.ts');
      const made = makePdf({
        ...{ octets: read.octets, entity: read.entity, language, password },
        template: templateOf(look, language),
        algorithm: 'aes-256',
        recipient: session.start.address,
        reply: null,
        attachOriginal: false,
        nowMs: Date.now(),
      });
      if ('refused' in made) return sendPage(reply, 422, form(frame, 'odd-character'));
      const name = safeName(
        `${header.subject || webmailTexts(language)('mailbox.noSubject')}.pdf`,
        'message.pdf',
      );
      return reply.headers(fileHeaders({ name, type: 'application/pdf' }, false)).send(stream(made.pieces));
    }),
  );
}

function templateOf({ organisation, logo }: Frame['look'], language: Frame['language']): PdfTemplate {
  const template = standardTemplate(organisation, language);
  const isPicture = logo !== null && /^image\/(?:png|jpeg)$/.test(logo.type);
  return isPicture ? { ...template, logo: Buffer.from(logo.base64, 'base64') } : template;
}
