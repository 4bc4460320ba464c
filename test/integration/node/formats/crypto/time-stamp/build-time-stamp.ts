/** Creates time stamps with any time and any certificate, which no real time-stamping authority would issue. */
import { createHash, randomBytes } from 'node:crypto';
import { algorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import {
  encodeDer,
  generalizedTime,
  integer,
  octetString,
  oid,
  sequence,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { signOpaque } from '#node/formats/crypto/cms/sign.ts';
import { chunkedContent } from '#test/support/node/formats/crypto/cms/messages.ts';
import {
  type CertificateShape,
  extension,
  makeCertificate,
  softwareSigner,
  type TestCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';

/** A time-stamping certificate. */
export const timeStampCertificate = (
  issuer: TestCertificate,
  shape: CertificateShape = {},
): TestCertificate => {
  const usage = extension(OID.extendedKeyUsage, sequence(oid(OID.timeStamping)), true);
  return makeCertificate({ name: 'Clock', issuer, usage: ['digitalSignature'], more: [usage], ...shape });
};

export async function createTimeStamp(
  tsa: TestCertificate,
  content: Uint8Array,
  atMs: number,
): Promise<Uint8Array> {
  const imprint = createHash('sha256').update(content).digest();
  const info = sequence(
    integer(1),
    oid('1.2.3.4.1'),
    sequence(algorithm(OID.sha256, 'null'), octetString(imprint)),
    integer(randomBytes(8)),
    generalizedTime(atMs),
  );
  const signed = await signOpaque(chunkedContent(encodeDer(info)), {
    certificate: tsa.certificate,
    scheme: { scheme: 'ecdsa', hash: 'sha256' },
    sign: softwareSigner(tsa.key),
    signingTimeMs: atMs,
    otherCertificates: [],
    encryptionCertificate: null,
    contentType: OID.tstInfo,
  });
  return toBuffer(signed);
}
