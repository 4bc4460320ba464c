/**
 * Decides whether a key is an external user's first, and pins it to that address for encryption. The key itself stays untrusted,
 * so its signatures are never valid.
 *
 * Nothing is buffered: without a majority the gateway cannot know that the key is the first, and the next message offers it again.
 */

import { randomUUID } from 'node:crypto';
import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { FirstUseOutcome } from '#domain/pki/partners/first-use.ts';
import { partnerDecider, partnerStream } from '#domain/pki/partners/partner.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { FirstUseOffer } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import { findDiscoveredDomain } from '#node/pki/keyring/discovered-keys.ts';
import {
  type EncryptionValidator,
  findEncryptionCertificate,
  findEncryptionOpenPgpKey,
} from '#node/pki/keyring/encryption-keys.ts';
import { execute, isUnavailable, metaForStep, nodeMeta } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { recordFact } from '#node/storage/pending/outbox.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';
import {
  type Candidate,
  type ImportFact,
  toOpenPgpCandidate,
  toSmimeCandidate,
} from './first-use-candidate.ts';
import { importReason } from './import-reason.ts';

/** Anyone with a domain can create addresses and keys, so each gateway limits what it records in a day. */
export const PER_DOMAIN_MAX = 200;
const PER_DAY_MAX = 2_000;
const AWAITING_REVIEW_MAX = 3; // Certificates of one address that await review.

interface FirstUsePorts extends Pick<MailContext, 'node' | 'models' | 'feed' | 'nowMs' | 'log'> {
  readonly validator: EncryptionValidator;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'head'>;
}

/** The caller must have verified the message's signature by this key, and its DKIM signature. */
export function createFirstUseHandler(
  ports: FirstUsePorts,
): (offer: FirstUseOffer) => Promise<FirstUseOutcome> {
  const takeQuota = createDailyQuota(ports.nowMs);
  return (offer) =>
    decide(ports, offer, () => takeQuota(offer.signingDomain)).catch((error: Error) => {
      if (!isUnavailable(error)) throw error;
      return 'log-unavailable';
    });
}

async function decide(
  ports: FirstUsePorts,
  offer: FirstUseOffer,
  takeQuota: () => boolean,
): Promise<FirstUseOutcome> {
  const { models, ledger, nowMs } = ports;
  const { address, key, signingDomain } = offer;
  const id = `${key.technology}/${key.fingerprint}`;
  const reason = `${importReason(offer.messageRef, 'with the signed message')}, DKIM signature of ${signingDomain}`;
  const meta = nodeMeta(ports.node, randomUUID(), reason, nowMs());
  const pinned = models.partners.pinnedKey(address);
  const candidate =
    key.technology === 'openpgp'
      ? toOpenPgpCandidate(models, key, meta.atMs)
      : toSmimeCandidate(models, address, key, meta.atMs);
  if (typeof candidate === 'string') return candidate;
  const obstacle =
    pinned === id || candidate.isRenewalOf(pinned)
      ? null
      : await findRejectionReason(ports, offer, candidate);
  const record = async (fact: ImportFact | null): Promise<void> => {
    if (fact) await recordFact(ledger, { ...fact, meta: metaForStep(meta, 'import') });
    await catchUp(ports);
  };
  if (obstacle === 'changed' && candidate.importForReview) {
    const awaitingReview = models.certificates.listByAddress(address).filter(isAwaitingReview);
    if (awaitingReview.length >= AWAITING_REVIEW_MAX || !takeQuota()) return 'rate-limited';
    await record(candidate.importForReview);
  }
  if (obstacle) return obstacle;
  if (!takeQuota()) return 'rate-limited';
  // The pin comes first, because its stream decides between two keys that arrive at once.
  const command = {
    type: 'TrustOnFirstUse',
    address,
    key: id,
    signingDomain,
    replaces: pinned,
    at: meta.atMs,
  } as const;
  const result = await execute(ledger, partnerDecider, partnerStream(address), command, meta);
  if (result.kind === 'refused') return 'has-key';
  await record(candidate.importForUse);
  ports.log.info({ address, key: id, mail: offer.messageRef.spoolId }, 'trusted a key on first use');
  return 'accepted';
}

const isAwaitingReview = ({ origin, trust, status }: KnownCertificate): boolean =>
  origin === 'changed-key' && trust === 'by-path' && status === 'known';

/** An OpenPGP key that merely awaits review is no obstacle, because anyone could have sent it. */
async function findRejectionReason(
  { models, validator, nowMs }: FirstUsePorts,
  { address, key }: FirstUseOffer,
  { hasSameKey }: Candidate,
): Promise<FirstUseOutcome | null> {
  const names = models.keyAssignments.listAddressVariants(address);
  const knownTechnologies = names.flatMap((name) => [
    ...models.certificates.listByAddress(name).flatMap((known) => (hasSameKey(known) ? [] : ['smime'])),
    ...models.partnerKeys
      .listByAddress(name)
      .flatMap(({ status }) => (status === 'untrusted' ? [] : ['openpgp'])),
    ...(models.partners.pinnedKey(name)?.split('/', 1) ?? []),
  ]);
  if (knownTechnologies.includes(key.technology)) return 'changed';
  const certificate = await findEncryptionCertificate(models, address, validator, nowMs());
  if (
    certificate.found ||
    certificate.failedLookup ||
    (await findEncryptionOpenPgpKey(models, address, nowMs())).found
  )
    return 'has-key';
  if (findDiscoveredDomain(models, address)?.accepted.keys.length) return 'has-key';
  if (knownTechnologies.length > 0) return 'changed';
  return hasPassword(models, new Set(names.map(addressKey))) ? 'has-password' : null;
}

/** Whether the address has a PDF password with any of our users, an invitation to choose one, or a webmail account. */
function hasPassword({ pdf, webmail }: ReadModels, names: ReadonlySet<string>): boolean {
  return (
    [...names].some((name) => webmail.listAccounts(name).some(({ status }) => status === 'open')) ||
    [...pdf.pairs(), ...pdf.openInvitations()].some(({ recipient }) => names.has(addressKey(recipient)))
  );
}

/** The counters are in memory, so a restart resets them. */
function createDailyQuota(nowMs: () => number): (domain: string) => boolean {
  let day = { sinceMs: 0, total: 0, byDomain: new Map<string, number>() };
  return (domain) => {
    if (nowMs() - day.sinceMs >= DAY_MS) day = { sinceMs: nowMs(), total: 0, byDomain: new Map() };
    const count = day.byDomain.get(domain) ?? 0;
    if (count >= PER_DOMAIN_MAX || day.total >= PER_DAY_MAX) return false;
    day.byDomain.set(domain, count + 1);
    day.total += 1;
    return true;
  };
}

/** Whether the setting covers this address, and nothing has been decided about the key. */
export function isEligibleForFirstUse(models: ReadModels, address: string, id: string): boolean {
  if (!models.keyAssignments.trustsFirstUse(getDomain(address)) || models.users.findDomain(address) !== null)
    return false;
  const fingerprint = id.slice(id.indexOf('/') + 1);
  const certificate = models.certificates.get(fingerprint);
  const key = models.partnerKeys.get(fingerprint);
  if (!certificate && !key) return true;
  const isUndecided = key
    ? key.status === 'untrusted'
    : certificate?.trust === 'by-path' && certificate.status === 'known';
  return isUndecided && models.partners.pinnedKey(address) !== id;
}
