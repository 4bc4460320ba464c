/** Records the certificates of a certification path in the event log. */

import { hash } from 'node:crypto';
import { type CertificateCommand, isNewCertificate } from '#domain/pki/certificates/certificate.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { findOtherEncodings } from '#node/pki/validation/other-encodings.ts';
import { nodeMeta } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Outbox } from '#node/storage/pending/outbox.ts';

export interface ImportPathPorts extends Pick<MailContext, 'node' | 'models' | 'feed' | 'nowMs'> {
  readonly ledger: Pick<LedgerPort, 'head'>;
  readonly outbox: Pick<Outbox, 'record'>;
}

/** Imports the new certificates on a path. Returns false if the event log is not writable. */
export async function importPath(
  ports: ImportPathPorts,
  path: readonly X509Certificate[],
  reason: string,
): Promise<boolean> {
  const { models, node, nowMs } = ports;
  const isNew = (certificate: X509Certificate): boolean =>
    isNewCertificate(models.certificates.get(certificate.sha256)) &&
    findOtherEncodings(models, certificate).length === 0;
  // The anchor is already stored. The leaf is imported last, so that it never lacks its path.
  const withoutAnchor = path.length > 1 ? path.slice(0, -1) : path;
  for (const certificate of withoutAnchor.filter(isNew).reverse()) {
    const command = buildImportCommand(
      models,
      toCertificateDetails(certificate, null),
      'signed-mail',
      nowMs(),
    );
    // The same id each time, so that the outbox buffers a retried import once.
    const meta = nodeMeta(node, hash('sha256', `${certificate.sha256} ${reason}`), reason, command.at);
    if ((await ports.outbox.record({ of: 'certificate', command, meta })) !== 'recorded') return false;
  }
  await catchUp(ports);
  return true;
}

type ImportCertificate = Extract<CertificateCommand, { type: 'ImportCertificate' }>;

export function buildImportCommand(
  { certificates }: MailContext['models'],
  facts: ReturnType<typeof toCertificateDetails>,
  origin: ImportCertificate['origin'],
  at: number,
): ImportCertificate {
  const keyKnownFor = certificates.listAddressesByKey(facts.publicKeySha256);
  return { type: 'ImportCertificate', ...facts, origin, keyKnownFor, at };
}
