/** DKIM-Signature (RFC 6376): one field for each key of the domain, RSA for everybody and Ed25519 (RFC 8463). */
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { MailParts } from './mail-parts.ts';
import { signedFields, unsignedField, withSignature } from './signed-fields.ts';
import { type SigningKey, signatureOf } from './signing-key.ts';

export async function dkimFields(
  mail: MailParts,
  domain: string,
  signers: readonly SigningKey[],
  keys: Pick<KeysPort, 'sign'>,
  nowMs: number,
): Promise<Buffer> {
  const hash = await mail.bodyHash();
  const { names, text } = signedFields(mail.header);
  const made = await Promise.all(
    signers.map(async (key) => {
      const field =
        `DKIM-Signature: v=1; a=${key.algorithm}; c=relaxed/relaxed; d=${domain};\r\n` +
        `\ts=${key.selector}; t=${Math.floor(nowMs / 1000)};\r\n\th=${names};\r\n\tbh=${hash};\r\n\tb=`;
      return withSignature(field, await signatureOf(keys, key, text + unsignedField(field)));
    }),
  );
  return Buffer.from(made.join(''), 'latin1');
}
