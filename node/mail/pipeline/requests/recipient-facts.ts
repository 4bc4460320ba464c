/** Gathers the facts about one recipient: the available protection methods, and the language and texts for notices. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { isRewrittenSender } from '#domain/mail/author.ts';
import type { ClientKeys } from '#domain/mail/classify.ts';
import { computePdfFacts, type PdfFacts } from '#domain/partners/pdf/pdf-facts.ts';
import { webmailAccountDecider } from '#domain/partners/webmail/webmail-account.ts';
import { computeWebmailFacts } from '#domain/partners/webmail/webmail-facts.ts';
import {
  getEffectiveCapabilities,
  mandatoryProfile,
  type ProfileName,
} from '#domain/pki/partners/partner.ts';
import { type FailedLookup, type SignMethod, UNLISTED, type UserFacts } from '#domain/policy/facts.ts';
import { joinReasons, reason } from '#domain/policy/reasons.ts';
import { type DelegationState, resolveDelegates } from '#domain/users/delegation.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { keyStrength } from '#node/formats/crypto/cms/key-strength.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { UserDirectory } from '#node/mail/directory/user-directory.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import type { FactsRequest, RecipientKeys } from '#node/mail/pipeline/contracts/facts.ts';
import { gatherSmsFacts, type NumberPorts } from '#node/mail/sms/phone-numbers.ts';
import type { PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import { findClientKeys } from '#node/pki/keyring/client-keys.ts';
import {
  type DiscoveredKeys,
  findDiscoveredKeys,
  isDiscoverable,
} from '#node/pki/keyring/discovered-keys.ts';
import {
  type EncryptionValidator,
  findEncryptionCertificate,
  findEncryptionOpenPgpKey,
  type KeySelection,
} from '#node/pki/keyring/encryption-keys.ts';
import { listDecryptionCertificates, listDecryptionOpenPgpKeys } from '#node/pki/keyring/own-keys.ts';
import { findAliasOwner, userAddressVariants } from '#node/pki/keyring/user-names.ts';
import { CLOCK_UNCERTAIN, clockUncertainError, timeBounds } from '#node/platform/clock/clock-watch.ts';
import { visibleLists } from '#projections/list-visibility.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { checkUnattributedUpload } from '#projections/upload-trust.ts';
import { getCurrentAccountForSender, listAccountsForSender } from '#projections/webmail-owners.ts';
import { isForeignAccount } from './account-owner.ts';
import type { PolicyScope } from './policy-scope.ts';

interface RecipientPorts extends Pick<MailContext, 'models' | 'nowMs' | 'clock'> {
  readonly validator: EncryptionValidator;
  readonly directory: UserDirectory;
  readonly keys: NumberPorts['keys'];
  readonly search: Pick<PartnerKeySearch, 'getSummary'>;
}

/** The personal or assigned keys to encrypt to. */
export const findPartnerKeys = async (
  { models, validator }: Pick<RecipientPorts, 'models' | 'validator'>,
  address: string,
  nowMs: number,
  organisation: string | null = null,
): Promise<EncryptionKeys> => ({
  certificate: await findEncryptionCertificate(models, address, validator, nowMs, organisation),
  openPgp: await findEncryptionOpenPgpKey(models, address, nowMs, organisation),
});

/** Falls back to discovered domain keys, unless the recipient has a key for one of `methods` or may have one. */
async function findEncryptionKeys(
  ports: Pick<RecipientPorts, 'models' | 'validator'>,
  address: string,
  nowMs: number,
  organisation: string,
  methods: readonly SignMethod[] = ['smime', 'openpgp'],
): Promise<EncryptionKeys & { readonly discovered?: DiscoveredKeys }> {
  const partnerKeys = await findPartnerKeys(ports, address, nowMs, organisation);
  const { certificate, openPgp } = partnerKeys;
  const hasKey = methods.some((method) => (method === 'smime' ? certificate : openPgp).found);
  const discovered = hasKey ? null : findDiscoveredKeys(ports.models, address, nowMs);
  if (!discovered) return partnerKeys;
  if (certificate.failedLookup && methods.includes('smime')) {
    const isKeyKnown = Boolean(discovered.smime ?? discovered.openpgp ?? discovered.unusable);
    const failedLookup: FailedLookup = {
      ...certificate.failedLookup,
      isKeyKnown: isKeyKnown || certificate.failedLookup.isKeyKnown,
    };
    return { certificate: { ...certificate, failedLookup }, openPgp };
  }
  return {
    certificate:
      discovered.smime && !certificate.found ? { found: discovered.smime, reason: '' } : certificate,
    openPgp: discovered.openpgp && !openPgp.found ? { found: discovered.openpgp, reason: '' } : openPgp,
    discovered,
  };
}

