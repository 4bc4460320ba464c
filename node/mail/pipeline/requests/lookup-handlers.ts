/** Serves the workers' requests on the main thread. All facts for a message come from the same log position. */

import { addressKey } from '#domain/formats/address/address.ts';
import type { LogHead } from '#domain/formats/smtp/envelope.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import {
  type Author,
  findExternalSender,
  type LocalUsers,
  listLocalDomains,
  resolveAuthor,
} from '#domain/mail/author.ts';
import type { FirstUseOutcome } from '#domain/pki/partners/first-use.ts';
import type { PublicSigners, SignMethod, UserFacts } from '#domain/policy/facts.ts';
import { referencedFields } from '#domain/policy/planning/decision-record.ts';
import { reason } from '#domain/policy/reasons.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { type DocumentPort, readerUnavailable } from '#node/formats/inspection/port.ts';
import { getAddressLanguage, type MailContext } from '#node/mail/context/context.ts';
import { mergeSenderFacts, type UserDirectory } from '#node/mail/directory/user-directory.ts';
import { findLetterhead } from '#node/mail/notices/letterhead.ts';
import { rememberCorrespondence } from '#node/mail/notices/recent-senders.ts';
import { buildMailSigning } from '#node/mail/notices/system-mail.ts';
import type {
  FirstUseOffer,
  FoundKeys,
  ReceivedOpenPgpKey,
  SignerAnnouncement,
} from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type {
  FactsRequest,
  FactsResponse,
  RecipientKeys,
  RuleSetRef,
} from '#node/mail/pipeline/contracts/facts.ts';
import type {
  MailboxRequest,
  MailboxResponse,
  PdfPasswordRequest,
  PdfPasswordResponse,
} from '#node/mail/pipeline/contracts/passwords.ts';
import type {
  CallMain,
  MainPort,
  RecallRequest,
  RecallResponse,
} from '#node/mail/pipeline/contracts/requests.ts';
import type { ChallengeHandler } from '#node/mail/protect/keys/acme-challenges.ts';
import type { NumberPorts } from '#node/mail/sms/phone-numbers.ts';
import type { TlsLookup } from '#node/mail/tls-method/tls-lookup.ts';
import { getWebmailUrl } from '#node/partners/page-kit/branding.ts';
import type { PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import { findDiscoveredDomain } from '#node/pki/keyring/discovered-keys.ts';
import { collectKeysToSend } from '#node/pki/keyring/keys-to-send.ts';
import { findOpenPgpSigners } from '#node/pki/keyring/openpgp-signers.ts';
import { listPublicSigners } from '#node/pki/keyring/public-signers.ts';
import {
  findColleagueKeys,
  findExistingOpenPgpKey,
  type ProvisionKeys,
  resolveSigningKeys,
} from '#node/pki/keyring/signing-keys.ts';
import type { TimeStampProvider } from '#node/pki/time-stamps/time-stamp-client.ts';
import type { CertificateValidator, SignerQuery, SignerResult } from '#node/pki/validation/port.ts';
import { clockUncertainError, timeBounds } from '#node/platform/clock/clock-watch.ts';
import { callHandlers, type Handlers, type Request, type Result } from '#node/platform/ipc/port.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import type { FindDeliveries } from '#node/storage/trace/deliveries.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { CertificateWaits } from './await-certificate.ts';
import { createTenantUserFilter, findCloudOrganisation, resolveCloudRouting } from './cloud-routes.ts';
import { hasContentConditions, listContentDrafts } from './content-drafts.ts';
import {
  awaitOriginals,
  type ConversationPorts,
  findConversationFacts,
  recordConversation,
} from './conversations.ts';
import { findEntitledKeys } from './entitled-keys.ts';
import { isEligibleForFirstUse } from './first-use.ts';
import type { PastStateLoader } from './past-state.ts';
import { type PolicyScope, resolvePolicyScope } from './policy-scope.ts';
import { findAbsence, findPartnerKeys, gatherRecipientKeys, getVisibleUserFacts } from './recipient-facts.ts';
import { findFromSigners } from './sender-addresses.ts';

const ALERTS_MAX = 20;
const COUNTERS_MAX = 10_000; // Address and rule combinations per hour. Beyond this, the oldest counters are reset.

export interface HandlerPorts extends ConversationPorts, Pick<MailContext, 'models' | 'nowMs' | 'clock'> {
  readonly validator: CertificateValidator;
  readonly directory: UserDirectory;
  readonly keys: NumberPorts['keys'];
  readonly provision: ProvisionKeys;
  readonly handleAnnouncement: (announcement: SignerAnnouncement) => void;
  readonly importOpenPgpKey: (key: ReceivedOpenPgpKey) => void;
  /** Absent in a dry run. */
  readonly awaitLogHead?: (logHead: LogHead) => Promise<void>;
  /** Absent in a dry run, which records nothing. */
  readonly activateCertificates?: (recipients: readonly string[]) => Promise<void>;
  readonly trustOnFirstUse?: (offer: FirstUseOffer) => Promise<FirstUseOutcome>;
  readonly phoneNumber?: Handlers<MainPort>['recordPhoneNumber'];
  /** Whether the keys with these IDs have been stored. */
  readonly areKeysStored: (ids: readonly string[]) => Promise<boolean>;
  readonly pdfPassword: (request: PdfPasswordRequest) => Promise<PdfPasswordResponse>;
  readonly mailbox: (request: MailboxRequest) => Promise<MailboxResponse>;
  /** Recalls a message. */
  readonly recall: (request: RecallRequest) => Promise<RecallResponse>;
  readonly findRecalledRecipients: (
    message: Request<MainPort['findRecalledRecipients']>,
  ) => Promise<readonly string[]>;
  /** Absent in a dry run. */
  readonly findStoppedEntries?: Handlers<MainPort>['findStoppedEntries'];
  /** Absent in a dry run. */
  readonly uploadLinks?: Handlers<MainPort>['uploadLinks'];
  readonly search: Omit<PartnerKeySearch, 'hasNewKeys' | 'refresh'>;
  /** Resolves when the read models include the keys. */
  readonly importFoundKeys: (found: FoundKeys) => Promise<void>;
  readonly timeStamp: TimeStampProvider;
  /** If absent, a message waits when a rule needs its documents. */
  readonly readDocuments?: DocumentPort;
  /** If absent, the `tls` method is never possible. */
  readonly lookUpTls?: TlsLookup;
  /** Absent in a dry run. */
  readonly loadPastState?: PastStateLoader;
  readonly findDeliveries: FindDeliveries;
  readonly challenges: ChallengeHandler;
  /** If absent, no message waits for a certificate. */
  readonly certificateWaits?: Pick<CertificateWaits, 'check' | 'wouldWait'>;
  /** The organisation that a listener is bound to; null if it is shared. */
  readonly findListenerOrganisation: (listener: string) => string | null;
}

export function createRequestHandler(ports: HandlerPorts): CallMain {
  const checkAlertQuota = createAlertRateLimiter(ports.nowMs);
  const handlers: Handlers<MainPort> = {
    challengeExpected: (message) => ports.challenges.isExpected(message),
    challengeResponse: async (message) => ({ response: await ports.challenges.respond(message) }),
    facts: async (params) => {
      const lookup = await awaitOriginals(ports, params);
      if (params.logHead) await ports.awaitLogHead?.(params.logHead);
      await ports.activateCertificates?.(params.recipients);
      const facts = await gatherFacts(ports, params);
      return { ...facts, ...(await findConversationFacts(ports, params, facts, lookup)) };
    },
    markConversation: async (params) => {
      await recordConversation(ports, params);
      return { hasOtherGateways: ports.hasOtherGateways?.() ?? false };
    },
    factsAtAcceptance: (params) => factsAtAcceptance(ports, params),
    lookUpUsers: async ({ addresses }) => {
      await ports.directory.prefetch(addresses);
      return null;
    },
    tlsMethod: async ({ address, isCloudRouted }) =>
      (await ports.lookUpTls?.(address, { isCloudRouted })) ?? { level: null, cause: '' },
    signingKeys: (params) => getSigningKeys(ports, params),
    keysToSend: async ({ address, kinds, ...message }) => {
      if (kinds.includes('smime')) await getSigningKeys(ports, { address, method: 'smime', ...message });
      return collectKeysToSend(ports, address, kinds);
    },
    signer: (params) => validateSigner(ports, params),
    timeStamp: (params) => ports.timeStamp(params),
    readDocuments: (params) =>
      ports.readDocuments?.(params) ?? Promise.reject(readerUnavailable('there is no document reader')),
    announceSigner: async (params) => {
      ports.handleAnnouncement(params);
      return null;
    },
    recordReceivedKey: async (params) => {
      ports.importOpenPgpKey(params);
      return null;
    },
    isEligibleForFirstUse: async ({ address, id }) =>
      ports.trustOnFirstUse !== undefined && isEligibleForFirstUse(ports.models, address, id),
    trustOnFirstUse: async (offer) => (await ports.trustOnFirstUse?.(offer)) ?? 'log-unavailable',
    areKeysStored: ({ ids }) => ports.areKeysStored(ids),
    keySources: async ({ address, methods }) => {
      const { sources: allSources, waitMs } = ports.models.keySearch.search;
      const sources = ports.search.listDueSources(address, methods);
      const hasKey =
        findDiscoveredDomain(ports.models, address) !== null ||
        (allSources.length > 0 &&
          sources.length === 0 &&
          (await listAvailableMethods(ports, address)).length > 0);
      return { sources, waitMs, hasKey };
    },
    queryKeySource: ({ source, address, timeoutMs }) => ports.search.query(source, address, timeoutMs),
    partnerKey: async ({ fingerprint }) => {
      const key = ports.models.partnerKeys.getWithContents(fingerprint);
      return key && key.status !== 'revoked' ? fromBase64Url(key.facts.publicKey) : null;
    },
    recordFoundKeys: async (found) => {
      if (found.certificates.length + found.openPgp.length > 0) await ports.importFoundKeys(found);
      // While the clock is in doubt, a key may have been discarded as expired or not yet valid.
      if (found.messageRef && !ports.clock?.uncertainty())
        ports.search.markUsed(found.source, found.address, found.problem);
      return { availableMethods: await listAvailableMethods(ports, found.address) };
    },
    recordPhoneNumber: async (params) => (await ports.phoneNumber?.(params)) ?? null,
    pdfPassword: (params) => ports.pdfPassword(params),
    mailbox: (params) => ports.mailbox(params),
    recall: (params) => ports.recall(params),
    letterhead: async (notice) => findLetterhead(ports.models, notice),
    recordCorrespondence: async (latest) => {
      rememberCorrespondence(latest);
      return null;
    },
    findRecalledRecipients: (params) => ports.findRecalledRecipients(params),
    findStoppedEntries: async (params) => (await ports.findStoppedEntries?.(params)) ?? [],
    uploadLinks: async (params) => (await ports.uploadLinks?.(params)) ?? new Map(),
    contentDrafts: async (params) => listContentDrafts(ports.models.policy, params),
    takeAlertQuota: async (request) => checkAlertQuota(request),
    entitledKeys: (params) => findEntitledKeys(ports, params),
    openPgpSigners: async (params) => findOpenPgpSigners(ports.models, params),
    colleagueKeys: async ({ author, addresses }) =>
      findColleagueKeys(ports.models, author, addresses, ports.nowMs()),
    mailSigning: async ({ version }) => {
      const signing = buildMailSigning(ports.models);
      return signing.version === version ? null : signing;
    },
  };
  return callHandlers<MainPort>(handlers);
}

async function getSigningKeys(
  ports: HandlerPorts,
  request: Request<MainPort['signingKeys']>,
): Promise<Result<MainPort['signingKeys']>> {
  const { address, receivedAtMs } = request;
  const keys = await resolveSigningKeys(ports, request);
  if (keys.smime && receivedAtMs !== undefined)
    await ports.certificateWaits?.check(address, keys.smime.keyId, receivedAtMs);
  return keys;
}

/** While the clock is in doubt, `query.atMs` is the latest possible time, and the result must also hold at the earliest. */
async function validateSigner(
  { validator, clock, nowMs }: HandlerPorts,
  query: SignerQuery,
): Promise<SignerResult> {
  const uncertainty = clock?.uncertainty();
  const result = await validator.validateSigner(query);
  if (!uncertainty) return result;
  const [earliestMs] = timeBounds(nowMs(), uncertainty);
  const earliestResult = query.hasTrustedTimeStamp
    ? result
    : await validator.validateSigner({ ...query, atMs: earliestMs });
  if (result.problem !== earliestResult.problem || result.problem === 'revocation-unknown')
    throw clockUncertainError("the validity of the signer's certificate");
  return result;
}

const NOT_FROM_INSIDE: Author = { address: null, missingReason: reason('cause.notFromInside') };

/** Certificate validation may wait for a CRL. If the event log advances meanwhile, the facts are gathered again. */
async function gatherFacts(ports: HandlerPorts, request: FactsRequest): Promise<FactsResponse> {
  const { models } = ports;
  for (;;) {
    const { revision } = models;
    const { listener = '', cloud } = request;
    const listenerOrganisation = cloud
      ? findCloudOrganisation(models, cloud)
      : ports.findListenerOrganisation(listener);
    const scope = resolvePolicyScope(models, request, listenerOrganisation);
    const facts = gatherPolicyFacts(models, request, scope, ports.nowMs());
    const sender = facts.author.address ?? request.sender;
    const getKeys = (address: string): Promise<RecipientKeys> =>
      gatherRecipientKeys(ports, { ...request, sender }, scope, address);
    const visibleSenderFacts = ({ organisation }: RuleSetRef): UserFacts =>
      mergeSenderFacts(
        (address) => getVisibleUserFacts(ports, request, organisation, address),
        request,
        facts.author,
        facts.sender?.isInternal === true,
      );
    const recipients = await Promise.all(
      request.recipients.map(async (address) => ({
        ...(await getKeys(address)),
        senderUser:
          scope.getRecipientRuleSet(address).organisation === scope.ruleSetRef.organisation
            ? undefined
            : visibleSenderFacts(scope.getRecipientRuleSet(address)),
        absent: await findAbsence(models, address, request, scope, getKeys),
      })),
    );
    if (models.revision !== revision) continue;
    const signers = findPublicSigners(ports, facts.author.address, request);
    const clockUncertainty = ports.clock?.uncertainty();
    const clockSlackMs = ports.clock?.slackMs(request.receivedAtMs) ?? 0;
    return {
      ...facts,
      senderUser: visibleSenderFacts(scope.ruleSetRef),
      validationRevision: `${revision} ${ports.validator.revision}`,
      recipients,
      publicSigners: signers.length > 0 ? signers : undefined,
      ...gatherFromSigners(ports, facts, request),
      clockUncertainty: clockUncertainty ?? undefined,
      clockSlackMs: clockSlackMs > 0 ? clockSlackMs : undefined,
    };
  }
}

/** Empty unless From is another address that the author may sign as. Replies go there, so Autocrypt offers its key. */
function gatherFromSigners(
  ports: HandlerPorts,
  { author: { address: author }, ruleSetRef }: Pick<FactsResponse, 'author' | 'ruleSetRef'>,
  request: FactsRequest,
): Partial<Pick<FactsResponse, 'fromSigners' | 'authorKey'>> {
  const { from } = request.claim;
  if (author === null || from === null || addressKey(from) === addressKey(author)) return {};
  const signers = findFromSigners(ports.models, ruleSetRef.organisation, author, from);
  if (signers.smime === undefined) return {};
  return {
    fromSigners: { ...signers, publicSigners: findPublicSigners(ports, signers.smime, request) },
    authorKey: findExistingOpenPgpKey(ports.models, from, ports.nowMs()),
  };
}

function findPublicSigners(
  ports: HandlerPorts,
  address: string | null,
  { receivedAtMs }: FactsRequest,
): PublicSigners {
  if (address === null) return [];
  const wouldWait = ports.certificateWaits?.wouldWait(address, receivedAtMs);
  return listPublicSigners(ports.models, address, ports.nowMs(), wouldWait);
}

async function factsAtAcceptance(
  ports: HandlerPorts,
  { request, users, isAdopted, logHead }: Request<MainPort['factsAtAcceptance']>,
): Promise<FactsResponse | null> {
  const past = await ports.loadPastState?.(request.receivedAtMs, isAdopted, logHead);
  if (!past?.models.policy.published) return null;
  await past.directory.prefetch(users);
  return gatherFacts({ ...ports, ...past, nowMs: () => request.receivedAtMs }, request);
}

function gatherPolicyFacts(
  models: ReadModels,
  request: FactsRequest,
  scope: PolicyScope,
  nowMs: number,
): Omit<FactsResponse, 'recipients' | 'validationRevision' | 'senderUser'> {
  const { sender, claim, zone } = request;
  const isTenantUser = createTenantUserFilter(models, request.cloud);
  const localUsers: LocalUsers = {
    isInternal: (address) => scope.isInternal(address) && isTenantUser(address),
    isUser: (address) => models.users.findEnrolled(address) !== null,
  };
  const author = zone === 'inside' ? resolveAuthor(claim, sender, localUsers) : NOT_FROM_INSIDE;
  const senderAddress = author.address ?? sender;
  const isLocal = senderAddress !== null && localUsers.isInternal(senderAddress);
  const { provider, defaultCountry, countries } = models.sms.configuration.settings;
  const { uploadLinks, uploadCommand } = models.contact.settings;
  const senderFacts = (address: string) => {
    const isInternal = localUsers.isInternal(address);
    return { address, isInternal, enrolled: isInternal && localUsers.isUser(address) };
  };
  return {
    position: models.position.toString(),
    ruleSetRef: scope.ruleSetRef,
    newRuleSets: scope.newRuleSets,
    ...scope.owners,
    draftFields: [...models.policy.drafts()].flatMap(listTestedFields),
    hasContentDraft: [...models.policy.drafts()].some(hasContentConditions) || undefined,
    pdfPolicy: models.pdf.policy,
    passwordCommands: [...Object.values(models.pdf.policy.commands), models.webmail.policy.resetCommand],
    webmailReset: models.webmail.hasServers() ? models.webmail.policy.resetCommand : undefined,
    senderControlUrl: findSenderControlUrl(models, author.address),
    numberRules: provider ? { defaultCountry, countries } : undefined,
    uploadCommand:
      uploadLinks && models.webmail.hasServers() && models.webmail.policy.url !== null
        ? uploadCommand
        : undefined,
    sender: sender === null ? null : senderFacts(sender),
    author,
    authorLacksSeat: (author.address !== null && !models.users.mayHaveSeat(author.address)) || undefined,
    authorKey: author.address === null ? null : findExistingOpenPgpKey(models, author.address, nowMs),
    senderLanguage: isLocal ? getAddressLanguage(models, senderAddress) : null,
    senderNotices: isLocal
      ? models.notices.findTemplate(senderAddress, models.users.findOrganisation(senderAddress))
      : undefined,
    externalSender: zone === 'inside' ? findExternalSender(claim, sender, author, localUsers) : null,
    fromDomains:
      zone === 'inside' && author.address === null && claim.from !== null
        ? listLocalDomains(claim.from, localUsers)
        : undefined,
    cloud: resolveCloudRouting(models.cloudServers, request),
  };
}

async function listAvailableMethods(ports: HandlerPorts, address: string): Promise<SignMethod[]> {
  const { certificate, openPgp } = await findPartnerKeys(ports, address, ports.nowMs());
  return [
    ...(certificate.found ? (['smime'] as const) : []),
    ...(openPgp.found ? (['openpgp'] as const) : []),
  ];
}

const fieldsCache = new WeakMap<RuleSet, readonly string[]>();

/** The header fields that a rule set tests. Cached, because scanning a large set is slow. */
function listTestedFields(ruleSet: RuleSet | undefined): readonly string[] {
  if (!ruleSet) return [];
  const fields = fieldsCache.get(ruleSet) ?? [...referencedFields(ruleSet)];
  fieldsCache.set(ruleSet, fields);
  return fields;
}

/**
 * Limits the alerts per recipient and rules within an hour, so that a flood of messages does not cause a flood of
 * alerts. The last alert before the pause says when alerts resume.
 *
 * The counters are in memory, so a restart resets them.
 */
function createAlertRateLimiter(nowMs: () => number): MainPort['takeAlertQuota'] {
  const counters = boundedCache<{ readonly sinceMs: number; count: number }>(COUNTERS_MAX);
  return ({ to, rules, isDaily }) => {
    const key = `${to}\n${rules}`;
    const atMs = nowMs();
    let counter = counters.get(key);
    if (!counter || atMs - counter.sinceMs >= (isDaily ? DAY_MS : HOUR_MS)) {
      counter = { sinceMs: atMs, count: 0 };
      counters.set(key, counter);
    }
    counter.count += 1;
    if (isDaily) return { kind: counter.count === 1 ? 'send' : 'silent' };
    if (counter.count < ALERTS_MAX) return { kind: 'send' };
    if (counter.count > ALERTS_MAX) return { kind: 'silent' };
    return { kind: 'pause', count: ALERTS_MAX, untilMs: counter.sinceMs + HOUR_MS };
  };
}

function findSenderControlUrl(models: ReadModels, author: string | null): string | undefined {
  const isOffered = author !== null && models.webmail.policy.senderControl && models.webmail.hasServers();
  const url = isOffered ? getWebmailUrl(models, author) : null;
  return url ?? undefined;
}
