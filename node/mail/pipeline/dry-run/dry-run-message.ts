/**
 * The dry run of one message: builds it as `receive` would have spooled it, and runs the deciding stages
 * (node/mail/pipeline/classify/gather-facts.ts).
 */

import { firstValue, type Header, parseHeader } from '#domain/formats/mime/header.ts';
import { lineEndsToCrlf } from '#domain/formats/mime/line-ends.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import type { Message } from '#domain/kernel/text/message.ts';
import { getHeaderAddresses } from '#domain/mail/author-claim.ts';
import type { ClassifiedMail } from '#domain/mail/stages.ts';
import { type EvaluatedRule, explainRules } from '#domain/policy/analysis/explain.ts';
import { getDirection } from '#domain/policy/facts.ts';
import type { CheckResults } from '#domain/policy/mail-authentication.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { attachesKeys } from '#domain/policy/planning/plan-keys.ts';
import { asIfConfirmed } from '#domain/policy/planning/plan-questions.ts';
import { effectiveFacts } from '#domain/policy/planning/variants.ts';
import { formatReason, type Reason, reason } from '#domain/policy/reasons.ts';
import { type CompiledRuleSet, compileRuleSet } from '#domain/policy/rules/compile.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { readClaimedResults } from '#node/mail/dkim/forged-results.ts';
import { classify, listMissingKeys } from '#node/mail/pipeline/classify/gather-facts.ts';
import type { RequestFacts, RuleSetRef } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { parseMail } from '#node/mail/pipeline/parse/parse.ts';
import { withCorrespondentsForRules } from '#node/mail/pipeline/plan/correspondent-facts.ts';
import { withContentFindings } from '#node/mail/pipeline/plan/search-content.ts';
import { withSizeFacts } from '#node/mail/pipeline/plan/size-facts.ts';
import { withTlsFacts } from '#node/mail/pipeline/plan/tls-facts.ts';
import { HeaderEndFinder, readHeader } from '#node/mail/receive/header-summary.ts';
import type { DryRunFile, DryRunMail } from './described-mail.ts';
import { type CopyDeps, dryRunCopies } from './dry-run-copies.ts';
import { describeCheckedPlan, planWithRecipientChecks } from './dry-run-questions.ts';
import type { DryRunDecision } from './results.ts';
import { composedInput, type RawMessage, toSpooledMail } from './spooled-mail.ts';

/** `sender` is undefined if the header names no usable address, as in an Outlook draft. */
type MessageFile = Omit<RawMessage, 'sender'> & { readonly sender: string | null | undefined };

/** The signature of Outlook .msg files (MS-CFB §2.2). */
const OUTLOOK_MAGIC = Buffer.from('d0cf11e0a1b11ae1', 'hex');

const UTF8_BOM = Buffer.from('efbbbf', 'hex');

/** Returns the reason if the file is not usable. */
export function readMessageFile(input: Uint8Array): MessageFile | Message {
  // An editor may have added a BOM.
  const file = UTF8_BOM.equals(input.subarray(0, UTF8_BOM.length)) ? input.subarray(UTF8_BOM.length) : input;
  if (file.length === 0) return reason('testMessage.empty');
  if (OUTLOOK_MAGIC.equals(file.subarray(0, OUTLOOK_MAGIC.length))) return reason('testMessage.outlook');
  const bytes = Buffer.concat([...lineEndsToCrlf([file])]);
  const end = new HeaderEndFinder().find(bytes);
  const head = end === -1 ? bytes : bytes.subarray(0, end);
  if (readHeader(head).startsWith === 'text') return reason('testMessage.noHeader');
  const header = parseHeader(head, 0);
  if (header === null) return reason('testMessage.longHeader');
  const recipients = [...new Set(getHeaderAddresses(header, ['to', 'cc', 'bcc']))];
  return { octets: toOctets(bytes), sender: findSender(header), recipients };
}

