/** Serves the workers' requests on the main thread. All facts for a message come from the same log position. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { type Author, authorOf, externalSenderOf, type LocalUsers } from '#domain/mail/author.ts';
import type { FirstUseOutcome } from '#domain/pki/partners/first-use.ts';
import { MARK } from '#domain/policy/conversation-marks.ts';
import { referencedFields } from '#domain/policy/decision-record.ts';
import type { PersonFacts, PublicSigners, SignMethod } from '#domain/policy/facts.ts';
import { reason } from '#domain/policy/reasons.ts';
import type { RuleSet } from '#domain/policy/rule-set.ts';
import { type DocumentPort, readerUnavailable } from '#node/formats/inspection/port.ts';
import { cloudRoutingOf, isUserOfCloud, organisationOfCloud } from '#node/mail/protect/cloud/cloud-routes.ts';
import { languageOf, type ProtectContext } from '#node/mail/protect/context/context.ts';
import type { FirstUseOffer, FoundKeys } from '#node/mail/protect/pipeline/contracts/discovered-keys.ts';
import type { TlsLookup } from '#node/mail/tls-method/tls-lookup.ts';
import { webmailUrlOf } from '#node/partners/page-kit/branding.ts';
import type { PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import { discoveredDomainOf } from '#node/pki/keyring/discovered-keys.ts';
import { keysToSend } from '#node/pki/keyring/keys-to-send.ts';
import { openPgpSigners } from '#node/pki/keyring/openpgp-signers.ts';
import { publicSigners } from '#node/pki/keyring/public-signers.ts';
import { existingOpenPgpKey, type ProvisionKeys, signingKeysOf } from '#node/pki/keyring/signing-keys.ts';
import type { TimeStampProvider } from '#node/pki/time-stamps/time-stamp-client.ts';
import type { CertificateValidator, SignerQuery, SignerResult } from '#node/pki/validation/port.ts';
import { boundsOf, clockInDoubt } from '#node/platform/clock/clock-watch.ts';
import { callHandlers, type Handlers, type Request, type Result } from '#node/platform/ipc/port.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import type { FindDeliveries } from '#node/storage/trace/deliveries.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { senderPerson, type UserDirectory } from '../directory/user-directory.ts';
import type { AnnouncementHandler } from '../key-learning/store-certificate.ts';
import type { ImportOpenPgpKey } from '../key-learning/store-openpgp-key.ts';
import { wantsFirstUse } from '../key-learning/trust-on-first-use.ts';
import { letterheadOf } from '../notices/letterhead.ts';
import { rememberCorrespondence } from '../notices/recent-senders.ts';
import { mailSigning } from '../notices/system-mail.ts';
import type { PdfPasswordHandler } from '../pdf/pdf-passwords.ts';
import type {
  AlertQuota,
  CallMain,
  FactsRequest,
  FactsResponse,
  MainPort,
  RecallRequest,
  RecallResponse,
  RecipientKeys,
  RuleSetRef,
} from '../pipeline/contracts/requests.ts';
import type { NumberPorts } from '../sms/phone-numbers.ts';
import type { MailboxHandler } from '../webmail/mailbox-requests.ts';
import type { ChallengeHandler } from './acme-challenges.ts';
import type { CertificateWaits } from './await-certificate.ts';
import { contentDrafts, testsContent } from './content-drafts.ts';
import {
  awaitOriginals,
  type ConversationPorts,
  findConversation,
  isPresumedProtected,
  marksWhileCutOff,
} from './conversations.ts';
import { entitledKeys } from './entitled-keys.ts';
import type { PastStates } from './past-state.ts';
import { type PolicyScope, policyScopeOf } from './policy-scope.ts';
import { absenceOf, partnerKeysOf, personAsSeenBy, recipientKeys } from './recipient-facts.ts';

const ALERTS_MAX = 20;
const COUNTERS_MAX = 10_000; // Address and rule combinations per hour. Beyond this, the oldest counters are reset.

export interface HandlerPorts extends ConversationPorts, Pick<ProtectContext, 'models' | 'nowMs' | 'clock'> {
  readonly validator: CertificateValidator;
  readonly directory: UserDirectory;
  readonly keys: NumberPorts['keys'];
  readonly provision: ProvisionKeys;
  readonly learn: AnnouncementHandler;
  readonly keepOpenPgpKey: ImportOpenPgpKey;
  /** Absent in a dry run, which records nothing. */
  readonly activateFor?: (recipients: readonly string[]) => Promise<void>;
  readonly firstUse?: (offer: FirstUseOffer) => Promise<FirstUseOutcome>;
  readonly phoneNumber?: Handlers<MainPort>['phoneNumber'];
  readonly areKept: (ids: readonly string[]) => Promise<boolean>;
  readonly pdfPassword: PdfPasswordHandler;
  readonly mailbox: MailboxHandler;
  readonly takeBack: (request: RecallRequest) => Promise<RecallResponse>;
  readonly recalledWhileWaiting: (
    message: Request<MainPort['recalledWhileWaiting']>,
  ) => Promise<readonly string[]>;
  /** Absent in a dry run. */
  readonly uploadLinks?: Handlers<MainPort>['uploadLinks'];
  readonly search: Omit<PartnerKeySearch, 'hasNewKeys' | 'refresh'>;
  /** Resolves when the read models include the keys. */
  readonly keepFound: (found: FoundKeys) => Promise<void>;
  readonly timeStamp: TimeStampProvider;
  /** If absent, a message waits when a rule needs its documents. */
  readonly readDocuments?: DocumentPort;
  /** If absent, the `tls` method is never possible. */
  readonly lookUpTls?: TlsLookup;
  /** Absent in a dry run. */
  readonly pastStates?: PastStates;
  readonly findDeliveries: FindDeliveries;
  readonly challenges: ChallengeHandler;
  /** If absent, no message waits for a certificate. */
  readonly certificateWaits?: Pick<CertificateWaits, 'check' | 'wouldWait'>;
  /** The organisation that a listener is bound to; null if it is shared. */
  readonly organisationOfListener: (listener: string) => string | null;
}

