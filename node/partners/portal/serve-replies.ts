/** Pages of someone who is signed in: the answer, what was answered before, another password, the way out. */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { answerSubject } from '#domain/mail/answer-subject.ts';
import type { Frame } from '#node/partners/page-kit/frame.ts';
import { spoolFile } from '#node/partners/page-kit/message-upload.ts';
import { readFields, takeUpload } from '#node/partners/page-kit/upload.ts';
import { PORTAL_LISTENER } from '#node/partners/portal/backend/port.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { sendPage } from '../page-kit/http.ts';
import { LETTER } from './cookies.ts';
import { changePage, earlierPage, replyPage, sentPage, type ValidView } from './pages/reply-pages.ts';
import { deadEndPage } from './pages/sign-in-pages.ts';
import { fieldsOf, type Portal, plainFrame } from './portal.ts';

const MESSAGE_BYTES_MAX = 256 * 1024; // A hundred pages.
const UPLOADS_MAX = 40; // At the same time, one MB of memory each; more wait for nothing but a moment.

/** `letter`: which of those that are open in this browser; without one it is the last. */
type LetterRequest = FastifyRequest<{ Params: { letter?: string } }>;

interface Entered {
  readonly view: ValidView;
  readonly frame: Frame;
}

export function serveReplies(app: FastifyInstance, portal: Portal): void {
  const { desk, cookies, settings } = portal;
  let uploads = 0;

  /** Whose page it is; otherwise with which page it ends. `kept`: a text that was sent with it, to be given back. */
  async function enter(
    request: LetterRequest,
    reply: FastifyReply,
    here: string,
    { renews = true, kept = async () => '' }: { renews?: boolean; kept?: () => Promise<string> } = {},
  ): Promise<Entered | null> {
    const { letter = null } = request.params;
    const session = cookies.sessionOf(request, letter);
    const view = session === null ? ({ kind: 'ended' } as const) : await desk.view({ session });
    if (view.kind === 'valid') {
      if (renews) cookies.setSession(reply, view.letter, view.session);
      const language = cookies.languageOf(request) ?? view.language;
      const root = letter === null ? './' : '../../';
      return { view, frame: { language, look: view.look, root, here: `letter/${view.letter}/${here}` } };
    }
    const frame = plainFrame(portal, request);
    const message = await kept();
    if (view.kind === 'unavailable') sendPage(reply, 503, deadEndPage(frame, 'unavailable', message));
    else {
      if (letter !== null) cookies.setSession(reply, letter, null);
      sendPage(reply, 401, deadEndPage(frame, 'ended', message));
    }
    return null;
  }

  const form = (
    { view, frame }: Entered,
    message: string,
    problem: Parameters<typeof replyPage>[3]['problem'],
    // The last part of a spool id: sorted by time, and the same answer has the same one on every gateway.
    submission = newSpoolId('portal', 1, Date.now()).split('.')[2]!,
  ): string => {
    return replyPage(frame, view, limitsOf(settings), { submission, message, problem });
  };

  async function takeReply(request: LetterRequest, reply: FastifyReply): Promise<void> {
    const kept = (): Promise<string> => readMessage(request);
    const entered = await enter(request, reply, 'reply', { kept });
    if (!entered) return;
    const { view, frame } = entered;
    const upload = newSpoolId('portal', 1, Date.now());
    const uploaded = await takeUpload(request.raw, request.headers, {
      file: spoolFile(portal.spool, upload, (sizeBytes) => uploadHeader(upload, view, request, sizeBytes)),
      limits: limitsOf(settings),
      formToken: view.formToken,
      head: () => ({
        from: view.recipient,
        to: [view.sender],
        cc: [],
        subject: answerSubject(view.subject),
        inReplyTo: view.messageId,
        references: '',
        quoted: '',
        atMs: Date.now(),
      }),
    });
    if (uploaded.kind === 'refused') {
      const { problem, message } = uploaded;
      // Written for another recipient: never below the name of this one.
      if (problem === 'otherLetter')
        sendPage(reply, 422, deadEndPage(plainFrame(portal, request), problem, message));
      else sendPage(reply, 422, form(entered, message, problem));
      return;
    }
    const { submission, content, beginsAt, files, message } = uploaded;
    const answer = { submission, content, upload, beginsAt, attachments: files };
    const { kind } = await desk.submit({ session: view.session, ...answer });
    if (kind === 'sent') reply.redirect('./sent', 303);
    else if (kind === 'ended') sendPage(reply, 401, deadEndPage({ ...frame, here: null }, 'ended', message));
    // The same answer when it is sent again, whatever has become of this one.
    else sendPage(reply, 503, form(entered, message, 'unavailableText', submission));
  }

  function serve(place: string): void {
    app.get(`${place}/reply`, async (request: LetterRequest, reply) => {
      const entered = await enter(request, reply, 'reply');
      if (entered) sendPage(reply, 200, form(entered, '', null));
      return reply;
    });

    app.post(`${place}/reply`, async (request: LetterRequest, reply) => {
      if (uploads >= UPLOADS_MAX) {
        const message = await readMessage(request);
        return sendPage(reply, 503, deadEndPage(plainFrame(portal, request), 'unavailable', message));
      }
      uploads += 1;
      try {
        await takeReply(request, reply);
      } finally {
        uploads -= 1;
      }
      return reply;
    });

    app.get(`${place}/sent`, async (request: LetterRequest, reply) => {
      const entered = await enter(request, reply, 'sent');
      if (entered) sendPage(reply, 200, sentPage(entered.frame, entered.view));
      return reply;
    });

    app.get(`${place}/earlier`, async (request: LetterRequest, reply) => {
      const entered = await enter(request, reply, 'earlier');
      if (!entered) return reply;
      const replies = await desk.earlier({ session: entered.view.session });
      return sendPage(reply, 200, earlierPage(entered.frame, entered.view, replies));
    });

    app.get(`${place}/password`, async (request: LetterRequest, reply) => {
      const entered = await enter(request, reply, 'password');
      if (entered) sendPage(reply, 200, change(entered, null));
      return reply;
    });

    app.post(`${place}/password`, async (request: LetterRequest, reply) => {
      const entered = await enter(request, reply, 'password', { renews: false });
      if (!entered) return reply;
      const fields = fieldsOf(request);
      if (fields.get('token') !== entered.view.formToken) return sendPage(reply, 403, change(entered, null));
      const password = fields.get('password') ?? '';
      if (password !== fields.get('again')) return sendPage(reply, 422, change(entered, 'differ'));
      const answer = await desk.changePassword({ session: entered.view.session, password });
      if (answer.kind === 'refused') return sendPage(reply, 422, change(entered, answer.problem));
      const frame = { ...entered.frame, here: null };
      if (answer.kind === 'elsewhere') return sendPage(reply, 403, deadEndPage(frame, 'elsewhere'));
      if (answer.kind !== 'registered') return sendPage(reply, 503, deadEndPage(frame, 'unavailable'));
      cookies.setSession(reply, entered.view.letter, null); // It was of the old password.
      return sendPage(reply, 200, deadEndPage(frame, 'changed'));
    });

    app.post(`${place}/sign-out`, async (request: LetterRequest, reply) => {
      const entered = await enter(request, reply, 'reply', { renews: false });
      if (!entered) return reply;
      const { view, frame } = entered;
      if (fieldsOf(request).get('token') !== view.formToken) {
        return reply.redirect('./reply', 303);
      }
      const { kind } = await desk.signOut({ session: view.session });
      // This browser is signed out in any case; a copy of the cookie elsewhere ends two hours later then.
      if (kind === 'unavailable') portal.log.warn('a session was ended in the browser only');
      cookies.setSession(reply, view.letter, null);
      return sendPage(reply, 200, deadEndPage({ ...frame, here: null }, 'signedOut'));
    });
  }

  serve('');
  serve(`/letter/:letter(${LETTER.source})`);
}

