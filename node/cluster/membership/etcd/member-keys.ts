/**
 * The keys in which a gateway publishes its state in the quorum, and their parsers: `alive/<node>` (leased),
 * `node/<node>`, `spool/<node>`, and `lock/<job>` (under the lease of the gateway running the job).
 */
import { z } from 'zod';
import type { KeyValue } from '#consensus/key-value-quorum.ts';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';

export const ALIVE = 'alive/';
export const NODE = 'node/';
export const SPOOL = 'spool/';
export const LOCK = 'lock/';
export const ACK = 'ack/';
/** Set while two machines claim to be the same gateway. It is under `lock/`, which gateways can write in every existing cluster. */
export const DUPLICATE_NODE = 'lock/twin/';
/** A gateway's version as recorded at admission, until it publishes its own. Under `lock/` for the same reason. */
export const ADMITTED = 'lock/admitted/';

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

function parsed<T>(schema: z.ZodType<T>, found: KeyValue | undefined): T | null {
  if (!found) return null;
  return schema.safeParse(parseJsonOrNull(Buffer.from(found.value).toString('utf8'))).data ?? null;
}

export const spoolOf = (found: KeyValue | undefined): SpoolClaim | null => parsed(spoolSchema, found);
export const versionOf = (found: KeyValue | undefined): string => parsed(nodeSchema, found)?.version ?? '';
export const readableFormatOf = (found: KeyValue | undefined): number =>
  parsed(nodeSchema, found)?.reads ?? 1;
export const lockHolderOf = (found: KeyValue | undefined): string | null =>
  parsed(lockSchema, found)?.node ?? null;

export const aliveOf = (found: KeyValue | undefined): ProcessIdentity | null => parsed(aliveSchema, found);
export const duplicateHostsOf = (found: KeyValue | undefined): readonly string[] =>
  parsed(duplicateSchema, found)?.hosts ?? [];

export function ackedOf(found: KeyValue | undefined): bigint | null {
  const ack = parsed(ackSchema, found);
  return ack ? BigInt(ack.seq) : null;
}