/** The attributes and groups that an organisation's rules may test. */
export const getVisibleUserFacts = (
  { models, directory }: Pick<RecipientPorts, 'models' | 'directory'>,
  { restrictedTo }: FactsRequest,
  organisation: string,
  address: string,
): UserFacts =>
  directory.getUserFacts(address, visibleLists(models, organisation, address, restrictedTo !== undefined));

export async function gatherRecipientKeys(
  ports: RecipientPorts,
  request: FactsRequest,
  scope: PolicyScope,
  address: string,
): Promise<RecipientKeys> {
  const { models } = ports;
  const nowMs = ports.nowMs();
  const addressVariants = models.keyAssignments.listAddressVariants(address);
  const userAddresses = userAddressVariants(models, address);
  const strictProfile = addressVariants
    .map((name) => mandatoryProfile(models.partners.getEffective(name)))
    .find((profile) => profile !== null);
  const { organisation } = scope.getRecipientRuleSet(address);
  const { discovered, ...found } = await findEncryptionKeys(
    ports,
    address,
    nowMs,
    organisation,
    request.allowedMethods?.get(address),
  );
  const hasSingleKeyType = !discovered && Boolean(found.certificate.found) !== Boolean(found.openPgp.found);
  const { certificate, openPgp } = strictProfile ? restrictToProfile(found, strictProfile) : found;
  const failedLookup =
    discovered?.unusable ??
    (await findClockDependentKeys(ports, address, organisation, found)) ??
    checkUnattributedUpload(models, address, organisation) ??
    certificate.failedLookup;
  const searchSummary = ports.search.getSummary(address);
  const isInternal = scope.isInternal(address);
  const aliasOwners = isInternal ? userAddresses.flatMap((name) => findAliasOwner(models, name) ?? []) : [];
  const language = getAddressLanguage(models, address);
  const userFacts = scope.reentersGateway(address)
    ? UNLISTED
    : getVisibleUserFacts(ports, request, organisation, address);
  const { sms, numberFromOtherSenders } = await gatherSmsFacts(ports, request.sender, address, userFacts);
  return {
    address,
    language,
    notices: models.notices.findTemplate(address, models.users.findOrganisation(address))?.[language],
    ruleSet: scope.getRecipientRuleSet(address),
    isInternal,
    enrolled: isInternal && models.users.findEnrolled(address) !== null,
    isSenderInOtherOrganisation: scope.isSenderInOtherOrganisation(address),
    user: userFacts,
    comesBack: scope.reentersGateway(address),
    certificate: certificate.found,
    noCertificateReason: certificate.reason,
    failedLookup,
    hasOnlyDomainKey: discovered ? true : undefined,
    mayUseDomainKey: (hasSingleKeyType && isDiscoverable(models, address)) || undefined,
    capabilities:
      addressVariants.map((name) => getCapabilities(models, name)).find((value) => value !== null) ?? null,
    form: addressVariants
      .map((name) => models.partners.getEffective(name).form)
      .find((value) => value !== undefined),
    openPgpKey: openPgp.found,
    noOpenPgpKeyReason: openPgp.reason,
    client: isInternal ? await resolveClientKeys(ports, address, nowMs) : undefined,
    keySearch: discovered ? joinReasons([searchSummary, discovered.origin].filter(Boolean)) : searchSummary,
    ...listDecryptKeys(models, userAddresses, aliasOwners),
    pdf: gatherPdfFacts(models, request, scope, address, nowMs),
    webmail: gatherWebmailFacts(models, request, scope, address),
    sms,
    numberFromOtherSenders,
    exactProfile: strictProfile || undefined,
  };
}

