/**
 * Records the keys that a key server or directory returned for an external user, with their source.
 *
 * A certificate is imported if it is valid for encryption; an OpenPGP key awaits an operator's review. If the source is
 * configured as trusted, both are trusted immediately and the event records why. A key in use is never replaced,
 * because only recipients without one are looked up (domain/policy/planning/required-keys.ts).
 */
import { randomUUID } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { KeyedLock } from '#domain/kernel/lock.ts';
import {
  certificateDecider,
  certificateStream,
  isNewCertificate,
} from '#domain/pki/certificates/certificate.ts';
import { partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import type { KeySource } from '#domain/pki/partners/key-search.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { DescribedKey, FoundKeys } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import {
  type CommandMeta,
  execute,
  isLogUnavailable,
  metaForStep,
  nodeMeta,
} from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { buildImportCommand } from './import-path.ts';

export interface FoundKeyPorts extends Pick<MailContext, 'node' | 'models' | 'feed' | 'nowMs'> {
  readonly validator: Pick<CertificateValidator, 'buildEncryptionPath'>;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'head'>;
}

const ORIGINS = { wkd: 'wkd', hkp: 'hkp', vks: 'hkp', dane: 'dane', ldap: 'ldap' } as const;

/** Serialises imports per address, so that each message sees what the previous one found. */
export function createFoundKeyImporter(ports: FoundKeyPorts): (found: FoundKeys) => Promise<void> {
  const addressLock = new KeyedLock();
  return (found) => addressLock.run(addressKey(found.address), () => store(ports, found));
}

/** Resolves when the read models include the new keys. Rejects if the event log is not writable, which defers the message. */
async function store(ports: FoundKeyPorts, found: FoundKeys): Promise<void> {
  const { models, nowMs } = ports;
  const source = models.keySearch.search.sources.find(({ name }) => name === found.source);
  // A refresh only adds the owner's updates to a known key, so it applies to any address.
  if (!source || (found.messageRef && models.users.findDomain(found.address) !== null)) return;
  const reason = `found at ${source.name}${found.messageRef ? ` for the message ${found.messageRef.spoolId}` : ''}`;
  const meta = nodeMeta(ports.node, randomUUID(), reason, nowMs());
  try {
    for (const der of found.certificates) await storeCertificate(ports, found, source, der, meta);
    for (const key of found.openPgp) await storeOpenPgpKey(ports, found, key, source, meta);
    await catchUp(ports);
  } catch (error) {
    if (!isLogUnavailable(error)) throw error;
    const message = `a key of ${found.address} was found, but the event log is not writable`;
    throw Object.assign(new Error(message), { code: 'unavailable' });
  }
}

async function storeCertificate(
  ports: FoundKeyPorts,
  { address, certificates }: FoundKeys,
  source: KeySource,
  der: Uint8Array,
  meta: CommandMeta,
): Promise<void> {
  const { models, validator } = ports;
  const leaf = readCertificateCached(der);
  const facts = toCertificateDetails(leaf, null);
  const hasAddress = facts.addresses.some(
    (certificateAddress) => addressKey(certificateAddress) === addressKey(address),
  );
  if (!hasAddress || !facts.usages.includes('encrypt') || facts.notAfter < meta.atMs) return;
  const { path, problem, isIssuerUnavailable } = await validator.buildEncryptionPath(der, certificates);
  // Revocation is checked again for each message, which is deferred while the status is unknown.
  const hasValidPath = path !== null && (problem === null || problem === 'revocation-unknown');
  // A trusted source makes up for a missing path, but only for this one address and never against an explicit trust
  // decision.
  const isVouchedFor = source.vouches && problem === 'not-trusted' && facts.addresses.length === 1;
  // If the CA is unreachable, the certificate is stored without a path. Messages wait, and each retry validates it.
  if (!hasValidPath && !isVouchedFor && !isIssuerUnavailable) return;
  const toImport = hasValidPath && path.length > 1 ? path.slice(0, -1) : [leaf]; // The anchor is already stored.
  const isNew = ({ sha256 }: X509Certificate): boolean => isNewCertificate(models.certificates.get(sha256));
  // The leaf is imported last, so that it never lacks its path.
  for (const certificate of toImport.filter(isNew).reverse()) {
    const certificateFacts = toCertificateDetails(certificate, null);
    const command = buildImportCommand(
      models,
      certificateFacts,
      source.kind === 'dane' ? 'dane' : 'ldap',
      meta.atMs,
    );
    const stream = certificateStream(certificateFacts.sha256);
    await execute(
      ports.ledger,
      certificateDecider,
      stream,
      command,
      metaForStep(meta, certificateFacts.sha256),
    );
  }
  const currentTrust = models.certificates.get(facts.sha256)?.trust ?? 'by-path';
  if (!isVouchedFor || currentTrust !== 'by-path') return;
  const trust = { type: 'TrustCertificate', at: meta.atMs } as const;
  const trustMeta = metaForStep(meta, `${facts.sha256}|trust`);
  await execute(ports.ledger, certificateDecider, certificateStream(facts.sha256), trust, trustMeta);
}

async function storeOpenPgpKey(
  ports: FoundKeyPorts,
  { address, messageRef }: FoundKeys,
  { fingerprint, facts, revoked }: DescribedKey,
  source: KeySource,
  meta: CommandMeta,
): Promise<void> {
  const stream = partnerKeyStream(fingerprint);
  const origin = ORIGINS[source.kind];
  const at = meta.atMs;
  const command = { type: 'ImportPartnerKey', fingerprint, origin, ...facts, revoked, at } as const;
  const result = await execute(
    ports.ledger,
    partnerKeyDecider,
    stream,
    command,
    metaForStep(meta, fingerprint),
  );
  if (result.kind === 'refused' || !messageRef || !source.vouches || result.state.status !== 'untrusted')
    return;
  // A key that arrived earlier by email may have other addresses, for which the source does not vouch.
  const names = result.state.facts.addresses.map(addressKey);
  if (names.some((name) => name !== addressKey(address))) return;
  const trust = { type: 'TrustPartnerKey', at } as const;
  await execute(ports.ledger, partnerKeyDecider, stream, trust, metaForStep(meta, `${fingerprint}|trust`));
}
