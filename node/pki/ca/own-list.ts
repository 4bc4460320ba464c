/** The newest revocation list of an authority of ours, in DER; a long one is rebuilt from the log. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { type Authority, type IssuedCrl, linesOfIssued } from '#domain/pki/certificates/authority.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { signedCrl } from '#node/formats/crypto/x509/crl-writer.ts';

const rebuilt = new WeakMap<IssuedCrl, Uint8Array>();

/** Null before the first one. */
export function listOf(authority: Extract<Authority, { status: 'active' }>): Uint8Array | null {
  const { crl, facts } = authority;
  if (crl === null) return null;
  if (crl.der !== undefined) return fromBase64Url(crl.der);
  const known = rebuilt.get(crl);
  if (known) return known;
  const request = {
    issuer: readCertificate(fromBase64Url(facts.der)),
    lines: linesOfIssued(authority),
    number: crl.number,
    thisUpdateMs: crl.thisUpdate,
    nextUpdateMs: crl.nextUpdate,
  };
  const der = signedCrl(request, fromBase64Url(crl.signature));
  rebuilt.set(crl, der);
  return der;
}
