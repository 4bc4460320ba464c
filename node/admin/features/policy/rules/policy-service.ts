/**
 * The rule set in the admin server: state, draft, publication and dry run. `book` is a rule set. The draft is an edited
 * one that takes effect when it is published.
 */

import { decodeEvent } from '#domain/kernel/decider.ts';
import { getDirection } from '#domain/policy/facts.ts';
import { describePlan } from '#domain/policy/planning/result-text.ts';
import { formatReason, reason } from '#domain/policy/reasons.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import {
  RULE_SET_STREAM,
  type RuleSetCommand,
  type RuleSetEvent,
  ruleSetDecider,
  ruleSetStream,
} from '#domain/policy/rules/rule-set-record.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import {
  type ConfigurationFinding,
  type PlannedConfiguration,
  plannedFindings,
} from '#node/admin/features/monitoring/configuration/configuration-findings.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, requireKnownOrganisation, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { DryRunFile, DryRunMail } from '#node/mail/pipeline/dry-run/described-mail.ts';
import type { DryRunDecision } from '#node/mail/pipeline/dry-run/results.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { SavedRuleSet } from '#projections/policy.ts';
import { describeRuleChange } from './describe-rule-change.ts';
import type { DryRuns } from './dry-runs.ts';
import { listRouteNames, requireKnownRoutes } from './named-routes.ts';
import type { RuleSetOwner, RuleSetState } from './policy-types.ts';

interface ExplainRequest extends RuleSetOwner {
  /** Rejects the request if another organisation's rules would apply. */
  readonly isScoped?: boolean;
  readonly mail: DryRunMail | DryRunFile;
  readonly book: 'published' | 'draft';
}

interface CheckRequest extends RuleSetOwner {
  readonly book: RuleSet;
  /** Settings that change together with the rules. */
  readonly planned?:
    | Pick<PlannedConfiguration, 'webmailUrl' | 'hasSmsProvider' | 'pdf' | 'domains'>
    | undefined;
}

export type PolicyService = ReturnType<typeof policyService>;

export function policyService(deps: ServiceDeps, dryRuns: Pick<DryRuns, 'run' | 'findPictures'>) {
  const { policy } = deps.models;
  const resolveOwner = (organisation: string | undefined): string | null =>
    organisation === undefined ? null : requireKnownOrganisation(deps.models, organisation);
  /** Returns the rule set's stream. Throws if it has changed since `version`. */
  const requireStreamAtVersion = (organisation: string | undefined, version: number): string => {
    const owner = resolveOwner(organisation);
    if (version !== policy.get(owner).version) {
      throw new AdminRefusal('conflict', 'policy.rulesChanged');
    }
    return ruleSetStream(owner);
  };
  const routeNames = ({ organisation }: RuleSetOwner): string[] =>
    listRouteNames(deps.settings, resolveOwner(organisation));
  const loadPrevious = async ({ organisation }: RuleSetOwner): Promise<RuleSet | null> => {
    const position = policy.get(resolveOwner(organisation)).previousPosition;
    return position === null ? null : loadRuleSetAt(deps.ledger, position.toString());
  };
  const publishWithApproval = async (
    { organisation, version }: RuleSetOwner & { version: number },
    command: RuleSetCommand,
    actor: Actor,
  ): Promise<void> => {
    const stream = requireStreamAtVersion(organisation, version);
    const saved = policy.get(resolveOwner(organisation));
    // Pin the draft: one saved while the approval is being looked up is not the approved one.
    const pinnedCommand = { ...command, expectedSavedAt: saved.draft?.savedAtMs };
    const run = () => perform(deps, ruleSetDecider, stream, pinnedCommand, actor);
    const about = approvalDetails(command, saved);
    if (about === null) await run();
    else {
      const next = command.type === 'UndoRuleSet' ? await loadPrevious({ organisation }) : saved.draft?.book;
      if (next) requireKnownRoutes(next, routeNames({ organisation }));
      const details = { ...about, ...(organisation && { organisation }) };
      const current = (saved.published ?? policy.published)?.book ?? DEFAULT_RULE_SET;
      const describeChange = (): string => describeRuleChange(current, next ?? current);
      const action = {
        kind: 'publish-rules',
        about: details,
        boundInput: { stream, version },
        describeChange,
      } as const;
      await withApproval(deps, action, actor, run);
    }
  };
  return {
    async state({ organisation }: RuleSetOwner = {}): Promise<RuleSetState> {
      const owner = resolveOwner(organisation);
      const { published: ownRules, draft, version, previousPosition: previous } = policy.get(owner);
      const published = ownRules ?? policy.published;
      return {
        ...(ownRules === null && owner !== null && { isCommon: true }),
        published: published && { ...published, position: published.position.toString() },
        draft,
        version,
        canUndo: previous !== null,
      };
    },
    async saveDraft(
      { organisation, book, version }: RuleSetOwner & { book: RuleSet; version: number },
      actor: Actor,
    ) {
      const stream = requireStreamAtVersion(organisation, version);
      await perform(deps, ruleSetDecider, stream, { type: 'SaveRuleSetDraft', book }, actor);
    },
    async discardDraft({ organisation, version }: RuleSetOwner & { version: number }, actor: Actor) {
      const stream = requireStreamAtVersion(organisation, version);
      await perform(deps, ruleSetDecider, stream, { type: 'DiscardRuleSetDraft' }, actor);
    },
    publish: (request: RuleSetOwner & { version: number }, actor: Actor) =>
      publishWithApproval(request, { type: 'PublishRuleSetDraft', at: actor.atMs }, actor),
    /** A null `fromMs` cancels the schedule. */
    schedule: (
      { fromMs, ...request }: RuleSetOwner & { version: number; fromMs: number | null },
      actor: Actor,
    ) => publishWithApproval(request, { type: 'ScheduleRuleSetDraft', from: fromMs, at: actor.atMs }, actor),
    /** The previously published rule set, or null. */
    before: loadPrevious,
    /** The names that the rule set's `route` actions may use. */
    routes: async (request: RuleSetOwner): Promise<string[]> => routeNames(request),
    check: async ({ organisation, book, planned }: CheckRequest): Promise<ConfigurationFinding[]> =>
      plannedFindings(deps, { ...planned, ruleSet: book, organisation: resolveOwner(organisation) }),
    undo: (request: RuleSetOwner & { version: number }, actor: Actor) =>
      publishWithApproval(request, { type: 'UndoRuleSet', at: actor.atMs }, actor),
    /** Reports what the pipeline would decide. Nothing is sent, stored or learnt. */
    explain: (request: ExplainRequest) => explain(deps, dryRuns, resolveOwner(request.organisation), request),
    findPictures: dryRuns.findPictures,
  };
}