/** `name+tag@` is the same user, so the keys of both names may decrypt, as may the personal keys of an alias's owner. */
function listDecryptKeys(
  models: ReadModels,
  userAddresses: readonly string[],
  aliasOwners: readonly string[],
): Pick<RecipientKeys, 'decryptCertificates' | 'decryptOpenPgp'> {
  return {
    decryptCertificates: [
      ...userAddresses.flatMap((name) => listDecryptionCertificates(models, name)),
      ...aliasOwners.flatMap((owner) => listDecryptionCertificates(models, owner, { withDomain: false })),
    ],
    decryptOpenPgp: [
      ...userAddresses.flatMap((name) => listDecryptionOpenPgpKeys(models, name)),
      ...aliasOwners.flatMap((owner) => listDecryptionOpenPgpKeys(models, owner, { withDomain: false })),
    ],
  };
}

/** The earliest and the latest possible time, each with a validator for it. Empty while the clock is trusted. */
function createClockBoundValidators({
  clock,
  nowMs,
  validator,
}: RecipientPorts): [number, EncryptionValidator][] {
  const uncertainty = clock?.uncertainty();
  return (uncertainty ? timeBounds(nowMs(), uncertainty) : []).map((atMs) => [
    atMs,
    {
      canEncrypt: (certificate) => validator.canEncrypt(certificate, atMs),
      isRevoked: (certificate) => validator.isRevoked(certificate),
    },
  ]);
}

/** Reports the keys that only our clock makes unusable as a failed lookup, so that the message waits if it needs them. */
async function findClockDependentKeys(
  ports: RecipientPorts,
  address: string,
  organisation: string,
  { certificate, openPgp }: EncryptionKeys,
): Promise<FailedLookup | undefined> {
  const methods = new Set<FailedLookup['methods'][number]>();
  for (const [atMs, validator] of createClockBoundValidators(ports)) {
    const keysAtBound = await findPartnerKeys(
      { models: ports.models, validator },
      address,
      atMs,
      organisation,
    );
    const isPossible = keysAtBound.certificate.found || keysAtBound.certificate.failedLookup;
    if (!certificate.found && isPossible) methods.add('smime');
    if (!openPgp.found && keysAtBound.openPgp.found) methods.add('openpgp');
  }
  if (methods.size === 0) return undefined;
  return { failure: 'key-lookup-failed', methods: [...methods], why: CLOCK_UNCERTAIN };
}

async function resolveClientKeys(ports: RecipientPorts, address: string, nowMs: number): Promise<ClientKeys> {
  const currentKeys = await findClientKeys(ports.models, address, ports.validator, nowMs);
  for (const [atMs, validator] of createClockBoundValidators(ports)) {
    const keysAtBound = await findClientKeys(ports.models, address, validator, atMs);
    if (
      (keysAtBound.certificate && !currentKeys.certificate) ||
      (keysAtBound.openPgpKey && !currentKeys.openPgpKey)
    )
      throw clockUncertainError("the validity of the recipient's key");
  }
  return currentKeys;
}

function getCapabilities(models: ReadModels, address: string): AlgorithmIdentifier[] | null {
  const capabilities = getEffectiveCapabilities(models.partners.getEffective(address));
  return (
    capabilities?.map(({ oid, parameters }) => ({
      oid,
      parameters: parameters === null ? null : fromBase64Url(parameters),
    })) ?? null
  );
}

/** Never an external sender whose message is being forwarded. */
const mayReceivePasswords = (sender: string | null, scope: PolicyScope): boolean =>
  sender !== null && !isRewrittenSender(sender) && scope.isInternal(sender);

function gatherWebmailFacts(
  models: ReadModels,
  { sender, zone, receivedAtMs: receivedAt, restrictedTo }: FactsRequest,
  scope: PolicyScope,
  recipient: string,
): RecipientKeys['webmail'] {
  const { webmail } = models;
  if (!webmail.hasServers()) return undefined;
  const serverCount = webmail.servers().length;
  const isSenderInternal = mayReceivePasswords(sender, scope);
  const storedAccount = getCurrentAccountForSender(models, recipient, sender ?? '');
  const isDryRun = restrictedTo !== undefined;
  const belongsToOtherOrganisation = isForeignAccount(
    models,
    storedAccount,
    scope.getRecipientRuleSet(recipient).organisation,
    isDryRun,
  );
  // A real message must still end when the invitation that it waits for expires.
  const account = belongsToOtherOrganisation
    ? { ...webmailAccountDecider.initialState, closed: isDryRun ? null : storedAccount.closed }
    : storedAccount;
  const { policy } = webmail;
  const facts = computeWebmailFacts({
    sender,
    isSenderInternal,
    zone,
    receivedAt,
    account,
    serverCount,
    policy,
  });
  if (belongsToOtherOrganisation && storedAccount.status === 'open')
    return { ...facts, belongsToOtherOrganisation };
  const resetNeedsApproval =
    models.approvals.protectsContent &&
    listAccountsForSender(models, recipient, sender ?? '').some(({ status }) => status === 'open');
  return resetNeedsApproval ? { ...facts, resetNeedsApproval } : facts;
}

