/**
 * The life cycle of a rule set (a "rule book" in stored names). A draft is saved as a whole and published as a whole, with a
 * reason, either immediately or at a scheduled time. A scheduled draft cannot be changed, so what takes effect is exactly what
 * was reviewed and approved.
 *
 * The stream `policy/rule-book` applies to every organisation that has no rule set of its own in
 * `policy/rule-book/<organisation>`. The decider validates the rule set again, so that not even a bug in a caller can
 * publish an invalid one.
 */

import { normalizeCommand } from '#domain/formats/mime/subject.ts';
import {
  accept,
  type Decider,
  type Decision,
  type Instant,
  refuse,
  type Timed,
} from '#domain/kernel/decider.ts';
import { type Action, getSignInMethods } from '../actions.ts';
import { SMS_WORD, typoTarget } from '../commands/subject-commands.ts';
import { CONDITION_KINDS, conditionSchemaVersion } from '../conditions/condition.ts';
import type { Rule } from './rule.ts';
import { parseRuleSet, type RuleSet } from './rule-set.ts';

export const RULE_SET_STREAM = 'policy/rule-book';

/** Null selects the shared rule set. */
export const ruleSetStream = (organisation: string | null): string =>
  organisation === null ? RULE_SET_STREAM : `${RULE_SET_STREAM}/${organisation}`;

/**
 * The schema version that added all keys except `SCHEMA_1_KEYS`, commands with several words, `SCHEMA_2_ACTIONS`
 * and several action options.
 */
const EXTENSIONS_SCHEMA = 2;
/** The schema version that added webmail. */
const WEBMAIL_SCHEMA = 3;
/**
 * The schema version that added the command forms `[secure]`, `#secure` and `~secure`. An older gateway would ignore them and send
 * the message unencrypted.
 */
const COMMAND_FORMS_SCHEMA = 4;
/** The schema version that added `disabled`. An older gateway would apply a disabled rule. */
const DISABLED_RULES_SCHEMA = 5;
/** The schema version that added `signIn`, `expiresAfterDays` and the word `sms=`. An older gateway would let a password open every message. */
const SIGN_IN_SCHEMA = 6;
/** The schema version that added conditions on content, monitor mode, the `scan` and `route` actions and the `tls` method. */
const CONTENT_POLICY_SCHEMA = 7;
/** The schema version that added `stripAutomaticMessages`, `onlyIfTrusted` and `removeSignature`. */
const AUTOMATIC_MESSAGES_SCHEMA = 8;
/** The schema version that added `knownPictures`. */
const KNOWN_PICTURES_SCHEMA = 8;
/** The schema version that added the `proof` action. */
const PROOF_SCHEMA = 8;
/** The schema version that added `ignoreRedirectedPictures`. */
const REDIRECTED_PICTURES_SCHEMA = 9;
/** The schema version that added `precautionary`. */
const PRECAUTIONARY_SCHEMA = 9;
/** The schema version that added the `askSender` action. */
const QUESTIONS_SCHEMA = 9;
const SCHEMA_2_ACTIONS: ReadonlySet<string> = new Set([
  'attachKeys',
  'forward',
  'makeKeys',
  'acknowledge',
  'alert',
] satisfies Action['do'][]);

interface ActionFeature {
  readonly since: number;
  isUsedBy(action: Action): boolean;
}

/** The actions and action options that later schema versions added. */
const ACTION_FEATURES: readonly ActionFeature[] = [
  {
    since: EXTENSIONS_SCHEMA,
    isUsedBy: (action) =>
      SCHEMA_2_ACTIONS.has(action.do) ||
      (action.do === 'encrypt' && action.to !== undefined) ||
      (action.do === 'verify' && (action.tagSubject === 'problems' || action.inBody !== undefined)) ||
      (action.do === 'sign' && (action.timeStamp !== undefined || action.as !== undefined)),
  },
  {
    since: WEBMAIL_SCHEMA,
    isUsedBy: (action) =>
      action.do === 'linkFiles' || (action.do === 'encrypt' && action.methods.includes('webmail')),
  },
  {
    since: SIGN_IN_SCHEMA,
    isUsedBy: (action) => Boolean(getSignInMethods(action)) || 'expiresAfterDays' in action,
  },
  {
    since: CONTENT_POLICY_SCHEMA,
    isUsedBy: (action) =>
      action.do === 'scan' ||
      action.do === 'route' ||
      (action.do === 'encrypt' && action.methods.includes('tls')),
  },
  {
    since: AUTOMATIC_MESSAGES_SCHEMA,
    isUsedBy: (action) =>
      (action.do === 'sign' && action.onlyIfTrusted !== undefined) ||
      (action.do === 'verify' && action.removeSignature !== undefined),
  },
  { since: PROOF_SCHEMA, isUsedBy: (action) => action.do === 'proof' },
  { since: QUESTIONS_SCHEMA, isUsedBy: (action) => action.do === 'askSender' },
];

