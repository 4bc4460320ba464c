/**
 * Verifies the DKIM signatures of a message with mailauth, in strict mode. The library is large, so import this file lazily.
 *
 * Two of its steps read the body byte by byte, which takes three times as long as hashing it, and are replaced here. It has no
 * option for that, so a test compares the results with those of its own `dkimVerify`.
 */
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { DKIMVerifyOptions, DKIMVerifyResult } from 'mailauth';
import { DkimVerifier } from 'mailauth/lib/dkim/dkim-verifier.js';
import { hasBareLf, RelaxedBodyHash } from './body-hash.ts';

export type VerifiedSignatures = Pick<DKIMVerifyResult, 'results' | 'headers' | 'arc'>;

type ParsedHeaders = Parameters<DkimVerifier['messageHeaders']>[0];

/** A key of `bodyHashes`. A length limit would follow the last colon. */
const RELAXED_SHA256 = 'relaxed:sha256:';

class Verifier extends DkimVerifier {
  /** Runs before the body is read. */
  override async messageHeaders(headers: ParsedHeaders): Promise<void> {
    await super.messageHeaders(headers);
    // The library derives the hash for a length limit (l=) from its own hash of the whole body.
    const keys = [...this.bodyHashes.keys()].filter((key) => key.startsWith(RELAXED_SHA256));
    if (keys.length !== 1 || keys[0] !== RELAXED_SHA256) return;
    const hash = new RelaxedBodyHash();
    const replacement = {
      update: (chunk: Uint8Array) => hash.update(chunk),
      digest: () => hash.digest(),
      getMimeStructureStart: () => undefined, // Matters only with a length limit.
    };
    this.bodyHashes.set(RELAXED_SHA256, replacement as never);
  }

  override *ensureLinebreaks(chunk: Buffer): Generator<Buffer, void> {
    if (hasBareLf(chunk)) return yield* super.ensureLinebreaks(chunk);
    this.lastByte = chunk.at(-1);
    yield chunk;
  }
}

export async function verifySignatures(
  chunks: Iterable<Uint8Array>,
  options: Pick<DKIMVerifyOptions, 'resolver' | 'sender'>,
): Promise<VerifiedSignatures> {
  const verifier = new Verifier({ ...options, strict: true });
  await pipeline(Readable.from(chunks, { objectMode: false }), verifier);
  const { results, headers, arc } = verifier;
  return { results, headers, arc } as VerifiedSignatures; // As in its `dkimVerify`.
}