const readMessage = async (request: FastifyRequest): Promise<string> =>
  (await readFields(request.raw, request.headers)).get('message') ?? '';

function change(
  { view, frame }: { view: ValidView; frame: Frame },
  problem: Parameters<typeof changePage>[1]['problem'],
): string {
  return changePage(frame, { charactersMin: view.charactersMin, problem, formToken: view.formToken });
}

const limitsOf = (settings: Portal['settings']) => ({
  filesMax: settings.filesMax,
  bytesMax: settings.attachmentsBytesMax,
  messageBytesMax: MESSAGE_BYTES_MAX,
});

/** For the sealed upload; the desk believes none of it and writes the mail's own header. */
function uploadHeader(upload: string, view: ValidView, request: FastifyRequest, sizeBytes: number) {
  return {
    v: 1 as const,
    spoolId: upload,
    envelope: {
      sender: view.recipient,
      recipients: [{ address: view.sender }],
      body: '7BIT' as const,
      smtpUtf8: false,
      requireTls: false,
      dsn: {},
    },
    session: {
      sessionId: upload,
      listener: PORTAL_LISTENER,
      zone: 'outside' as const,
      peerAddress: request.ip,
      peerPort: request.socket.remotePort ?? 0,
      localPort: request.socket.localPort ?? 0,
      helo: '',
      esmtp: false,
      tls: null,
      authenticatedAs: null,
      receivedAtMs: Date.now(),
    },
    sizeBytes,
    messageIdMade: null,
  };
}
