/**
 * Serves the body and the attachments of a demo message to the browser. They need responses of their own, because each has
 * the Content-Security-Policy that isolates it in webmail.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { fileHeaders } from '#node/partners/webmail/mailbox/file-headers.ts';
import { documentHeaders } from '#node/partners/webmail/mailbox/message-document.ts';
import type { MailboxService } from './mailbox-service.ts';

export function serveMailboxFiles(
  app: FastifyInstance,
  mailbox: MailboxService,
  mayRead: (request: FastifyRequest) => Promise<boolean>,
): void {
  const refuse = (reply: FastifyReply, status: number, text: string): FastifyReply =>
    reply.code(status).type('text/plain; charset=utf-8').send(`${text}\n`);

  app.register(async (routes) => {
    routes.addHook('onRequest', async (request, reply) => {
      reply.header('cache-control', 'no-store');
      if (!(await mayRead(request))) return refuse(reply, 403, 'Sign in to read the demo mailbox.');
    });
    routes.setErrorHandler((error, _request, reply) => {
      if (!(error instanceof AdminRefusal)) throw error;
      return refuse(reply, error.code === 'unavailable' ? 503 : 404, error.message);
    });
    routes.get<{ Params: { id: string } }>('/demo-mailbox/:id/body', async ({ params }, reply) => {
      const document = await mailbox.getBodyHtml(params.id);
      return reply.headers(documentHeaders()).send(Buffer.from(document));
    });
    routes.get<{ Params: { id: string; index: string } }>(
      '/demo-mailbox/:id/attachments/:index',
      async ({ params }, reply) => {
        const file = await mailbox.getFile(params.id, Number(params.index));
        return reply.headers(fileHeaders(file, { wantsInline: true })).send(Buffer.from(file.content));
      },
    );
  });
}
