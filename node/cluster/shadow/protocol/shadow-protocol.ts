/**
 * The protocol between gateways for copies of accepted messages: requests under `/shadow/`, their bodies and limits.
 * The requester owns the messages it names, unless `of` names the owner. A copy is identified by its spool id.
 *
 *   PUT  shadow/<spoolId>       the sealed message; headers EPOCH_HEADER and SIZE_HEADER. 204 once it is durable. With
 *                               OWNED_HEADER the owner asserts that it owns the message, whoever adopted it before
 *   POST shadow/copies          small sealed messages, concatenated; headers EPOCH_HEADER and COPIES_HEADER. 204 with
 *                               STATUSES_HEADER once each has a status. Older gateways respond with 404
 *   POST shadow/discard         {epoch, ids}: these messages are done
 *   POST shadow/progress        {epoch, progress}: the progress of unfinished messages
 *   POST shadow/held            {epoch}: list the ids held under this epoch; earlier copies not adopted become void
 *   POST shadow/held/all        {epoch}: list the ids held under any epoch; voids nothing. Older gateways ignore `all`
 *   POST shadow/not-claimed     {epoch, forMs}: promise not to take over the spool for this long
 *   POST shadow/adopted         {since, epoch, ids}: my spool was taken over after epoch `since`, and I am back under
 *                               `epoch`. Which of these did you adopt, or grant to another holder?
 *   POST shadow/grant/<epoch>   {of, epoch, ids}: you claimed the spool of `of` at `epoch`. May I adopt these? The
 *                               path has the epoch of the copies, which older gateways omit and ignore
 *   POST shadow/taken-over      {of, since, ids}: I was the removed gateway `of`. Which of these were taken over?
 *                               503 while copies of them are still to be adopted
 *   POST shadow/take            {epoch, ids}: adopt these now (sent by a gateway that is leaving)
 *   POST shadow/unclaimed       {epoch, yourEpoch, decision}: which of my messages did you adopt without a claim?
 *                               `decision` settles the previous list. Older gateways respond with 404
 *
 * Errors: 409 with the current claim if another gateway has taken over the spool; 503 for a copy while the holder is
 * claiming it; 507 if there is no space; STATUS_IN_LOCAL_SPOOL if the holder has this message in its own spool. Older gateways
 * return STATUS_IN_LOCAL_SPOOL for any message they once had.
 */

import { z } from 'zod';
import type { Method, Result } from '#node/platform/ipc/port.ts';
import type { RequestSchemas } from '#node/platform/ipc/validated-calls.ts';
import { isSpoolId } from '#node/storage/spool/spool-id.ts';

export const EPOCH_HEADER = 'x-sealgate-epoch';
export const SIZE_HEADER = 'x-sealgate-size';
/** `<spoolId> <size>,…` Sent as a header so that the holder knows what is arriving before any discard for it can. */
export const COPIES_HEADER = 'x-sealgate-copies';
/** `<status>,…` The status that a PUT of each copy would have returned. */
export const STATUSES_HEADER = 'x-sealgate-statuses';
export const OWNED_HEADER = 'x-sealgate-owned';
export const STATUS_IN_LOCAL_SPOOL = 410;

/** Batch limits. They keep the header below 8 KB and the body small enough to buffer. */
export const COPIES_MAX = 50;
export const COPIES_BYTES_MAX = 512 * 1024;

/** Per request, at about 70 bytes per id. */
export const IDS_MAX = 10_000;
/** Per response, because each message comes with its recipients. */
export const UNCLAIMED_MAX = 1000;
export const BODY_BYTES_MAX = 8 * 1024 * 1024;

const epoch = z.number().int().nonnegative();
const spoolId = z.string().refine(isSpoolId, 'not a spool id');
const ids = z.array(spoolId).max(IDS_MAX);

/** The message's finished recipients, and the ids of its queue entries that have left (progress.ts). */
export const progressSchema = z.strictObject({
  spoolId,
  recipients: z.array(z.string()),
  left: z.array(z.string()),
});
export type Progress = z.infer<typeof progressSchema>;

