/**
 * The export of the log as a download, written while it is read: it may be larger than any memory.
 *
 * A browser fetches it without the headers of the API, so a ticket stands for the call that allowed it. A download that breaks off
 * lacks the signed end, which every verifier notices.
 */
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import type { FastifyInstance } from 'fastify';
import { type ExportSource, exportChunks } from '#node/admin/audit/export-log.ts';

const PATH = '/log-export/';
const TICKET_MS = 60_000; // The page fetches it at once.
const TICKET_BYTES = 32;

export type LogExportService = ReturnType<typeof logExportService>;

export function logExportService(ledger: ExportSource, nowMs: () => number) {
  /** Until when each counts. */
  const tickets = new Map<string, number>();
  return {
    /** Where the file can be fetched from this gateway: once, within a minute. */
    async begin(): Promise<{ readonly path: string }> {
      for (const [old, untilMs] of tickets) if (untilMs < nowMs()) tickets.delete(old);
      const ticket = randomBytes(TICKET_BYTES).toString('base64url');
      tickets.set(ticket, nowMs() + TICKET_MS);
      return { path: PATH + ticket };
    },
    /** The file in pieces; null when the ticket is not known, used or too old. */
    take(ticket: string): AsyncIterable<string> | null {
      const untilMs = tickets.get(ticket) ?? 0;
      tickets.delete(ticket);
      return untilMs < nowMs() ? null : exportChunks(ledger);
    },
  };
}

export function serveLogDownload(app: FastifyInstance, port: LogExportService): void {
  app.get<{ Params: { ticket: string } }>(`${PATH}:ticket`, { exposeHeadRoute: false }, (request, reply) => {
    const pieces = port.take(request.params.ticket);
    reply.header('cache-control', 'no-store');
    if (!pieces)
      return reply
        .code(404)
        .send({ error: 'this link has expired or was already used: export the audit log again' });
    const day = new Date().toISOString().slice(0, 10);
    return reply
      .header('content-disposition', `attachment; filename="sealgate-log-${day}.jsonl"`)
      .type('application/jsonl')
      .send(Readable.from(pieces, { objectMode: false }));
  });
}
