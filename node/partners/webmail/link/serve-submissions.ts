/** Lets gateways poll for and collect partners' submissions. */

import { createReadStream, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { pollQuerySchema, relayedResponseSchema } from '#node/partners/webmail/protocol/link-port.ts';
import {
  AWAITED_ROWS_MAX,
  POLL_TIMEOUT_MS,
  type PollResponse,
  WEBMAIL_FEATURES,
} from '#node/partners/webmail/protocol/poll.ts';
import type { MailboxStore } from '#node/partners/webmail/store/mailbox-store.ts';
import type { Outbox } from '#node/partners/webmail/store/outbox.ts';
import type { Sweep } from '#node/partners/webmail/store/sweep.ts';
import type { AwaitedRows } from './awaited-rows.ts';
import type { HostStore } from './host-store.ts';
import type { RequestRelay } from './request-relay.ts';
import { serveRoute } from './serve-route.ts';

const POLL_MS = 1000; // Batches changes to mailboxes.
const STANDBY_MS = 1500; // Long enough for another gateway to finish one poll and begin the next.
const SUBMISSIONS_MAX = 500;

export interface SubmissionsDeps {
  readonly store: MailboxStore;
  readonly outbox: Outbox;
  readonly requests: RequestRelay;
  readonly awaitedRows: AwaitedRows;
  readonly sweep: Pick<Sweep, 'listLost'>;
  readonly freeBytesMin: number;
  /** When the public site's certificate expires, or null if this server has none. */
  readonly getCertificateExpiryMs: () => number | null;
  readonly hosts: Pick<HostStore, 'installedDigest'>;
}

export function serveSubmissions(app: FastifyInstance, deps: SubmissionsDeps): void {
  const { outbox, requests, awaitedRows } = deps;
  const polls = new PollResponder(deps);
  serveRoute(app, 'poll', async ({ query }, reply) => polls.respond(query, reply));
  serveRoute(app, 'respond', async ({ params, body }, reply) => {
    requests.respond(params.id, relayedResponseSchema.parse(body).box);
    return reply.code(204).send();
  });
  serveRoute(app, 'confirmAwaitedRow', async ({ params }, reply) => {
    awaitedRows.confirm(params.id);
    return reply.code(204).send();
  });

  serveOutbox(app, outbox, () => polls.countChange());
}

/** Holds a poll open until something has changed since the cursor that the gateway sends with it. */
class PollResponder {
  readonly #deps: SubmissionsDeps;
  readonly #startedAtMs = Date.now();
  /** Counts the changes that a poll reports and the store does not number. */
  #otherChanges = 0;

  constructor(deps: SubmissionsDeps) {
    this.#deps = deps;
    deps.outbox.onPut(() => this.countChange());
    deps.awaitedRows.onAdd(() => this.countChange());
  }

  countChange(): void {
    this.#otherChanges += 1;
  }

  async respond(query: unknown, reply: FastifyReply): Promise<PollResponse> {
    const { outbox, requests } = this.#deps;
    const { gateway, mark: cursor, requests: requestMode } = pollQuerySchema.parse(query);
    outbox.recordHeartbeat(gateway);
    if (requestMode !== undefined) requests.recordPoll(gateway);
    const isStandby = requestMode === 'standby';
    const hasRequests = (): boolean =>
      requestMode !== undefined && requests.hasNew(gateway) && !reply.raw.destroyed;
    if (cursor === this.#cursor && !hasRequests()) {
      await this.#waitForChange(cursor, reply);
      // The gateway may have failed or lost its majority meanwhile, so requests wait for the next poll.
      return this.#buildResponse();
    }
    if (isStandby && hasRequests()) await sleep(STANDBY_MS);
    return { ...this.#buildResponse(), ...(hasRequests() && { requests: requests.take(gateway) }) };
  }

  get #cursor(): string {
    const { store, hosts } = this.#deps;
    return `${store.id} ${this.#startedAtMs} ${store.lastChangeNumber} ${this.#otherChanges} ${hosts.installedDigest() ?? ''}`;
  }

  #buildResponse(): PollResponse {
    const { store, outbox, awaitedRows, sweep, freeBytesMin, getCertificateExpiryMs, hosts } = this.#deps;
    const submissions = outbox.list();
    const { freeBytes } = store.files;
    const certificateExpiryMs = getCertificateExpiryMs();
    return {
      mark: this.#cursor,
      store: store.id,
      last: store.lastChangeNumber,
      posts: submissions.slice(0, SUBMISSIONS_MAX),
      awaitedRows: awaitedRows.list().slice(0, AWAITED_ROWS_MAX),
      counts: {
        ...store.counts,
        posts: submissions.length,
        freeBytes,
        freeBytesMin,
        hostsDigest: hosts.installedDigest(),
        ...(certificateExpiryMs !== null && { pageEndsAtMs: certificateExpiryMs }),
      },
      lost: sweep.listLost().length,
      features: [...WEBMAIL_FEATURES],
    };
  }

  /** Resolves on a change, a disconnect or the timeout. */
  #waitForChange(cursor: string, reply: FastifyReply): Promise<void> {
    const { outbox, requests, awaitedRows } = this.#deps;
    return new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timeout);
        clearInterval(poller);
        for (const unsubscribe of subscriptions) unsubscribe();
        resolve();
      };
      const timeout = setTimeout(finish, POLL_TIMEOUT_MS);
      const poller = setInterval(() => {
        if (this.#cursor !== cursor) finish();
      }, POLL_MS);
      const subscriptions = [outbox.onPut(finish), requests.onRequest(finish), awaitedRows.onAdd(finish)];
      reply.raw.once('close', finish);
    });
  }
}

function serveOutbox(app: FastifyInstance, outbox: Outbox, onCollected: () => void): void {
  serveRoute(app, 'fetchSubmission', async ({ params, query }, reply) => {
    const path = outbox.fetch(params.name, query.gateway ?? '');
    if (path === null) return reply.code(404).send();
    reply.header('content-length', statSync(path).size);
    return reply.type('application/octet-stream').send(createReadStream(path));
  });
  serveRoute(app, 'confirmSubmission', async (_request, reply) => reply.code(204).send());
  serveRoute(app, 'releaseSubmission', async ({ params, query }, reply) =>
    reply.code(outbox.release(params.name, query.gateway ?? '') ? 204 : 409).send(),
  );
  serveRoute(app, 'deleteSubmission', async ({ params }, reply) => {
    outbox.markCollected(params.name);
    onCollected(); // A server with waiting submissions must not be removed, so the gateways need the new count.
    return reply.code(204).send();
  });
}
