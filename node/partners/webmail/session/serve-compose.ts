/**
 * The compose routes: new messages, replies and forwards. Uploads are sealed here as they arrive, and the webmail server
 * collects the sealed files (compose/submissions.ts). The original is the message being replied to or forwarded.
 */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { addressKey } from '#domain/formats/address/address.ts';
import { formatDisplayedAddress } from '#domain/formats/address/displayed-addresses.ts';
import type { LimitReached } from '#domain/partners/contact/sending-limits.ts';
import type { FormProblem } from '#node/partners/page-kit/compose-form.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { readFields, receiveUpload } from '#node/partners/page-kit/upload.ts';
import {
  buildSentHeader,
  type ComposeForm,
  createInitialForm,
  EMPTY_FORM,
  readForm,
} from '#node/partners/webmail/compose/compose-form.ts';
import { getComposer } from '#node/partners/webmail/compose/composer.ts';
import { internalCoRecipients, isInDomains } from '#node/partners/webmail/compose/contacts.ts';
import { NO_DRAFT, newUploadId, readDraftRef } from '#node/partners/webmail/compose/drafts.ts';
import type { OriginalMessage } from '#node/partners/webmail/compose/original-message.ts';
import { draftsPage, otherAccountPage, sentPage } from '#node/partners/webmail/pages/compose-pages.ts';
import { deriveId } from '#node/storage/spool/spool-id.ts';
import { webmailTexts } from '../mailbox/texts.ts';
import { type ComposeView, createComposeView, requestLanguage } from './compose-view.ts';
import { sendNotFound } from './message-request.ts';
import { listUncollectedNames, readVerifiedForm, type Session } from './session.ts';

const UPLOADS_MAX = 10; // Concurrent uploads per session, each using a few MB of memory.

export function serveCompose(root: FastifyInstance, session: Session): void {
  const composeView = createComposeView(session);
  const receiver = new FormReceiver(session, composeView);
  root.register(async (app) => {
    app.addContentTypeParser('multipart/form-data', (_request, _body, done) => done(null));
    serveForm(app, session, composeView);
    app.post('/write', (request, reply) => receiver.receive(request, reply));
    serveConfirmation(app, session);
    serveDrafts(app, session, composeView);
  });
}

/** The address is known only after signing in. */
const getPartner = ({ config }: Session) => ({ address: config.address, domains: config.shared.domains });

function serveForm(app: FastifyInstance, session: Session, composeView: ComposeView): void {
  // The links on a message's page.
  app.get<{ Params: { name: string }; Querystring: { all?: string } }>(
    '/letters/:name/answer',
    async ({ params, query }, reply) =>
      reply.redirect(`../../write?kind=${query.all ? 'all' : 'answer'}&about=${params.name}`, 303),
  );
  app.get<{ Params: { name: string } }>('/letters/:name/forward', async ({ params }, reply) =>
    reply.redirect(`../../write?kind=forward&about=${params.name}`, 303),
  );

  app.get('/write', async (request, reply) => {
    const query = new URL(request.url, 'http://webmail').searchParams;
    const draft = query.get('draft');
    const savedDraft = draft === null ? null : await getComposer(session).drafts.read(draft);
    if (draft !== null && !savedDraft) return reply.redirect('./drafts', 303); // The draft was sent or deleted.
    const form = savedDraft?.form ?? readForm(query) ?? EMPTY_FORM;
    const original = await composeView.openOriginal(request, form);
    try {
      const needsNoOriginal = savedDraft !== null || form.kind === 'new';
      if (!original && !needsNoOriginal) return sendNotFound(session, request, reply);
      const initialValues =
        original && !savedDraft && form.kind !== 'new'
          ? createInitialForm(form.kind, form.about, original.header, getPartner(session), original.replyTo)
          : form;
      const state = { form: initialValues, draft: savedDraft?.ref ?? NO_DRAFT, original };
      return await composeView.show(request, reply, 200, state);
    } finally {
      original?.close();
    }
  });
}

/** Receives the posted compose form, and submits its message. */
class FormReceiver {
  readonly #session: Session;
  readonly #view: ComposeView;
  #activeUploads = 0;

  constructor(session: Session, view: ComposeView) {
    this.#session = session;
    this.#view = view;
  }

  async receive(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const sizeBytes = Number(request.headers['content-length'] ?? 0);
    const canAccept = this.#activeUploads < UPLOADS_MAX && (await this.#isReady(sizeBytes));
    if (!canAccept) return this.#showUnavailable(request, reply);
    this.#activeUploads += 1;
    try {
      return await this.#receiveWithOriginal(request, reply);
    } finally {
      this.#activeUploads -= 1;
    }
  }

