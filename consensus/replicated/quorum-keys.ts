/**
 * Key layout of the replicated log, and codecs for the small values.
 *
 *   meta               {clusterId, gen, format, chain}    written once per generation
 *   head, floor        {seq, hash, gen}                   last event; last event trimmed from the quorum
 *   events/<16 digits> event value (event-value.ts)       contiguous above the floor, up to the head
 *   blob/<sha256>/<n>  chunks of a large body             written before the event that refers to it
 *   ack/<node>         {seq, hash, gen, atMs}             durable on that gateway
 *   checkpoint/<16 digits>  one signed head per gateway
 *   vault/…            replicated-vault.ts
 *
 * `events/`, `floor` and `head` are adjacent in key order, so that one watch covers them all.
 */
import type { Head, Position } from '../event-log.ts';
import { type KeyRange, keyAfter } from '../key-value-quorum.ts';

export const META = 'meta';
export const HEAD = 'head';
export const FLOOR = 'floor';
export const EVENTS = 'events/';
export const ACKS = 'ack/';
export const CHECKPOINTS = 'checkpoint/';
export const BLOBS = 'blob/';

const POSITION_DIGITS = 16;

/** Events, floor and head. */
export const TAIL_RANGE: KeyRange = { key: EVENTS, end: keyAfter(HEAD) };

export function eventKey(position: Position): string {
  return EVENTS + String(position).padStart(POSITION_DIGITS, '0');
}

export function checkpointKey(position: Position): string {
  return CHECKPOINTS + String(position).padStart(POSITION_DIGITS, '0');
}

export function ackKey(node: string): string {
  return ACKS + node;
}

/** Returns null if the key is not `prefix` followed by a position. */
export function parsePosition(key: string, prefix: string): Position | null {
  const digits = key.slice(prefix.length);
  return key.startsWith(prefix) && /^\d{16}$/.test(digits) ? BigInt(digits) : null;
}

export interface Meta {
  readonly clusterId: string;
  readonly generation: number;
}

export function encodeMeta({ clusterId, generation }: Meta): Uint8Array {
  return encodeJson({ clusterId, gen: generation, format: 1, chain: 'sha256' });
}

/** Returns null if the value is malformed or has an unknown format. */
export function decodeMeta(value: Uint8Array): Meta | null {
  const { clusterId, gen, format, chain } = parseObject(value);
  if (format !== 1 || chain !== 'sha256' || typeof clusterId !== 'string' || !isCount(gen)) return null;
  return { clusterId, generation: gen };
}

export function encodeHead(head: Head): Uint8Array {
  return encodeJson(headFields(head));
}

export function decodeHead(value: Uint8Array): Head | null {
  const { seq, hash, gen } = parseObject(value);
  if (!isCount(seq) || !isCount(gen) || typeof hash !== 'string' || !/^[0-9a-f]{64}$/.test(hash)) return null;
  return { position: BigInt(seq), hash: Buffer.from(hash, 'hex'), generation: gen };
}

/** The last event that is durable on a gateway, with that gateway's wall-clock time. */
export interface Ack extends Head {
  readonly atMs: number;
}

export function encodeAck(ack: Ack): Uint8Array {
  return encodeJson({ ...headFields(ack), atMs: ack.atMs });
}

export function decodeAck(value: Uint8Array): Ack | null {
  const head = decodeHead(value);
  const { atMs } = parseObject(value);
  return head && isCount(atMs) ? { ...head, atMs } : null;
}

function headFields({ position, hash, generation }: Head): object {
  const seq = Number(position);
  if (!Number.isSafeInteger(seq)) throw new RangeError(`position ${position} is not a safe integer`);
  return { seq, hash: Buffer.from(hash).toString('hex'), gen: generation };
}

function encodeJson(value: object): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

/** Returns an empty object for anything that is not a JSON object. */
function parseObject(value: Uint8Array): Record<string, unknown> {
  try {
    const parsed: unknown = JSON.parse(Buffer.from(value).toString('utf8'));
    return typeof parsed === 'object' && parsed !== null ? (parsed as Record<string, unknown>) : {};
  } catch {
    return {};
  }
}

function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}
