/**
 * Runs the searches of a message's content that rules depend on, once per version, and adds the counts to the recipients'
 * facts. Without such rules it does nothing, and loads no reader.
 */

import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { ContentSearch } from '#domain/policy/conditions/content-condition.ts';
import type { Inspection } from '#domain/policy/content/inspection.ts';
import { type ContentFacts, type ContentFinding, toContentFinding } from '#domain/policy/content-facts.ts';
import type { RuleSetLookup } from '#domain/policy/planning/decide.ts';
import { monitorSearches, requiredSearches } from '#domain/policy/planning/required-content.ts';
import { effectiveFacts } from '#domain/policy/planning/variants.ts';
import type { CompiledRuleSet } from '#domain/policy/rules/compile.ts';
import { needsDecryptedTypes } from '#domain/policy/rules/detected-types.ts';
import type { DocumentPort } from '#node/formats/inspection/port.ts';
import { type MailContent, repairMime } from '#node/mail/pipeline/content/content.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { buildDecisionView, type MaybeDecrypted, planMessage } from './decide.ts';
import { trySearch } from './try-search.ts';
import { withRedirectFacts } from './unchanged-redirect.ts';

/** What remains of `protect.mailTimeoutMs` after the searches that decide must cover this and the later stages. */
const MONITOR_TIMEOUT_MS = 20_000;

/** By recipient. */
type Searches = ReadonlyMap<string, readonly ContentSearch[]>;

/** By version and key, because a message may be searched both before and after the decrypt stage. */
const findingsCache = new WeakMap<MimeEntity, Map<string, ContentFinding>>();

/** Rejects if a document that a decision depends on cannot be read right now. The message then waits. */
export async function withRequiredContent<Mail extends MaybeDecrypted>(
  message: Mail,
  getRuleSet: RuleSetLookup,
  callMain: CallMain,
): Promise<Mail> {
  const documents = createDocumentPort(callMain);
  const searched = await withRequiredFindings(
    message.facts.isEncrypted ? await withDecryptedFiles(message, getRuleSet, documents) : message,
    getRuleSet,
    documents,
  );
  return withRedirectFacts(searched, getRuleSet, callMain);
}

/** Also runs the searches of monitor rules. They are separate, so that neither their failure nor their cost can change a decision. */
export async function withContentFindings<Mail extends MaybeDecrypted>(
  message: Mail,
  getRuleSet: RuleSetLookup,
  callMain: CallMain,
): Promise<Mail> {
  return withMonitorFindings(await withRequiredContent(message, getRuleSet, callMain), getRuleSet, callMain);
}

/** The stage `classify` has seen only the ciphertext. */
async function withDecryptedFiles<Mail extends MaybeDecrypted>(
  message: Mail,
  getRuleSet: RuleSetLookup,
  documents: DocumentPort,
): Promise<Mail> {
  const recipients = (message.header.portalCopy ? [] : message.header.envelope.recipients)
    .map(({ address }) => message.recipientFacts.get(address)!)
    .filter((recipient) =>
      needsDecryptedTypes(getRuleSet(recipient.address).source, message.facts, recipient),
    );
  if (recipients.length === 0) return message;
  const { detectFiles } = await import('#node/formats/inspection/detect-files.ts');
  const recipientFacts = new Map(message.recipientFacts);
  for (const [version, group] of Map.groupBy(recipients, ({ address }) => message.versions?.get(address))) {
    const detectedFiles = version?.isUnwrapped
      ? await detectFiles(version.octets, version.entity, documents)
      : [];
    for (const recipient of group) recipientFacts.set(recipient.address, { ...recipient, detectedFiles });
  }
  return { ...message, recipientFacts };
}

async function withRequiredFindings<Mail extends MaybeDecrypted>(
  message: Mail,
  getRuleSet: RuleSetLookup,
  documents: DocumentPort,
): Promise<Mail> {
  const maySearch = ({ testsContent, precautions, questions }: CompiledRuleSet): boolean =>
    testsContent || precautions.length > 0 || questions.some(({ searches }) => searches.length > 0);
  if (!anyRuleSet(message, getRuleSet, maySearch)) return message;
  const { recipients, past } = buildDecisionView(message);
  const searches = recipients.map((recipient) => {
    const ruleSet = getRuleSet(recipient.address);
    return [recipient.address, requiredSearches(ruleSet, message.facts, recipient, past)] as const;
  });
  return withFindings(message, await searchVersions(message, new Map(searches), documents));
}