export function createRequestHandler(ports: HandlerPorts): CallMain {
  const quotaOf = alertRateLimiter(ports.nowMs);
  const handlers: Handlers<MainPort> = {
    challengeExpected: (mail) => ports.challenges.isExpected(mail),
    challengeResponse: async (mail) => ({ response: await ports.challenges.respond(mail) }),
    facts: async (params) => {
      const waitReason = await awaitOriginals(ports, params);
      await ports.activateFor?.(params.recipients);
      const facts = await factsOf(ports, params);
      const { referenced = [], own = [] } = params.thread ?? {};
      const isRedirected =
        params.zone === 'inside' && (params.claim.passedOn || facts.author.address === null);
      const keys = isRedirected ? [...referenced, ...own] : referenced;
      const knownMarks = await findConversation(ports, keys, facts.ruleBook.organisation);
      if (knownMarks === 0 && waitReason !== null)
        throw Object.assign(new Error(waitReason), { code: 'unavailable' });
      const conversationMarks = knownMarks || marksWhileCutOff(ports, params);
      if (conversationMarks !== 0) return { ...facts, conversationMarks };
      if (!isPresumedProtected(ports, params)) return facts;
      return { ...facts, conversationMarks: MARK.encrypted, areMarksPresumed: true };
    },
    markConversation: async ({ keys, marks }) => {
      await ports.conversations.add(keys, marks);
      return { hasOtherGateways: ports.hasOtherGateways?.() ?? false };
    },
    factsAtAcceptance: (params) => factsAtAcceptance(ports, params),
    people: async ({ addresses }) => {
      await ports.directory.ask(addresses);
      return null;
    },
    tlsMethod: async ({ address, isThroughCloud }) =>
      (await ports.lookUpTls?.(address, { isThroughCloud })) ?? { level: null, cause: '' },
    signingKeys: (params) => signingKeysFor(ports, params),
    keysToSend: async ({ address, kinds, ...message }) => {
      if (kinds.includes('smime')) await signingKeysFor(ports, { address, method: 'smime', ...message });
      return keysToSend(ports, address, kinds);
    },
    signer: (params) => validateSigner(ports, params),
    timeStamp: (params) => ports.timeStamp(params),
    readDocuments: (params) =>
      ports.readDocuments?.(params) ?? Promise.reject(readerUnavailable('there is no document reader')),
    announced: async (params) => {
      ports.learn(params);
      return null;
    },
    sentKey: async (params) => {
      ports.keepOpenPgpKey(params);
      return null;
    },
    wantsFirstUse: async ({ address, id }) =>
      ports.firstUse !== undefined && wantsFirstUse(ports.models, address, id),
    firstUse: async (offer) => (await ports.firstUse?.(offer)) ?? 'log-unavailable',
    areKept: ({ ids }) => ports.areKept(ids),
    keySources: async ({ address, methods }) => {
      const { sources: all, waitMs } = ports.models.keySearch.search;
      const sources = ports.search.sourcesFor(address, methods);
      const hasKey =
        discoveredDomainOf(ports.models, address) !== null ||
        (all.length > 0 && sources.length === 0 && (await availableMethods(ports, address)).length > 0);
      return { sources, waitMs, hasKey };
    },
    askKeySource: ({ source, address, withinMs }) => ports.search.ask(source, address, withinMs),
    partnerKey: async ({ fingerprint }) => {
      const known = ports.models.partnerKeys.withContents(fingerprint);
      return known && known.status !== 'revoked' ? fromBase64Url(known.facts.publicKey) : null;
    },
    foundKeys: async (found) => {
      if (found.certificates.length + found.openPgp.length > 0) await ports.keepFound(found);
      // While the clock is in doubt, a key may have been discarded as expired or not yet valid.
      if (found.mail && !ports.clock?.doubt()) ports.search.used(found.source, found.address, found.problem);
      return { possible: await availableMethods(ports, found.address) };
    },
    phoneNumber: async (params) => (await ports.phoneNumber?.(params)) ?? null,
    pdfPassword: (params) => ports.pdfPassword(params),
    mailbox: (params) => ports.mailbox(params),
    takeBack: (params) => ports.takeBack(params),
    letterhead: async (notice) => letterheadOf(ports.models, notice),
    correspondence: async (latest) => {
      rememberCorrespondence(latest);
      return null;
    },
    recalledWhileWaiting: (params) => ports.recalledWhileWaiting(params),
    uploadLinks: async (params) => (await ports.uploadLinks?.(params)) ?? new Map(),
    contentDrafts: async (params) => contentDrafts(ports.models.policy, params),
    alertTurn: async ({ to, rules }) => quotaOf(to, rules),
    entitledKeys: (params) => entitledKeys(ports, params),
    openPgpSigners: async (params) => openPgpSigners(ports.models, params),
    mailSigning: async ({ version }) => {
      const signing = mailSigning(ports.models);
      return signing.version === version ? null : signing;
    },
  };
  return callHandlers<MainPort>(handlers);
}

