/**
 * The job that runs when a destination has a connection available: read the message, check the fence, transmit, record
 * the results.
 * The fence stops this gateway from delivering messages that another cluster member has taken over.
 */

import { Readable } from 'node:stream';
import { isAttributionError } from '#domain/mail/cloud/attribution-errors.ts';
import type { DeliveryFence } from '#node/cluster/shadow/clients/delivery-fence.ts';
import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import { type DeliveryResult, localResult } from '#node/mail/smtp-client/delivery-result.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { isHandshakeFailure } from '#node/storage/queue/queue-answer.ts';
import type { QueuedForWebmail } from '#node/storage/queue/queue-header.ts';
import { SealedFileError } from '#node/storage/spool/sealed-file.ts';
import { toSpoolId } from '#node/storage/spool/spool-id.ts';
import { type Attempt, isCancelledOrHeld, recipientAt } from './attempts/attempt.ts';
import { type Settle, transmitMessage } from './attempts/transmit.ts';
import type { Job, Slot } from './destinations/destination.ts';
import type { OpenBox } from './queue/queue-key.ts';
import { openQueuedMessage, type QueuedMessage } from './queue/queued-message.ts';
import type { Settlement } from './settlement/settlement.ts';

const CACHED_BYTES_MAX = 32 * 1024 * 1024; // The memory budget for waiting messages. Beyond it, they are read again when their turn comes.
export const DAMAGED = 'the queued message is damaged';
/** Another gateway delivers the message. */
const TAKEN_OVER = { act: 'delete', by: 'cluster' } as const;

export interface DeliveryJobPorts {
  readonly settlement: Settlement;
  readonly fence: DeliveryFence;
  readonly openBox: OpenBox;
  readonly queueFilePath: (queueId: string) => string;
  readonly now: () => number;
  readonly log: Log;
  /** Finishes one of the attempt's jobs once `settled` resolves. */
  readonly finish: (attempt: Attempt, settled: Promise<void>) => void;
  readonly onUnreachable: (key: string) => void;
  /** Adds jobs for these recipients to the attempt, by the current routes. */
  readonly reroute: (attempt: Attempt, indices: readonly number[], sizeBytes: number) => void;
}

export interface DeliveryJobs {
  /** Whether content of this size may stay in memory while it waits. */
  canCache(bytes: number): boolean;
  /** `cachedMessage` is the content, which counts against the budget from now on; if null, it is read when the job runs. */
  createJob(
    attempt: Attempt,
    indices: readonly number[],
    sizeBytes: number,
    cachedMessage: QueuedMessage | null,
    spec: Pick<DestinationSpec, 'key' | 'tenant'>,
  ): Job;
}

/** The recipients of one job, by their index in the envelope. */
interface Progress {
  /** Recipients that the current server has not replied for yet. */
  readonly open: Set<number>;
  /** Recipients that the current server has deferred. */
  readonly deferred: Map<number, DeliveryResult>;
}

type JobResult = Awaited<ReturnType<Job['run']>>;

/** Defers mail for a hosted domain without a usable MX. Its route is missing, and a bounce would lose its users' mail. */
function deferIfUnrouted({ header }: Attempt, result: DeliveryResult): DeliveryResult {
  if (header.zone !== 'inside' || header.kind !== 'mail' || result.status !== '5.1.2') return result;
  return localResult('deferred', '4.4.4', `no route for this domain in the mailer table: ${result.text}`);
}

/** A bounce would reject all of the tenant's mail because of a certificate or a connector that can be repaired. */
function deferIfUnattributed(tenant: DestinationSpec['tenant'], result: DeliveryResult): DeliveryResult {
  if (!tenant || !result.remote || !isAttributionError(result.text)) return result;
  return {
    ...result,
    outcome: 'deferred',
    status: result.status.replace(/^5/, '4'),
    unattributedBy: tenant.name,
  };
}

