/** The DKIM keys of the mail domains, in the form that workers receive. */
import { createHash } from 'node:crypto';
import type { DkimKey } from '#domain/mail/dkim/dkim-keys.ts';
import type { MailChecks } from '#domain/mail/dkim/mail-checks.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';

export type SigningKey = Pick<DkimKey, 'algorithm' | 'selector' | 'keyId'>;

/** All that the last steps of a mail need to know of the log. */
export interface MailSigning {
  /** Another one whenever something of it changes. */
  readonly version: string;
  readonly checks: MailChecks;
  /** Mail domain of ours → the keys that it signs with now; those without are not in it. */
  readonly signers: Readonly<Record<string, readonly SigningKey[]>>;
}

export interface Signer {
  readonly domain: string;
  readonly key: SigningKey;
}

/** RFC 6376 §3.3, RFC 8463 §3: Ed25519 signs the hash. Base64. */
export async function signatureOf(
  keys: Pick<KeysPort, 'sign'>,
  { algorithm, keyId }: SigningKey,
  data: string,
): Promise<string> {
  const octets = Buffer.from(data, 'latin1');
  const result = await (algorithm === 'rsa-sha256'
    ? keys.sign({ keyId, scheme: { scheme: 'rsa-pkcs1', hash: 'sha256' }, tbs: octets })
    : keys.sign({ keyId, scheme: { scheme: 'ed25519' }, tbs: createHash('sha256').update(octets).digest() }));
  return Buffer.from(result).toString('base64');
}

/** The domain itself, or the nearest one above it that has keys: DMARC lets it speak for its hosts (RFC 7489 §3.1.1). */
export function signerAbove(domain: string, { signers }: Pick<MailSigning, 'signers'>): string | null {
  const labels = domain.toLowerCase().split('.');
  for (const [index] of labels.entries()) {
    const name = labels.slice(index).join('.');
    if (Object.hasOwn(signers, name)) return name;
  }
  return null;
}
