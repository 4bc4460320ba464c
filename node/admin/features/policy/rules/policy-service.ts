/**
 * The rule set in the admin server: state, draft, publication and dry run. `book` is a rule set. The draft is an edited
 * one that takes effect when it is published.
 */

import { decodeEvent } from '#domain/kernel/decider.ts';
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
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { requireKnownOrganisation } from '#node/admin/server/api/known-organisation.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { SavedRuleSet } from '#projections/policy.ts';
import { describeRuleChange } from './describe-rule-change.ts';
import type { DryRuns } from './dry-runs.ts';
import { type ExplainRequest, explainMessage } from './explain-message.ts';
import { listRouteNames, requireKnownRoutes } from './named-routes.ts';
import type { RuleSetOwner, RuleSetState } from './policy-types.ts';

interface VersionedRequest extends RuleSetOwner {
  /** The version of the rule set that the operator has seen. */
  readonly version: number;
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
  const { policy, webmail } = deps.models;
  return {
    async state({ organisation }: RuleSetOwner = {}): Promise<RuleSetState> {
      const owner = resolveOwner(deps, organisation);
      const { published: ownRules, draft, version, previousPosition: previous } = policy.get(owner);
      const published = ownRules ?? policy.published;
      return {
        ...(ownRules === null && owner !== null && { isCommon: true }),
        published: published && { ...published, position: published.position.toString() },
        draft,
        version,
        canUndo: previous !== null,
        hasAnswerPage: webmail.servers().length > 0 && webmail.policy.url !== null,
      };
    },
    async saveDraft({ organisation, book, version }: VersionedRequest & { book: RuleSet }, actor: Actor) {
      const stream = requireStreamAtVersion(deps, { organisation, version });
      await perform(deps, ruleSetDecider, stream, { type: 'SaveRuleSetDraft', book }, actor);
    },
    async discardDraft({ organisation, version }: VersionedRequest, actor: Actor) {
      const stream = requireStreamAtVersion(deps, { organisation, version });
      await perform(deps, ruleSetDecider, stream, { type: 'DiscardRuleSetDraft' }, actor);
    },
    publish: (request: VersionedRequest, actor: Actor) =>
      publishWithApproval(deps, request, { type: 'PublishRuleSetDraft', at: actor.atMs }, actor),
    /** A null `fromMs` cancels the schedule. */
    schedule: ({ fromMs, ...request }: VersionedRequest & { fromMs: number | null }, actor: Actor) =>
      publishWithApproval(
        deps,
        request,
        { type: 'ScheduleRuleSetDraft', from: fromMs, at: actor.atMs },
        actor,
      ),
    /** The previously published rule set, or null. */
    before: (request: RuleSetOwner) => loadPrevious(deps, request),
    /** The names that the rule set's `route` actions may use. */
    routes: async (request: RuleSetOwner): Promise<string[]> => listOwnerRoutes(deps, request),
    check: async ({ organisation, book, planned }: CheckRequest): Promise<ConfigurationFinding[]> =>
      plannedFindings(deps, { ...planned, ruleSet: book, organisation: resolveOwner(deps, organisation) }),
    undo: (request: VersionedRequest, actor: Actor) =>
      publishWithApproval(deps, request, { type: 'UndoRuleSet', at: actor.atMs }, actor),
    /** Reports what the pipeline would decide. Nothing is sent, stored or learnt. */
    explain: (request: ExplainRequest) =>
      explainMessage(deps, dryRuns, resolveOwner(deps, request.organisation), request),
    findPictures: dryRuns.findPictures,
  };
}

const resolveOwner = ({ models }: ServiceDeps, organisation: string | undefined): string | null =>
  organisation === undefined ? null : requireKnownOrganisation(models, organisation);

/** Returns the rule set's stream. Throws if it has changed since `version`. */
function requireStreamAtVersion(deps: ServiceDeps, { organisation, version }: VersionedRequest): string {
  const owner = resolveOwner(deps, organisation);
  if (version !== deps.models.policy.get(owner).version)
    throw new AdminRefusal('conflict', 'policy.rulesChanged');
  return ruleSetStream(owner);
}

const listOwnerRoutes = (deps: ServiceDeps, { organisation }: RuleSetOwner): string[] =>
  listRouteNames(deps.settings, resolveOwner(deps, organisation));

async function loadPrevious(deps: ServiceDeps, { organisation }: RuleSetOwner): Promise<RuleSet | null> {
  const position = deps.models.policy.get(resolveOwner(deps, organisation)).previousPosition;
  return position === null ? null : loadRuleSetAt(deps.ledger, position.toString());
}

async function publishWithApproval(
  deps: ServiceDeps,
  request: VersionedRequest,
  command: RuleSetCommand,
  actor: Actor,
): Promise<void> {
  const { policy } = deps.models;
  const { organisation, version } = request;
  const stream = requireStreamAtVersion(deps, request);
  const saved = policy.get(resolveOwner(deps, organisation));
  // Pin the draft: one saved while the approval is being looked up is not the approved one.
  const pinnedCommand = { ...command, expectedSavedAt: saved.draft?.savedAtMs };
  const run = () => perform(deps, ruleSetDecider, stream, pinnedCommand, actor);
  const details = approvalDetails(command, saved);
  if (details === null) {
    await run();
    return;
  }
  const next = command.type === 'UndoRuleSet' ? await loadPrevious(deps, request) : saved.draft?.book;
  if (next) requireKnownRoutes(next, listOwnerRoutes(deps, request));
  const current = (saved.published ?? policy.published)?.book ?? DEFAULT_RULE_SET;
  const action = {
    kind: 'publish-rules',
    about: { ...details, ...(organisation && { organisation }) },
    boundInput: { stream, version },
    describeChange: (): string => describeRuleChange(current, next ?? current),
  } as const;
  await withApproval(deps, action, actor, run);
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

/**
 * Publishes scheduled drafts that are due. Every gateway polls, and the first one records it. A draft that fell due
 * while the event log was not writable is published as soon as it is.
 */
export async function publishDueDrafts({
  ledger,
  models,
  nowMs,
}: Pick<ServiceDeps, 'ledger' | 'models' | 'nowMs'>): Promise<void> {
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
