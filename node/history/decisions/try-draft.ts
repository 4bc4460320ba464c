/**
 * Tests draft rules against recorded decisions, newest first. For each recipient, the published rules and the draft are
 * evaluated on the same facts, so any difference is due to the draft. Pure.
 */

import { effectiveCommands } from '#domain/policy/commands/key-commands.ts';
import { commandFacts } from '#domain/policy/commands/subject-commands.ts';
import type { RecipientFacts } from '#domain/policy/facts.ts';
import { type DecisionView, decide, singleRecipientView } from '#domain/policy/planning/decide.ts';
import { type DecisionRecord, parseDecision } from '#domain/policy/planning/decision-record.ts';
import { requiredDirectoryLookups } from '#domain/policy/planning/directory-lookups.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { requiredSearches } from '#domain/policy/planning/required-content.ts';
import { requiredKeys } from '#domain/policy/planning/required-keys.ts';
import { NotRecordedError } from '#domain/policy/recorded-facts.ts';
import { type CompiledRuleSet, compileRuleSet } from '#domain/policy/rules/compile.ts';
import { needsDecryptedTypes, needsDetectedTypes } from '#domain/policy/rules/detected-types.ts';
import { isEnabled } from '#domain/policy/rules/rule.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { vocabularySchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { referencedAddresses } from '#domain/policy/steps/referenced-addresses.ts';
import { isTlsCause } from '#domain/policy/steps/verified-tls.ts';
import { type Change, compareDecisions } from './changed-decision.ts';

const RECIPIENTS_MAX = 200_000; // Bounds newsletters: the results must fit in memory and in one response.

/** The values of `UnknownRecipient.asked` that are neither a header field nor an address. */
const MISSING = {
  newerVocabulary: '*',
  directory: '*people',
  content: '*content',
  tls: '*tls',
  correspondents: '*correspondents',
} as const;

export interface DraftTestRequest {
  readonly published: RuleSet;
  readonly draft: RuleSet;
  /** Organisations with their own rules, to which the draft does not apply. */
  readonly excludedOrganisations: readonly string[];
  /** The organisation that owns the draft. Only its messages are examined. */
  readonly organisation?: string | undefined;
  readonly mailsMax: number;
  readonly sinceMs: number;
}

/** One gateway's results, which `mergeDraftResults` merges by time. */
export interface DraftTestResult {
  /** Each examined message: when it was decided, for how many recipients, and its ID, which earlier versions omit. */
  readonly mails: readonly (readonly [atMs: number, recipients: number, spoolId?: string])[];
  readonly changes: readonly Change[];
  readonly changed: readonly ChangedRecipient[];
  /** Recipients that cannot be compared, because the draft needs a fact that was not recorded. */
  readonly unknown: readonly UnknownRecipient[];
}

export interface ChangedRecipient {
  readonly atMs: number;
  readonly spoolId: string;
  readonly recipient: string;
  /** Index into `changes`. */
  readonly change: number;
  /** Whether the draft would have triggered a key lookup first. */
  readonly looksForKey: boolean;
}

export interface UnknownRecipient {
  readonly atMs: number;
  readonly spoolId: string;
  readonly recipient: string;
  /**
   * The missing fact: a header field name; an address that the draft forwards to; `*` if the draft uses keywords newer
   * than the record; `*people` if no directory lookup was made because no rule needed one; `*tls` likewise for a
   * domain's TLS policy, and `*correspondents` for the history of the recipient; or `*content` for a search of the content that was not made.
   */
  readonly asked: string;
}

interface PreparedRuleSet {
  readonly compiled: CompiledRuleSet;
  readonly commands: Readonly<Record<string, readonly string[]>>;
}

const prepareRuleSet = (ruleSet: RuleSet): PreparedRuleSet => ({
  compiled: compileRuleSet(ruleSet),
  commands: effectiveCommands(ruleSet.commands),
});

export class DraftEvaluator {
  readonly #request: DraftTestRequest;
  readonly #published: PreparedRuleSet;
  readonly #draft: PreparedRuleSet;
  readonly #draftVocabularyVersion: number;
  readonly #messages = new Map<string, [atMs: number, recipients: number]>();
  readonly #changes = new Map<string, { readonly index: number; readonly change: Change }>();
  /** Keyed by message and recipient. For a message released from quarantine, the first decision counts. */
  readonly #changedRecipients = new Map<string, ChangedRecipient>();
  readonly #unknownRecipients = new Map<string, UnknownRecipient>();
  #recipientsRead = 0;

