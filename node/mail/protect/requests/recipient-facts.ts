/** Gathers the facts about one recipient: the available protection methods, and the language and texts for notices. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { isRewrittenSender } from '#domain/mail/author.ts';
import type { ClientKeys } from '#domain/mail/classify.ts';
import { type PdfFacts, pdfFactsOf } from '#domain/partners/pdf/pdf-facts.ts';
import { webmailAccountDecider } from '#domain/partners/webmail/webmail-account.ts';
import { webmailFactsOf } from '#domain/partners/webmail/webmail-facts.ts';
import { capabilitiesInUse, exactProfile, type ProfileName } from '#domain/pki/partners/partner.ts';
import { type FailedLookup, type PersonFacts, type SignMethod, UNLISTED } from '#domain/policy/facts.ts';
import { joinReasons, reason } from '#domain/policy/reasons.ts';
import { type DeputyState, readersFor } from '#domain/users/deputy.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { keyStrength } from '#node/formats/crypto/cms/key-strength.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { languageOf, type ProtectContext } from '#node/mail/protect/context/context.ts';
import type { PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import { clientKeysOf } from '#node/pki/keyring/client-keys.ts';
import { type DiscoveredKeys, discoveredKeysFor, isDiscoverable } from '#node/pki/keyring/discovered-keys.ts';
import {
  certificateFor,
  type EncryptionValidator,
  type KeySelection,
  openPgpKeyFor,
} from '#node/pki/keyring/encryption-keys.ts';
import { decryptCertificates, decryptOpenPgpKeys } from '#node/pki/keyring/own-keys.ts';
import { namesOfUser } from '#node/pki/keyring/user-names.ts';
import { boundsOf, CLOCK_IN_DOUBT, clockInDoubt } from '#node/platform/clock/clock-watch.ts';
import { visibleLists } from '#projections/list-visibility.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { unattributedUpload } from '#projections/upload-trust.ts';
import { accountsFor, currentAccountFor } from '#projections/webmail-owners.ts';
import type { UserDirectory } from '../directory/user-directory.ts';
import type { FactsRequest, RecipientKeys } from '../pipeline/contracts/requests.ts';
import { type NumberPorts, smsFacts } from '../sms/phone-numbers.ts';
import { isOthersAccount } from '../webmail/account-owner.ts';
import type { PolicyScope } from './policy-scope.ts';

interface RecipientPorts extends Pick<ProtectContext, 'models' | 'nowMs' | 'clock'> {
  readonly validator: EncryptionValidator;
  readonly directory: UserDirectory;
  readonly keys: NumberPorts['keys'];
  readonly search: Pick<PartnerKeySearch, 'summaryFor'>;
}

/** The personal or assigned keys to encrypt to. */
export const partnerKeysOf = async (
  { models, validator }: Pick<RecipientPorts, 'models' | 'validator'>,
  address: string,
  nowMs: number,
  organisation: string | null = null,
): Promise<EncryptionKeys> => ({
  certificate: await certificateFor(models, address, validator, nowMs, organisation),
  openPgp: await openPgpKeyFor(models, address, nowMs, organisation),
});

/** Falls back to discovered domain keys, unless the recipient has a key for one of `methods` or may have one. */
async function encryptionKeysOf(
  ports: Pick<RecipientPorts, 'models' | 'validator'>,
  address: string,
  nowMs: number,
  organisation: string,
  methods: readonly SignMethod[] = ['smime', 'openpgp'],
): Promise<EncryptionKeys & { readonly discovered?: DiscoveredKeys }> {
  const own = await partnerKeysOf(ports, address, nowMs, organisation);
  const { certificate, openPgp } = own;
  const hasKey = methods.some((method) => (method === 'smime' ? certificate : openPgp).found);
  const discovered = hasKey ? null : discoveredKeysFor(ports.models, address, nowMs);
  if (!discovered) return own;
  if (certificate.unchecked && methods.includes('smime')) {
    const isKeyKnown = Boolean(discovered.smime ?? discovered.openpgp ?? discovered.unusable);
    const unchecked = { ...certificate.unchecked, ...(isKeyKnown && { isKeyKnown }) };
    return { certificate: { ...certificate, unchecked }, openPgp };
  }
  return {
    certificate: discovered.smime && !certificate.found ? { found: discovered.smime, why: '' } : certificate,
    openPgp: discovered.openpgp && !openPgp.found ? { found: discovered.openpgp, why: '' } : openPgp,
    discovered,
  };
}

/** The attributes and groups that an organisation's rules may test. */
export const personAsSeenBy = (
  { models, directory }: Pick<RecipientPorts, 'models' | 'directory'>,
  { restrictedTo }: FactsRequest,
  organisation: string,
  address: string,
): PersonFacts =>
  directory.about(address, visibleLists(models, organisation, address, restrictedTo !== undefined));

