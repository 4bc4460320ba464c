/**
 * Imports the certificate from an external user's message, so that replies can be encrypted.
 *
 * The certificate must allow encryption, chain to a trust anchor and not be known as revoked. Its intermediates are
 * imported too, for later validation. domain/pki/certificates/certificate-selection.ts decides which certificate is
 * actually used.
 */

import { randomUUID } from 'node:crypto';
import { type CertificateCommand, isNewCertificate } from '#domain/pki/certificates/certificate.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { cachedCertificate } from '#node/formats/crypto/x509/certificate-cache.ts';
import { factsOfCertificate } from '#node/formats/crypto/x509/certificate-facts.ts';
import type { SignerAnnouncement } from '#node/mail/protect/pipeline/contracts/discovered-keys.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { catchUp, type ProtectContext } from '../context/context.ts';
import type { Outbox } from '../outbox/outbox.ts';
import type { Learn } from './learn-capabilities.ts';
import { importReason, type PendingKeys } from './pending-keys.ts';

interface ImportPorts extends Pick<ProtectContext, 'node' | 'models' | 'feed' | 'nowMs' | 'log'> {
  readonly judge: Pick<CertificateValidator, 'pathToEncrypt'>;
  readonly ledger: Pick<LedgerPort, 'head'>;
  readonly outbox: Pick<Outbox, 'record'>;
  readonly pendingImports: PendingKeys;
}

export function certificateImporter(ports: ImportPorts): Learn {
  const { models, judge, pendingImports, log } = ports;

  async function store({ address, forAnswers, isAttached = false, mail }: SignerAnnouncement): Promise<void> {
    if (forAnswers === null) return;
    const { path, problem } = await judge.pathToEncrypt(forAnswers.certificate, forAnswers.others);
    const reason = importReason(mail, isAttached ? 'attached to the message' : 'with the signed message');
    // Revocation is checked again for each message. Without the certificate, a reply could leave unencrypted.
    if (path === null || (problem !== null && problem !== 'revocation-unknown')) return;
    const isNew = ({ sha256 }: X509Certificate): boolean => isNewCertificate(models.certificates.get(sha256));
    // The anchor is already stored. The leaf is imported last, so that it never lacks its path.
    const withoutAnchor = path.length > 1 ? path.slice(0, -1) : path;
    for (const certificate of withoutAnchor.filter(isNew).reverse()) {
      const result = await ports.outbox.record({
        of: 'certificate',
        ...recordOf(ports, certificate, reason),
      });
      if (result !== 'recorded') return;
    }
    await catchUp(ports);
    log.info({ address, mail: mail.spoolId }, 'imported the certificate of an external user');
  }

  return (announced) => {
    const { address, forAnswers } = announced;
    // Our own users have our certificates. An incoming message with their valid signature has merely come back.
    if (forAnswers === null || models.people.domainOf(address) !== null) return;
    const { sha256 } = cachedCertificate(forAnswers.certificate);
    if (pendingImports.has(sha256) || !isNewCertificate(models.certificates.get(sha256))) return;
    const pending = store(announced)
      .catch((error: Error) =>
        log.warn({ error: error.message, address }, 'cannot import the certificate from a signed message'),
      )
      .finally(() => pendingImports.delete(sha256));
    pendingImports.set(sha256, pending);
  };
}

function recordOf({ models, node, nowMs }: ImportPorts, certificate: X509Certificate, reason: string) {
  const at = nowMs();
  const facts = factsOfCertificate(certificate, null);
  const command: Extract<CertificateCommand, { type: 'ImportCertificate' }> = {
    type: 'ImportCertificate',
    ...facts,
    origin: 'signed-mail',
    keyKnownFor: models.certificates.addressesOfKey(facts.publicKeySha256),
    at,
  };
  const meta = { requestId: randomUUID(), actor: `node/${node}`, reason, atMs: at };
  return { command, meta };
}