/** The newest rule set schema version that this program supports. */
export const RULE_SET_SCHEMA = Math.max(
  REDIRECTED_PICTURES_SCHEMA,
  ...Object.values(CONDITION_KINDS).map(({ since }) => since),
);

export type RuleSetCommand = Timed<
  | { type: 'SaveRuleSetDraft'; book: RuleSet }
  | { type: 'DiscardRuleSetDraft' }
  /** `expectedSavedAt` is the save time of the draft that the caller reviewed. */
  | { type: 'PublishRuleSetDraft'; expectedSavedAt?: Instant | undefined }
  /** A null `from` cancels the schedule. */
  | { type: 'ScheduleRuleSetDraft'; expectedSavedAt?: Instant | undefined; from: Instant | null }
  | { type: 'PublishRuleSetWhenDue' }
  /** Republishes the previous rule set. Any draft is kept. */
  | { type: 'UndoRuleSet' }
>;

export type RuleSetEvent = Timed<
  | { type: 'RuleBookDraftSaved'; book: RuleSet }
  | { type: 'RuleBookDraftDiscarded' }
  | { type: 'RuleBookDraftScheduled'; from: Instant | null }
  | { type: 'RuleBookPublished'; book: RuleSet }
>;

export type RuleSetRefusal =
  'malformed' | 'no-draft' | 'draft-changed' | 'draft-is-scheduled' | 'time-is-past' | 'nothing-before';

export interface RuleSetRecord {
  readonly published: { readonly book: RuleSet; readonly at: Instant } | null;
  readonly draft: { readonly book: RuleSet; readonly at: Instant; readonly from?: Instant | null } | null;
  /** The previously published rule set, if any. */
  readonly previous?: RuleSet | undefined;
}

/** The rule set keys of schema version 1. */
const SCHEMA_1_KEYS: ReadonlySet<string> = new Set(['version', 'commands', 'weakCiphers', 'rules']);

export const ruleSetSchemaVersion = (ruleSet: RuleSet): number =>
  Math.max(
    ruleSet.rules.some(({ disabled }) => disabled !== undefined) ? DISABLED_RULES_SCHEMA : 1,
    ruleSet.contentNotices !== undefined || ruleSet.rules.some(({ monitor }) => monitor !== undefined)
      ? CONTENT_POLICY_SCHEMA
      : 1,
    (ruleSet.conversationExceptions ?? ruleSet.conversationOverride)
      ? CONDITION_KINDS.protectedConversation.since
      : 1,
    ruleSet.knownPictures === undefined ? 1 : KNOWN_PICTURES_SCHEMA,
    vocabularySchemaVersion(ruleSet),
  );

