/**
 * Imports the certificate from an external user's message, so that replies can be encrypted.
 *
 * The certificate must allow encryption, chain to a trust anchor and not be known as revoked. Its intermediates are
 * imported too, for later validation. domain/pki/certificates/certificate-selection.ts decides which certificate is
 * actually used. A signer's certificate from an untrusted CA is kept inactive instead (activate-certificates.ts).
 */

import { hash } from 'node:crypto';
import { type CertificateCommand, isNewCertificate } from '#domain/pki/certificates/certificate.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { SignerAnnouncement } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import { findOtherEncodings } from '#node/pki/validation/other-encodings.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import { nodeMeta } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Outbox } from '#node/storage/pending/outbox.ts';
import { importReason, type PendingKeys, signerKey } from './pending-keys.ts';

export type AnnouncementHandler = (announcement: SignerAnnouncement) => void;

export interface ImportPathPorts extends Pick<MailContext, 'node' | 'models' | 'feed' | 'nowMs'> {
  readonly ledger: Pick<LedgerPort, 'head'>;
  readonly outbox: Pick<Outbox, 'record'>;
}

interface ImportPorts extends ImportPathPorts, Pick<MailContext, 'log'> {
  readonly validator: Pick<CertificateValidator, 'buildEncryptionPath'>;
  readonly pendingImports: PendingKeys;
  readonly keepInactive: (announcement: SignerAnnouncement, chain: readonly X509Certificate[]) => void;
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

export function createCertificateImporter(ports: ImportPorts): AnnouncementHandler {
  const { models, validator, pendingImports, log } = ports;

  async function store(announcement: SignerAnnouncement): Promise<void> {
    const { address, replyCertificate, isAttached = false, messageRef } = announcement;
    if (replyCertificate === null) return;
    const { path, problem, unknownChain } = await validator.buildEncryptionPath(
      replyCertificate.certificate,
      replyCertificate.others,
    );
    if (unknownChain) return ports.keepInactive(announcement, unknownChain);
    const reason = importReason(
      messageRef,
      isAttached ? 'attached to the message' : 'with the signed message',
    );
    // Revocation is checked again for each message. Without the certificate, a reply could leave unencrypted.
    if (path === null || (problem !== null && problem !== 'revocation-unknown')) return;
    if (!(await importPath(ports, path, reason))) return;
    log.info({ address, mail: messageRef.spoolId }, 'imported the certificate of an external user');
  }

  return (announcement) => {
    const { address, replyCertificate } = announcement;
    // Our own users have our certificates. An incoming message with their valid signature is their own mail returning.
    if (replyCertificate === null || models.users.findDomain(address) !== null) return;
    const { sha256 } = readCertificateCached(replyCertificate.certificate);
    if (pendingImports.has(sha256) || !isNewCertificate(models.certificates.get(sha256))) return;
    // Anyone can send an attached or untrusted certificate, so those must not delay mail.
    const keys =
      announcement.isAttached || announcement.untrustedSigner ? [sha256] : [sha256, signerKey(address)];
    const pending: Promise<void> = store(announcement)
      .catch((error: Error) =>
        log.warn({ error: error.message, address }, 'cannot import the certificate from a signed message'),
      )
      .finally(() => {
        for (const key of keys) if (pendingImports.get(key) === pending) pendingImports.delete(key);
      });
    for (const key of keys) pendingImports.set(key, pending);
  };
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
