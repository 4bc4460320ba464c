/**
 * A head signed by a gateway. It is stored as a checkpoint, or included in an export to attest where the log ended.
 *
 * The signed data is lines of text, so that other programs can verify it: purpose and format, cluster, generation,
 * position, hash, time, node. No field may contain a line feed. The purpose prevents one kind from being passed off as
 * the other. An export's statement is a further line, with format 2.
 */
import type { Head } from './event-log.ts';
import { type KeyRing, type Signer, verifyMessageSignature } from './signing.ts';

export type HeadPurpose = 'checkpoint' | 'export';

export interface SignedHead extends Head {
  readonly purpose: HeadPurpose;
  readonly clusterId: string;
  readonly atMs: number;
  readonly node: string;
  /** For an export only: what the exporter declares about it. Opaque to `consensus/`. */
  readonly statement?: string;
  /** Ed25519 signature of the lines. */
  readonly signature: Uint8Array;
}

type Unsigned = Omit<SignedHead, 'signature'>;

export function signHead(
  purpose: HeadPurpose,
  head: Head,
  context: { clusterId: string; atMs: number; signer: Signer; statement?: string | undefined },
): SignedHead {
  const { position, hash, generation } = head;
  const { clusterId, atMs, signer, statement } = context;
  const unsigned = {
    purpose,
    clusterId,
    generation,
    position,
    hash,
    atMs,
    node: signer.node,
    ...(statement !== undefined && { statement }),
  };
  return { ...unsigned, signature: signer.sign(Buffer.from(formatHead(unsigned))) };
}

export function verifySignedHead(signed: SignedHead, keys: KeyRing): boolean {
  return verifyMessageSignature(signed.node, Buffer.from(formatHead(signed)), signed.signature, keys);
}

function formatHead(head: Unsigned): string {
  const fields = [
    `sealgate ${head.purpose} ${head.statement === undefined ? 1 : 2}`,
    head.clusterId,
    head.generation,
    head.position,
    Buffer.from(head.hash).toString('hex'),
    head.atMs,
    head.node,
    ...(head.statement === undefined ? [] : [head.statement]),
  ];
  if (fields.some((field) => String(field).includes('\n')))
    throw new TypeError('a signed head must not contain a line feed');
  return `${fields.join('\n')}\n`;
}

/** The stored form: the lines, then the signature in base64url. */
export function encodeSignedHead(signed: SignedHead): Buffer {
  return Buffer.from(`${formatHead(signed)}${Buffer.from(signed.signature).toString('base64url')}\n`);
}

/** Returns null if it is malformed. */
export function decodeSignedHead(bytes: Uint8Array): SignedHead | null {
  const parts = Buffer.from(bytes).toString('utf8').split('\n');
  const [title, clusterId, generation, position, hash, atMs, node, signature, rest] = parts;
  const purpose = /^sealgate (checkpoint|export) 1$/.exec(title ?? '')?.[1] as HeadPurpose | undefined;
  if (!purpose || rest !== '' || parts.length !== 9 || !/^\d{1,20}$/.test(position!)) return null;
  return {
    purpose,
    clusterId: clusterId!,
    generation: Number(generation),
    position: BigInt(position!),
    hash: Buffer.from(hash!, 'hex'),
    atMs: Number(atMs),
    node: node!,
    signature: Buffer.from(signature!, 'base64url'),
  };
}