/** What the approver is shown. Null if the command publishes nothing or will be rejected anyway. */
function approvalDetails(
  command: RuleSetCommand,
  { draft, previousPosition, version }: SavedRuleSet,
): Record<string, string> | null {
  if (command.type === 'UndoRuleSet')
    return previousPosition === null || draft?.schedule ? null : { rulesBefore: String(previousPosition) };
  if (draft === null) return null;
  if (command.type !== 'ScheduleRuleSetDraft') return { draft: String(version) };
  const { from, at } = command;
  return from === null || from <= at ? null : { draft: String(version), from: new Date(from).toISOString() };
}

async function explain(
  deps: ServiceDeps,
  dryRuns: Pick<DryRuns, 'run'>,
  owner: string | null,
  { isScoped = false, mail, book: version }: ExplainRequest,
): Promise<readonly DryRunDecision[]> {
  const { policy } = deps.models;
  const saved = policy.get(owner);
  const ruleSet = (version === 'draft' ? saved.draft : (saved.published ?? policy.published))?.book;
  if (!ruleSet) throw new AdminRefusal('unknown', version === 'draft' ? 'policy.noDraft' : 'policy.noRules');
  const { sizeBytesMax } = { ...deps.settings.receive, ...deps.models.connectionPolicy.limits };
  if ('sizeBytes' in mail && mail.sizeBytes > sizeBytesMax) {
    throw new AdminRefusal('not-allowed', 'policy.messageTooLarge', { max: sizeBytesMax });
  }
  const sender = mail.sender === '' ? '' : parseAddressInput(mail.sender);
  const recipients = [...new Set(mail.recipients.map(parseAddressInput))];
  const isRestricted = isScoped && deps.models.organisations.hasMultiple();
  const outcome = await dryRuns.run({ ...mail, sender, recipients }, { owner, ruleSet, isRestricted });
  const { users } = deps.models;
  if (outcome.kind === 'quarantined') {
    return outcome.recipients.map((recipient) => ({
      recipient,
      direction: getDirection(mail.zone, users.findDomain(recipient) !== null),
      rule: null,
      actions: [],
      reasons: [],
      copies: [],
      ...describePlan({ end: { kind: 'hold', reason: outcome.reason }, copies: [] }),
    }));
  }
  const { author } = outcome;
  // How another organisation would handle the message is confidential.
  if (isScoped && outcome.recipients.some((recipient) => recipient.organisation !== owner))
    throw new AdminRefusal('unknown', 'policy.otherOrganisation');
  return outcome.recipients.map(({ signs, decision }) => {
    if (!signs || author === null || users.mayHaveSeat(author)) return decision;
    // The pipeline would discover this when it looks for signing keys.
    const step = reason('step.notSigned', { cause: reason('cause.noSeat', { address: author }) });
    const end = { kind: 'back-to-sender', failure: 'sender-key-missing', text: '' } as const;
    const result = describePlan({ end, copies: [] });
    return { ...decision, actions: [formatReason(step)], actionCodes: [step], copies: [], ...result };
  });
}

type Deps = Pick<ServiceDeps, 'ledger' | 'models' | 'nowMs'>;

/**
 * Publishes scheduled drafts that are due. Every gateway polls, and the first one records it. A draft that fell due
 * while the event log was not writable is published as soon as it is.
 */
export async function publishDueDrafts({ ledger, models, nowMs }: Deps): Promise<void> {
  for (const { owner, schedule, version } of [...models.policy.scheduled()]) {
    const atMs = nowMs();
    if (atMs < schedule.fromMs) continue;
    const stream = ruleSetStream(owner);
    const meta = { requestId: `due|${stream}|${version}`, actor: schedule.by, reason: schedule.reason, atMs };
    await execute(ledger, ruleSetDecider, stream, { type: 'PublishRuleSetWhenDue', at: atMs }, meta);
  }
}

/** The rule set that was published at a position in the event log. */
export async function loadRuleSetAt(ledger: Pick<LedgerPort, 'read'>, position: string): Promise<RuleSet> {
  const [event] = await ledger.read(BigInt(position), 1);
  const isRuleSetStream =
    event?.stream === RULE_SET_STREAM || event?.stream.startsWith(`${RULE_SET_STREAM}/`);
  const change = event && isRuleSetStream ? decodeEvent<RuleSetEvent>(ruleSetDecider, event) : null;
  if (change?.type === 'RuleBookPublished') return change.book;
  throw new AdminRefusal('unavailable', 'policy.noneAtPosition', { position });
}
