/**
 * An issuing CA for user certificates under an external root: we export a CSR, it is signed elsewhere, and the
 * certificate is installed with its chain.
 */

import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { caDecider, caStream } from '#domain/pki/certificates/certificate-authority.ts';
import {
  type CaRequest,
  ISSUING_STREAM,
  issuingDecider,
  nextCaNumber,
} from '#domain/pki/certificates/issuing.ts';
import { externalCaViolations } from '#node/formats/crypto/x509/ca-profile.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { schemeForSpki } from '#node/formats/crypto/x509/certificate-content.ts';
import { writeCertificateRequest } from '#node/formats/crypto/x509/certificate-request.ts';
import { formatDn } from '#node/formats/crypto/x509/distinguished-name.ts';
import { subordinateExtensions, writeCaName } from '#node/formats/crypto/x509/issue-ca-certificate.ts';
import { appendWithRetry, type CommandMeta, metaForStep, toNewEvent } from '#node/storage/ledger/execute.ts';
import { ensureRootCa } from './ca-hierarchy.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { buildSubordinateName } from './create-ca.ts';
import { buildImportEvents, buildIssuerChain, matchesCsr } from './csr-response.ts';
import { generateKey } from './generate-key.ts';
import { buildCrlUrl, readIssuingCas } from './own-ca.ts';

/** The CA's key is generated here and never leaves. */
export async function requestCa(ports: CaPorts, settings: CaSettings, meta: CommandMeta): Promise<CaRequest> {
  const root = await ensureRootCa(ports, settings, metaForStep(meta, 'root'));
  const { state, version } = await readIssuingCas(ports);
  const number = nextCaNumber(state, 'people');
  const authorityId = `people-${number}`;
  const owner = { kind: 'authority', id: authorityId } as const;
  const { keyId, publicKey, buildEvent } = await generateKey(
    ports,
    settings.issuingKey,
    owner,
    'authority',
    meta,
  );
  const request = await writeCertificateRequest(
    {
      subject: writeCaName(buildSubordinateName(root.certificate, `Issuing ${number}`)),
      publicKey,
      extensions: subordinateExtensions('people'),
    },
    schemeForSpki(publicKey),
    (scheme, tbs) => ports.keys.sign({ keyId, scheme, tbs }),
  );
  const facts = { authorityId, keyId, request: toBase64Url(request) };
  const requested = { type: 'AuthorityRequested', ...facts, at: meta.atMs } as const;
  const newEvents = [toNewEvent(issuingDecider, ISSUING_STREAM, requested, meta, 0), buildEvent(1)];
  await appendWithRetry(ports.ledger, newEvents, { stream: ISSUING_STREAM, version });
  return facts;
}

export type InstallResult =
  | { readonly kind: 'done'; readonly authorityId: string }
  /** `reason` is for the operator. */
  | { readonly kind: 'refused'; readonly reason: string };

/** `certificates` is what the external CA returned, in any order. The new CA then issues all user certificates. */
export async function installCa(
  ports: CaPorts,
  settings: CaSettings,
  certificates: readonly X509Certificate[],
  meta: CommandMeta,
): Promise<InstallResult> {
  const { state, version } = await readIssuingCas(ports);
  const found = matchRequest(state.requests, certificates);
  if (!found) {
    const reason = 'None of these certificates matches the key of a CSR from this gateway.';
    return { kind: 'refused', reason };
  }
  const { caCertificate, pendingRequest } = found;
  const issuers = buildIssuerChain(caCertificate, certificates);
  const violations = externalCaViolations(caCertificate, issuers[0] ?? null, meta.atMs);
  if (violations.length > 0)
    return { kind: 'refused', reason: `The certificate cannot be used: ${violations.join('; ')}.` };
  if (!issuers.at(-1)?.isSelfIssued) {
    const name = formatDn((issuers.at(-1) ?? caCertificate).issuer);
    return { kind: 'refused', reason: `The issuer certificate is missing: ${name}. Add it to the file.` };
  }
  const { authorityId, keyId } = pendingRequest;
  const purpose = 'people' as const;
  const facts = {
    authorityId,
    purpose,
    keyId,
    der: toBase64Url(caCertificate.der),
    sha256: caCertificate.sha256,
    subject: formatDn(caCertificate.subject),
    notAfter: caCertificate.notAfterMs,
    crlUrl: buildCrlUrl(settings.crlUrl, authorityId),
  };
  const at = meta.atMs;
  const chosen = { type: 'IssuingAuthorityChosen', purpose, authorityId, at } as const;
  const created = { type: 'AuthorityCreated', ...facts, at } as const;
  const newEvents = [
    toNewEvent(issuingDecider, ISSUING_STREAM, chosen, meta, 0),
    toNewEvent(caDecider, caStream(authorityId), created, meta, 1),
  ];
  const chain = { leaf: caCertificate, issuers, keyId };
  newEvents.push(...(await buildImportEvents(ports.ledger, chain, meta, newEvents.length)));
  await appendWithRetry(ports.ledger, newEvents, { stream: ISSUING_STREAM, version });
  return { kind: 'done', authorityId };
}

function matchRequest(
  requests: readonly CaRequest[],
  certificates: readonly X509Certificate[],
): { caCertificate: X509Certificate; pendingRequest: CaRequest } | null {
  for (const pendingRequest of requests) {
    const caCertificate = certificates.find((certificate) => matchesCsr(pendingRequest.request, certificate));
    if (caCertificate) return { caCertificate, pendingRequest };
  }
  return null;
}