/** The envelope sender from Return-Path (RFC 5321 §4.4), or else the author. */
function findSender(header: Header): MessageFile['sender'] {
  if (firstValue(header, 'return-path')?.trim() === '<>') return null;
  return getHeaderAddresses(header, ['return-path'])[0] ?? getHeaderAddresses(header, ['from'])[0];
}

export interface DryRunRequest {
  readonly mail: DryRunMail | DryRunFile;
  readonly candidate: CandidateRuleSet;
  readonly hostname: string;
  readonly atMs: number;
}

interface DecidedRecipient {
  /** The organisation whose rules applied. */
  readonly organisation: string | undefined;
  readonly signs: boolean;
  readonly decision: DryRunDecision;
}

export type DryRunResult =
  /** The file is not a message, or its envelope is incomplete. */
  | { readonly kind: 'refused'; readonly reason: Message }
  /** Quarantined: the message's structure exceeds the limits, so no rule is evaluated. */
  | { readonly kind: 'quarantined'; readonly reason: string; readonly recipients: readonly string[] }
  | {
      readonly kind: 'decided';
      /** The user whose keys would sign or be attached. */
      readonly author: string | null;
      readonly recipients: readonly DecidedRecipient[];
    };

/** `callMain` must not create or record anything. */
export async function dryRunMessage(
  { mail, candidate, hostname, atMs }: DryRunRequest,
  callMain: CallMain,
): Promise<DryRunResult> {
  const input = 'bytes' in mail ? fileInput(mail) : composedInput(mail, hostname);
  if ('code' in input) return { kind: 'refused', reason: input };
  const parsed = parseMail(toSpooledMail(input, mail, hostname, mail.receivedAtMs ?? atMs));
  if (parsed.kind === 'failed')
    return { kind: 'quarantined', reason: `${parsed.name}: ${parsed.detail}`, recipients: input.recipients };
  const classification = await classify(
    parsed.value,
    dryRunRuleSets(candidate, callMain),
    (addresses) => callMain('lookUpUsers', { addresses }),
    // The attachments of a described message have no content.
    'bytes' in mail ? (request) => callMain('readDocuments', request) : undefined,
  );
  const claimedResults =
    mail.zone === 'outside' ? readClaimedResults(parsed.value.entity.header, hostname) : null;
  const getRuleSet = (recipient: string): CompiledRuleSet => classification.getPolicy(recipient).ruleSet;
  const authenticated = claimedResults
    ? withAuthentication(classification.mail, claimedResults)
    : classification.mail;
  const withHistory = await withCorrespondentsForRules(authenticated, classification, { callMain });
  const classified = {
    ...classification,
    mail: await withContentFindings(withHistory, getRuleSet, callMain),
  };
  const keySources = new Map<string, readonly string[]>();
  for (const [address, methods] of listMissingKeys(classified.mail, getRuleSet))
    keySources.set(address, (await callMain('keySources', { address, methods })).sources);
  const withSizes = await withSizeFacts(classified.mail, classified, callMain);
  const withTls = await withTlsFacts(withSizes, classified, { callMain });
  const planned = await planWithRecipientChecks(withTls, classified, callMain);
  const deps = { mail: planned.mail, facts: classified.facts, callMain };
  const recipients = planned.plans.map((plan) =>
    describeRecipient(plan, keySources.get(plan.recipient) ?? [], candidate, {
      ...deps,
      ruleSet: getRuleSet(plan.recipient).source,
    }),
  );
  return { kind: 'decided', author: classified.mail.facts.author, recipients: await Promise.all(recipients) };
}

