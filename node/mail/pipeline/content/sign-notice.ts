/** Signs an email that the gateway writes in a user's name. The signature is detached, so any client can read it. */
import { multipartSigned, pgpSignaturePart, pkcs7SignaturePart } from '#domain/formats/mime/compose.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { chooseScheme } from '#node/formats/crypto/cms/choose-algorithms.ts';
import { micalgParameter, signDetached } from '#node/formats/crypto/cms/sign.ts';
import { OpenPgpError } from '#node/formats/crypto/openpgp/openpgp-error.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import type { OwnCertificate, OwnOpenPgpKey } from '#node/pki/keyring/own-keys.ts';
import type { SigningKeys } from '#node/pki/keyring/signing-keys.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { parseContent } from './content.ts';
import { dateForSigning } from './date-for-signing.ts';
import { buildInnerEntity } from './inner-entity.ts';

/** Returns null if there is no usable key. The email is then sent unsigned, because the recipient depends on it. */
export async function signNotice(
  chunks: Iterable<Uint8Array>,
  method: SignMethod,
  { smime, openpgp }: SigningKeys,
  keys: KeysPort,
): Promise<Uint8Array[] | null> {
  const parsed = parseContent(toOctets(concatChunks(chunks)));
  if (!parsed) return null;
  const { version, signedAtMs } = dateForSigning({ ...parsed, verdict: NO_PROTECTION, isUnwrapped: false });
  const inner = buildInnerEntity(version, method, false, 'copied');
  const content = concatChunks(inner.chunks());
  const signature = await (method === 'smime'
    ? smime && signWithSmime(content, smime, keys, signedAtMs)
    : openpgp && signWithOpenPgp(content, openpgp, keys, signedAtMs));
  if (!signature) return null;
  const parameters = { ...signature, boundary: newBoundary() };
  return [concatChunks(multipartSigned(inner.outerFields, parameters, [content], signature.part))];
}

interface Signature {
  readonly protocol: string;
  readonly micalg: string;
  readonly part: Iterable<Uint8Array>;
}

async function signWithSmime(
  content: Uint8Array,
  ownCertificate: OwnCertificate,
  keys: KeysPort,
  signedAtMs: number,
): Promise<Signature | null> {
  const { keyId, chain, encryptionCertificate } = ownCertificate;
  const certificate = readCertificateCached(ownCertificate.certificate);
  const scheme = chooseScheme(certificate, [null]); // The recipient's client is unknown.
  if (!scheme) return null;
  const signature = await signDetached([content], {
    certificate,
    scheme,
    sign: (chosen, tbs) => keys.sign({ keyId, scheme: chosen, tbs }),
    signingTimeMs: signedAtMs,
    otherCertificates: [...chain, ...(encryptionCertificate ? [encryptionCertificate] : [])],
    encryptionCertificate: encryptionCertificate ? readCertificateCached(encryptionCertificate) : null,
  });
  return {
    protocol: 'application/pkcs7-signature',
    micalg: micalgParameter(scheme),
    part: pkcs7SignaturePart([signature]),
  };
}

async function signWithOpenPgp(
  content: Uint8Array,
  { keyId, publicKey }: OwnOpenPgpKey,
  keys: KeysPort,
  signedAtMs: number,
): Promise<Signature | null> {
  const openPgp = await import('#node/formats/crypto/openpgp/sign.ts'); // Large, and most gateways never need it here.
  try {
    const { signature, micalg } = await openPgp.signDetached(content, { keyId, publicKey, keys }, signedAtMs);
    return { protocol: 'application/pgp-signature', micalg, part: pgpSignaturePart([signature]) };
  } catch (error) {
    if (error instanceof OpenPgpError) return null;
    throw error;
  }
}