export function createDeliveryJobs(ports: DeliveryJobPorts): DeliveryJobs {
  const { settlement, fence, finish, log } = ports;
  let cachedBytes = 0;

  const createJob: DeliveryJobs['createJob'] = (
    attempt,
    indices,
    sizeBytes,
    cachedMessage,
    { key, tenant },
  ) => {
    cachedBytes += cachedMessage?.memoryBytes ?? 0;
    const release = (): void => {
      cachedBytes -= cachedMessage?.memoryBytes ?? 0;
    };
    const spoolId = toSpoolId(attempt.queueId);
    const progress: Progress = { open: new Set(indices), deferred: new Map() };
    return {
      sizeBytes,
      mayRun: () => fence.verdict(spoolId) !== 'wait',
      failedHandshake: indices.some((index) => isHandshakeFailure(attempt.recipients[index]?.answer ?? '')),
      async run(slot) {
        if (fence.verdict(spoolId) === 'drop') attempt.cancellations = [TAKEN_OVER];
        if (isCancelledOrHeld(attempt)) finish(attempt, Promise.resolve());
        else {
          const result = await deliver(attempt, progress, cachedMessage, slot, tenant);
          if (result !== 'done') return result;
        }
        release();
        return 'done';
      },
      onWithdrawn() {
        release();
        finish(attempt, Promise.resolve());
      },
      onRerouted() {
        release();
        if (!isCancelledOrHeld(attempt)) ports.reroute(attempt, [...progress.open], sizeBytes);
        finish(attempt, Promise.resolve());
      },
      onUnreachable(failure, untilMs) {
        release();
        const result = deferIfUnattributed(tenant, deferIfUnrouted(attempt, failure));
        if (result.outcome === 'deferred') {
          attempt.unreachable = { key, untilMs };
          ports.onUnreachable(key);
        }
        finishWith(attempt, progress, result);
      },
    };
  };

  /** Ends the job without a connection, with one result for all its open recipients. */
  function finishWith(attempt: Attempt, { open }: Progress, result: DeliveryResult): void {
    const results = Array.from(open, () => result);
    finish(attempt, settlement.applyResults(attempt, [...open], results, null));
  }

  async function deliver(
    attempt: Attempt,
    progress: Progress,
    cachedMessage: QueuedMessage | null,
    slot: Slot,
    tenant: DestinationSpec['tenant'],
  ): Promise<JobResult> {
    const message = cachedMessage ?? (await reopen(attempt));
    if (message === 'deferred') {
      const result = localResult('deferred', '4.3.0', 'queued message cannot be read at the moment');
      finishWith(attempt, progress, result);
      return 'done';
    }
    const { webmail } = attempt.header;
    const withTenantHeader =
      message && tenant ? withPrefix(message, tenant.prefixHeader(attempt.header)) : message;
    const payload =
      withTenantHeader && webmail ? toWebmailPayload(withTenantHeader, webmail) : withTenantHeader;
    const outcome =
      payload === null ? 'unreadable' : await transmit(attempt, progress, slot, payload, tenant);
    if (outcome === 'unreadable') {
      attempt.unreadable = true;
      attempt.lastReply = DAMAGED;
      log.error({ queueId: attempt.queueId }, 'queued message is damaged; put on hold');
      finish(attempt, Promise.resolve());
      return 'done';
    }
    return outcome;
  }

  async function transmit(
    attempt: Attempt,
    { open, deferred }: Progress,
    { connection, isFresh, onResults, shouldTryNextServer }: Slot,
    message: QueuedMessage,
    tenant: DestinationSpec['tenant'],
  ): Promise<JobResult | 'unreadable'> {
    const indices = [...open];
    const recipients = indices.map((index) => recipientAt(attempt, index));
    let lastWrite = Promise.resolve(); // The connection moves on to the next message while this result is journaled.
    let triesNextServer = false;
    const settle: Settle = async (positions, replies, hasMore) => {
      const results = replies.map((reply) => deferIfUnattributed(tenant, reply));
      const settled = positions.map((position) => indices[position] as number);
      onResults(results);
      for (const [position, index] of settled.entries()) {
        open.delete(index);
        if (results[position]?.outcome === 'deferred') deferred.set(index, results[position]);
      }
      triesNextServer =
        !hasMore &&
        deferred.size > 0 &&
        !isCancelledOrHeld(attempt) &&
        shouldTryNextServer([...deferred.values()]);
      const journaled = settlement.applyResults(
        attempt,
        settled,
        results,
        connection,
        hasMore || triesNextServer,
      );
      if (hasMore || triesNextServer) await journaled;
      else lastWrite = journaled;
    };
    const result = await transmitMessage(connection, isFresh, message, recipients, settle);
    // An SMTP transaction ends with everything written or its socket destroyed. An HTTP request can outlive its response.
    message.close({ freeChunks: !attempt.header.webmail });
    if (triesNextServer) {
      for (const index of deferred.keys()) open.add(index);
      deferred.clear();
      return 'next-server';
    }
    if (result === 'done') finish(attempt, lastWrite);
    return result;
  }

  /** Returns null if the file is damaged, and `deferred` on a system error such as running out of descriptors. */
  async function reopen({ queueId }: Attempt): Promise<QueuedMessage | 'deferred' | null> {
    try {
      return await openQueuedMessage(ports.queueFilePath(queueId), ports.openBox);
    } catch (error) {
      if (error instanceof SealedFileError) return null;
      log.error({ queueId, error: (error as Error).message }, 'cannot open queued message');
      return 'deferred';
    }
  }

  return { canCache: (bytes) => cachedBytes + bytes <= CACHED_BYTES_MAX, createJob };
}

/** The form that a webmail server takes: length and JSON of the delivery, then the sealed message. The queued header fields stay here. */
function toWebmailPayload(
  message: QueuedMessage,
  { delivery, headerBytes }: QueuedForWebmail,
): QueuedMessage {
  const json = Buffer.from(JSON.stringify(delivery));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(json.length);
  return withPrefix(message, Buffer.concat([length, json]), headerBytes);
}

/** The message with `prefix` in place of its first `skipBytes`. */
function withPrefix(message: QueuedMessage, prefix: Buffer, skipBytes = 0): QueuedMessage {
  const growth = prefix.length - skipBytes;
  async function* pieces(content: Readable): AsyncGenerator<Uint8Array> {
    yield prefix;
    let toSkip = skipBytes;
    for await (const piece of content as AsyncIterable<Uint8Array>) {
      const rest = piece.subarray(Math.min(toSkip, piece.length));
      toSkip -= piece.length - rest.length;
      if (rest.length > 0) yield rest;
    }
  }
  return {
    ...message,
    contentInfo: { ...message.contentInfo, sizeBytes: message.contentInfo.sizeBytes + growth },
    contentSize: (form) => message.contentSize(form) + growth,
    content(form) {
      const content = message.content(form);
      if (Buffer.isBuffer(content)) return Buffer.concat([prefix, content.subarray(skipBytes)]);
      return Readable.from(pieces(content));
    },
  };
}
