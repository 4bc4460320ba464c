/** The page on which an invited user waits for the first message, which is delivered once a password is set. */
import type { FastifyInstance } from 'fastify';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { fetchingPage } from '#node/partners/webmail/pages/sign-in-pages.ts';
import type { Session } from './session.ts';

const REFRESH_SECONDS = 2;
const WAIT_MS_MAX = 120_000;

export function serveFirstMessage(app: FastifyInstance, session: Session): void {
  let deadlineMs: number | undefined;
  app.get('/fetching', async (request, reply) => {
    deadlineMs ??= performance.now() + WAIT_MS_MAX;
    const [first, second] = await session.getMailbox().listRows('inbox');
    if (first) return reply.redirect(second ? './inbox' : `./letters/${first.name}`, 303);
    if (performance.now() > deadlineMs) return reply.redirect('./inbox', 303);
    return sendPage(
      reply.header('refresh', REFRESH_SECONDS),
      200,
      fetchingPage(session.buildPageContext(request, null)),
    );
  });
}
