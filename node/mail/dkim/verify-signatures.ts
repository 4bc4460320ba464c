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

class Verifier extends DkimVerifier {
  override addBodyHash(canonicalisation: string, algorithm: string, lengthLimit: number | ''): string {
    const key = super.addBodyHash(canonicalisation, algorithm, lengthLimit);
    if (canonicalisation !== 'relaxed' || algorithm !== 'sha256' || lengthLimit !== '') return key;
    const hash = new RelaxedBodyHash();
    this.bodyHashes.set(key, {
      update: (chunk) => hash.update(chunk),
      digest: () => hash.digest(),
      // These two matter only with a length limit.
      setContentType() {},
      getMimeStructureStart: () => undefined,
    });
    return key;
  }

  override ensureLinebreaks(chunk: Buffer): Iterable<Buffer> {
    if (hasBareLf(chunk)) return super.ensureLinebreaks(chunk);
    this.lastByte = chunk.at(-1);
    return [chunk];
  }
}

export async function verifySignatures(
  chunks: Iterable<Uint8Array>,
  options: Pick<DKIMVerifyOptions, 'resolver' | 'sender'>,
): Promise<VerifiedSignatures> {
  const verifier = new Verifier({ ...options, strict: true });
  await pipeline(Readable.from(chunks, { objectMode: false }), verifier);
  const { results, headers, arc } = verifier;
  return { results, headers, arc };
}
