/** The compose routes of a session that a PDF's password has opened. Its user is known only from the messages. */
import type { FastifyInstance, FastifyReply } from 'fastify';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import type { OpenMailbox } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import { noReplyPage, replyUnavailablePage } from '#node/partners/webmail/pages/pdf-pages.ts';
import { callGateway } from '#node/partners/webmail/protocol/gateway-request.ts';
import { MAY_REPLY_TO_PDF } from '#node/partners/webmail/protocol/pdf-link.ts';
import { serveCompose } from './serve-compose.ts';
import type { Session } from './session.ts';

const MESSAGES_MAX = 50;

/** The newest message that allows replies in webmail. */
export async function findReplyableMessage(mailbox: OpenMailbox): Promise<MessageHeader | undefined> {
  const messages = await mailbox.withHeaders((await mailbox.listRows('inbox')).slice(0, MESSAGES_MAX));
  return messages.find(({ header }) => header.replyAs)?.header;
}

/** `getLatestMessage` returns the message that identifies the user. */
export function servePdfReplies(
  root: FastifyInstance,
  session: Session,
  getLatestMessage: () => Promise<MessageHeader | undefined>,
): void {
  let isConfirmed = false;
  root.register(async (app) => {
    app.addHook('onRequest', async (request, reply) => {
      const { replyAs, answerAt: replyUrl } = (await getLatestMessage()) ?? {};
      const refuse = (): FastifyReply =>
        sendPage(reply, 403, noReplyPage(session.buildPageContext(request, null), replyUrl));
      if (replyAs === undefined) return refuse();
      const params = { proof: replyAs.proof, acceptsUnknown: true };
      const verdict =
        isConfirmed || (await callGateway(session.parent, session.config.shared, MAY_REPLY_TO_PDF, params));
      if (verdict === false) return refuse();
      // The gateway that has the password is not connected, and no other could deliver the reply.
      if (verdict !== null && verdict !== true)
        return sendPage(reply, 503, replyUnavailablePage(session.buildPageContext(request, null)));
      // Replies are accepted while no gateway responds, as in any other mailbox, but the next request asks again.
      isConfirmed = verdict === true;
    });
    serveCompose(app, session);
  });
}
