/** The certificates and CRLs of our own CAs, with the paths that certificates name for them. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { attributeValues, formatDn } from '#node/formats/crypto/x509/distinguished-name.ts';
import type { PublishedCa, PublishedCas } from '#node/partners/key-server/lookup/port.ts';
import { caCertificateUrl, latestCrl } from '#node/pki/ca/own-ca.ts';
import type { ActiveCa } from '#projections/authorities.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** Rebuilt only after a change, since a CRL may have thousands of entries. */
export function createPublishedCas(models: ReadModels, nowMs: () => number): () => PublishedCas {
  let cached: PublishedCas | null = null;
  return () => {
    const { revision } = models.cas;
    if (cached?.revision !== revision) {
      const cas = [...models.cas.listActive()];
      cached = { revision, cas: cas.map((ca) => toPublishedCa(models, ca, nowMs())) };
    }
    return cached;
  };
}

/** Served at `/crl/<id>.crl` and `.cer`, and at the paths named in the CA's certificates. */
function toPublishedCa(models: ReadModels, ca: ActiveCa, atMs: number): PublishedCa {
  const { facts, crl } = ca;
  const { authorityId, sha256, der, notAfter, crlUrl, purpose } = facts;
  const bytes = fromBase64Url(der);
  const { subject } = readCertificate(bytes);
  const basePath = `/crl/${authorityId}`;
  const certificate = {
    paths: [`${basePath}.cer`, urlPath(caCertificateUrl(crlUrl))],
    mediaType: 'application/pkix-cert', // RFC 2585 §4.1
    bytes,
    modifiedMs: 0,
    expiresAtMs: notAfter,
  };
  const crlPublication = crl && {
    paths: [`${basePath}.crl`, urlPath(crlUrl)],
    mediaType: 'application/pkix-crl', // RFC 2585 §4.2
    bytes: latestCrl(ca) ?? new Uint8Array(),
    modifiedMs: crl.thisUpdate,
    expiresAtMs: crl.nextUpdate,
  };
  const isValid = notAfter > atMs && models.certificates.get(sha256)?.status !== 'revoked';
  return {
    name: attributeValues(subject, OID.commonName)[0] ?? formatDn(subject),
    isAnchor: purpose === undefined && isValid,
    certificate,
    crl: crlPublication,
  };
}

const urlPath = (url: string): string => new URL(url).pathname;
