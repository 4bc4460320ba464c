/**
 * Imports the certificate from an external user's message, so that replies can be encrypted.
 *
 * The certificate must allow encryption, chain to a trust anchor and not be known as revoked. Its intermediates are
 * imported too, for later validation. domain/pki/certificates/certificate-selection.ts decides which certificate is
 * actually used. A signer's certificate from an untrusted CA is kept inactive instead (activate-certificates.ts).
 */

import { isNewCertificate } from '#domain/pki/certificates/certificate.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { SignerAnnouncement } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import { type ImportPathPorts, importPath } from './import-path.ts';
import { importReason } from './import-reason.ts';
import { type PendingKeys, signerKey } from './pending-keys.ts';

export type AnnouncementHandler = (announcement: SignerAnnouncement) => void;

interface ImportPorts extends ImportPathPorts, Pick<MailContext, 'log'> {
  readonly validator: Pick<CertificateValidator, 'buildEncryptionPath'>;
  readonly pendingImports: PendingKeys;
  readonly keepInactive: (announcement: SignerAnnouncement, chain: readonly X509Certificate[]) => void;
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
