/**
 * What gateways say to each other about copies of accepted mails: requests below `/shadow/`, their bodies and limits.
 *
 * Shape:  the asking gateway is always the owner of the mails it names; a copy is told by its mail's spool id.
 *   PUT  shadow/<spoolId>       the sealed mail; headers EPOCH_HEADER and SIZE_HEADER. 204 when it is on stable storage.
 *                               With OWNED_HEADER the owner vouches that the message is its own, whoever adopted it before
 *   POST shadow/copies          small sealed mails, one behind the other; headers EPOCH_HEADER and COPIES_HEADER. 204 with
 *                               STATUSES_HEADER when each has its answer. Older gateways answer 404
 *   POST shadow/discard         {epoch, ids}: these mails are done
 *   POST shadow/progress        {epoch, progress}: what is done of mails that are not
 *   POST shadow/held            {epoch}: which ids are held under this epoch; earlier ones not adopted are void
 *   POST shadow/held/all        {epoch}: which are held under any epoch; nothing becomes void. Older gateways ignore `all`
 *   POST shadow/not-claimed     {epoch, forMs}: promise not to take the spool over for so long
 *   POST shadow/adopted         {since, epoch, ids}: my spool was taken over after epoch `since`, and I am back under
 *                               `epoch`: which of these did you adopt, or grant to another holder?
 *   POST shadow/grant/<epoch>   {of, epoch, ids}: you have the spool of that gateway since `epoch`: may I adopt these? The
 *                               path has the epoch of the copies; older gateways omit and ignore it
 *   POST shadow/taken-over      {of, since, ids}: I was the removed gateway `of`: which of these were taken over? 503 while
 *                               copies of them are still to be adopted
 *   POST shadow/take            {epoch, ids}: take these into your own line now (a gateway that leaves)
 * Errors: 409 with CLAIMED when the epoch is over: another gateway has taken over the spool. 507: no room. STILL_HERE:
 *         the asked gateway has this message in its own spool. Older gateways answer so for any message that they once had.
 */
import { z } from 'zod';
import { isSpoolId } from '#node/storage/spool/spool-id.ts';

export const EPOCH_HEADER = 'x-sealgate-epoch';
export const SIZE_HEADER = 'x-sealgate-size';
/** `<spoolId> <size>,…` In a header, so that the holder knows what is arriving before any discard of it can come. */
export const COPIES_HEADER = 'x-sealgate-copies';
/** `<status>,…` What a PUT of each would have answered. */
export const STATUSES_HEADER = 'x-sealgate-statuses';
export const OWNED_HEADER = 'x-sealgate-owned';
export const STILL_HERE = 410;

/** Of copies that go together: their header stays below 8 KB, their octets are held in memory. */
export const COPIES_MAX = 50;
export const COPIES_BYTES_MAX = 512 * 1024;

/** Of one request: 10,000 ids of some 70 octets. */
export const IDS_MAX = 10_000;
export const BODY_BYTES_MAX = 8 * 1024 * 1024;

const epoch = z.number().int().nonnegative();
const spoolId = z.string().refine(isSpoolId, 'not a spool id');
const ids = z.array(spoolId).max(IDS_MAX);

/** Recipients of the mail that need nothing more, and names of queued copies that have left (progress.ts). */
export const progressSchema = z.strictObject({
  spoolId,
  recipients: z.array(z.string()),
  left: z.array(z.string()),
});
export type Progress = z.infer<typeof progressSchema>;

export const discardSchema = z.strictObject({ epoch, ids });
export const progressBodySchema = z.strictObject({ epoch, progress: z.array(progressSchema).max(IDS_MAX) });
export const heldSchema = z.strictObject({ epoch });
export const notClaimedSchema = z.strictObject({ epoch, forMs: z.number().int().positive().max(60_000) });
const node = z.string().regex(/^[a-z0-9-]{1,80}$/);
export const adoptedSchema = z.strictObject({ since: epoch, epoch, ids });
export const grantSchema = z.strictObject({ of: node, epoch, ids });
export const takenOverSchema = z.strictObject({ of: node, since: epoch, ids });
export const takeSchema = z.strictObject({ epoch, ids });

export const heldAnswerSchema = z.object({ ids: z.array(spoolId) });
export const notClaimedAnswerSchema = z.object({ promised: z.boolean() });
/** Mails that are `node`'s now. */
export const grantedSchema = z.object({ node, ids: z.array(spoolId) });
export type Granted = z.infer<typeof grantedSchema>;
/**
 * `claimants` had the spool before the answering one and may have adopted more. `granted` are those of `ids` that went to
 * other holders; older gateways do not name them.
 */
export const adoptedAnswerSchema = z.object({
  ids: z.array(spoolId),
  claimants: z.array(node),
  granted: z.array(grantedSchema).default([]),
});
export const takeAnswerSchema = z.object({ taken: z.array(spoolId) });
export const grantAnswerSchema = z.object({ granted: z.array(spoolId), taken: z.array(spoolId) });
export const claimedAnswerSchema = z.object({ epoch, owner: z.string() });