async function signingKeysFor(
  ports: HandlerPorts,
  request: Request<MainPort['signingKeys']>,
): Promise<Result<MainPort['signingKeys']>> {
  const { address, receivedAtMs } = request;
  const keys = await signingKeysOf(ports, request);
  if (keys.smime && receivedAtMs !== undefined)
    await ports.certificateWaits?.check(address, keys.smime.keyId, receivedAtMs);
  return keys;
}

/** While the clock is in doubt, `query.atMs` is the latest possible time, and the result must also hold at the earliest. */
async function validateSigner(
  { validator, clock, nowMs }: HandlerPorts,
  query: SignerQuery,
): Promise<SignerResult> {
  const doubt = clock?.doubt();
  const result = await validator.validateSigner(query);
  if (!doubt) return result;
  const [earliestMs] = boundsOf(nowMs(), doubt);
  const earlier = query.isProven ? result : await validator.validateSigner({ ...query, atMs: earliestMs });
  if (result.problem !== earlier.problem || result.problem === 'revocation-unknown')
    throw clockInDoubt("the validity of the signer's certificate");
  return result;
}

const NOT_FROM_INSIDE: Author = { address: null, whyNot: reason('cause.notFromInside') };

/** Certificate validation may wait for a CRL. If the event log advances meanwhile, the facts are gathered again. */
async function factsOf(ports: HandlerPorts, request: FactsRequest): Promise<FactsResponse> {
  const { models } = ports;
  for (;;) {
    const { revision } = models;
    const { listener = '', cloud } = request;
    const boundTo = cloud ? organisationOfCloud(models, cloud) : ports.organisationOfListener(listener);
    const scope = policyScopeOf(models, request, boundTo);
    const facts = policyFacts(models, request, scope, ports.nowMs());
    const sender = facts.author.address ?? request.sender;
    const keysOf = (of: string): Promise<RecipientKeys> =>
      recipientKeys(ports, { ...request, sender }, scope, of);
    const senderAsSeenBy = ({ organisation }: RuleSetRef): PersonFacts =>
      senderPerson(
        (address) => personAsSeenBy(ports, request, organisation, address),
        request,
        facts.author,
        facts.sender?.isOurs === true,
      );
    const recipients = await Promise.all(
      request.recipients.map(async (address) => ({
        ...(await keysOf(address)),
        ...(scope.of(address).organisation !== scope.ruleBook.organisation && {
          senderPerson: senderAsSeenBy(scope.of(address)),
        }),
        absent: await absenceOf(models, address, request, scope, keysOf),
      })),
    );
    if (models.revision !== revision) continue;
    const signers = publicSignersOf(ports, facts.author, request);
    const clockDoubt = ports.clock?.doubt();
    const clockSlackMs = ports.clock?.slackMs(request.receivedAtMs) ?? 0;
    return {
      ...facts,
      senderPerson: senderAsSeenBy(scope.ruleBook),
      knowledge: `${revision} ${ports.validator.revision}`,
      recipients,
      ...(signers.length > 0 && { publicSigners: signers }),
      ...(clockDoubt && { clockDoubt }),
      ...(clockSlackMs > 0 && { clockSlackMs }),
    };
  }
}

