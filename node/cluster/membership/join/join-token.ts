/**
 * Join tokens: `SG1.<sha256 of the gateway CA>.<id>.<secret>`, valid for one use within one hour.
 *
 * The CA hash lets the joiner authenticate the cluster before it sends the secret. The quorum stores only the secret's
 * hash, under `token/<id>`. A used token stays valid for the same gateway, so that an interrupted join can resume.
 */

import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { z } from 'zod';
import { type KeyValueQuorum, prefixEnd } from '#consensus/key-value-quorum.ts';
import type { GatewayRole } from '#domain/cluster/gateway-role.ts';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import type { NewToken } from '#node/cluster/membership/join-protocol.ts';

const TOKEN_TTL_MS = HOUR_MS;
const RETENTION_MS = 7 * DAY_MS; // An interrupted join must resume within a week, or needs a new token.
const KEY_PREFIX = 'token/';
const ID_BYTES = 8;
const SECRET_BYTES = 32;

export interface JoinToken {
  /** SHA-256 of the gateway CA's certificate, hex. */
  readonly caSha256: string;
  readonly id: string;
  readonly secret: string;
}

/** Returns null if the text is not a token. */
export function parseJoinToken(text: string): JoinToken | null {
  const match = /^SG1\.([0-9a-f]{64})\.([0-9a-f]{16})\.([A-Za-z0-9_-]{43})$/.exec(text.trim());
  return match && { caSha256: match[1]!, id: match[2]!, secret: match[3]! };
}

const recordSchema = z.strictObject({
  v: z.literal(1),
  secretSha256: z.string(),
  role: z.enum(['voter', 'gateway', 'standby', 'witness', 'auto']),
  expiresAtMs: z.number(),
  /** The operator who requested the token, recorded as the actor of the admission. */
  by: z.string(),
  reason: z.string(),
  usedBy: z.strictObject({ node: z.string(), publicKey: z.string() }).nullable(),
});
type TokenRecord = z.infer<typeof recordSchema>;

export interface TokenRequest {
  readonly role: GatewayRole | 'auto';
  readonly by: string;
  readonly reason: string;
  readonly atMs: number;
}

/** Rejects with QuorumError. */
export async function issueToken(
  quorum: Pick<KeyValueQuorum, 'txn' | 'range'>,
  caSha256: string,
  { role, by, reason, atMs }: TokenRequest,
): Promise<NewToken> {
  await deleteExpired(quorum, atMs);
  const id = randomBytes(ID_BYTES).toString('hex');
  const secret = randomBytes(SECRET_BYTES).toString('base64url');
  const expiresAtMs = atMs + TOKEN_TTL_MS;
  const secretSha256 = hashSecret(secret);
  const record: TokenRecord = { v: 1, secretSha256, role, expiresAtMs, by, reason, usedBy: null };
  const key = KEY_PREFIX + id;
  await quorum.txn({
    compare: [{ key, modRevision: 0n }],
    success: [{ type: 'put', key, value: encodeRecord(record) }],
  });
  return { text: `SG1.${caSha256}.${id}.${secret}`, expiresAtMs };
}

type TokenRefusal = { readonly refusal: 'wrong-token' | 'expired-token' | 'used-token' };

/** Returns the token's record if the gateway `node` may use it, and leaves it unused. Rejects with QuorumError. */
export async function inspectToken(
  quorum: Pick<KeyValueQuorum, 'range'>,
  token: Pick<JoinToken, 'id' | 'secret'>,
  node: string | null,
  atMs: number,
): Promise<{ readonly token: TokenRecord; readonly modRevision: bigint } | TokenRefusal> {
  const [entry] = (await quorum.range({ key: KEY_PREFIX + token.id })).values;
  const record = entry ? parseRecord(entry.value) : null;
  if (!entry || !record || !matchesSecret(record, token.secret)) return { refusal: 'wrong-token' };
  if (record.usedBy && record.usedBy.node !== node) return { refusal: 'used-token' };
  if (!record.usedBy && atMs > record.expiresAtMs) return { refusal: 'expired-token' };
  return { token: record, modRevision: entry.modRevision };
}

/** Consumes the token for this gateway. Rejects with QuorumError. */
export async function claimToken(
  quorum: Pick<KeyValueQuorum, 'txn' | 'range'>,
  token: Pick<JoinToken, 'id' | 'secret'>,
  { node, publicKey }: NonNullable<TokenRecord['usedBy']>,
  atMs: number,
): Promise<{ readonly token: TokenRecord } | TokenRefusal> {
  const key = KEY_PREFIX + token.id;
  for (;;) {
    const found = await inspectToken(quorum, token, node, atMs);
    if ('refusal' in found) return found;
    const { token: record, modRevision } = found;
    if (record.usedBy)
      return record.usedBy.publicKey === publicKey ? { token: record } : { refusal: 'used-token' };
    const result = await quorum.txn({
      compare: [{ key, modRevision }],
      success: [{ type: 'put', key, value: encodeRecord({ ...record, usedBy: { node, publicKey } }) }],
    });
    if (result.succeeded) return { token: record };
    // Lost a race, so read the token again.
  }
}

async function deleteExpired(quorum: Pick<KeyValueQuorum, 'txn' | 'range'>, atMs: number): Promise<void> {
  const { values } = await quorum.range({ key: KEY_PREFIX, end: prefixEnd(KEY_PREFIX) });
  for (const { key, value } of values) {
    const record = parseRecord(value);
    if (record && atMs < record.expiresAtMs + RETENTION_MS) continue;
    await quorum.txn({ compare: [], success: [{ type: 'delete', key }] });
  }
}

function parseRecord(value: Uint8Array): TokenRecord | null {
  return recordSchema.safeParse(parseJsonOrNull(Buffer.from(value).toString('utf8'))).data ?? null;
}

const encodeRecord = (record: TokenRecord): Uint8Array => Buffer.from(JSON.stringify(record));
const hashSecret = (secret: string): string => createHash('sha256').update(secret).digest('hex');

function matchesSecret({ secretSha256 }: TokenRecord, secret: string): boolean {
  const stored = Buffer.from(secretSha256, 'hex');
  const presented = Buffer.from(hashSecret(secret), 'hex');
  return stored.length === presented.length && timingSafeEqual(stored, presented);
}