  /** Checked before reading the upload, so that the text can be returned if it cannot be accepted. */
  async #isReady(sizeBytes: number): Promise<boolean> {
    try {
      await getComposer(this.#session).getUploads();
      return await this.#session.parent.hasDiskSpace({ sizeBytes });
    } catch {
      return false;
    }
  }

  async #showUnavailable(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const fields = await readFields(request.raw, request.headers);
    const error = this.#view.describeProblem(request, 'unavailableText');
    const form = readForm(fields) ?? EMPTY_FORM;
    return this.#view.show(request, reply, 503, { form, draft: readDraftRef(fields), original: null, error });
  }

  async #showOriginalGone(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const fields = await readFields(request.raw, request.headers);
    const form = { ...(readForm(fields) ?? EMPTY_FORM), kind: 'new' as const, about: '' };
    const error = webmailTexts(requestLanguage(request))('compose.originalGone');
    return this.#view.show(request, reply, 422, { form, draft: readDraftRef(fields), original: null, error });
  }

  async #receiveWithOriginal(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const query = readForm(new URL(request.url, 'http://webmail').searchParams) ?? EMPTY_FORM;
    const original = await this.#view.openOriginal(request, query);
    if (query.kind === 'forward' && original === null) return this.#showOriginalGone(request, reply);
    try {
      return await this.#submit(request, reply, query, original);
    } finally {
      original?.close();
    }
  }

  async #submit(
    request: FastifyRequest,
    reply: FastifyReply,
    query: ComposeForm,
    original: OriginalMessage | null,
  ): Promise<FastifyReply> {
    const { config, parent } = this.#session;
    const { uploadId, uploaded, submittedForm, signIn } = await this.#sealUpload(request, query, original);
    const { fields, message } = uploaded;
    const draft = readDraftRef(fields);
    const showError = (
      status: number,
      problem: FormProblem | LimitReached,
      submission?: string,
    ): Promise<FastifyReply> =>
      this.#view.show(request, reply, status, {
        form: { ...(readForm(fields) ?? EMPTY_FORM), message },
        draft,
        original,
        error: this.#view.describeProblem(request, problem),
        ...(submission !== undefined && { submission }),
      });
    if (uploaded.kind === 'refused') {
      const { problem } = uploaded;
      if (problem !== 'otherLetter') return showError(problem === 'unavailableText' ? 503 : 422, problem);
      return sendPage(reply, 422, otherAccountPage(this.#session.buildPageContext(request, null), message));
    }
    const { submission, content } = uploaded;
    const { message: _, ...envelope } = submittedForm;
    const id = deriveId(
      submission,
      JSON.stringify([config.address.toLowerCase(), submission, content, envelope]),
    );
    try {
      const exceeded = await parent.send({ id, upload: uploadId, signIn });
      if (exceeded) return await showError(429, exceeded, submission);
    } catch {
      return showError(503, 'unavailableText', submission);
    }
    // The message has been submitted, so a failed cleanup is not an error.
    if (query.kind === 'answer' || query.kind === 'all')
      await parent.setFlag({ name: query.about, flag: 'answered' }).catch(() => {});
    await getComposer(this.#session)
      .drafts.remove(draft.name)
      .catch(() => {});
    return reply.redirect(`./written/${id}/sent`, 303);
  }

  /** Streams the request's body into a sealed file. */
  async #sealUpload(
    request: FastifyRequest,
    { kind, about: originalName }: ComposeForm,
    original: OriginalMessage | null,
  ) {
    const view = this.#view;
    const { config } = this.#session;
    const allowedRecipients = await this.#listAllowedRecipients(original);
    const isAllowed = (recipient: string): boolean => allowedRecipients.includes(addressKey(recipient));
    const author = await view.getAuthor(original);
    const leftOut = view.formatUnreachableRecipients(kind, original);
    let submittedForm = EMPTY_FORM;
    const uploadId = newUploadId();
    const { getUploads, getSealingOptions } = getComposer(this.#session);
    const { signIn, publicKey } = await getSealingOptions(originalName);
    const uploaded = await receiveUpload(request.raw, request.headers, {
      file: (await getUploads()).createMessage(
        uploadId,
        () => ({
          v: 1,
          recipients: [...submittedForm.to, ...submittedForm.cc],
          peerAddress: config.peer,
          ...(config.isPdfMailbox && { pdfProof: config.pdfProof }),
        }),
        (sizeBytes, count) => ({
          ...buildSentHeader(
            submittedForm,
            author.address,
            sizeBytes,
            count + (original?.forwarded.length ?? 0),
          ),
          from: formatDisplayedAddress(author),
          ...(leftOut !== '' && { leftOut }),
        }),
        publicKey,
      ),
      limits: view.limits,
      formToken: view.getFormToken(),
      fieldsFirst: true,
      forwarded: original?.forwarded ?? [],
      mayBeEmpty: kind === 'forward',
      buildHeader(fields) {
        const form = readForm(fields);
        if (!form || ![...form.to, ...form.cc].every(isAllowed) || form.to.length === 0) return 'noRecipient';
        submittedForm = form;
        return {
          from: author.address,
          fromName: author.name,
          to: form.to,
          cc: form.cc,
          subject: form.subject,
          atMs: Date.now(),
          inReplyTo: kind === 'forward' ? '' : (original?.header.messageId ?? ''),
          references: original?.references ?? '',
          quoted: original?.quoted ?? '',
        };
      },
    });
    return { uploadId, uploaded, submittedForm, signIn };
  }

  /** Returns address keys. */
  async #listAllowedRecipients(original: OriginalMessage | null): Promise<string[]> {
    const partner = getPartner(this.#session);
    const originalAddresses = original
      ? [original.header.writer, ...original.replyTo, ...internalCoRecipients(original.header, partner)]
      : [];
    const contacts = (await this.#view.listContacts()).map((contact) => contact.address);
    return [
      ...contacts,
      ...originalAddresses.filter((recipient) => isInDomains(recipient, partner.domains)),
    ].map(addressKey);
  }
}

function serveConfirmation(app: FastifyInstance, session: Session): void {
  app.get<{ Params: { id: string } }>('/written/:id/sent', async (request, reply) => {
    const { id } = request.params;
    const message = await session.getMailbox().openMessage(`s.${id}`);
    message?.close();
    const isCollected = !(await listUncollectedNames(session.parent)).includes(`s.${id}`);
    const { to, cc } = message?.header ?? { to: '', cc: '' };
    const leftOut = message?.header.leftOut ?? '';
    const recipients = [to, cc].filter((field) => field !== '').join(', ');
    const page = sentPage(
      session.buildPageContext(request, null),
      { recipients, isCollected, leftOut },
      session.formToken,
    );
    return sendPage(reply, 200, page);
  });
}

/** `app` must pass multipart bodies through unparsed. */
function serveDrafts(app: FastifyInstance, session: Session, composeView: ComposeView): void {
  /** The script requests JSON. Without JavaScript, the button gets a page. */
  app.post('/draft', async (request, reply) => {
    const fields = await readFields(request.raw, request.headers);
    const form = readForm(fields);
    if (!form || fields.get('token') !== composeView.getFormToken()) {
      const page = otherAccountPage(session.buildPageContext(request, null), fields.get('message') ?? '');
      return sendPage(reply, 422, page);
    }
    const draft = readDraftRef(fields);
    try {
      const { ref, isConflictCopy } = await getComposer(session).drafts.save(draft, form);
      // `isApart` tells the script that the text was saved as a separate draft.
      if (request.headers.accept === 'application/json') return { ...ref, isApart: isConflictCopy };
      const t = webmailTexts(requestLanguage(request));
      const notice = isConflictCopy ? t('compose.draftConflict') : t('compose.draftSaved');
      const original = await composeView.openOriginal(request, form);
      const response = await composeView.show(request, reply, 200, { form, draft: ref, original, notice });
      original?.close();
      return response;
    } catch {
      // The disk is full or the server is stopping, so show the form again with the text.
      const isFull = await session.parent.isFull({}).catch(() => false);
      const error = composeView.describeProblem(
        request,
        isFull ? { limit: 'stored', waitMs: 0 } : 'unavailableText',
      );
      return composeView.show(request, reply, 503, { form, draft, original: null, error });
    }
  });

  app.get('/drafts', async (request, reply) => {
    const list = await getComposer(session).drafts.list();
    return sendPage(reply, 200, draftsPage(session.buildPageContext(request, null), list, session.formToken));
  });

  app.post('/drafts', async (request, reply) => {
    const fields = readVerifiedForm(request, session);
    if (fields) await getComposer(session).drafts.remove(fields.get('draft') ?? '');
    return reply.redirect('./drafts', 303);
  });
}
