/**
 * Stores the newest snapshot of each projection in a file. Snapshots are only an optimisation: one that is damaged,
 * belongs to another log or is ahead of this log's head is ignored. So is one from before a redaction, which the purge
 * then deletes.
 *
 *   "SGSN" | u32 1 | u32 generation | u64 position | 32 hash | data | 32 SHA-256 of all preceding bytes
 */
import { createHash } from 'node:crypto';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { HASH_BYTES, NO_HASH } from './event-codec.ts';
import type { Head, SnapshotStore } from './event-log.ts';
import { readIfExists, replaceFile, syncFolder } from './files.ts';
import type { LevelStore } from './level-store.ts';

const FOLDER = 'snapshots';
const MAGIC = Buffer.from('SGSN');
const FORMAT = 1;
const FORMAT_OFFSET = 4;
const GENERATION_OFFSET = 8;
const POSITION_OFFSET = 12;
const HASH_OFFSET = 20;
const HEADER_BYTES = HASH_OFFSET + HASH_BYTES;
const NAME_PATTERN = /^[a-z0-9][a-z0-9-]{0,63}$/; // Safe as a file name.

export function createSnapshotStore(logFolder: string, store: LevelStore): SnapshotStore {
  const folder = join(logFolder, FOLDER);
  const snapshotPath = (name: string): string => {
    if (!NAME_PATTERN.test(name)) throw new TypeError(`invalid snapshot name ${JSON.stringify(name)}`);
    return join(folder, name);
  };
  return {
    async save(name, head, data) {
      const path = snapshotPath(name);
      await mkdir(folder, { recursive: true, mode: 0o700 });
      const header = encodeHeader(head);
      const digest = createHash('sha256').update(header).update(data).digest();
      await replaceFile(path, [header, data, digest]);
      if (head.position < store.lastRedaction) await rm(path, { force: true });
      await syncFolder(folder);
    },
    async load(name) {
      const snapshot = decode(await readIfExists(snapshotPath(name)));
      return snapshot && (await isUsable(store, snapshot.head)) ? snapshot : null;
    },
  };
}

/** Deletes all files but the intact snapshots that were taken after the last redaction. */
export async function removeStaleSnapshots(logFolder: string, store: LevelStore): Promise<void> {
  const folder = join(logFolder, FOLDER);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  for (const name of await readdir(folder)) {
    const snapshot = decode(await readIfExists(join(folder, name)));
    if (!snapshot || !(await isUsable(store, snapshot.head))) await rm(join(folder, name), { force: true });
  }
  await syncFolder(folder);
}

function encodeHeader(head: Head): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(header);
  header.writeUInt32BE(FORMAT, FORMAT_OFFSET);
  header.writeUInt32BE(head.generation, GENERATION_OFFSET);
  header.writeBigUInt64BE(head.position, POSITION_OFFSET);
  header.set(head.hash, HASH_OFFSET);
  return header;
}

function decode(bytes: Buffer | null): { head: Head; data: Uint8Array } | null {
  if (!bytes || bytes.length < HEADER_BYTES + HASH_BYTES) return null;
  const end = bytes.length - HASH_BYTES;
  const checksum = createHash('sha256').update(bytes.subarray(0, end)).digest();
  if (!checksum.equals(bytes.subarray(end)) || !bytes.subarray(0, MAGIC.length).equals(MAGIC)) return null;
  if (bytes.readUInt32BE(FORMAT_OFFSET) !== FORMAT) return null;
  const head = {
    position: bytes.readBigUInt64BE(POSITION_OFFSET),
    hash: bytes.subarray(HASH_OFFSET, HEADER_BYTES),
    generation: bytes.readUInt32BE(GENERATION_OFFSET),
  };
  return { head, data: bytes.subarray(HEADER_BYTES, end) };
}

async function isUsable(store: LevelStore, head: Head): Promise<boolean> {
  if (head.position > store.state.position || head.position < store.lastRedaction) return false;
  if (head.position === 0n) return Buffer.compare(head.hash, NO_HASH) === 0;
  const event = await store.eventAt(head.position);
  return Buffer.compare(event.hash, head.hash) === 0 && event.generation === head.generation;
}