export async function recipientKeys(
  ports: RecipientPorts,
  request: FactsRequest,
  scope: PolicyScope,
  address: string,
): Promise<RecipientKeys> {
  const { models } = ports;
  const nowMs = ports.nowMs();
  const names = models.reach.namesOf(address);
  const ownNames = namesOfUser(models, address);
  const strictProfile = names
    .map((name) => exactProfile(models.partners.inForce(name)))
    .find((item) => item !== null);
  const { organisation } = scope.of(address);
  const { discovered, ...found } = await encryptionKeysOf(
    ports,
    address,
    nowMs,
    organisation,
    request.allowedMethods?.get(address),
  );
  const hasOneKind = !discovered && !found.certificate.found !== !found.openPgp.found;
  const { certificate, openPgp } = strictProfile ? restrictToProfile(found, strictProfile) : found;
  const failedLookup =
    discovered?.unusable ??
    (await keysInDoubt(ports, address, organisation, found)) ??
    unattributedUpload(models, address, organisation) ??
    certificate.unchecked;
  const searched = ports.search.summaryFor(address);
  const isOurs = scope.isOurs(address);
  const language = languageOf(models, address);
  const person = scope.comesBack(address) ? UNLISTED : personAsSeenBy(ports, request, organisation, address);
  return {
    address,
    language,
    notices: models.notices.templateFor(address, models.people.organisationOf(address))?.[language],
    ruleBook: scope.of(address),
    isOurs,
    enrolled: isOurs && models.people.person(address) !== null,
    senderIsOther: scope.isOther(address),
    person,
    comesBack: scope.comesBack(address),
    certificate: certificate.found,
    whyNoCertificate: certificate.why,
    ...(failedLookup && { failedLookup }),
    ...(discovered && { hasOnlyDomainKey: true }),
    ...(hasOneKind && isDiscoverable(models, address) && { mayUseDomainKey: true }),
    capabilities: names.map((name) => capabilitiesOf(models, name)).find((known) => known !== null) ?? null,
    form: names.map((name) => models.partners.inForce(name).form).find((known) => known !== undefined),
    openPgpKey: openPgp.found,
    whyNoOpenPgpKey: openPgp.why,
    ...(isOurs && { client: await clientKeys(ports, address, nowMs) }),
    keySearch: discovered ? joinReasons([searched, discovered.origin].filter(Boolean)) : searched,
    // `name+tag@` is the same user, so the keys of both names may decrypt.
    decryptCertificates: ownNames.flatMap((name) => decryptCertificates(models, name)),
    decryptOpenPgp: ownNames.flatMap((name) => decryptOpenPgpKeys(models, name)),
    pdf: pdfFacts(models, request, scope, address, nowMs),
    ...webmailFacts(models, request, scope, address),
    ...(await smsFacts(ports, request.sender, address, person)),
    ...(strictProfile && { exactProfile: strictProfile }),
  };
}

/** The earliest and the latest possible time, each with a validator for it. Empty while the clock is trusted. */
function timesInDoubt({ clock, nowMs, validator }: RecipientPorts): [number, EncryptionValidator][] {
  const doubt = clock?.doubt();
  return (doubt ? boundsOf(nowMs(), doubt) : []).map((atMs) => [
    atMs,
    {
      mayEncrypt: (known) => validator.mayEncrypt(known, atMs),
      isRevoked: (known) => validator.isRevoked(known),
    },
  ]);
}

/** Reports the keys that only our clock makes unusable as a failed lookup, so that the message waits if it needs them. */
async function keysInDoubt(
  ports: RecipientPorts,
  address: string,
  organisation: string,
  { certificate, openPgp }: EncryptionKeys,
): Promise<FailedLookup | undefined> {
  const methods = new Set<FailedLookup['methods'][number]>();
  for (const [atMs, validator] of timesInDoubt(ports)) {
    const then = await partnerKeysOf({ models: ports.models, validator }, address, atMs, organisation);
    const isPossible = then.certificate.found || then.certificate.unchecked;
    if (!certificate.found && isPossible) methods.add('smime');
    if (!openPgp.found && then.openPgp.found) methods.add('openpgp');
  }
  if (methods.size === 0) return undefined;
  return { failure: 'key-lookup-failed', methods: [...methods], why: CLOCK_IN_DOUBT };
}

async function clientKeys(ports: RecipientPorts, address: string, nowMs: number): Promise<ClientKeys> {
  const now = await clientKeysOf(ports.models, address, ports.validator, nowMs);
  for (const [atMs, validator] of timesInDoubt(ports)) {
    const then = await clientKeysOf(ports.models, address, validator, atMs);
    if ((then.certificate && !now.certificate) || (then.openPgpKey && !now.openPgpKey))
      throw clockInDoubt("the validity of the recipient's key");
  }
  return now;
}

function capabilitiesOf(models: ReadModels, address: string): AlgorithmIdentifier[] | null {
  const known = capabilitiesInUse(models.partners.inForce(address));
  return (
    known?.map(({ oid, parameters }) => ({
      oid,
      parameters: parameters === null ? null : fromBase64Url(parameters),
    })) ?? null
  );
}

