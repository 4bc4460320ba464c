/**
 * Generates any number of external users' certificates, as their CA would issue them with RSA-3072 keys. The keys are
 * random numbers, because nothing is encrypted to them and generating real ones would take hours.
 */

import { createHash, randomBytes, sign } from 'node:crypto';
import type { NewEvent } from '#consensus/event-log.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { anchorStream, trustAnchorDecider } from '#domain/pki/certificates/trust-anchor.ts';
import {
  asn1Null,
  bitString,
  encodeDer,
  explicit,
  implicit,
  integer,
  namedBits,
  octetString,
  oid,
  sequence,
  time,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { writeName } from '#node/formats/crypto/x509/distinguished-name.ts';
import { writeSignatureAlgorithm } from '#node/formats/crypto/x509/signature-algorithm.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  DAY,
  extension,
  makeCertificate,
  rfc822,
  type TestCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { byOperator, record } from './bulk-events.ts';

const KNOWN_MS = 300_000;
const MODULUS_BYTES = 384;
const SCHEME = { scheme: 'ecdsa', hash: 'sha256' } as const;

export const addressOfPartner = (n: number): string => `first.last-${n}@partner-${n % 5000}.example`;

function partnerCertificate(n: number, issuer: TestCertificate, nowMs: number): X509Certificate {
  const modulus = randomBytes(MODULUS_BYTES);
  modulus[0]! |= 0x80;
  modulus[MODULUS_BYTES - 1]! |= 1;
  const key = encodeDer(sequence(integer(BigInt(`0x${modulus.toString('hex')}`)), integer(65_537)));
  const spki = encodeDer(sequence(sequence(oid(OID.rsaEncryption), asn1Null()), bitString(key)));
  const keyId = (of: Uint8Array): Buffer => createHash('sha1').update(of).digest();
  const address = addressOfPartner(n);
  const subject = writeName([
    { oid: OID.commonName, value: `First Last ${n}` },
    { oid: OID.organizationName, value: `Partner ${n % 5000} Ltd` },
  ]);
  const tbs = encodeDer(
    sequence(
      explicit(0, integer(2)),
      integer(Buffer.concat([Buffer.from([0x41]), randomBytes(15)])),
      writeSignatureAlgorithm(SCHEME),
      issuer.certificate.subject.der,
      sequence(time(nowMs - 30 * DAY), time(nowMs + (30 + (n % 700)) * DAY)),
      subject,
      spki,
      explicit(
        3,
        sequence(
          extension(OID.keyUsage, namedBits(0, 2), true),
          extension(OID.extendedKeyUsage, sequence(oid(OID.emailProtection))),
          extension(OID.subjectAltName, sequence(rfc822(address))),
          extension(OID.subjectKeyIdentifier, octetString(keyId(spki))),
          extension(
            OID.authorityKeyIdentifier,
            sequence(implicit(0, octetString(issuer.certificate.extensions.subjectKeyId ?? keyId(spki)))),
          ),
        ),
      ),
    ),
  );
  const signature = sign('sha256', tbs, issuer.key);
  return readCertificate(encodeDer(sequence(tbs, writeSignatureAlgorithm(SCHEME), bitString(signature))));
}

/** As in an administrator's bulk import. */
function buildImportEvent(certificate: X509Certificate, atMs: number): NewEvent {
  const facts = toCertificateDetails(certificate, null);
  const event = { type: 'CertificateImported', origin: 'operator', ...facts, at: atMs } as const;
  const stream = certificateStream(certificate.sha256);
  const by = { atMs, actor: 'operator/bench', reason: 'bench' };
  return { id: certificate.sha256.slice(0, 32), stream, ...by, ...encodeEvent(certificateDecider, event) };
}

/** An external CA that the gateway trusts. */
export async function trustedAuthority(gateway: Gateway): Promise<TestCertificate> {
  const at = Date.now();
  const created = makeCertificate({
    name: 'Partners',
    ca: true,
    usage: ['keyCertSign'],
    notBefore: 0,
    notAfter: at * 2,
  });
  const { sha256, der, notAfterMs: notAfter } = created.certificate;
  const facts = { sha256, der: toBase64Url(der), subject: 'CN=Partners', notAfter, at };
  const event = encodeEvent(trustAnchorDecider, { type: 'TrustAnchorAdded', ...facts });
  await record(gateway, 0, 1, () => ({ ...byOperator(), stream: anchorStream(sha256), ...event }));
  return created;
}

/** Adds certificates for the external users numbered [from, to). Earlier ones are already known. */
export function addPartners(
  gateway: Gateway,
  issuer: TestCertificate,
  from: number,
  to: number,
): Promise<void> {
  const nowMs = Date.now();
  return addCertificates(gateway, from, to, (n) => partnerCertificate(n, issuer, nowMs));
}

/** Adds the certificates numbered [from, to) to a gateway that has `from` already. */
export async function addCertificates(
  gateway: Gateway,
  from: number,
  to: number,
  certificateFor: (n: number) => X509Certificate,
): Promise<void> {
  const nowMs = Date.now();
  await record(gateway, from, to, (n) => buildImportEvent(certificateFor(n), nowMs));
  const listCertificates = (): Promise<{ total: number }> =>
    gateway.admin.query('certificates.list', { search: '' });
  await until(
    async () => (await listCertificates()).total >= to,
    KNOWN_MS,
    () => 'the admin API does not list all certificates',
  );
}
