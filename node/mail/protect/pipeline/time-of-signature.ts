/**
 * When a signature was made, as a time stamp in it proves (RFC 3161): the certificate is judged as of then, so that a
 * signature outlives it.
 *
 * A stamp stands outside of what is signed. Anybody can have added one, so a wrong one says nothing against the signature.
 */
import type { TimeStampReport } from '#domain/mail/verdict.ts';
import type { SignerReport } from '#node/formats/crypto/cms/judge-signer.ts';
import { readTimeStamp } from '#node/formats/crypto/time-stamp/token.ts';
import { judgedSigner } from './judged-signers.ts';
import type { OpenContext } from './layer.ts';

const CLOCK_SKEW_MS = 5 * 60_000; // An authority's clock may be ahead of ours; a stamp of tomorrow proves nothing.

/** Null: it has none. Of several the first that counts. */
export async function timeStampOf(
  { signature, timeStamps }: Pick<SignerReport, 'signature' | 'timeStamps'>,
  { ports, atMs, knowledge }: Pick<OpenContext, 'ports' | 'atMs' | 'knowledge'>,
): Promise<TimeStampReport | null> {
  let report: TimeStampReport | null = null;
  for (const token of timeStamps) {
    const stamp = readTimeStamp(token, signature);
    if (stamp === null || stamp.atMs > atMs + CLOCK_SKEW_MS) {
      report ??= { outcome: 'wrong' };
      continue;
    }
    const { certificate, certificates: others } = stamp;
    const question = { certificate: certificate.der, others, atMs, purpose: 'time-stamp' } as const;
    const { problem, identity } = await judgedSigner(ports.ask, question, knowledge);
    if (problem === null) return { outcome: 'valid', atMs: stamp.atMs, authority: identity.name };
    report = { outcome: 'not-trusted', authority: identity.name };
  }
  return report;
}