/** The lowest schema version that has all the commands, conditions and actions that the rule set uses. */
export function vocabularySchemaVersion(ruleSet: RuleSet): number {
  const words = Object.values(ruleSet.commands).flat().map(normalizeCommand);
  const hasForms = words.some((word) => /^(?:\[.+\]|#.+)$/.test(word) || typoTarget(word) !== null);
  const isSchema1 =
    Object.entries(ruleSet).every(([key, value]) => value === undefined || SCHEMA_1_KEYS.has(key)) &&
    !Object.values(ruleSet.commands).some(Array.isArray);
  return ruleSet.rules.reduce(
    (schema, rule) => Math.max(schema, ruleSchemaVersion(rule)),
    Math.max(
      isSchema1 ? 1 : EXTENSIONS_SCHEMA,
      hasForms ? COMMAND_FORMS_SCHEMA : 1,
      words.includes(SMS_WORD) ? SIGN_IN_SCHEMA : 1,
      ruleSet.stripAutomaticMessages === undefined ? 1 : AUTOMATIC_MESSAGES_SCHEMA,
      ruleSet.ignoreRedirectedPictures === undefined ? 1 : REDIRECTED_PICTURES_SCHEMA,
    ),
  );
}

function ruleSchemaVersion({ precautionary, when, passes }: Rule): number {
  const actions = passes.flatMap((pass) => pass.actions);
  const usedFeatures = ACTION_FEATURES.filter(({ isUsedBy }) => actions.some(isUsedBy));
  return Math.max(
    precautionary === undefined ? 1 : PRECAUTIONARY_SCHEMA,
    conditionSchemaVersion(when),
    ...usedFeatures.map(({ since }) => since),
  );
}

export const ruleSetDecider: Decider<RuleSetCommand, RuleSetEvent, RuleSetRecord, RuleSetRefusal> = {
  initialState: { published: null, draft: null },
  schemas: {
    RuleBookDraftSaved: RULE_SET_SCHEMA,
    RuleBookDraftDiscarded: 1,
    RuleBookDraftScheduled: 1,
    RuleBookPublished: RULE_SET_SCHEMA,
  },
  // A rule set that uses no new features can be published during a rolling upgrade.
  minSchemaVersion: (event) => ('book' in event ? ruleSetSchemaVersion(event.book) : 1),

  decide(command, record) {
    const { draft } = record;
    const { at } = command;
    const from = getScheduledTime(record);
    if (draft && 'expectedSavedAt' in command && (command.expectedSavedAt ?? draft.at) !== draft.at)
      return refuse('draft-changed');
    switch (command.type) {
      case 'SaveRuleSetDraft': {
        if (from !== null) return refuse('draft-is-scheduled');
        const parsed = parseRuleSet(command.book);
        if ('problems' in parsed) return refuse('malformed');
        return accept({ type: 'RuleBookDraftSaved', book: parsed.ruleSet, at });
      }
      case 'DiscardRuleSetDraft':
        return draft === null ? accept() : accept({ type: 'RuleBookDraftDiscarded', at });
      case 'PublishRuleSetDraft':
        if (draft === null) return refuse('no-draft');
        return accept({ type: 'RuleBookPublished', book: draft.book, at });
      case 'ScheduleRuleSetDraft':
        return decideSchedule(command, record);
      case 'PublishRuleSetWhenDue':
        return draft && from !== null && from <= at
          ? accept({ type: 'RuleBookPublished', book: draft.book, at })
          : accept();
      case 'UndoRuleSet':
        return decideUndo(record, at);
    }
  },

  evolve(record, event) {
    switch (event.type) {
      case 'RuleBookDraftSaved':
        return { ...record, draft: { book: event.book, at: event.at } };
      case 'RuleBookDraftDiscarded':
        return { ...record, draft: null };
      case 'RuleBookDraftScheduled':
        return { ...record, draft: record.draft && { ...record.draft, from: event.from } };
      case 'RuleBookPublished':
        return {
          published: { book: event.book, at: event.at },
          draft: null,
          previous: record.published?.book,
        };
    }
  },
};

const getScheduledTime = ({ draft }: RuleSetRecord): Instant | null => draft?.from ?? null;

function decideSchedule(
  { from, at }: RuleSetCommand & { type: 'ScheduleRuleSetDraft' },
  record: RuleSetRecord,
): Decision<RuleSetEvent, RuleSetRefusal> {
  if (record.draft === null) return refuse('no-draft');
  if (from === getScheduledTime(record)) return accept();
  if (from !== null && from <= at) return refuse('time-is-past');
  return accept({ type: 'RuleBookDraftScheduled', from, at });
}

/** Publishing discards the draft, so it is saved again. */
function decideUndo(record: RuleSetRecord, at: Instant): Decision<RuleSetEvent, RuleSetRefusal> {
  const { previous, draft } = record;
  if (!previous) return refuse('nothing-before');
  if (getScheduledTime(record) !== null) return refuse('draft-is-scheduled');
  const draftEvents: RuleSetEvent[] = draft ? [{ type: 'RuleBookDraftSaved', book: draft.book, at }] : [];
  return accept({ type: 'RuleBookPublished', book: previous, at }, ...draftEvents);
}
