/**
 * Records keys that a key server or directory gave for a partner, each with where it came from.
 *
 * A certificate is kept when it may be encrypted to by its path; an OpenPGP key waits for an operator. Where the operator said
 * that the source's word is enough, both are trusted at once, and the event says why. Nothing replaces a key in use: a search
 * is made only for partners who have none (domain/policy/required-keys.ts).
 */
import { randomUUID } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import {
  certificateDecider,
  certificateStream,
  isNewCertificate,
} from '#domain/pki/certificates/certificate.ts';
import { partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import type { KeySource } from '#domain/pki/partners/key-search.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { cachedCertificate } from '#node/formats/crypto/x509/certificate-cache.ts';
import { factsOfCertificate } from '#node/formats/crypto/x509/certificate-facts.ts';
import type { FoundKeys } from '#node/mail/protect/pipeline/contracts/discovered-keys.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import { type CommandMeta, execute, isLogUnavailable } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { catchUp, type ProtectContext } from '../context/context.ts';

export interface FoundKeyPorts extends Pick<ProtectContext, 'node' | 'models' | 'feed' | 'nowMs'> {
  readonly judge: Pick<CertificateValidator, 'pathToEncrypt'>;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'head'>;
}

const ORIGINS = { wkd: 'wkd', hkp: 'hkp', vks: 'hkp', dane: 'dane', ldap: 'ldap' } as const;

/** Of one partner after the other: what one mail has found is there for the next one. */
export function foundKeyImporter(ports: FoundKeyPorts): (found: FoundKeys) => Promise<void> {
  const inFlight = new Map<string, Promise<void>>();
  return (found) => {
    const key = addressKey(found.address);
    const before = inFlight.get(key) ?? Promise.resolve();
    const pending = before.catch(() => {}).then(() => store(ports, found));
    inFlight.set(key, pending);
    return pending.finally(() => {
      if (inFlight.get(key) === pending) inFlight.delete(key);
    });
  };
}

/** Resolves when the read models show what was recorded. Rejects when the log takes no changes: the mail waits then. */
async function store(ports: FoundKeyPorts, found: FoundKeys): Promise<void> {
  const { models, nowMs } = ports;
  const source = models.keySearch.search.sources.find(({ name }) => name === found.source);
  // A refresh brings only what the owner added to a known key, and counts for every address.
  if (!source || (found.mail && models.people.domainOf(found.address) !== null)) return;
  const meta = {
    requestId: randomUUID(),
    actor: `node/${ports.node}`,
    reason: `found at ${source.name}${found.mail ? ` for the mail ${found.mail.spoolId}` : ''}`,
    atMs: nowMs(),
  };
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
  const { models, judge } = ports;
  const leaf = cachedCertificate(der);
  const facts = factsOfCertificate(leaf, null);
  const hasAddress = facts.addresses.some((item) => addressKey(item) === addressKey(address));
  if (!hasAddress || !facts.usages.includes('encrypt') || facts.notAfter < meta.atMs) return;
  const { path, problem, isIssuerUnavailable } = await judge.pathToEncrypt(der, certificates);
  // Whether it is revoked is asked again by each mail; one that nobody can tell it of waits.
  const isGood = path !== null && (problem === null || problem === 'revocation-unknown');
  // The source's word stands for a path that is missing, for this address alone, and against nobody's word.
  const isVouchedFor = source.vouches && problem === 'not-trusted' && facts.addresses.length === 1;
  // While its CA cannot be reached it is kept without a path: messages wait, and each attempt validates it again.
  if (!isGood && !isVouchedFor && !isIssuerUnavailable) return;
  const wanted = isGood && path.length > 1 ? path.slice(0, -1) : [leaf]; // The anchor at the end is here already.
  const isNew = ({ sha256 }: X509Certificate): boolean => isNewCertificate(models.certificates.get(sha256));
  // The leaf comes last, so that it is never without its path.
  for (const certificate of wanted.filter(isNew).reverse()) {
    const its = factsOfCertificate(certificate, null);
    const command = {
      type: 'ImportCertificate',
      ...its,
      origin: source.kind === 'dane' ? 'dane' : 'ldap',
      keyKnownFor: models.certificates.addressesOfKey(its.publicKeySha256),
      at: meta.atMs,
    } as const;
    const own = { ...meta, requestId: `${meta.requestId}|${its.sha256}` };
    await execute(ports.ledger, certificateDecider, certificateStream(its.sha256), command, own);
  }
  const currentTrust = models.certificates.get(facts.sha256)?.trust ?? 'by-path';
  if (!isVouchedFor || currentTrust !== 'by-path') return;
  const trust = { type: 'TrustCertificate', at: meta.atMs } as const;
  const own = { ...meta, requestId: `${meta.requestId}|${facts.sha256}|trust` };
  await execute(ports.ledger, certificateDecider, certificateStream(facts.sha256), trust, own);
}

async function storeOpenPgpKey(
  ports: FoundKeyPorts,
  { address, mail }: FoundKeys,
  { fingerprint, facts, revoked }: FoundKeys['openPgp'][number],
  source: KeySource,
  meta: CommandMeta,
): Promise<void> {
  const stream = partnerKeyStream(fingerprint);
  const origin = ORIGINS[source.kind];
  const command = {
    type: 'ImportPartnerKey',
    fingerprint,
    origin,
    ...facts,
    revoked,
    at: meta.atMs,
  } as const;
  const own = { ...meta, requestId: `${meta.requestId}|${fingerprint}` };
  const result = await execute(ports.ledger, partnerKeyDecider, stream, command, own);
  if (result.kind === 'refused' || !mail || !source.vouches || result.state.status !== 'untrusted') return;
  // One that came by mail before may name others, for whom nobody vouches.
  const names = result.state.facts.addresses.map(addressKey);
  if (names.some((name) => name !== addressKey(address))) return;
  const trust = { type: 'TrustPartnerKey', at: meta.atMs } as const;
  await execute(ports.ledger, partnerKeyDecider, stream, trust, {
    ...own,
    requestId: `${own.requestId}|trust`,
  });
}
