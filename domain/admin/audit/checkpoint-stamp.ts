/**
 * Time stamps of the event log (RFC 3161). A time-stamping authority attests that the log had a given head at a given
 * time, so the history up to that point cannot be rewritten later, even with every key.
 *
 * Stream `policy/checkpoint-stamps` holds the interval. Stream `checkpoint-stamps` holds the stamps, which every export
 * includes.
 */
import { z } from 'zod';
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';
import { defineSetting } from '#domain/kernel/setting.ts';

export const STAMPS_STREAM = 'checkpoint-stamps';

/** A head of the log: decimal position, hex hash. */
export interface StampedHead {
  readonly position: string;
  readonly hash: string;
}

/** The text whose SHA-256 is time-stamped (docs/reference/audit-export.md). */
export const stampedText = (clusterId: string, { position, hash }: StampedHead): string =>
  `sealgate stamp 1\n${clusterId}\n${position}\n${hash}\n`;

const MAX_INTERVAL_MINUTES = 7 * 24 * 60;

/** The minutes between time stamps. Null disables them. */
export const stampIntervalSetting = defineSetting({
  name: 'checkpointStamps',
  stream: 'policy/checkpoint-stamps',
  event: 'CheckpointStampsChosen',
  field: 'everyMinutes',
  schema: z.number().int().min(1).max(MAX_INTERVAL_MINUTES).nullable(),
  initial: null,
  admin: { change: { name: 'checkpointStamps.choose', access: 'trust', needsReason: true }, audit: 'row' },
});

interface CheckpointTimestamp extends StampedHead {
  /** TimeStampToken, DER. */
  readonly token: Base64Url;
  /** The time-stamping authority (TSA) that issued the token. */
  readonly authority: string;
  readonly at: Instant;
}

export type StampCommand =
  | ({ readonly type: 'RecordCheckpointStamp' } & CheckpointTimestamp)
  | { readonly type: 'RecordCheckpointStampFailure'; readonly reason: string; readonly at: Instant };

/** `why` is the error message. */
export type StampEvent =
  | ({ readonly type: 'CheckpointStamped' } & CheckpointTimestamp)
  | { readonly type: 'CheckpointStampFailed'; readonly why: string; readonly at: Instant };

export interface StampsState {
  readonly last: Pick<CheckpointTimestamp, 'position' | 'authority' | 'at'> | null;
  /** The first failure since the last stamp. */
  readonly failure: { readonly why: string; readonly at: Instant } | null;
  /** The stream version. */
  readonly version: number;
}

export const stampsDecider: Decider<StampCommand, StampEvent, StampsState, never> = {
  initialState: { last: null, failure: null, version: 0 },
  decide(command, { last, failure }) {
    const { at } = command;
    // Record only the first of consecutive failures, so that an unreachable server cannot fill the log.
    if (command.type === 'RecordCheckpointStampFailure')
      return failure ? accept() : accept({ type: 'CheckpointStampFailed', why: command.reason, at });
    const { position, hash, token, authority } = command;
    // Verifiers rely on increasing positions: they discard the hashes up to each stamped head.
    if (last && BigInt(position) <= BigInt(last.position)) return accept();
    return accept({ type: 'CheckpointStamped', position, hash, token, authority, at });
  },
  evolve(state, event) {
    const { at } = event;
    const version = state.version + 1;
    if (event.type === 'CheckpointStampFailed') return { ...state, failure: { why: event.why, at }, version };
    return { last: { position: event.position, authority: event.authority, at }, failure: null, version };
  },
  schemas: { CheckpointStamped: 1, CheckpointStampFailed: 1 },
};