function publicSignersOf(
  ports: HandlerPorts,
  { address }: Author,
  { receivedAtMs }: FactsRequest,
): PublicSigners {
  if (address === null) return [];
  const waits = ports.certificateWaits?.wouldWait(address, receivedAtMs);
  return publicSigners(ports.models, address, ports.nowMs(), waits);
}

async function factsAtAcceptance(
  ports: HandlerPorts,
  { request, users, isAdopted, logHead }: Request<MainPort['factsAtAcceptance']>,
): Promise<FactsResponse | null> {
  const past = await ports.pastStates?.(request.receivedAtMs, isAdopted, logHead);
  if (!past?.models.policy.published) return null;
  await past.directory.ask(users);
  return factsOf({ ...ports, ...past, nowMs: () => request.receivedAtMs }, request);
}

function policyFacts(
  models: ReadModels,
  request: FactsRequest,
  scope: PolicyScope,
  nowMs: number,
): Omit<FactsResponse, 'recipients' | 'knowledge' | 'senderPerson'> {
  const { sender, claim, zone } = request;
  const isTenantUser = isUserOfCloud(models, request.cloud);
  const people: LocalUsers = {
    isOurs: (address) => scope.isOurs(address) && isTenantUser(address),
    isPerson: (address) => models.people.person(address) !== null,
  };
  const author = zone === 'inside' ? authorOf(claim, sender, people) : NOT_FROM_INSIDE;
  const person = author.address ?? sender;
  const isLocal = person !== null && people.isOurs(person);
  const { provider, defaultCountry, countries } = models.sms.configuration.settings;
  const { uploadLinks, uploadCommand } = models.contact.settings;
  const senderFacts = (address: string) => {
    const isOurs = people.isOurs(address);
    return { address, isOurs, enrolled: isOurs && people.isPerson(address) };
  };
  return {
    position: models.position.toString(),
    ruleBook: scope.ruleBook,
    newRuleBooks: scope.newRuleBooks,
    ...scope.owners,
    draftFields: [...models.policy.drafts()].flatMap(fieldsOf),
    ...([...models.policy.drafts()].some(testsContent) && { hasContentDraft: true }),
    pdfPolicy: models.pdf.policy,
    ...(models.webmail.hasServers() && { webmailReset: models.webmail.policy.resetCommand }),
    ...senderControlOf(models, author.address),
    ...(provider && { numberRules: { defaultCountry, countries } }),
    ...(uploadLinks &&
      models.webmail.hasServers() &&
      models.webmail.policy.url !== null && { uploadCommand }),
    sender: sender === null ? null : senderFacts(sender),
    author,
    authorKey: author.address === null ? null : existingOpenPgpKey(models, author.address, nowMs),
    senderLanguage: isLocal ? languageOf(models, person) : null,
    senderNotices: isLocal
      ? models.notices.templateFor(person, models.people.organisationOf(person))
      : undefined,
    stranger: zone === 'inside' ? externalSenderOf(claim, sender, author, people) : null,
    cloud: cloudRoutingOf(models.cloudServers, request),
  };
}