/** Never an external sender whose message is being forwarded. */
const mayReceivePasswords = (sender: string | null, scope: PolicyScope): boolean =>
  sender !== null && !isRewrittenSender(sender) && scope.isOurs(sender);

function webmailFacts(
  models: ReadModels,
  { sender, zone, receivedAtMs: receivedAt, restrictedTo }: FactsRequest,
  scope: PolicyScope,
  recipient: string,
): Pick<RecipientKeys, 'webmail'> {
  const { webmail } = models;
  if (!webmail.hasServers()) return {};
  const servers = webmail.servers().length;
  const senderIsOurs = mayReceivePasswords(sender, scope);
  const known = currentAccountFor(models, recipient, sender ?? '');
  const isDryRun = restrictedTo !== undefined;
  const isOthers = isOthersAccount(models, known, scope.of(recipient).organisation, isDryRun);
  // A real message must still end when the invitation that it waits for expires.
  const account = isOthers
    ? { ...webmailAccountDecider.zero, closed: isDryRun ? null : known.closed }
    : known;
  const { policy } = webmail;
  const facts = webmailFactsOf({ sender, senderIsOurs, zone, receivedAt, account, servers, policy });
  if (isOthers && known.status === 'open') return { webmail: { ...facts, isOthers } };
  const resetNeedsApproval =
    models.approvals.protectsContent &&
    accountsFor(models, recipient, sender ?? '').some(({ status }) => status === 'open');
  return { webmail: resetNeedsApproval ? { ...facts, resetNeedsApproval } : facts };
}

function pdfFacts(
  models: ReadModels,
  request: FactsRequest,
  scope: PolicyScope,
  recipient: string,
  nowMs: number,
): PdfFacts {
  const { sender, zone, receivedAtMs } = request;
  const pairSender = models.pdf.senderOfPair(
    sender ?? '',
    recipient,
    models.people.organisationOf(sender ?? ''),
  );
  return pdfFactsOf({
    sender,
    senderIsOurs: mayReceivePasswords(sender, scope),
    zone,
    pair: models.pdf.pair(pairSender, recipient),
    invitation: models.pdf.invitation(pairSender, recipient),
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
  const none = (cause: 'profileSmimeOnly' | 'profileNeedsRsa'): KeySelection => ({
    found: null,
    why: reason(`cause.${cause}`, { profile }),
  });
  const openPgp = none('profileSmimeOnly');
  if (!certificate.found) return { certificate, openPgp };
  const key = readCertificate(certificate.found).publicKey;
  const isAllowed = key?.asymmetricKeyType === 'rsa' && keyStrength(key).strength === 'fine';
  return { certificate: isAllowed ? certificate : none('profileNeedsRsa'), openPgp };
}

/** The delegates of an absent user, with their keys. Returns undefined if the user is not absent. */
export async function absenceOf(
  models: ReadModels,
  address: string,
  { receivedAtMs }: FactsRequest,
  { isOurs }: PolicyScope,
  keys: (of: string) => Promise<RecipientKeys>,
): Promise<RecipientKeys['absent']> {
  if (!isOurs(address)) return undefined;
  const { people } = models;
  const { readers, alone } = readersFor(address, receivedAtMs, (absent) =>
    delegateOf(models, absent, receivedAtMs),
  );
  // A delegate's mail domain may since have been removed or moved to another organisation.
  const organisation = people.organisationOf(address);
  const eligible = readers.filter((reader) => people.organisationOf(reader.address) === organisation);
  if (eligible.length === 0) return undefined;
  const withKeys = eligible.map(async (reader) => ({ ...(await keys(reader.address)), ...reader }));
  return { alone, readers: await Promise.all(withKeys) };
}

/** Checks all of the user's addresses, because a message may be sent to a former or tagged one. */
function delegateOf(models: ReadModels, absent: string, atMs: number): DeputyState {
  const { deputies, directory } = models;
  const found = namesOfUser(models, absent)
    .flatMap((name) => addressesOfOwner(models, name))
    // A delegation from before the address was reassigned belongs to its previous owner.
    .filter((address) => deputies.namedAtMs(address) >= directory.takenAtMs(address))
    .map((address) => deputies.of(address));
  return found.find((item) => item !== null && item.from <= atMs && atMs < item.until) ?? null;
}

/** Includes addresses from before a rename, and those of users who have left. */
export function addressesOfOwner(
  { directory, people }: Pick<ReadModels, 'directory' | 'people'>,
  address: string,
): string[] {
  const listed = directory.addressesOf(address);
  const { present: currentAddresses, former } = directory.addressesOfAccount(address);
  // An operator may have reassigned it to someone who is in no list.
  const isReassigned = (item: string): boolean => people.person(item)?.byOperator === true;
  if (former.includes(entryKey(address)) && isReassigned(address)) return listed;
  return [...new Set([...listed, ...currentAddresses, ...former.filter((item) => !isReassigned(item))])];
}
