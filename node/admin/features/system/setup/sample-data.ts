/**
 * Finds and removes what demo mode created by itself. Everything is removed by ordinary events, so the audit log and past
 * views still show it. Whatever an operator added stays, and so does every key of a domain that the gateway keeps.
 */

import { getDomain } from '#domain/formats/address/address.ts';
import { pdfPairDecider, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import {
  accountStream,
  type WebmailAccount,
  webmailAccountDecider,
} from '#domain/partners/webmail/webmail-account.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { caStream, ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { isImported, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { DEMO_DOMAIN } from '#node/mail/bootstrap/initial-state.ts';
import { DEMO_PARTNER, DEMO_PARTNER_PGP } from '#node/mail/demo/demo-material.ts';
import { generateUnusableKey } from '#node/partners/webmail-accounts/mailbox-record.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** The users in the demo domain that were enrolled automatically by their messages. */
export function findSampleUsers({ users }: ReadModels): string[] {
  return [...users.listEnrolledUsers()]
    .filter(
      ({ address, byOperator, link }) =>
        !byOperator && link === undefined && !parseDomainKeysAddress(address),
    )
    .map(({ address }) => address)
    .filter((address) => getDomain(address) === DEMO_DOMAIN);
}

const isAssigned = ({ keyAssignments }: ReadModels, key: string): boolean =>
  keyAssignments.listTargets(key).length > 0;

function findPartnerSamples(models: ReadModels) {
  const { certificates, partnerKeys } = models;
  const isSample = (record: { origin: string; importedBy: string }, id: string): boolean =>
    record.origin === 'operator' && record.importedBy === 'system' && !isAssigned(models, id);
  return {
    smime: certificates
      .listAllByAddress(DEMO_PARTNER)
      .filter((certificate) => isSample(certificate, `smime/${certificate.facts.sha256}`)),
    openPgp: partnerKeys
      .listByAddress(DEMO_PARTNER_PGP)
      .filter((key) => isSample(key, `openpgp/${key.fingerprint}`)),
  };
}

/** The addresses of the demo partner that still have their sample key. */
export function findSamplePartners(models: ReadModels): string[] {
  const { smime, openPgp } = findPartnerSamples(models);
  return [...smime, ...openPgp].flatMap(({ facts }) => facts.addresses);
}

export const hasDemoWebmailUrl = ({ webmail: { policy } }: ReadModels): boolean =>
  policy.url !== null && isLoopback(new URL(policy.url).hostname);

/**
 * While webmail has a loopback URL, no real recipient can have used any account. With another URL, the gateway may have
 * been in production before, so only the accounts for senders in `removedDomains` count.
 */
export function findSampleAccounts(models: ReadModels, removedDomains: readonly string[]): WebmailAccount[] {
  const isDemoOnly = hasDemoWebmailUrl(models);
  return [...models.webmail.accounts()].filter(
    ({ opened, sender }) => opened > 0 && (isDemoOnly || removedDomains.includes(getDomain(sender))),
  );
}

export async function eraseAccounts(
  deps: ServiceDeps,
  accounts: readonly WebmailAccount[],
  actor: Actor,
): Promise<void> {
  for (const stream of accounts.map(accountStream)) {
    const command = { type: 'EraseWebmailAccount', publicKey: generateUnusableKey() } as const;
    await perform(deps, webmailAccountDecider, stream, command, metaForStep(actor, stream));
  }
}

interface SampleDeps extends ServiceDeps {
  readonly ca: Pick<CertificateAuthority, 'revoke'>;
}

const eraseCertificate = (deps: ServiceDeps, sha256: string, actor: Actor) =>
  perform(
    deps,
    certificateDecider,
    certificateStream(sha256),
    { type: 'EraseCertificate' },
    metaForStep(actor, sha256),
  );

const eraseKey = (deps: ServiceDeps, keyId: string, actor: Actor) =>
  perform(deps, keyRecordDecider, keyStream(keyId), { type: 'EraseKey' }, metaForStep(actor, keyId));

async function erasePdfPasswords(
  deps: ServiceDeps,
  matchesSender: (sender: string) => boolean,
  actor: Actor,
): Promise<void> {
  const pairs = [...deps.models.pdf.pairs()].filter(({ sender }) => matchesSender(sender));
  for (const { sender, recipient } of pairs) {
    const stream = pdfPairStream(sender, recipient);
    await perform(deps, pdfPairDecider, stream, { type: 'ErasePdfPasswords' }, metaForStep(actor, stream));
  }
}

/** The user record is removed last, so that another call completes an interrupted removal. */
async function removeUser(deps: SampleDeps, address: string, actor: Actor): Promise<void> {
  const { models } = deps;
  const certificates = models.certificates.listAllByAddress(address);
  const retained = certificates.filter(
    ({ origin, facts }) => origin !== 'own-ca' || isAssigned(models, `smime/${facts.sha256}`),
  );
  for (const { status, facts } of certificates.filter((certificate) => !retained.includes(certificate))) {
    const stepActor = metaForStep(actor, `revoke|${facts.sha256}`);
    if (status !== 'revoked')
      await deps.ca.revoke(facts.sha256, 'cessationOfOperation', stepActor).catch(throwRefusal);
    await eraseCertificate(deps, facts.sha256, actor);
  }
  for (const { facts } of [...models.ownKeys.all()]) {
    if (facts.owner.kind !== 'person' || facts.owner.address !== address || isImported(facts)) continue;
    const isNeeded = retained.some((certificate) => certificate.facts.keyId === facts.keyId);
    if (!isNeeded && !isAssigned(models, `openpgp/${facts.fingerprint}`))
      await eraseKey(deps, facts.keyId, actor);
  }
  await erasePdfPasswords(deps, (sender) => sender === address.toLowerCase(), actor);
  await perform(deps, userDecider, userStream(address), { type: 'RemoveUser' }, metaForStep(actor, address));
}

/**
 * Hides the CAs and server certificates that were revoked with a former root, and removes that root's company key, which
 * only certifies. Users' certificates stay, because decryption finds their keys through them.
 */
export async function removeFormerCas(deps: ServiceDeps, actor: Actor): Promise<void> {
  const { models, ledger } = deps;
  const rootEvents = await ledger.readStream(caStream(ROOT_CA_ID)).catch(throwRefusal);
  const rootPosition = rootEvents.findLast(({ kind }) => kind === 'AuthorityCreated')?.position ?? 0n;
  const formerCertificates = [...models.certificates.all()].filter(
    ({ origin, status, firstPosition, importedBy, facts }) =>
      origin === 'own-ca' &&
      status === 'revoked' &&
      firstPosition < rootPosition &&
      (facts.usages.includes('ca') || (facts.keyId === null && importedBy.startsWith('node/'))),
  );
  for (const { facts } of formerCertificates) await eraseCertificate(deps, facts.sha256, actor);
  if (formerCertificates.length === 0) return;
  for (const { facts, status } of [...models.ownKeys.all()])
    if (facts.technology === 'openpgp' && facts.owner.kind === 'authority' && status === 'retired')
      await eraseKey(deps, facts.keyId, actor);
}

/** `users` are those of `findSampleUsers`, or none if the demo domain is kept. Idempotent. */
export async function removeSampleData(
  deps: SampleDeps,
  users: readonly string[],
  actor: Actor,
): Promise<void> {
  for (const address of users) await removeUser(deps, address, actor);
  const { models } = deps;
  // A sender who never needed a key is not a user.
  const isSampleSender = (sender: string): boolean =>
    getDomain(sender) === DEMO_DOMAIN &&
    models.users.findDomain(sender) === null &&
    models.users.findEnrolled(sender) === null;
  await erasePdfPasswords(deps, isSampleSender, actor);
  const { smime, openPgp } = findPartnerSamples(deps.models);
  for (const { facts } of smime) await eraseCertificate(deps, facts.sha256, actor);
  for (const { fingerprint } of openPgp) {
    const command = { type: 'ErasePartnerKey' } as const;
    await perform(
      deps,
      partnerKeyDecider,
      partnerKeyStream(fingerprint),
      command,
      metaForStep(actor, fingerprint),
    );
  }
  await removeFormerCas(deps, actor);
}