/** `keySources` would be queried for the recipient's key before a real decision. */
async function describeRecipient(
  plan: RecipientPlan,
  keySources: readonly string[],
  { isRestricted }: CandidateRuleSet,
  deps: CopyDeps,
): Promise<DecidedRecipient> {
  const { ruleSet } = deps;
  const { facts, recipientFacts } = deps.mail;
  const recipient = recipientFacts.get(plan.recipient);
  if (!recipient) throw new Error('no facts for a recipient');
  const direction = getDirection(facts.zone, recipient.isOurs);
  // The first two reasons, direction and rule, have fields of their own.
  const actionCodes = [
    ...(isRestricted && !recipient.isOurs ? [reason('step.ownKnowledgeOnly')] : []),
    ...keyLookupSteps(keySources),
    ...plan.reasons.slice(2),
    ...(facts.isEncrypted && recipient.content ? [reason('content.notDecrypted')] : []),
  ];
  const decision: DryRunDecision = {
    recipient: plan.recipient,
    direction,
    rule: plan.rule,
    actions: actionCodes.map(formatReason),
    actionCodes,
    // No rules are evaluated for relay attempts.
    reasons:
      direction === 'relay'
        ? []
        : explainRules(ruleSet, effectiveFacts(facts, plan), recipient, [], plan.rule).map(toRuleResult),
    content: plan.content?.findings,
    copies: await dryRunCopies(plan, deps),
    ...describeCheckedPlan(plan),
  };
  const confirmed = asIfConfirmed(plan);
  const signs =
    attachesKeys(confirmed) || confirmed.copies.some(({ protection }) => protection.sign !== null);
  return { organisation: recipient.organisation, signs, decision };
}

const withAuthentication = (mail: ClassifiedMail, authentication: CheckResults): ClassifiedMail => ({
  ...mail,
  facts: { ...mail.facts, authentication },
});

const toRuleResult = ({
  rule,
  holds,
  when,
  isMonitor,
  isPrecautionary,
}: EvaluatedRule): DryRunDecision['reasons'][number] => ({
  rule,
  matched: holds,
  why: `its condition ${holds ? 'holds' : 'does not hold'}`,
  when,
  isMonitor,
  isPrecautionary,
});

/** Notes that a key lookup would come first, and could change the decision. */
const keyLookupSteps = (sources: readonly string[]): Reason[] =>
  sources.length === 0 ? [] : [reason('step.keyLookupFirst', { sources })];

function fileInput({ bytes, sender, recipients }: DryRunFile): RawMessage | Message {
  const file = readMessageFile(bytes);
  if ('code' in file) return file;
  const to = recipients.length > 0 ? recipients : file.recipients;
  if (to.length === 0) return reason('testMessage.noRecipients');
  const from = sender === '' ? file.sender : sender;
  if (from === undefined) return reason('testMessage.noSender');
  return { octets: file.octets, sender: from, recipients: to };
}

export interface CandidateRuleSet {
  /** The organisation that owns it; null for the shared rule set. */
  readonly owner: string | null;
  /** The rule set to test. */
  readonly ruleSet: RuleSet;
  /** The operator may learn nothing about organisations other than the owner. */
  readonly isRestricted?: boolean;
}

/** The rule sets of a dry run: the published ones, with the candidate substituted for its owner's. */
function dryRunRuleSets(
  { owner, ruleSet, isRestricted }: CandidateRuleSet,
  callMain: CallMain,
): RequestFacts<{ readonly ruleSet: CompiledRuleSet }> {
  const compiled = { ruleSet: compileRuleSet(ruleSet) };
  return async (query) => {
    const restriction = isRestricted && owner !== null && { restrictedTo: owner };
    const facts = await callMain('facts', { ...query, ...restriction, cachedRuleSets: [] });
    const resolvePolicy = ({ organisation, position }: RuleSetRef): { readonly ruleSet: CompiledRuleSet } => {
      const published = facts.newRuleSets.find((entry) => entry.position === position);
      if (!published) throw new Error('the rule set for these facts is missing');
      const isCandidate = owner === null ? published.owner === null : organisation === owner;
      return isCandidate ? compiled : { ruleSet: compileRuleSet(published.ruleSet) };
    };
    const policyByRecipient = new Map(
      facts.recipients.map((recipientFacts) => [
        recipientFacts.address,
        resolvePolicy(recipientFacts.ruleSet),
      ]),
    );
    const policy = resolvePolicy(facts.ruleSetRef);
    return { facts, policy, getPolicy: (recipient) => policyByRecipient.get(recipient) ?? policy };
  };
}
