/**
 * A draft of the rules, tried on recorded decisions, newest first: for each recipient the rules in force and the draft are asked
 * about the same facts, so that nothing but the draft makes the difference. Pure.
 */

import { type CompiledRuleSet, compileRuleSet } from '#domain/policy/compile.ts';
import { type DecisionView, decide, viewOfOne } from '#domain/policy/decide.ts';
import { type DecisionRecord, parseDecision } from '#domain/policy/decision-record.ts';
import { requiredDirectoryLookups } from '#domain/policy/directory-lookups.ts';
import { effectiveCommands } from '#domain/policy/key-commands.ts';
import type { RecipientPlan } from '#domain/policy/plan.ts';
import { NotRecorded } from '#domain/policy/recorded-facts.ts';
import { referencedAddresses } from '#domain/policy/referenced-addresses.ts';
import { requiredKeys } from '#domain/policy/required-keys.ts';
import type { RuleSet } from '#domain/policy/rule-set.ts';
import { schemaOfRuleSet } from '#domain/policy/rule-set-record.ts';
import { commandsGiven } from '#domain/policy/subject-commands.ts';
import { type Change, changeBetween } from './changed-decision.ts';

const RECIPIENTS_MAX = 200_000; // Newsletters; what is counted has to fit into memory and into one answer.

export interface DraftTrial {
  readonly published: RuleSet;
  readonly draft: RuleSet;
  /** Organisations with rules of their own: the draft is not for them. */
  readonly others: readonly string[];
  readonly mailsMax: number;
  readonly sinceMs: number;
}

/** What one gateway finds; several are put together by time in `mergeTrials`. */
export interface TriedMails {
  /** Each mail that was looked at: when it was decided, and for how many recipients. */
  readonly mails: readonly (readonly [atMs: number, recipients: number])[];
  readonly changes: readonly Change[];
  readonly changed: readonly ChangedRecipient[];
  /** The draft asks for what was not recorded: nothing is said about them. */
  readonly unknown: readonly UnknownRecipient[];
}

export interface ChangedRecipient {
  readonly atMs: number;
  readonly spoolId: string;
  readonly recipient: string;
  /** Index in `changes`. */
  readonly change: number;
  /** The draft would have had a key looked for first. */
  readonly looksForKey: boolean;
}

export interface UnknownRecipient {
  readonly atMs: number;
  readonly spoolId: string;
  readonly recipient: string;
  /**
   * Name of the header field; an address to which the draft forwards; `*`: the draft has words that are newer than the record;
   * `*people`: no directory was asked about the sender or the recipient, since no rule needed it.
   */
  readonly asked: string;
}

export interface DraftEvaluator {
  /** False: it has seen enough. `line`: a record. */
  take(line: string): boolean;
  result(): TriedMails;
}

interface Book {
  readonly compiled: CompiledRuleSet;
  readonly commands: Readonly<Record<string, readonly string[]>>;
}

const bookOf = (book: RuleSet): Book => ({
  compiled: compileRuleSet(book),
  commands: effectiveCommands(book.commands),
});

export function draftEvaluator({ published, draft, others, mailsMax, sinceMs }: DraftTrial): DraftEvaluator {
  const inForce = bookOf(published);
  const drafted = bookOf(draft);
  const schema = schemaOfRuleSet(draft);
  const mails = new Map<string, [atMs: number, recipients: number]>();
  const changes = new Map<string, { readonly index: number; readonly change: Change }>();
  /** By mail and recipient: of a mail that was held and released, the first decision counts. */
  const changed = new Map<string, ChangedRecipient>();
  const unknown = new Map<string, UnknownRecipient>();
  let recipients = 0;

  const indexOf = (change: Change): number => {
    const key = JSON.stringify(change);
    const known = changes.get(key) ?? { index: changes.size, change };
    changes.set(key, known);
    return known.index;
  };

  function compare(record: DecisionRecord): void {
    const { spoolId, atMs, view, ruleBooks } = record;
    for (const [index, recipient] of view.recipients.entries()) {
      if (others.includes(ruleBooks[index]?.organisation ?? '')) continue;
      const place = { atMs, spoolId, recipient: recipient.address };
      const key = `${spoolId} ${recipient.address}`;
      changed.delete(key);
      unknown.delete(key);
      const own = viewOfOne(view, recipient);
      try {
        if (record.words < schema) throw new NotRecorded('*');
        const before = decided(inForce, viewFor(inForce, own));
        const view = viewFor(drafted, own);
        const named = referencedAddresses(drafted.compiled, view.mail, recipient, view.past, ['forward']);
        const stranger = named.find((address) => !own.others?.some((item) => item.address === address));
        if (stranger !== undefined) throw new NotRecorded(stranger);
        const after = decided(drafted, view);
        const change = changeBetween(before, after, view.mail, recipient, own.others);
        if (!change) continue;
        const looksForKey =
          recipient.keySearch === undefined &&
          requiredKeys(drafted.compiled, view.mail, recipient, view.past).length > 0;
        changed.set(key, { ...place, change: indexOf(change), looksForKey });
      } catch (error) {
        if (!(error instanceof NotRecorded)) throw error;
        unknown.set(key, { ...place, asked: error.asked });
      }
    }
  }

  return {
    take(line) {
      const record = parseDecision(line);
      if (record.atMs < sinceMs) return false;
      const known = mails.get(record.spoolId);
      if (!known && (mails.size >= mailsMax || recipients >= RECIPIENTS_MAX)) return false;
      const count = record.view.recipients.length;
      recipients += count;
      // A part that was held is decided again for its own recipients.
      mails.set(record.spoolId, [record.atMs, Math.max(count, known?.[1] ?? 0)]);
      if (!record.view.isPortalCopy) compare(record);
      return true;
    },
    result: () => ({
      mails: [...mails.values()],
      changes: [...changes.values()].map(({ change }) => change),
      changed: [...changed.values()],
      unknown: [...unknown.values()],
    }),
  };
}

/** About the one recipient of the view. While a mail is on its way, a directory is asked first. */
function decided({ compiled }: Book, view: DecisionView): RecipientPlan {
  const [plan] = decide(() => compiled, view);
  const [recipient] = view.recipients;
  if (plan!.inDoubt && requiredDirectoryLookups(compiled, view.mail, recipient!, view.past).length > 0)
    throw new NotRecorded('*people');
  return plan!;
}

/** With the commands that this book knows. */
function viewFor({ commands }: Book, view: DecisionView): DecisionView {
  return { ...view, mail: { ...view.mail, commands: commandsGiven(view.wordsGiven, commands) } };
}
