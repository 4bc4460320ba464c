/** The partner's own certificate or OpenPGP key: looked at here, then sealed to the gateways. A private key is neither kept nor sent. */

import type { FastifyInstance, FastifyRequest } from 'fastify';
import { KEY_FILE_BYTES_MAX } from '#domain/partners/webmail/written.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { ownKeyPage, ownKeySentPage } from '#node/partners/webmail/pages/own-key-page.ts';
import { newUploadId } from '#node/partners/webmail/writing/drafts.ts';
import { type Writing, writingOf } from '#node/partners/webmail/writing/open-writing.ts';
import { ownKeyProblem } from '#node/partners/webmail/writing/own-key.ts';
import type { Session } from './session.ts';
import { writingPages } from './writing-pages.ts';

export function serveOwnKey(root: FastifyInstance, session: Session): void {
  const { start, parent, formToken } = session;
  const pages = writingPages(session);
  const writing = (): Writing => writingOf(session);

  root.register(async (app) => {
    app.addContentTypeParser(
      'multipart/form-data',
      { parseAs: 'buffer', bodyLimit: KEY_FILE_BYTES_MAX },
      (_request, body, done) => done(null, body),
    );

    app.get('/own-key', async (request, reply) =>
      sendPage(reply, 200, ownKeyPage(session.frame(request, null), formToken, null)),
    );

    app.post('/own-key', async (request, reply) => {
      const frame = session.frame(request, null);
      const form = await multipartFormOf(request);
      const file = form?.get('key');
      if (form?.get('token') !== formToken || !(file instanceof File))
        return sendPage(reply, 422, ownKeyPage(frame, formToken, 'unknown'));
      const octets = new Uint8Array(await file.arrayBuffer());
      const problem = await ownKeyProblem(octets, start.address, Date.now());
      if (problem !== null) return sendPage(reply, 422, ownKeyPage(frame, formToken, problem));
      const upload = newUploadId();
      const recipients = (await pages.people()).map((person) => person.address).slice(0, 1);
      const header = { v: 1, recipients, peerAddress: start.peer } as const;
      await (await writing().files()).key(upload, header, octets);
      const isTaken = await parent.call<boolean>('sendKey', { upload });
      return sendPage(reply, 200, ownKeySentPage(frame, formToken, isTaken));
    });
  });
}

async function multipartFormOf({ body, headers }: FastifyRequest): Promise<FormData | null> {
  const type = headers['content-type'] ?? '';
  return new Response(new Uint8Array(body as Buffer), { headers: { 'content-type': type } })
    .formData()
    .catch(() => null);
}
