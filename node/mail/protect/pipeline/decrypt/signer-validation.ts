/**
 * Verdicts on signers' certificates, kept for a moment per thread: the main thread, which judges, is asked once for a
 * partner that sends many mails, not once for each. A verdict counts for one state of knowledge only (facts.ts), so that
 * what an operator distrusts or revokes is seen with the next mail; what a stranger's CA says comes at most KEPT_MS later.
 */

import { createHash } from 'node:crypto';
import type { TimeStampReport } from '#domain/mail/verdict.ts';
import type { SignerReport } from '#node/formats/crypto/cms/verify-signer.ts';
import { readTimeStamp } from '#node/formats/crypto/time-stamp/token.ts';
import type { SignerQuery, SignerResult } from '#node/pki/validation/port.ts';
import type { Ask } from '../contracts/requests.ts';
import type { OpenContext } from './layer.ts';

const CLOCK_SKEW_MS = 5 * 60_000; // An authority's clock may be ahead of ours; a stamp of tomorrow proves nothing.

const KEPT_MS = 10_000;
const KEPT_MAX = 500; // Busy partners of a thread; some hundred octets each.
const TIME_STEP_MS = 60_000; // Mails of the same minute are judged as of the same time.

const judged = new Map<string, { readonly answer: SignerResult; readonly untilMs: number }>();

/** `knowledge`: of the facts that the mail goes by; null: always asks. */
export async function judgedSigner(
  ask: Ask,
  question: SignerQuery,
  knowledge: string | null,
): Promise<SignerResult> {
  if (knowledge === null) return ask('signer', question);
  const hash = createHash('sha256');
  for (const der of [question.certificate, ...question.others]) hash.update(`${der.length} `).update(der);
  // Against a revocation a second counts.
  const time = question.isProven ? `at ${question.atMs}` : Math.floor(question.atMs / TIME_STEP_MS);
  const key = `${knowledge} ${question.purpose ?? ''} ${time} ${hash.digest('base64')}`;
  const known = judged.get(key);
  if (known && performance.now() < known.untilMs) return known.answer;
  const answer = await ask('signer', question);
  if (judged.size >= KEPT_MAX) judged.clear();
  judged.set(key, { answer, untilMs: performance.now() + KEPT_MS });
  return answer;
}

/**
 * When a signature was made, as a time stamp in it proves (RFC 3161): the certificate is judged as of then, so that a
 * signature outlives it.
 *
 * A stamp stands outside of what is signed. Anybody can have added one, so a wrong one says nothing against the signature.
 * Null: it has none. Of several the first that counts.
 */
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