function gatherPdfFacts(
  models: ReadModels,
  request: FactsRequest,
  scope: PolicyScope,
  recipient: string,
  nowMs: number,
): PdfFacts {
  const { sender, zone, receivedAtMs } = request;
  const pairSender = models.pdf.resolvePairSender(
    sender ?? '',
    recipient,
    models.users.findOrganisation(sender ?? ''),
  );
  return computePdfFacts({
    sender,
    isSenderInternal: mayReceivePasswords(sender, scope),
    zone,
    pair: models.pdf.getPair(pairSender, recipient),
    invitation: models.pdf.getInvitation(pairSender, recipient),
    receivedAt: receivedAtMs,
    at: nowMs,
  });
}

interface EncryptionKeys {
  readonly certificate: KeySelection;
  readonly openPgp: KeySelection;
}

/** Applies a strict algorithm profile, which allows only S/MIME with a sufficiently long RSA key. */
function restrictToProfile({ certificate }: EncryptionKeys, profile: ProfileName): EncryptionKeys {
  const noKey = (cause: 'profileSmimeOnly' | 'profileNeedsRsa'): KeySelection => ({
    found: null,
    reason: reason(`cause.${cause}`, { profile }),
  });
  const openPgp = noKey('profileSmimeOnly');
  if (!certificate.found) return { certificate, openPgp };
  const key = readCertificate(certificate.found).publicKey;
  const isAllowed = key?.asymmetricKeyType === 'rsa' && keyStrength(key).strength === 'strong';
  return { certificate: isAllowed ? certificate : noKey('profileNeedsRsa'), openPgp };
}

/** The delegates of an absent user, with their keys. Returns undefined if the user is not absent. */
export async function findAbsence(
  models: ReadModels,
  address: string,
  { receivedAtMs }: FactsRequest,
  { isInternal }: PolicyScope,
  getKeys: (address: string) => Promise<RecipientKeys>,
): Promise<RecipientKeys['absent']> {
  if (!isInternal(address)) return undefined;
  const { users } = models;
  const { delegates, delegatesOnly } = resolveDelegates(address, receivedAtMs, (absentUser) =>
    findDelegation(models, absentUser, receivedAtMs),
  );
  // A delegate's mail domain may since have been removed or moved to another organisation.
  const organisation = users.findOrganisation(address);
  const eligible = delegates.filter((delegate) => users.findOrganisation(delegate.address) === organisation);
  if (eligible.length === 0) return undefined;
  const withKeys = eligible.map(async (delegate) => ({ ...(await getKeys(delegate.address)), ...delegate }));
  return { alone: delegatesOnly, readers: await Promise.all(withKeys) };
}

/** Checks all of the user's addresses, because a message may be sent to a former or tagged one. */
function findDelegation(models: ReadModels, absentUser: string, atMs: number): DelegationState {
  const { delegations, directory } = models;
  const found = userAddressVariants(models, absentUser)
    .flatMap((name) => listOwnerAddresses(models, name))
    // A delegation from before the address was reassigned belongs to its previous owner.
    .filter((address) => delegations.changedAtMs(address) >= directory.reassignedAtMs(address))
    .map((address) => delegations.get(address));
  return (
    found.find((delegation) => delegation !== null && delegation.from <= atMs && atMs < delegation.until) ??
    null
  );
}

/** Includes addresses from before a rename, and those of users who have left. */
export function listOwnerAddresses(
  { directory, users }: Pick<ReadModels, 'directory' | 'users'>,
  address: string,
): string[] {
  const directoryAddresses = directory.listAddresses(address);
  const { current: currentAddresses, former } = directory.listAccountAddresses(address);
  // An operator may have reassigned it to someone who is in no list.
  const isReassigned = (alias: string): boolean => users.findEnrolled(alias)?.byOperator === true;
  if (former.includes(entryKey(address)) && isReassigned(address)) return directoryAddresses;
  return [
    ...new Set([
      ...directoryAddresses,
      ...currentAddresses,
      ...former.filter((alias) => !isReassigned(alias)),
    ]),
  ];
}