async function withMonitorFindings<Mail extends MaybeDecrypted>(
  message: Mail,
  getRuleSet: RuleSetLookup,
  callMain: CallMain,
): Promise<Mail> {
  if (
    !anyRuleSet(message, getRuleSet, ({ monitors }) => monitors.some(({ searches }) => searches.length > 0))
  )
    return message;
  const { recipients } = buildDecisionView(message);
  const searches = planMessage(message, getRuleSet).map((plan, i) => {
    const ruleSet = getRuleSet(plan.recipient);
    const facts = effectiveFacts(message.facts, plan);
    return [plan.recipient, monitorSearches(ruleSet, facts, recipients[i]!, plan.rule)] as const;
  });
  const findings = await trySearch(MONITOR_TIMEOUT_MS, createDocumentPort(callMain), (documents) =>
    searchVersions(message, new Map(searches), documents),
  );
  if (!findings) return message; // The trace says that the rule could not be evaluated.
  return withRedirectFacts(withFindings(message, findings), getRuleSet, callMain);
}

const createDocumentPort =
  (callMain: CallMain): DocumentPort =>
  (request) =>
    callMain('readDocuments', request);

const anyRuleSet = (
  { header }: MaybeDecrypted,
  getRuleSet: RuleSetLookup,
  test: (ruleSet: CompiledRuleSet) => boolean,
): boolean =>
  !header.portalCopy && header.envelope.recipients.some(({ address }) => test(getRuleSet(address)));

/** A recipient gets only the findings that were requested for it, and none if there are no such searches. */
export async function searchVersions(
  message: MaybeDecrypted,
  searches: Searches,
  documents: DocumentPort,
): Promise<Map<string, ContentFacts>> {
  const getVersion = (address: string): MailContent => message.versions?.get(address) ?? message;
  const requested = [...searches].filter(([, recipientSearches]) => recipientSearches.length > 0);
  const findings = new Map<string, ContentFacts>();
  for (const [version, recipients] of Map.groupBy(requested, ([address]) => getVersion(address))) {
    const allSearches = recipients.flatMap(([, recipientSearches]) => recipientSearches);
    const byKey = await search(version, message.facts.zone === 'inside', allSearches, documents);
    for (const [address, recipientSearches] of recipients)
      findings.set(address, Object.fromEntries(recipientSearches.map(({ key }) => [key, byKey.get(key)!])));
  }
  return findings;
}

async function search(
  version: MailContent,
  isFromInside: boolean,
  searches: readonly ContentSearch[],
  documents: DocumentPort,
): Promise<ReadonlyMap<string, ContentFinding>> {
  const cached = findingsCache.get(version.entity) ?? new Map<string, ContentFinding>();
  findingsCache.set(version.entity, cached);
  const missing = [
    ...new Map(searches.map((contentSearch) => [contentSearch.key, contentSearch])).values(),
  ].filter(({ key }) => !cached.has(key));
  if (missing.length === 0) return cached;
  const { inspectMessage } = await import('#node/formats/inspection/inspect-message.ts');
  // A malformed message leaves either as it is or repaired, and each form may show what the other hides.
  const forms = new Set([version, repairMime(version, isFromInside)]);
  // The rule sets of two organisations, or a draft, may know different pictures.
  for (const group of Map.groupBy(missing, ({ knownPictures = [] }) => knownPictures.join()).values()) {
    const knownPictures = new Set(group[0]!.knownPictures);
    const inspectionsByForm: Inspection[][] = [];
    for (const { octets, entity } of forms)
      inspectionsByForm.push(await inspectMessage(octets, entity, group, { documents, knownPictures }));
    for (const [i, { key }] of group.entries())
      cached.set(key, toContentFinding(inspectionsByForm.map((inspections) => inspections[i]!)));
  }
  return cached;
}

function withFindings<Mail extends MaybeDecrypted>(
  message: Mail,
  findings: ReadonlyMap<string, ContentFacts>,
): Mail {
  if (findings.size === 0) return message;
  const recipientFacts = new Map(message.recipientFacts);
  for (const [address, content] of findings) {
    const recipient = recipientFacts.get(address)!;
    recipientFacts.set(address, { ...recipient, content: { ...recipient.content, ...content } });
  }
  return { ...message, recipientFacts };
}
