/** Checks what a message must prove for trust on first use: that the key signed it, and that the sender's domain sent it. */

import { addressKey } from '#domain/formats/address/address.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import type { DecryptedMail } from '#domain/mail/stages.ts';
import type { LayerReport, Verdict } from '#domain/mail/structure/verdict.ts';
import type { FirstUseOutcome, FirstUseReport } from '#domain/pki/partners/first-use.ts';
import type { MailAuthentication } from '#node/mail/dkim/mail-authentication.ts';
import type { OfferedKey } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';

/** `offeredKeys` are the untrusted keys in the message. Returns null if there is no key, or the setting is off for the sender. */
export async function offerForFirstUse(
  message: DecryptedMail,
  offeredKeys: readonly OfferedKey[],
  callMain: CallMain,
  { findAlignedSignature }: Pick<MailAuthentication, 'findAlignedSignature'>,
): Promise<FirstUseReport | null> {
  const { from } = message;
  if (from === null || message.facts.zone !== 'outside') return null;
  const verdicts = new Set([...message.versions.values()].map(({ verdict }) => verdict));
  const signature = [...verdicts].map((verdict) => findSenderSignature(verdict, from)).find(Boolean);
  const signingKey = signature && findSigningKey(offeredKeys, signature);
  const key = signingKey ?? offeredKeys.find(({ technology }) => technology === 'openpgp') ?? offeredKeys[0];
  if (!key) return null;
  const id = `${key.technology}/${key.fingerprint}`;
  if (!(await callMain('isEligibleForFirstUse', { address: from, id }))) return null;
  const report = (outcome: FirstUseOutcome): FirstUseReport => ({ key: id, outcome });
  if (!signature || !signingKey) return report('not-signed');
  if (signature.weak.length > 0) return report('unusable');
  const dkim = await findAlignedSignature(message, from);
  if ('fault' in dkim) return report(dkim.fault);
  const messageRef = {
    spoolId: message.header.spoolId,
    messageId: firstValue(message.entity.header, 'message-id'),
  };
  return report(await callMain('trustOnFirstUse', { address: from, key, ...dkim, messageRef }));
}

type Signature = Extract<LayerReport, { kind: 'signed' }>;

/** The deciding signature, if it lacks only trust, names the From address and covers the whole plaintext. */
function findSenderSignature(
  { layers, signer, unconfirmed, problem }: Verdict,
  from: string,
): Signature | undefined {
  if (!unconfirmed && problem !== 'issuer-unavailable') return undefined;
  if (!signer || addressKey(signer.addresses[0] ?? '') !== addressKey(from)) return undefined;
  const index = layers.findLastIndex((layer) => layer.kind === 'signed' && layer.signer === signer);
  const layer = layers[index];
  const coversCiphertext = layers.slice(index).some(({ kind }) => kind === 'encrypted');
  return layer?.kind === 'signed' && layer.whole && !coversCiphertext ? layer : undefined;
}

/** An OpenPGP key may have come with an earlier message. */
function findSigningKey(
  offeredKeys: readonly OfferedKey[],
  { technology, signer }: Signature,
): OfferedKey | undefined {
  const fingerprint = signer?.fingerprint ?? '';
  const included = offeredKeys.find(
    (key) => key.technology === technology && key.fingerprint === fingerprint,
  );
  return included ?? (technology === 'openpgp' ? { technology, fingerprint, receivedKey: null } : undefined);
}
