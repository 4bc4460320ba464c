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
  const { config, parent } = session;
  const { shared } = config;
  const composeView = createComposeView(session);
  /** A function, because the address is known only after signing in. */
  const getPartner = () => ({ address: config.address, domains: shared.domains });
  let activeUploads = 0;

  /** Checked before reading the upload, so that the text can be returned if it cannot be accepted. */
  async function isReady(sizeBytes: number): Promise<boolean> {
    try {
      await getComposer(session).getUploads();
      return await parent.hasDiskSpace({ sizeBytes });
    } catch {
      return false;
    }
  }

  async function handleSubmission(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const query = readForm(new URL(request.url, 'http://webmail').searchParams) ?? EMPTY_FORM;
    const original = await composeView.openOriginal(request, query);
    try {
      if (query.kind === 'forward' && original === null) {
        const fields = await readFields(request.raw, request.headers);
        const form = { ...(readForm(fields) ?? EMPTY_FORM), kind: 'new' as const, about: '' };
        const error = webmailTexts(requestLanguage(request))('compose.originalGone');
        return composeView.show(request, reply, 422, {
          form,
          draft: readDraftRef(fields),
          original: null,
          error,
        });
      }
      return await receiveMessage(request, reply, query, original);
    } finally {
      original?.close();
    }
  }

  async function receiveMessage(
    request: FastifyRequest,
    reply: FastifyReply,
    { kind, about: name }: ComposeForm,
    original: OriginalMessage | null,
  ): Promise<FastifyReply> {
    const originalAddresses = original
      ? [original.header.writer, ...original.replyTo, ...internalCoRecipients(original.header, getPartner())]
      : [];
    const contacts = (await composeView.listContacts()).map((contact) => contact.address);
    const allowedRecipients = [
      ...contacts,
      ...originalAddresses.filter((recipient) => isInDomains(recipient, shared.domains)),
    ].map(addressKey);
    const isAllowed = (recipient: string): boolean => allowedRecipients.includes(addressKey(recipient));
    const { address } = config;
    const author = await composeView.getAuthor(original);
    const leftOut = composeView.formatUnreachableRecipients(kind, original);
    let submittedForm = EMPTY_FORM;
    const upload = newUploadId();
    const { getUploads, drafts, getSealingOptions } = getComposer(session);
    const { signIn, publicKey } = await getSealingOptions(name);
    const uploaded = await receiveUpload(request.raw, request.headers, {
      file: (await getUploads()).createMessage(
        upload,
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
      limits: composeView.limits,
      formToken: composeView.getFormToken(),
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
    const { fields, message } = uploaded;
    const draft = readDraftRef(fields);
    const showFormWithError = (
      problem: FormProblem | LimitReached,
      status: number,
      submission?: string,
    ): Promise<FastifyReply> => {
      const form = { ...(readForm(fields) ?? EMPTY_FORM), message };
      const error = composeView.describeProblem(request, problem);
      return composeView.show(request, reply, status, {
        form,
        draft,
        original,
        error,
        ...(submission !== undefined && { submission }),
      });
    };
    if (uploaded.kind === 'refused') {
      const { problem } = uploaded;
      if (problem !== 'otherLetter')
        return showFormWithError(problem, problem === 'unavailableText' ? 503 : 422);
      const page = otherAccountPage(session.buildPageContext(request, null), message);
      return sendPage(reply, 422, page);
    }
    const { submission, content } = uploaded;
    const { message: _, ...envelope } = submittedForm;
    const id = deriveId(submission, JSON.stringify([address.toLowerCase(), submission, content, envelope]));
    try {
      const exceeded = await parent.send({ id, upload, signIn });
      if (exceeded) return await showFormWithError(exceeded, 429, submission);
    } catch {
      return showFormWithError('unavailableText', 503, submission);
    }
    // The message has been submitted, so a failed cleanup is not an error.
    if (kind === 'answer' || kind === 'all') await parent.setFlag({ name, flag: 'answered' }).catch(() => {});
    await drafts.remove(draft.name).catch(() => {});
    return reply.redirect(`./written/${id}/sent`, 303);
  }

  root.register(async (app) => {
    app.addContentTypeParser('multipart/form-data', (_request, _body, done) => done(null));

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
            ? createInitialForm(form.kind, form.about, original.header, getPartner(), original.replyTo)
            : form;
        const state = { form: initialValues, draft: savedDraft?.ref ?? NO_DRAFT, original };
        return await composeView.show(request, reply, 200, state);
      } finally {
        original?.close();
      }
    });

    app.post('/write', async (request, reply) => {
      const sizeBytes = Number(request.headers['content-length'] ?? 0);
      const canAccept = activeUploads < UPLOADS_MAX && (await isReady(sizeBytes));
      if (!canAccept) {
        const fields = await readFields(request.raw, request.headers);
        const error = composeView.describeProblem(request, 'unavailableText');
        const form = readForm(fields) ?? EMPTY_FORM;
        return composeView.show(request, reply, 503, {
          form,
          draft: readDraftRef(fields),
          original: null,
          error,
        });
      }
      activeUploads += 1;
      try {
        return await handleSubmission(request, reply);
      } finally {
        activeUploads -= 1;
      }
    });

    app.get<{ Params: { id: string } }>('/written/:id/sent', async (request, reply) => {
      const { id } = request.params;
      const message = await session.getMailbox().openMessage(`s.${id}`);
      message?.close();
      const isCollected = !(await listUncollectedNames(parent)).includes(`s.${id}`);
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

    serveDrafts(app, session, composeView);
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