  constructor(request: DraftTestRequest) {
    const { published, draft } = request;
    this.#request = request;
    this.#published = prepareRuleSet(published);
    this.#draft = prepareRuleSet(draft);
    this.#draftVocabularyVersion = vocabularySchemaVersion({
      ...draft,
      rules: draft.rules.filter(isEnabled),
    });
  }

  /** Processes one record. Returns false once a limit is reached. */
  add(line: string): boolean {
    const { sinceMs, mailsMax: messagesMax } = this.#request;
    const record = parseDecision(line);
    if (record.atMs < sinceMs) return false;
    const existing = this.#messages.get(record.spoolId);
    if (!existing && (this.#messages.size >= messagesMax || this.#recipientsRead >= RECIPIENTS_MAX))
      return false;
    this.#recipientsRead += record.view.recipients.length;
    const recipients = record.view.recipients.filter((_, i) =>
      this.#appliesTo(record.ruleBooks[i]?.organisation),
    );
    if (recipients.length === 0) return true;
    // A quarantined part is decided again for its own recipients only.
    this.#messages.set(record.spoolId, [record.atMs, Math.max(recipients.length, existing?.[1] ?? 0)]);
    if (record.view.isPortalCopy) return true;
    for (const recipient of recipients) this.#addRecipient(record, withDraftContent(recipient));
    return true;
  }

  result(): DraftTestResult {
    return {
      mails: [...this.#messages].map(([spoolId, counts]) => [...counts, spoolId]),
      changes: [...this.#changes.values()].map(({ change }) => change),
      changed: [...this.#changedRecipients.values()],
      unknown: [...this.#unknownRecipients.values()],
    };
  }

  #appliesTo(owner = ''): boolean {
    const { organisation, excludedOrganisations } = this.#request;
    return organisation === undefined ? !excludedOrganisations.includes(owner) : owner === organisation;
  }

  #addRecipient(
    { spoolId, atMs, view, words: vocabularyVersion }: DecisionRecord,
    recipient: RecipientFacts,
  ): void {
    const recipientRef = { atMs, spoolId, recipient: recipient.address };
    const key = `${spoolId} ${recipient.address}`;
    this.#changedRecipients.delete(key);
    this.#unknownRecipients.delete(key);
    const recordedView = singleRecipientView(view, recipient);
    try {
      if (vocabularyVersion < this.#draftVocabularyVersion)
        throw new NotRecordedError(MISSING.newerVocabulary);
      const difference = findDifference(this.#published, this.#draft, recordedView, recipient);
      if (!difference) return;
      const { change, looksForKey } = difference;
      this.#changedRecipients.set(key, { ...recipientRef, change: this.#internChange(change), looksForKey });
    } catch (error) {
      if (!(error instanceof NotRecordedError)) throw error;
      this.#unknownRecipients.set(key, { ...recipientRef, asked: error.factName });
    }
  }

  /** Returns the change's index. Equal changes share one. */
  #internChange(change: Change): number {
    const key = JSON.stringify(change);
    const existing = this.#changes.get(key) ?? { index: this.#changes.size, change };
    this.#changes.set(key, existing);
    return existing.index;
  }
}

/** Null if both rule sets treat the recipient alike. Throws NotRecordedError if either needs a fact that the view lacks. */
function findDifference(
  published: PreparedRuleSet,
  draft: PreparedRuleSet,
  recordedView: DecisionView,
  recipient: RecipientFacts,
): { readonly change: Change; readonly looksForKey: boolean } | null {
  const before = decidePlan(published, applyCommands(published, recordedView));
  const draftView = applyCommands(draft, recordedView);
  const { mail, past: skippedRules } = draftView;
  const unrecordedTarget = referencedAddresses(draft.compiled, mail, recipient, skippedRules, [
    'forward',
  ]).find((address) => !recordedView.others?.some((other) => other.address === address));
  if (unrecordedTarget !== undefined) throw new NotRecordedError(unrecordedTarget);
  const after = decidePlan(draft, draftView);
  const change = compareDecisions(before, after, mail, recipient, recordedView.others);
  if (!change) return null;
  const looksForKey =
    recipient.keySearch === undefined &&
    requiredKeys(draft.compiled, mail, recipient, skippedRules).length > 0;
  return { change, looksForKey };
}

/** Decides for the view's only recipient. Throws if the pipeline would have looked up a directory or searched the content first. */
function decidePlan({ compiled }: PreparedRuleSet, view: DecisionView): RecipientPlan {
  const plan = decide(() => compiled, view)[0]!;
  const recipient = view.recipients[0]!;
  const { mail, past: skippedRules } = view;
  if (plan.inDoubt && requiredDirectoryLookups(compiled, mail, recipient, skippedRules).length > 0)
    throw new NotRecordedError(MISSING.directory);
  if (requiredSearches(compiled, mail, recipient, skippedRules).length > 0)
    throw new NotRecordedError(MISSING.content);
  if (needsDecryptedTypes(compiled.source, mail, recipient)) throw new NotRecordedError(MISSING.content);
  if (!mail.detectedFiles && needsDetectedTypes(compiled.source, mail, recipient))
    throw new NotRecordedError(MISSING.content);
  if (plan.reasons.some((step) => isTlsCause(step, 'notLookedUp'))) throw new NotRecordedError(MISSING.tls);
  if (plan.needsCorrespondents === 'required') throw new NotRecordedError(MISSING.correspondents);
  return plan;
}

const withDraftContent = ({ draftContent, ...facts }: RecipientFacts): RecipientFacts =>
  draftContent ? { ...facts, content: { ...draftContent, ...facts.content } } : facts;

/** The view with the subject commands that this rule set defines, to be decided as new mail would be. */
function applyCommands({ commands }: PreparedRuleSet, view: DecisionView): DecisionView {
  return {
    ...view,
    mail: {
      ...view.mail,
      ...commandFacts(view.wordsGiven, commands, view.mail.encryptionDemand),
      isFirstMatchOnly: false,
    },
  };
}
