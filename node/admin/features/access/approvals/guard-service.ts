/** Guards the procedures that declare `sensitiveAction` or `weakensSecurity`, and raises the alert that follows such a call. */
import { createHash } from 'node:crypto';
import { accountableActor } from '#domain/admin/api-tokens/api-token.ts';
import { type ApprovableAction, isAccessAction } from '#domain/admin/approvals/approval-policy.ts';
import { canonicalJson } from '#domain/kernel/canonical-json.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { AccessChange } from '#domain/partners/notices/access-notice.ts';
import texts from '#locales/en/admin/access.json' with { type: 'json' };
import type { AccessRules } from '#node/admin/server/api/access-rules.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { CHANGE_CHARS_MAX } from '#node/admin/server/api/change-text.ts';
import { guardedAction } from '#node/admin/server/api/procedure-meta.ts';
import { awaitReadModels, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { KnownApproval } from '#projections/approvals.ts';
import { notifyUser } from './notify-user.ts';
import { type GuardedAction, withApproval, withoutApproval } from './require-approval.ts';

const ALERT_DURATION_MS = 12 * HOUR_MS; // Resolved before a reminder is due.

/** A request does not record on which gateway of a cluster it was made. */
const GATEWAY_LOCAL_ACTIONS: readonly string[] = ['change-mail-flow', 'change-system'];

interface ApprovedCall {
  readonly procedure: string;
  readonly input: object;
  readonly requester: string;
}

export function createGuardService(deps: ServiceDeps) {
  const { approvals } = deps.models;

  /** The input may hold a password or a phone number, which could be guessed from a plain digest. */
  async function keyedDigest(input: unknown): Promise<string> {
    const digest = createHash('sha256').update(canonicalJson(input)).digest('hex');
    const request = { purpose: 'status-header', data: Buffer.from(`approval ${digest}`) } as const;
    return Buffer.from(await deps.keys.mac(request).catch(throwRefusal)).toString('hex');
  }

  return {
    protectsContent: (): boolean => approvals.protectsContent,
    /** Uses the read models only, so that unguarded calls work while the event log is down. */
    isGuarded: (action: ApprovableAction): boolean =>
      approvals.protectsContent || (isAccessAction(action) && approvals.isRequiredFor(action)),
    /** Runs the call with the approval of exactly this call, or records a request and rejects with `needs-consent`. */
    async withApproval<T>(action: GuardedAction, actor: Actor, run: () => Promise<T>): Promise<T> {
      // This is how a locked-out administrator regains access. The local command line can lift every requirement anyway.
      if (actor.actor === 'cli' && action.kind === 'change-operators')
        return withoutApproval(deps, action, actor, run);
      if ((action.about.change ?? '').length > CHANGE_CHARS_MAX)
        throw new AdminRefusal('not-allowed', 'approvals.tooLargeToReview');
      const inputDigest = await keyedDigest(action.boundInput);
      return withApproval(deps, { ...action, boundInput: inputDigest }, actor, run);
    },
    withoutApproval: <T>(action: GuardedAction, actor: Actor, run: () => Promise<T>): Promise<T> =>
      withoutApproval(deps, action, actor, run),
    async notify(changes: readonly AccessChange[], actor: Actor): Promise<void> {
      for (const change of changes) await notifyUser(deps, change, actor);
    },
    /** The call that `actor` has requested, or with `asApprover` has approved, and that may now be made. */
    async getApprovedCall(id: string, actor: string, { asApprover = false } = {}): Promise<ApprovedCall> {
      await awaitReadModels(deps).catch(throwRefusal);
      const callerRequests = approvals
        .listOpen(deps.nowMs())
        .filter(({ details, decision }) => (asApprover ? decision?.by : details.by) === actor);
      const candidates = callerRequests.map((approval) => ({
        id: approval.details.approvalId,
        recipients: [],
        approval,
      }));
      const { status, details, reason } = resolveShortId(id, candidates, 'approvals.noOwnRequest').approval;
      if (status !== 'approved') throw new AdminRefusal('needs-consent', 'approvals.notApprovedYet');
      if (!details.call) throw new AdminRefusal('not-allowed', 'approvals.repeatAction');
      const isInCluster = deps.models.gateways.members.length > 0;
      if (asApprover && isInCluster && GATEWAY_LOCAL_ACTIONS.includes(details.act))
        throw new AdminRefusal('not-allowed', 'approvals.requesterMustApply');
      const input = JSON.parse(details.call.input) as object;
      return {
        procedure: details.call.procedure,
        input: reason === '' ? input : { ...input, reason },
        requester: details.by,
      };
    },
  };
}

/**
 * One alert per operator and action. It is derived from the use or waiver of the approval, which is recorded before the
 * call runs, so a crash cannot suppress it.
 */
export function createAccessAlertSource(
  { models: { approvals } }: ServiceDeps,
  access: AccessRules,
): AlertSource {
  const exposingActions = new Set<string | undefined>(access.procedures.map(guardedAction));
  function isReported({ details: { act, about }, decision }: KnownApproval): boolean {
    if (act === 'end-consent') return (about.acts ?? '').split(', ').some(isAccessAction);
    if (!decision) return true;
    // Reviewing the quarantine is daily work, whose alerts would hide the others. Turning previews on is reported.
    if (about.procedure === 'queue.preview') return false;
    return isAccessAction(act) || (approvals.protectsContent && exposingActions.has(act));
  }
  return (nowMs) => {
    const recent = [...approvals.all()]
      .filter((approval) => nowMs - (approval.usedAtMs ?? 0) < ALERT_DURATION_MS && isReported(approval))
      .sort((a, b) => (b.usedAtMs ?? 0) - (a.usedAtMs ?? 0));
    const groups = Map.groupBy(recent, ({ details }) => `${accountableActor(details.by)} ${details.act}`);
    return [...groups.values()].map((group) => {
      const { details, decision } = group[0]!;
      return createAlert('amber', 'content-access-changed', {
        name: details.approvalId.slice(0, 8), // A further use raises a new alert.
        operator: accountableActor(details.by).replace('operator/', ''),
        approver: decision?.by.replace('operator/', '') ?? '',
        act: details.act,
        action: texts.guardedAct[details.act] ?? details.act,
        count: group.length,
        ...(!decision && { context: details.act === 'stop-encryption' ? 'urgent' : 'host' }),
      });
    });
  };
}
