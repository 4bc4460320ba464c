/** The DKIM keys of the mail domains, in the form that workers receive. */
import { createHash } from 'node:crypto';
import type { DkimKey } from '#domain/mail/dkim/dkim-keys.ts';
import type { MailChecks } from '#domain/mail/dkim/mail-checks.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';

export type SigningKey = Pick<DkimKey, 'algorithm' | 'selector' | 'keyId'>;

/** The state that checking, signing and sealing need from the event log. */
export interface MailSigning {
  /** Changes whenever any of the other properties does. */
  readonly version: string;
  readonly checks: MailChecks;
  /** The active keys by mail domain. Domains without keys are omitted. */
  readonly signers: Readonly<Record<string, readonly SigningKey[]>>;
}

export interface Signer {
  readonly domain: string;
  readonly key: SigningKey;
}

/** Returns the signature in base64 (RFC 6376 §3.3). Ed25519 signs the hash of the data (RFC 8463 §3). */
export async function signWithDkimKey(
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

/** The domain itself or its nearest parent with keys. DMARC's relaxed alignment accepts a parent (RFC 7489 §3.1.1). */
export function nearestSigningDomain(
  domain: string,
  { signers }: Pick<MailSigning, 'signers'>,
): string | null {
  const labels = domain.toLowerCase().split('.');
  for (const [index] of labels.entries()) {
    const name = labels.slice(index).join('.');
    if (Object.hasOwn(signers, name)) return name;
  }
  return null;
}
