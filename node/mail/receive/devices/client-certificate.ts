/**
 * Extracts the names and the root CA from a TLS client certificate. Authorisation is decided elsewhere.
 *
 * OpenSSL validates the chain during the handshake but does not close the session on failure. The root is identified
 * here, because anyone can buy a merely valid certificate. Public CAs no longer issue the clientAuth extended key
 * usage, so serverAuth is accepted too.
 */

import { X509Certificate } from 'node:crypto';
import { setDefaultCACertificates, TLSSocket } from 'node:tls';
import type { ClientCertificate } from '#domain/formats/smtp/envelope.ts';
import { sha256 } from '#node/platform/auth/scram.ts';
import { isDistrustedFor, publicCas } from '#node/platform/fetch/public-cas.ts';
import { publishedTlsRoots, type TlsRoot } from '#node/platform/levels/tls-roots.ts';

const ISSUERS_MAX = 5;
const MODULUS_BITS_MIN = 2048;
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';

interface TrustedCa {
  readonly certificate: X509Certificate;
  /** `public`, or the CA's fingerprint. */
  readonly name: string;
}

/** Indexed by subject when the first client certificate arrives. */
let casBySubject: Map<string, TrustedCa[]> | null = null;
let customCas: readonly string[] = [];
let installed: { readonly roots: readonly TlsRoot[] | null } | null = null;

/** Sets the CAs (PEM) that are trusted for client certificates in addition to the public ones. */
export function setClientCas(additionalCas: readonly string[]): void {
  if (additionalCas.join() === customCas.join()) return;
  customCas = additionalCas;
  installed = null;
  casBySubject = null;
}

/**
 * Applies the current CAs to TLS contexts created from now on. A different result means that earlier contexts are out
 * of date.
 *
 * They replace Node's defaults. A context with its own list would advertise it to every client, and mail servers
 * whose CA is not listed would then send no certificate.
 */
export function installClientCas(): object {
  const roots = publishedTlsRoots();
  if (installed?.roots === roots) return installed;
  setDefaultCACertificates([...publicCas(), ...customCas]);
  casBySubject = null;
  installed = { roots };
  return installed;
}

/** Returns null without TLS or without a client certificate. */
export function readClientCertificate(socket: unknown): ClientCertificate | null {
  if (!(socket instanceof TLSSocket)) return null;
  const presented = socket.getPeerX509Certificate();
  if (!presented) return null;
  // Set by smtp-server from OpenSSL's result. It is a string, despite the types.
  const problem = socket.authorized ? '' : String(socket.authorizationError ?? 'not verified');
  const isVerified = (problem === '' || problem === 'INVALID_PURPOSE') && hasTlsKeyUsage(presented);
  const nowMs = Date.now();
  return {
    sha256: fingerprintHex(presented),
    keySha256: sha256(presented.publicKey.export({ type: 'spki', format: 'der' })).toString('hex'),
    // Whether the certificate is within its validity period.
    isInTime: presented.validFromDate.getTime() <= nowMs && nowMs <= presented.validToDate.getTime(),
    names: certificateNames(presented),
    issuer: presented.issuer.replaceAll('\n', ', '),
    authority: isVerified ? findRootCa(presented) : null,
  };
}

const fingerprintHex = ({ fingerprint256 }: X509Certificate): string =>
  fingerprint256.replaceAll(':', '').toLowerCase();

function hasTlsKeyUsage({ keyUsage }: X509Certificate): boolean {
  // Node's name for the extended key usages.
  return keyUsage === undefined || keyUsage.includes(CLIENT_AUTH) || keyUsage.includes(SERVER_AUTH);
}

/** The common name counts only if there are no DNS names (RFC 6125 §6.4.4). Node quotes unusual names, which could embed others. */
function certificateNames({ subjectAltName = '', subject }: X509Certificate): string[] {
  if (subjectAltName.includes('"')) return [];
  const dnsNames = [...subjectAltName.matchAll(/(?:^|, )DNS:([^,\s]+)/g)].map(([, name]) => name!);
  const commonName = /^CN=([^\s"\\]+)$/m.exec(subject)?.[1];
  return (dnsNames.length === 0 && commonName ? [commonName] : dnsNames).map((name) => name.toLowerCase());
}

/** Walks up the chain, verifying each link. Known CAs are tried first, because clients also send outdated paths. */
function findRootCa(presented: X509Certificate): string | null {
  casBySubject ??= indexCasBySubject();
  let certificate = presented;
  for (let step = 0; step <= ISSUERS_MAX; step += 1) {
    const candidates = casBySubject.get(certificate.issuer) ?? [];
    const issuer = candidates.find((ca) => isIssuedBy(certificate, ca.certificate));
    if (issuer)
      return issuer.name === 'public' && isDistrustedFor(presented, issuer.certificate) ? null : issuer.name;
    const next = certificate.issuerCertificate;
    if (!next || !isIssuedBy(certificate, next)) return null;
    certificate = next;
  }
  return null;
}

const isIssuedBy = (certificate: X509Certificate, issuer: X509Certificate): boolean =>
  issuer.ca &&
  certificate.checkIssued(issuer) &&
  certificate.verify(issuer.publicKey) &&
  hasStrongKey(certificate) &&
  hasStrongKey(issuer) &&
  !/md[245]|sha1(?!\d)/i.test(certificate.signatureAlgorithm ?? '');

/** OpenSSL's own limits are off on listeners that accept old TLS versions. */
function hasStrongKey({ publicKey }: X509Certificate): boolean {
  const { modulusLength = MODULUS_BITS_MIN, namedCurve = '' } = publicKey.asymmetricKeyDetails ?? {};
  return modulusLength >= MODULUS_BITS_MIN && !/\D1\d\d/.test(namedCurve); // Curves below 200 bits.
}

function indexCasBySubject(): Map<string, TrustedCa[]> {
  const parse = (pem: string, name: string | null): TrustedCa => {
    const certificate = new X509Certificate(pem);
    return { certificate, name: name ?? fingerprintHex(certificate) };
  };
  const cas = [
    ...customCas.map((pem) => parse(pem, null)), // Configured CAs take precedence.
    ...publicCas().map((pem) => parse(pem, 'public')),
  ];
  return Map.groupBy(cas, ({ certificate }) => certificate.subject);
}
