/**
 * The HTTP API that a webmail server offers to gateways, apart from deliveries (delivery.ts). It is a protocol between
 * releases: routes and optional fields may only be added. Neither side trusts the other, so the server validates
 * requests, and the gateway validates responses.
 */
import type { Readable } from 'node:stream';
import { z } from 'zod';
import type { Result } from '#node/platform/ipc/port.ts';
import { sealedBoxSchema } from './gateway-request.ts';
import { type PollResponse, pollResponseSchema, rowSchema } from './poll.ts';

export const pairRequestSchema = z.strictObject({
  secret: z.string().max(100),
  owner: z.string().min(1).max(100),
});
export const pollQuerySchema = z.object({
  gateway: z.string().min(1).max(100),
  /** The cursor from the previous response. */
  mark: z.string().max(100).default(''),
  /** Present if the gateway responds to requests. Older gateways do not. `standby`: only if no other does. */
  requests: z.string().optional(),
});
export const relayedResponseSchema = z.object({ box: sealedBoxSchema });
export const leaseRequestSchema = z.strictObject({ holder: z.string().max(100) });
export const cursorRequestSchema = z.strictObject({ number: z.number().int() });

/** Gateways pass rows on without reading them. */
export interface ReplicatedRow {
  readonly key: string;
  readonly row: unknown;
}

/** Gateways pass these on without reading them either. */
interface FailedSignIns {
  readonly failures: readonly unknown[];
  /** The last successful sign-in of each account. */
  readonly right: object;
}

/** A sealed file. The stream must be read to its end or destroyed. */
export interface SealedContent {
  readonly octets: Readable;
  readonly sizeBytes: number;
}

interface ItemName {
  readonly mailbox: string;
  readonly name: string;
}

/** `params` fills the placeholders of the route's path. `body` is sent as JSON, and `content` as it is. */
export interface LinkPort {
  /** Redeems a pairing token's secret. */
  pair(request: { body: z.input<typeof pairRequestSchema> }): void;
  /** The body is SharedSettings, or the part of them that an older server accepts. */
  putSettings(request: { body: object }): void;
  /** The body has the certificates of the domains' own host names. */
  putHosts(request: { body: object }): void;

  /** A long poll, which responds on a change or after a timeout. */
  poll(request: { query: z.input<typeof pollQuerySchema> }): PollResponse;
  /** Responds to a request that a poll has listed. */
  respond(request: { params: { id: string }; body: z.input<typeof relayedResponseSchema> }): void;
  /** Also reserves the submission for this gateway. */
  fetchSubmission(request: { params: { name: string }; query: { gateway: string } }): SealedContent;
  /** The gateway has the submission on stable storage. Only servers of earlier releases act on this. */
  confirmSubmission(request: { params: { name: string } }): void;
  /** Leaves the submission to another gateway. Fails with status 409 if there is none. */
  releaseSubmission(request: { params: { name: string }; query: { gateway: string } }): void;
  /** The submission has entered the mail pipeline. */
  deleteSubmission(request: { params: { name: string } }): void;

  /** Requests or renews the lease to be the replicating gateway. */
  acquireLease(request: { body: z.input<typeof leaseRequestSchema> }): {
    granted: boolean;
    store: string;
    last: number;
  };
  /** The first rows that have changed since the change `after`. */
  changes(request: { query: { after: string } }): {
    changes: readonly (ReplicatedRow & { number: number })[];
  };
  /** Returns the keys of the rows whose content is needed. */
  mergeRows(request: { body: { rows: readonly ReplicatedRow[] } }): { wanted: readonly string[] };
  /** Another server has this row of a poll's `awaitedRows`, or no other is up. */
  confirmAwaitedRow(request: { params: { id: string } }): void;
  getItem(request: { params: ItemName }): SealedContent;
  /** `row` is JSON. */
  putItem(request: { params: ItemName; query: { row: string }; content: SealedContent }): void;
  /** The failed sign-ins since the cursor `after`, or of the last day. `mark` is the next cursor. */
  failedSignIns(request: { query: { after: string } }): FailedSignIns & { mark: string };
  mergeFailedSignIns(request: { body: FailedSignIns }): void;
  /** The last change that was replicated from that store. */
  getReplicationCursor(request: { params: { store: string } }): { number: number };
  putReplicationCursor(request: {
    params: { store: string };
    body: z.input<typeof cursorRequestSchema>;
  }): void;
  /** The rows whose files are missing from the disk. */
  listLostRows(): { rows: readonly ReplicatedRow[] };
}

interface LinkRoute<Response> {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  /** The schema of a JSON response, or the kind of any other. */
  readonly response: Response;
}

type ResponseFormat<Value> = undefined extends Value
  ? 'empty'
  : Value extends SealedContent
    ? 'content'
    : z.ZodType<Value>;

export const LINK_ROUTES: {
  readonly [Name in keyof LinkPort]: LinkRoute<ResponseFormat<Result<LinkPort[Name]>>>;
} = {
  pair: { method: 'POST', path: '/pair', response: 'empty' },
  putSettings: { method: 'PUT', path: '/settings', response: 'empty' },
  putHosts: { method: 'PUT', path: '/hosts', response: 'empty' },
  poll: { method: 'GET', path: '/news', response: pollResponseSchema },
  respond: { method: 'PUT', path: '/requests/:id', response: 'empty' },
  fetchSubmission: { method: 'GET', path: '/posts/:name', response: 'content' },
  confirmSubmission: { method: 'PUT', path: '/posts/:name', response: 'empty' },
  releaseSubmission: { method: 'POST', path: '/posts/:name', response: 'empty' },
  deleteSubmission: { method: 'DELETE', path: '/posts/:name', response: 'empty' },
  acquireLease: {
    method: 'POST',
    path: '/copying',
    response: z.object({ granted: z.boolean(), store: z.string().max(40), last: z.number() }),
  },
  changes: {
    method: 'GET',
    path: '/changes',
    response: z.object({ changes: z.array(rowSchema.extend({ number: z.number() })) }),
  },
  mergeRows: { method: 'POST', path: '/rows', response: z.object({ wanted: z.array(z.string().max(400)) }) },
  confirmAwaitedRow: { method: 'DELETE', path: '/awaited-rows/:id', response: 'empty' },
  getItem: { method: 'GET', path: '/items/:mailbox/:name', response: 'content' },
  putItem: { method: 'PUT', path: '/items/:mailbox/:name', response: 'empty' },
  failedSignIns: {
    method: 'GET',
    path: '/failed-sign-ins',
    // An older server sends no `mark` and returns all entries each time.
    response: z.object({
      failures: z.array(z.unknown()),
      right: z.object({}).loose(),
      mark: z.string().default(''),
    }),
  },
  mergeFailedSignIns: { method: 'PUT', path: '/failed-sign-ins', response: 'empty' },
  getReplicationCursor: { method: 'GET', path: '/seen/:store', response: z.object({ number: z.number() }) },
  putReplicationCursor: { method: 'PUT', path: '/seen/:store', response: 'empty' },
  listLostRows: { method: 'GET', path: '/lost', response: z.object({ rows: z.array(rowSchema) }) },
};
