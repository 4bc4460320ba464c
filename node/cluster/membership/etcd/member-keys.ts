/**
 * The keys in which a gateway publishes its state in the quorum, and their parsers: `alive/<node>` (leased),
 * `node/<node>`, `spool/<node>`, and `lock/<job>` (under the lease of the gateway running the job).
 */
import { z } from 'zod';
import type { KeyValue } from '#consensus/key-value-quorum.ts';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';

export const ALIVE_PREFIX = 'alive/';
export const NODE_PREFIX = 'node/';
export const SPOOL_PREFIX = 'spool/';
export const LOCK_PREFIX = 'lock/';
export const ACK_PREFIX = 'ack/';
/** Set while two machines claim to be the same gateway. It is under `lock/`, which gateways can write in every existing cluster. */
export const DUPLICATE_NODE_PREFIX = 'lock/twin/';
/** A gateway's version as recorded at admission, until it publishes its own. Under `lock/` for the same reason. */
export const ADMITTED_PREFIX = 'lock/admitted/';

const spoolSchema = z.object({ epoch: z.number().int().positive(), owner: z.string() });
/** `reads` is the newest log format that the gateway can read. Older versions omit it. */
const nodeSchema = z.object({ version: z.string(), reads: z.number().int().positive().default(1) });
const ackSchema = z.object({ seq: z.number().int().nonnegative() });
const aliveSchema = z.object({ bootId: z.string(), host: z.string().default('') });
const duplicateSchema = z.object({ hosts: z.array(z.string()) });
const lockSchema = z.object({ node: z.string() });

/** Identifies one process, and changes on restart. */
export type ProcessIdentity = z.infer<typeof aliveSchema>;
export type SpoolClaim = z.infer<typeof spoolSchema>;

export const jsonBytes = (value: object): Uint8Array => Buffer.from(JSON.stringify(value));

function parseEntry<T>(schema: z.ZodType<T>, entry: KeyValue | undefined): T | null {
  if (!entry) return null;
  return schema.safeParse(parseJsonOrNull(Buffer.from(entry.value).toString('utf8'))).data ?? null;
}

export const parseSpoolClaim = (entry: KeyValue | undefined): SpoolClaim | null =>
  parseEntry(spoolSchema, entry);
export const parseNodeVersion = (entry: KeyValue | undefined): string =>
  parseEntry(nodeSchema, entry)?.version ?? '';
export const parseReadableFormat = (entry: KeyValue | undefined): number =>
  parseEntry(nodeSchema, entry)?.reads ?? 1;
export const parseLockHolder = (entry: KeyValue | undefined): string | null =>
  parseEntry(lockSchema, entry)?.node ?? null;

export const parseProcessIdentity = (entry: KeyValue | undefined): ProcessIdentity | null =>
  parseEntry(aliveSchema, entry);
export const parseDuplicateHosts = (entry: KeyValue | undefined): readonly string[] =>
  parseEntry(duplicateSchema, entry)?.hosts ?? [];

export function parseAckedPosition(entry: KeyValue | undefined): bigint | null {
  const ack = parseEntry(ackSchema, entry);
  return ack ? BigInt(ack.seq) : null;
}