const node = z.string().regex(/^[a-z0-9-]{1,80}$/);
const unclaimedSchema = z.object({
  epoch,
  /** The holder's epoch, as far as the owner knows. */
  yourEpoch: epoch,
  /** The holder drops `mine` and keeps `yours`. `round` identifies the list that was decided. */
  decision: z.object({ round: z.string(), mine: ids, yours: ids }).nullable(),
});
export type UnclaimedRequest = z.infer<typeof unclaimedSchema>;

/** `unknown`: the message is being processed. `onHold` includes recipients for whom a rule has quarantined it. */
const messageStateSchema = z.union([
  z.enum(['finished', 'unknown']),
  z.object({ pending: z.array(z.string()), onHold: z.array(z.string()) }),
]);
export type MessageState = z.infer<typeof messageStateSchema>;
const unclaimedResponseSchema = z.object({
  /** The responding gateway adopts nothing more for this long. Null if it never adopts without a claim. */
  afterMs: z.number().int().positive().nullable(),
  round: z.string(),
  /** False while its own spool is claimed or returning, when it may yet drop a message that it lists. */
  isReady: z.boolean(),
  /** `wasOnHold`: the recipients and queue ids that were on hold when it adopted the message. */
  messages: z.array(
    z.object({ id: spoolId, state: messageStateSchema, wasOnHold: z.array(z.string()).default([]) }),
  ),
});
export type UnclaimedResponse = z.infer<typeof unclaimedResponseSchema>;

/** Messages that now belong to `node`. */
export const grantedSchema = z.object({ node, ids: z.array(spoolId) });
export type Granted = z.infer<typeof grantedSchema>;
/**
 * `claimants` had the spool before the responding gateway and may have adopted more. `granted` lists those of `ids`
 * that went to other holders; older gateways omit it.
 */
const adoptedResponseSchema = z.object({
  ids: z.array(spoolId),
  claimants: z.array(node),
  granted: z.array(grantedSchema).default([]),
});
export type AdoptedResponse = z.infer<typeof adoptedResponseSchema>;
export const claimedResponseSchema = z.object({ epoch, owner: z.string() });

type Ids = readonly string[];

/** The requests with a JSON body, described at the top of this file. Those without a result get a 204. */
export interface ShadowPort {
  discard(request: { epoch: number; ids: Ids }): void;
  progress(request: { epoch: number; progress: readonly Progress[] }): void;
  held(request: { epoch: number }): { ids: string[] };
  'not-claimed'(request: { epoch: number; forMs: number }): { promised: boolean };
  adopted(request: { since: number; epoch: number; ids: Ids }): AdoptedResponse;
  grant(request: { of: string; epoch: number; ids: Ids }): { granted: string[]; taken: string[] };
  'taken-over'(request: { of: string; since: number; ids: Ids }): { taken: Ids };
  take(request: { epoch: number; ids: Ids }): { taken: Ids };
  unclaimed(request: UnclaimedRequest): UnclaimedResponse;
}

export const SHADOW_REQUESTS: RequestSchemas<ShadowPort> = {
  discard: z.strictObject({ epoch, ids }),
  progress: z.strictObject({ epoch, progress: z.array(progressSchema).max(IDS_MAX) }),
  held: z.strictObject({ epoch }),
  'not-claimed': z.strictObject({ epoch, forMs: z.number().int().positive().max(60_000) }),
  adopted: z.strictObject({ since: epoch, epoch, ids }),
  grant: z.strictObject({ of: node, epoch, ids }),
  'taken-over': z.strictObject({ of: node, since: epoch, ids }),
  take: z.strictObject({ epoch, ids }),
  unclaimed: unclaimedSchema,
};

/** The methods that have a result. */
export type ShadowQuery = Exclude<Method<ShadowPort>, 'discard' | 'progress'>;

export const SHADOW_RESPONSES: { readonly [Name in ShadowQuery]: z.ZodType<Result<ShadowPort[Name]>> } = {
  held: z.object({ ids: z.array(spoolId) }),
  'not-claimed': z.object({ promised: z.boolean() }),
  adopted: adoptedResponseSchema,
  grant: z.object({ granted: z.array(spoolId), taken: z.array(spoolId) }),
  'taken-over': z.object({ taken: z.array(spoolId) }),
  take: z.object({ taken: z.array(spoolId) }),
  unclaimed: unclaimedResponseSchema,
};
