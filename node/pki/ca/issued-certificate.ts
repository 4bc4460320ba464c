/** Validates and records a user's certificate that an external CA has issued. */

import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { externalRequestDecider, externalRequestStream } from '#domain/pki/certificates/external-request.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { parseReadableCertificates } from '#node/formats/crypto/x509/certificate-bundle.ts';
import { allowsMailUsage, bindsAddress, isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { appendWithRetry, type CommandMeta, metaForStep, toNewEvent } from '#node/storage/ledger/execute.ts';
import type { CaPorts } from './ca-ports.ts';
import { buildImportEvents, buildIssuerChain, matchesCsr } from './csr-response.ts';

/** A certificate from an external issuer that was verified to match the request. */
interface IssuedCertificate {
  readonly kind: 'usable';
  readonly leaf: X509Certificate;
  /** The issuers up to a root, as far as the response included them. */
  readonly issuers: readonly X509Certificate[];
}

/** `certificates` is DER, in any order. `reason` is for operators. */
export function readIssued(
  certificates: readonly Uint8Array[],
  request: Base64Url,
  address: string,
  atMs: number,
): IssuedCertificate | { readonly kind: 'unusable'; readonly reason: string } {
  const parsed = parseReadableCertificates(certificates);
  const leaf = parsed.find((certificate) => matchesCsr(request, certificate));
  const unusable = (reason: string) => ({ kind: 'unusable', reason }) as const;
  if (!leaf) return unusable('it is for a different key');
  if (!bindsAddress(leaf, address)) return unusable(`it does not contain ${address}`);
  if (isCa(leaf) || !allowsMailUsage(leaf, 'sign')) return unusable('it is not valid for signing email');
  if (leaf.notAfterMs <= atMs) return unusable('it has already expired');
  if (leaf.notBeforeMs > atMs + DAY_MS) return unusable('it is not valid yet');
  return { kind: 'usable', leaf, issuers: buildIssuerChain(leaf, parsed).filter(isCa) };
}

/** Records the completed request and the certificate atomically. */
export async function recordIssued(
  { ledger }: Pick<CaPorts, 'ledger'>,
  { leaf, issuers }: IssuedCertificate,
  { address, keyId }: { readonly address: string; readonly keyId: string },
  requestMeta: CommandMeta,
): Promise<void> {
  const meta = metaForStep(requestMeta, 'issued');
  const at = meta.atMs;
  const stream = externalRequestStream(address);
  const { length: version } = await ledger.readStream(stream);
  const { sha256: certificate, notAfterMs: notAfter } = leaf;
  const completed = { type: 'ExternalRequestAnswered', certificate, notAfter, at } as const;
  const newEvents = [toNewEvent(externalRequestDecider, stream, completed, meta, 0)];
  newEvents.push(...(await buildImportEvents(ledger, { leaf, issuers, keyId }, meta, newEvents.length)));
  await appendWithRetry(ledger, newEvents, { stream, version });
}
