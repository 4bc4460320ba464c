/** What an external issuer answered: whether it is the certificate that was asked for, and its record in the log. */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { externalRequestDecider, externalRequestStream } from '#domain/pki/certificates/external-request.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readableCertificates } from '#node/formats/crypto/x509/certificate-bundle.ts';
import { factsOfCertificate } from '#node/formats/crypto/x509/certificate-facts.ts';
import { allowsMailUsage, bindsAddress, isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { appendSurely, type CommandMeta, draftOf } from '#node/storage/ledger/execute.ts';
import { chainAbove, isAnswerTo } from './answer-to-request.ts';
import type { CaPorts } from './ca-ports.ts';

export interface Issued {
  readonly kind: 'good';
  readonly own: X509Certificate;
  /** Issuers up to a root, as far as they came along. */
  readonly above: readonly X509Certificate[];
}

/** `certificates`: DER, in any order. `why`: for operators. */
export function readIssued(
  certificates: readonly Uint8Array[],
  request: Base64Url,
  address: string,
  atMs: number,
): Issued | { readonly kind: 'useless'; readonly why: string } {
  const all = readableCertificates(certificates);
  const own = all.find((certificate) => isAnswerTo(request, certificate));
  const useless = (why: string) => ({ kind: 'useless', why }) as const;
  if (!own) return useless('it sent a certificate for another key');
  if (!bindsAddress(own, address)) return useless(`its certificate does not name ${address}`);
  if (isCa(own) || !allowsMailUsage(own, 'sign')) return useless('its certificate is not for signing mail');
  if (own.notAfterMs <= atMs) return useless('its certificate has ended already');
  return { kind: 'good', own, above: chainAbove(own, all).filter(isCa) };
}

/** The request is answered and the certificate known at once: neither without the other. */
export async function recordIssued(
  { ledger }: Pick<CaPorts, 'ledger'>,
  { own, above }: Issued,
  { address, keyId }: { readonly address: string; readonly keyId: string },
  given: CommandMeta,
): Promise<void> {
  const meta = { ...given, requestId: `${given.requestId}|issued` };
  const at = meta.atMs;
  const stream = externalRequestStream(address);
  const { length: version } = await ledger.readStream(stream);
  const { sha256: certificate, notAfterMs: notAfter } = own;
  const answered = { type: 'ExternalRequestAnswered', certificate, notAfter, at } as const;
  const drafts = [draftOf(externalRequestDecider, stream, answered, meta, 0)];
  for (const one of [own, ...above]) {
    const place = certificateStream(one.sha256);
    if ((await ledger.readStream(place)).length > 0) continue; // Known already.
    const facts = factsOfCertificate(one, one === own ? keyId : null);
    // Whoever chose the issuer vouches for what it issues.
    const imported = { type: 'CertificateImported', origin: 'operator', ...facts, at } as const;
    drafts.push(draftOf(certificateDecider, place, imported, meta, drafts.length));
  }
  await appendSurely(ledger, drafts, { stream, version });
}
