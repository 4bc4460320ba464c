/**
 * Key layout of the log's LevelDB. The first byte selects the key space, so each space is one range.
 *
 *   e <u64 position>                                 → event record
 *   s <u32 length> <stream> <u64 version>            → u64 position
 *   i <event id>                                     → u64 position
 *   m head, m meta                                   → log state; cluster and format
 *   m purge                                          → present while files may hold redacted content
 *   v <name>, c <u64 position>                       → side entries: vault, checkpoints
 */
import type { Position } from './event-log.ts';
import type { SideSpace } from './side-entry.ts';

const EVENT = 'e'.charCodeAt(0);
const STREAM = 's'.charCodeAt(0);
const ID = 'i'.charCodeAt(0);
const SIDE: Readonly<Record<SideSpace, number>> = {
  vault: 'v'.charCodeAt(0),
  checkpoints: 'c'.charCodeAt(0),
};

const SPACE_BYTES = 1;
const U32_BYTES = 4;
const U64_BYTES = 8;
const STREAM_NAME_OFFSET = SPACE_BYTES + U32_BYTES;

export const HEAD_KEY = Buffer.from('mhead');
export const META_KEY = Buffer.from('mmeta');
export const PURGE_KEY = Buffer.from('mpurge');

/** All keys whose value is the position of an event. */
export const INDEX_RANGES = [STREAM, ID].map((space) => ({
  gte: Buffer.of(space),
  lt: Buffer.of(space + 1),
}));

function positionKey(space: number, position: Position): Buffer {
  const key = Buffer.allocUnsafe(SPACE_BYTES + U64_BYTES);
  key[0] = space;
  key.writeBigUInt64BE(position, SPACE_BYTES);
  return key;
}

export function eventKey(position: Position): Buffer {
  return positionKey(EVENT, position);
}

export function parseEventKey(key: Buffer): Position {
  return key.readBigUInt64BE(SPACE_BYTES);
}

export function streamKey(stream: string, version: number): Buffer {
  const name = Buffer.from(stream, 'utf8');
  const key = Buffer.allocUnsafe(STREAM_NAME_OFFSET + name.length + U64_BYTES);
  key[0] = STREAM;
  key.writeUInt32BE(name.length, SPACE_BYTES);
  name.copy(key, STREAM_NAME_OFFSET);
  key.writeBigUInt64BE(BigInt(version), STREAM_NAME_OFFSET + name.length);
  return key;
}

/** The keys of a stream's events from a version on. */
export function streamRange(stream: string, version = 1): { gte: Buffer; lte: Buffer } {
  return { gte: streamKey(stream, version), lte: streamKey(stream, Number.MAX_SAFE_INTEGER) };
}

export function parseStreamKeyVersion(key: Buffer): number {
  return Number(key.readBigUInt64BE(key.length - U64_BYTES));
}

export function idKey(id: string): Buffer {
  return Buffer.concat([Buffer.of(ID), Buffer.from(id, 'utf8')]);
}

export function encodePosition(position: Position): Buffer {
  const value = Buffer.allocUnsafe(U64_BYTES);
  value.writeBigUInt64BE(position);
  return value;
}

/** Null when the value is not a position. */
export function readPosition(value: Buffer): Position | null {
  return value.length === U64_BYTES ? value.readBigUInt64BE() : null;
}

export function vaultKey(name: string): Buffer {
  return Buffer.concat([Buffer.of(SIDE.vault), Buffer.from(name, 'utf8')]);
}

export function parseVaultKey(key: Buffer): string {
  return key.toString('utf8', SPACE_BYTES);
}

export function checkpointKey(position: Position): Buffer {
  return positionKey(SIDE.checkpoints, position);
}

export function parseCheckpointKey(key: Buffer): Position {
  return key.readBigUInt64BE(SPACE_BYTES);
}

/** All keys of a side space. */
export function sideRange(space: SideSpace): { gte: Buffer; lt: Buffer } {
  return { gte: Buffer.of(SIDE[space]), lt: Buffer.of(SIDE[space] + 1) };
}
