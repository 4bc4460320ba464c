/**
 * How gateways identify each other. A gateway certificate identifies its node by exactly one URI
 * `urn:sealgate:node:<node>` among its subject alternative names, never by the common name.
 *
 * The trusted CAs come from a PEM file: one, or two during a renewal. A client puts a name derived from the CA it trusts
 * in SNI (RFC 6066 §3) instead of a host name, so that a gateway that was offline gets a certificate it can verify.
 */
import { createHash, X509Certificate } from 'node:crypto';

const NODE_URI_PREFIX = 'urn:sealgate:node:';
const PEM_BLOCK = /-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g;
const LABEL_DIGITS = 32; // A DNS label has at most 63 characters, and 128 bits are enough to tell a few CAs apart.

/** Oldest first. */
export function parseCaBundle(pem: string): X509Certificate[] {
  return (pem.match(PEM_BLOCK) ?? []).map((block) => new X509Certificate(block));
}

/** The CA that issued the certificate; null if it is not among the trusted ones. */
export function findIssuerInBundle(pem: string, certificate: X509Certificate): X509Certificate | null {
  const isIssuer = (ca: X509Certificate) => certificate.checkIssued(ca) && certificate.verify(ca.publicKey);
  return parseCaBundle(pem).find(isIssuer) ?? null;
}

export function caServerName({ raw }: X509Certificate): string {
  return `${createHash('sha256').update(raw).digest('hex').slice(0, LABEL_DIGITS)}.ca.invalid`;
}

export const nodeUri = (node: string): string => `${NODE_URI_PREFIX}${node}`;

/** Null when the certificate names no gateway, or more than one. */
export function nodeIdFromCertificate(certificate: X509Certificate | undefined): string | null {
  const names = (certificate?.subjectAltName ?? '').split(', ');
  const uris = names.filter((name) => name.startsWith(`URI:${NODE_URI_PREFIX}`));
  const node = uris[0]?.slice(`URI:${NODE_URI_PREFIX}`.length);
  return uris.length === 1 && node && /^[a-z0-9-]{3,80}$/.test(node) ? node : null;
}
