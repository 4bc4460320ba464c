/** Gathers the facts about a message and its sender. They all come from the same log position. */

import { addressKey } from '#domain/formats/address/address.ts';
import {
  type Author,
  findExternalSender,
  isRewrittenSender,
  type LocalUsers,
  listLocalDomains,
  resolveAuthor,
} from '#domain/mail/author.ts';
import type { PublicSigners, UserFacts } from '#domain/policy/facts.ts';
import { referencedFields } from '#domain/policy/planning/decision-record.ts';
import { reason } from '#domain/policy/reasons.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { mergeSenderFacts, type UserDirectory } from '#node/mail/directory/user-directory.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import type {
  FactsRequest,
  FactsResponse,
  RecipientKeys,
  RuleSetRef,
} from '#node/mail/pipeline/contracts/facts.ts';
import type { NumberPorts } from '#node/mail/sms/phone-numbers.ts';
import { getWebmailUrl } from '#node/partners/page-kit/branding.ts';
import type { PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import { listPublicSigners } from '#node/pki/keyring/public-signers.ts';
import { findExistingOpenPgpKey } from '#node/pki/keyring/signing-keys.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { CertificateWaits } from './await-certificate.ts';
import { createTenantUserFilter, findCloudOrganisation, resolveCloudRouting } from './cloud-routes.ts';
import { hasContentConditions } from './content-drafts.ts';
import { type PolicyScope, resolvePolicyScope } from './policy-scope.ts';
import { findAbsence, gatherRecipientKeys, getVisibleUserFacts } from './recipient-facts.ts';
import { findFromSigners } from './sender-addresses.ts';

export interface FactPorts extends Pick<MailContext, 'models' | 'nowMs' | 'clock'> {
  readonly validator: CertificateValidator;
  readonly directory: UserDirectory;
  readonly keys: NumberPorts['keys'];
  readonly search: Omit<PartnerKeySearch, 'hasNewKeys' | 'refresh'>;
  /** If absent, no message waits for a certificate. */
  readonly certificateWaits?: Pick<CertificateWaits, 'check' | 'wouldWait'>;
  readonly hasOutdatedGateway?: () => boolean;
  /** The organisation that a listener is bound to; null if it is shared. */
  readonly findListenerOrganisation: (listener: string) => string | null;
}

const NOT_FROM_INSIDE: Author = { address: null, missingReason: reason('cause.notFromInside') };

/** Certificate validation may wait for a CRL. If the event log advances meanwhile, the facts are gathered again. */
export async function gatherFacts(ports: FactPorts, request: FactsRequest): Promise<FactsResponse> {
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
      hasOutdatedGateway: ports.hasOutdatedGateway?.() || undefined,
      clockUncertainty: clockUncertainty ?? undefined,
      clockSlackMs: clockSlackMs > 0 ? clockSlackMs : undefined,
    };
  }
}

/** Empty unless From is another address that the author may sign as. Replies go there, so Autocrypt offers its key. */
function gatherFromSigners(
  ports: FactPorts,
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
  ports: FactPorts,
  address: string | null,
  { receivedAtMs }: FactsRequest,
): PublicSigners {
  if (address === null) return [];
  const wouldWait = ports.certificateWaits?.wouldWait(address, receivedAtMs);
  return listPublicSigners(ports.models, address, ports.nowMs(), wouldWait);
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
  const isLocal =
    senderAddress !== null && localUsers.isInternal(senderAddress) && !isRewrittenSender(senderAddress);
  const { provider, defaultCountry, countries } = models.sms.configuration.settings;
  const { uploadLinks, uploadCommand } = models.contact.settings;
  const webmailUrl = findAuthorWebmailUrl(models, author.address);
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
    senderControlUrl: models.webmail.policy.senderControl ? webmailUrl : undefined,
    answerUrl: webmailUrl,
    visibleExternal: request.visibleRecipients?.filter((address) => !scope.isInternal(address)),
    omitsRoutineNotices: !models.routineNotices.isOn || undefined,
    numberRules: provider ? { defaultCountry, countries } : undefined,
    uploadCommand:
      uploadLinks && models.webmail.hasServers() && models.webmail.policy.url !== null
        ? uploadCommand
        : undefined,
    sender: sender === null ? null : senderFacts(sender),
    author,
    authorLacksSeat: (author.address !== null && !models.users.mayHaveSeat(author.address)) || undefined,
    isAuthorKnown: (author.address !== null && isKnownUser(models, author.address)) || undefined,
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

function isKnownUser({ users, directory }: ReadModels, address: string): boolean {
  const user = users.findEnrolled(address);
  return (
    Boolean(user?.byOperator || user?.link) ||
    directory.isUserEntry(directory.findPrimaryAddress(address) ?? address)
  );
}

const fieldsCache = new WeakMap<RuleSet, readonly string[]>();

/** The header fields that a rule set tests. Cached, because scanning a large set is slow. */
function listTestedFields(ruleSet: RuleSet | undefined): readonly string[] {
  if (!ruleSet) return [];
  const fields = fieldsCache.get(ruleSet) ?? [...referencedFields(ruleSet)];
  fieldsCache.set(ruleSet, fields);
  return fields;
}

function findAuthorWebmailUrl(models: ReadModels, author: string | null): string | undefined {
  const isOffered = author !== null && models.webmail.hasServers();
  const url = isOffered ? getWebmailUrl(models, author) : null;
  return url ?? undefined;
}
