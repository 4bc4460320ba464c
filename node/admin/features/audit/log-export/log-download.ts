/**
 * Streams the event log export as a download, since it may not fit in memory.
 *
 * The browser fetches it without the API's headers, so a ticket stands in for the call that authorised it. An
 * interrupted download lacks the signed trailer, which every verifier detects.
 */
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import type { FastifyInstance } from 'fastify';
import { exportChunks } from '#node/admin/audit/export-log.ts';
import { listSigningKeys } from '#node/admin/audit/signing-keys.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { findMissingEvents, type MissingEventsDeps } from './missing-events.ts';

const PATH = '/log-export/';
const TICKET_TTL_MS = 60_000; // The UI fetches it immediately.
const TICKET_BYTES = 32;

export type LogExportService = ReturnType<typeof createLogExportService>;

export function createLogExportService(deps: ServiceDeps & MissingEventsDeps) {
  const { ledger, nowMs } = deps;
  /** Expiry time by ticket. */
  const tickets = new Map<string, number>();
  async function* exportNow(): AsyncGenerator<string> {
    yield* exportChunks(ledger, await findMissingEvents(deps));
  }
  return {
    findMissing: () => findMissingEvents(deps).catch(throwRefusal),
    listSigningKeys: () => listSigningKeys(ledger).catch(throwRefusal),
    /** Returns a download path on this gateway that is valid once, for one minute. */
    async begin(): Promise<{ readonly path: string }> {
      for (const [issuedTicket, untilMs] of tickets) if (untilMs < nowMs()) tickets.delete(issuedTicket);
      const ticket = randomBytes(TICKET_BYTES).toString('base64url');
      tickets.set(ticket, nowMs() + TICKET_TTL_MS);
      return { path: PATH + ticket };
    },
    /** Returns the file in chunks, or null if the ticket is unknown, used or expired. */
    redeem(ticket: string): AsyncIterable<string> | null {
      const untilMs = tickets.get(ticket) ?? 0;
      tickets.delete(ticket);
      return untilMs < nowMs() ? null : exportNow();
    },
  };
}

export function serveLogDownload(app: FastifyInstance, service: LogExportService): void {
  app.get<{ Params: { ticket: string } }>(`${PATH}:ticket`, { exposeHeadRoute: false }, (request, reply) => {
    const chunks = service.redeem(request.params.ticket);
    reply.header('cache-control', 'no-store');
    if (!chunks)
      return reply
        .code(404)
        .send({ error: 'this link has expired or was already used: export the audit log again' });
    const day = new Date().toISOString().slice(0, 10);
    return reply
      .header('content-disposition', `attachment; filename="sealgate-log-${day}.jsonl"`)
      .type('application/jsonl')
      .send(Readable.from(chunks, { objectMode: false }));
  });
}
