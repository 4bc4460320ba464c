/** The account routes: sessions, changing the password, uploading a key and deleting the account. */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { validateChosenPassword } from '#domain/partners/pdf/password-form.ts';
import { KEY_FILE_BYTES_MAX } from '#domain/partners/webmail/submission.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { getComposer } from '#node/partners/webmail/compose/composer.ts';
import { newUploadId } from '#node/partners/webmail/compose/drafts.ts';
import { checkOwnKey } from '#node/partners/webmail/compose/own-key.ts';
import {
  type AccountPasswordForm,
  accountPage,
  deleteAccountPage,
  deletedPage,
  ownKeyPage,
  ownKeySentPage,
  passwordPage,
} from '#node/partners/webmail/pages/account-pages.ts';
import { isGuessable } from '#node/platform/auth/guessable.ts';
import { createComposeView } from './compose-view.ts';
import { readVerifiedForm, type Session } from './session.ts';
import { openSignIn, parseUserAgent } from './sign-in-details.ts';

const SESSION_ID = /^[0-9a-f]{16}$/;

export function serveAccount(app: FastifyInstance, session: Session): void {
  const { config, parent, formToken } = session;

  app.get('/account', async (request, reply) => {
    const rows = await parent.listSignIns({});
    const signIns = rows.flatMap(({ id, atMs, about, isOpen }) => {
      const details = openSignIn(about, session.keyring.getKey('password'));
      if (!details) return [];
      const otherState = isOpen ? ('open' as const) : ('ended' as const);
      const state = id === config.id ? ('current' as const) : otherState;
      return [{ id, atMs, ipAddress: details.peer, ...parseUserAgent(details.browser), state }];
    });
    const pageContext = session.buildPageContext(request, 'account');
    return sendPage(reply, 200, accountPage(pageContext, session.config.address, signIns, formToken));
  });

  app.post('/account/end', async (request, reply) => {
    const id = readVerifiedForm(request, session)?.get('id') ?? '';
    if (!SESSION_ID.test(id)) return reply.code(403).send();
    await parent.endSession({ id });
    return reply.redirect('../account', 303);
  });

  app.get('/account/delete', async (request, reply) =>
    sendPage(reply, 200, deleteAccountPage(session.buildPageContext(request, 'account/delete'), formToken)),
  );

  app.post('/account/delete', async (request, reply) => {
    const form = readVerifiedForm(request, session);
    const pageContext = session.buildPageContext(request, 'account/delete');
    if (!form || !(await session.verifyPassword(form.get('password') ?? '')))
      return sendPage(reply, 403, deleteAccountPage(pageContext, formToken, { isPasswordIncorrect: true }));
    await parent.closeAccount({});
    session.exitAfterResponse(reply);
    return sendPage(reply, 200, deletedPage(pageContext));
  });
}

/** Changes the password, after the first sign-in or on request. The gateways never learn the new one. */
export function servePassword(app: FastifyInstance, session: Session): void {
  const { formToken, config, parent } = session;
  const { charactersMin } = config.shared;

  async function checkNewPassword(
    password: string,
    confirmation: string,
  ): Promise<AccountPasswordForm['problem']> {
    if (password !== confirmation) return 'differ';
    const ownAddresses = [session.config.address];
    const problem = validateChosenPassword(password, { charactersMin, encryption: 'aes-256' }, ownAddresses);
    if (problem) return problem;
    if (await isGuessable(password, ownAddresses)) return 'too-simple';
    // Others may know the issued password, so it cannot be chosen again.
    const isIssuedPassword = session.mustChangePassword && (await session.verifyPassword(password));
    return isIssuedPassword ? 'too-simple' : null;
  }

  function show(
    request: FastifyRequest,
    reply: FastifyReply,
    problem: AccountPasswordForm['problem'],
    { isWrong = false } = {},
  ): FastifyReply {
    const { mustChangePassword: isFirstSignIn, config } = session;
    const form = { charactersMin, formToken, problem, isFirstSignIn, isWrong, address: config.address };
    const page = passwordPage(session.buildPageContext(request, 'password'), form);
    return sendPage(reply, problem || isWrong ? 422 : 200, page);
  }

  app.get('/password', async (request, reply) => show(request, reply, null));

  app.post('/password', async (request, reply) => {
    const fields = readVerifiedForm(request, session);
    if (!fields) return reply.code(403).send();
    // Require the current password, so that someone who finds an unlocked phone cannot take over the mailbox.
    const password = fields.get('password') ?? '';
    // The form for a first password has no such field. If it is submitted again, that password is the current one.
    const current = fields.get('current') ?? password;
    const isOwner = session.mustChangePassword || (await session.verifyPassword(current));
    if (!isOwner) return show(request, reply, null, { isWrong: true });
    const problem = await checkNewPassword(password, fields.get('again') ?? '');
    if (problem) return show(request, reply, problem);
    const isAwaitingMail =
      session.mustChangePassword && session.isInvited && (await parent.listItems({})).length === 0;
    await session.setPassword(password);
    return reply.redirect(isAwaitingMail ? './fetching' : `.${session.nextPath}`, 303);
  });
}

/**
 * Uploads the partner's own certificate or OpenPGP key, which is checked here and then sealed to the gateways. A
 * private key is neither stored nor sent.
 */
export function serveOwnKey(root: FastifyInstance, session: Session): void {
  const { config, parent, formToken } = session;
  const composeView = createComposeView(session);
  root.register(async (app) => {
    app.addContentTypeParser(
      'multipart/form-data',
      { parseAs: 'buffer', bodyLimit: KEY_FILE_BYTES_MAX },
      (_request, body, done) => done(null, body),
    );

    app.get('/own-key', async (request, reply) =>
      sendPage(reply, 200, ownKeyPage(session.buildPageContext(request, null), formToken, null)),
    );

    app.post('/own-key', async (request, reply) => {
      const pageContext = session.buildPageContext(request, null);
      const form = await parseMultipartForm(request);
      const file = form?.get('key');
      if (form?.get('token') !== formToken || !(file instanceof File))
        return sendPage(reply, 422, ownKeyPage(pageContext, formToken, 'unknown'));
      const bytes = new Uint8Array(await file.arrayBuffer());
      const problem = await checkOwnKey(bytes, config.address, Date.now());
      if (problem !== null) return sendPage(reply, 422, ownKeyPage(pageContext, formToken, problem));
      const upload = newUploadId();
      const recipients = (await composeView.listContacts()).map((contact) => contact.address).slice(0, 1);
      const header = { v: 1, recipients, peerAddress: config.peer } as const;
      const uploads = await getComposer(session).getUploads();
      await uploads.writeKey(upload, header, bytes);
      const isCollected = await parent.sendKey({ upload });
      return sendPage(reply, 200, ownKeySentPage(pageContext, formToken, isCollected));
    });
  });
}

async function parseMultipartForm({ body, headers }: FastifyRequest): Promise<FormData | null> {
  const type = headers['content-type'] ?? '';
  return new Response(new Uint8Array(body as Buffer), { headers: { 'content-type': type } })
    .formData()
    .catch(() => null);
}