async function availableMethods(ports: HandlerPorts, address: string): Promise<SignMethod[]> {
  const { certificate, openPgp } = await partnerKeysOf(ports, address, ports.nowMs());
  return [
    ...(certificate.found ? (['smime'] as const) : []),
    ...(openPgp.found ? (['openpgp'] as const) : []),
  ];
}

const fieldsCache = new WeakMap<RuleSet, readonly string[]>();

/** The header fields that a rule set tests. Cached, because scanning a large set is slow. */
function fieldsOf(book: RuleSet | undefined): readonly string[] {
  if (!book) return [];
  const known = fieldsCache.get(book) ?? [...referencedFields(book)];
  fieldsCache.set(book, known);
  return known;
}

/**
 * Limits the alerts per recipient and rules within an hour, so that a flood of messages does not cause a flood of
 * alerts. The last alert before the pause says when it ends.
 *
 * The counters are in memory, so a restart resets them.
 */
function alertRateLimiter(nowMs: () => number): (to: string, rules: string) => AlertQuota {
  const counters = boundedCache<{ readonly sinceMs: number; count: number }>(COUNTERS_MAX);
  return (to, rules) => {
    const key = `${to}\n${rules}`;
    const atMs = nowMs();
    let hour = counters.get(key);
    if (!hour || atMs - hour.sinceMs >= HOUR_MS) {
      hour = { sinceMs: atMs, count: 0 };
      counters.set(key, hour);
    }
    hour.count += 1;
    if (hour.count < ALERTS_MAX) return { kind: 'tell' };
    if (hour.count > ALERTS_MAX) return { kind: 'silent' };
    return { kind: 'pause', count: ALERTS_MAX, untilMs: hour.sinceMs + HOUR_MS };
  };
}

function senderControlOf(models: ReadModels, author: string | null): Pick<FactsResponse, 'senderControlUrl'> {
  const isOffered = author !== null && models.webmail.policy.senderControl && models.webmail.hasServers();
  const url = isOffered ? webmailUrlOf(models, author) : null;
  return url === null ? {} : { senderControlUrl: url };
}
