/** Reads our own CAs from the log. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import {
  type CaDetails,
  type CaPurpose,
  type CertificateAuthority,
  caDecider,
  caStream,
  type IssuedCrl,
  issuedCrlEntries,
  ROOT_CA_ID,
} from '#domain/pki/certificates/certificate-authority.ts';
import { ISSUING_STREAM, type IssuingCas, issuingDecider } from '#domain/pki/certificates/issuing.ts';
import type { Signer } from '#node/formats/crypto/key-operations/port.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { assembleCrl } from '#node/formats/crypto/x509/crl-writer.ts';
import type { CaPorts } from './ca-ports.ts';

export interface OwnCa {
  readonly facts: CaDetails;
  readonly certificate: X509Certificate;
  readonly state: Extract<CertificateAuthority, { status: 'active' }>;
  /** The stream version, for the expected-version check. */
  readonly version: number;
}

/** Returns null if there is no such CA. */
export async function readCa(
  { ledger }: Pick<CaPorts, 'ledger'>,
  authorityId: string = ROOT_CA_ID,
): Promise<OwnCa | null> {
  const stored = await ledger.readStream(caStream(authorityId));
  const state = foldStream(caDecider, stored);
  if (state.status === 'absent') return null;
  const certificate = readCertificate(fromBase64Url(state.facts.der));
  return { facts: state.facts, certificate, state, version: stored.length };
}

export async function readIssuingCas(
  ports: Pick<CaPorts, 'ledger'>,
): Promise<{ readonly state: IssuingCas; readonly version: number }> {
  const stored = await ports.ledger.readStream(ISSUING_STREAM);
  return { state: foldStream(issuingDecider, stored), version: stored.length };
}

/** The CA that currently issues for this purpose, or null before the root has been created. */
export async function findIssuingCa(
  ports: Pick<CaPorts, 'ledger'>,
  purpose: CaPurpose,
): Promise<OwnCa | null> {
  return readCa(ports, (await readIssuingCas(ports)).state[purpose]);
}

export const createCaSigner = (ports: Pick<CaPorts, 'keys'>, { facts }: OwnCa): Signer => {
  return (scheme, tbs) => ports.keys.sign({ keyId: facts.keyId, scheme, tbs });
};

/** The issuer's URLs to include in a certificate. A root gets no caIssuers URL, since fetching it would not make it trusted. */
export function issuerUrls({ facts }: OwnCa): { crlUrl: string; issuerUrl?: string } {
  const { crlUrl, purpose } = facts;
  return purpose === undefined ? { crlUrl } : { crlUrl, issuerUrl: caCertificateUrl(crlUrl) };
}

// The URLs of our CAs' CRLs and certificates. They share one folder, so a web server that publishes the root's can
// publish the others too.

/** `http://crl.example.org/internal.crl` → `http://crl.example.org/people-1.crl` */
export const buildCrlUrl = (rootCrlUrl: string, authorityId: string): string =>
  new URL(`${authorityId}.crl`, rootCrlUrl).href;

/** A CA's certificate is published next to its CRL (caIssuers, RFC 5280 §4.2.2.1). */
export function caCertificateUrl(crlUrl: string): string {
  const url = new URL(crlUrl);
  url.pathname = url.pathname.replace(/(\.crl)?$/i, '.cer');
  return url.href;
}

/** Caches long CRLs, which are rebuilt from the log. */
const rebuiltCrls = new WeakMap<IssuedCrl, Uint8Array>();

/** The CA's newest CRL in DER, or null before the first. */
export function latestCrl(ca: Extract<CertificateAuthority, { status: 'active' }>): Uint8Array | null {
  const { crl, facts } = ca;
  if (crl === null) return null;
  if (crl.der !== undefined) return fromBase64Url(crl.der);
  const cached = rebuiltCrls.get(crl);
  if (cached) return cached;
  const request = {
    issuer: readCertificate(fromBase64Url(facts.der)),
    entries: issuedCrlEntries(ca),
    number: crl.number,
    thisUpdateMs: crl.thisUpdate,
    nextUpdateMs: crl.nextUpdate,
  };
  const der = assembleCrl(request, fromBase64Url(crl.signature));
  rebuiltCrls.set(crl, der);
  return der;
}
