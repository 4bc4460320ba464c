/**
 * Tests draft rules against recorded decisions, newest first. For each recipient, the published rules and the draft are
 * evaluated on the same facts, so any difference is due to the draft. Pure. A record's `words` is the version of the
 * rule vocabulary when it was written; `past` names rules that a release from quarantine skips.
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
   * domain's TLS policy; or `*content` for a search of the content that was not made.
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

export function createDraftEvaluator({
  published,
  draft,
  excludedOrganisations,
  organisation,
  mailsMax,
  sinceMs,
}: DraftTestRequest) {
  const current = prepareRuleSet(published);
  const preparedDraft = prepareRuleSet(draft);
  const draftVocabularyVersion = vocabularySchemaVersion({ ...draft, rules: draft.rules.filter(isEnabled) });
  const mails = new Map<string, [atMs: number, recipients: number]>();
  const changes = new Map<string, { readonly index: number; readonly change: Change }>();
  /** Keyed by message and recipient. For a message released from quarantine, the first decision counts. */
  const changed = new Map<string, ChangedRecipient>();
  const unknown = new Map<string, UnknownRecipient>();
  let recipients = 0;

  const internChange = (change: Change): number => {
    const key = JSON.stringify(change);
    const existing = changes.get(key) ?? { index: changes.size, change };
    changes.set(key, existing);
    return existing.index;
  };

  const appliesTo = (owner = ''): boolean =>
    organisation === undefined ? !excludedOrganisations.includes(owner) : owner === organisation;

  function compare(record: DecisionRecord): void {
    const { spoolId, atMs, view, ruleBooks } = record;
    for (const [index, recipient] of view.recipients.map(withDraftContent).entries()) {
      if (!appliesTo(ruleBooks[index]?.organisation)) continue;
      const recipientRef = { atMs, spoolId, recipient: recipient.address };
      const key = `${spoolId} ${recipient.address}`;
      changed.delete(key);
      unknown.delete(key);
      const recipientView = singleRecipientView(view, recipient);
      try {
        if (record.words < draftVocabularyVersion) throw new NotRecordedError('*');
        const before = decidePlan(current, applyCommands(current, recipientView));
        const view = applyCommands(preparedDraft, recipientView);
        const forwardTargets = referencedAddresses(preparedDraft.compiled, view.mail, recipient, view.past, [
          'forward',
        ]);
        const unrecorded = forwardTargets.find(
          (address) => !recipientView.others?.some((other) => other.address === address),
        );
        if (unrecorded !== undefined) throw new NotRecordedError(unrecorded);
        const after = decidePlan(preparedDraft, view);
        const change = compareDecisions(before, after, view.mail, recipient, recipientView.others);
        if (!change) continue;
        const looksForKey =
          recipient.keySearch === undefined &&
          requiredKeys(preparedDraft.compiled, view.mail, recipient, view.past).length > 0;
        changed.set(key, { ...recipientRef, change: internChange(change), looksForKey });
      } catch (error) {
        if (!(error instanceof NotRecordedError)) throw error;
        unknown.set(key, { ...recipientRef, asked: error.factName });
      }
    }
  }

  return {
    /** Processes one record. Returns false once a limit is reached. */
    add(line: string): boolean {
      const record = parseDecision(line);
      if (record.atMs < sinceMs) return false;
      const existing = mails.get(record.spoolId);
      if (!existing && (mails.size >= mailsMax || recipients >= RECIPIENTS_MAX)) return false;
      recipients += record.view.recipients.length;
      const count = record.view.recipients.filter((_, i) =>
        appliesTo(record.ruleBooks[i]?.organisation),
      ).length;
      if (count === 0) return true;
      // A quarantined part is decided again for its own recipients only.
      mails.set(record.spoolId, [record.atMs, Math.max(count, existing?.[1] ?? 0)]);
      if (!record.view.isPortalCopy) compare(record);
      return true;
    },
    result: (): DraftTestResult => ({
      mails: [...mails].map(([spoolId, counts]) => [...counts, spoolId]),
      changes: [...changes.values()].map(({ change }) => change),
      changed: [...changed.values()],
      unknown: [...unknown.values()],
    }),
  };
}

/** Decides for the view's only recipient. Throws if the pipeline would have looked up a directory or searched the content first. */
function decidePlan({ compiled }: PreparedRuleSet, view: DecisionView): RecipientPlan {
  const [plan] = decide(() => compiled, view);
  const [recipient] = view.recipients;
  if (plan!.inDoubt && requiredDirectoryLookups(compiled, view.mail, recipient!, view.past).length > 0)
    throw new NotRecordedError('*people');
  if (requiredSearches(compiled, view.mail, recipient!, view.past).length > 0)
    throw new NotRecordedError('*content');
  if (needsDecryptedTypes(compiled.source, view.mail, recipient!)) throw new NotRecordedError('*content');
  if (!view.mail.detectedFiles && needsDetectedTypes(compiled.source, view.mail, recipient!))
    throw new NotRecordedError('*content');
  if (plan!.reasons.some((step) => isTlsCause(step, 'notLookedUp'))) throw new NotRecordedError('*tls');
  return plan!;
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
