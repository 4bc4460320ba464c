/**
 * The routes for uploading the partner's own certificate or OpenPGP key, which is checked here and then sealed to the gateways.
 * A private key is neither stored nor sent.
 */

import type { FastifyInstance, FastifyRequest } from 'fastify';
import { KEY_FILE_BYTES_MAX } from '#domain/partners/webmail/submission.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { getComposer } from '#node/partners/webmail/compose/composer.ts';
import { newUploadId } from '#node/partners/webmail/compose/drafts.ts';
import { checkOwnKey } from '#node/partners/webmail/compose/own-key.ts';
import { ownKeyPage, ownKeySentPage } from '#node/partners/webmail/pages/account-pages.ts';
import { createComposeView } from './compose-view.ts';
import type { Session } from './session.ts';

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
