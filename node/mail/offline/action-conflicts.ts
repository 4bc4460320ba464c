/** Finds what the other side did meanwhile that contradicts an action that an operator took offline. */

import type { NewEvent } from '#consensus/event-log.ts';
import { accountableActor, apiTokenStream, parseTokenId } from '#domain/admin/api-tokens/api-token.ts';
import {
  APPROVAL_POLICY_STREAM,
  type ApprovalPolicyEvent,
  approvalPolicyDecider,
  type ConfigurableAction,
  requiredActions,
} from '#domain/admin/approvals/approval-policy.ts';
import { operatorStream } from '#domain/admin/operators/operator.ts';
import type { OfflineConflict } from '#domain/cluster/offline-changes.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type MessageActed, messageActionsDecider, REMOVAL_KINDS } from '#domain/mail/message-actions.ts';
import { PDF_PASSWORD_EVENT } from '#domain/partners/pdf/pdf-pair.ts';
import { decodeAll, hasKind, type MergeLog } from './merge-rule.ts';

export const RELEASE_KINDS = ['HeldMailReleased', 'QueuedMailRetried'];
const APPROVABLE_KINDS: Readonly<Record<string, ConfigurableAction>> = {
  HeldMailReleased: 'release-held-mail',
  PdfPasswordShown: 'access-external-account',
};

export async function findConflictKind(
  event: NewEvent,
  log: MergeLog,
): Promise<OfflineConflict['kind'] | null> {
  const concurrent = await log.concurrentEvents(event.stream);
  switch (event.kind) {
    case 'PdfPasswordShown':
    case 'PdfNoticeAsked':
      if (hasKind(concurrent, PDF_PASSWORD_EVENT, 'PdfPasswordVoided')) return 'password';
      break;
    case 'PdfAccountUnlocked': {
      const last = concurrent.at(-1);
      if (last?.kind === 'PdfLoginAttempted' && last.atMs > event.atMs) return 'lockout';
      break;
    }
    default:
      if (concurrent.some((other) => contradicts(event, other) || contradicts(other, event)))
        return 'message';
  }
  if (await needsApprovalNow(event, log)) return 'approval';
  return (await hasOperatorChanged(event, log)) ? 'operator' : null;
}

function contradicts(release: NewEvent, removal: NewEvent): boolean {
  if (!RELEASE_KINDS.includes(release.kind) || !REMOVAL_KINDS.includes(removal.kind)) return false;
  const released = decodeEvent<MessageActed>(messageActionsDecider, release);
  const removed = decodeEvent<MessageActed>(messageActionsDecider, removal);
  return (
    released.part === removed.part ||
    released.recipients.some((address) => removed.recipients.includes(address))
  );
}

async function needsApprovalNow({ kind }: NewEvent, log: MergeLog): Promise<boolean> {
  const action = APPROVABLE_KINDS[kind];
  if (!action) return false;
  const changes = await log.concurrentEvents(APPROVAL_POLICY_STREAM);
  return decodeAll<ApprovalPolicyEvent>(approvalPolicyDecider, changes).some(({ acts }) =>
    requiredActions(acts).includes(action),
  );
}

async function hasOperatorChanged({ actor }: NewEvent, log: MergeLog): Promise<boolean> {
  const tokenId = parseTokenId(actor);
  if (tokenId !== null && hasKind(await log.concurrentEvents(apiTokenStream(tokenId)), 'ApiTokenRevoked'))
    return true;
  const [, operator] = /^operator\/(.+)$/.exec(accountableActor(actor)) ?? [];
  if (operator === undefined) return false;
  return hasKind(
    await log.concurrentEvents(operatorStream(operator)),
    'OperatorDisabled',
    'OperatorRolesChanged',
    'OperatorOwnRolesChosen',
    'OperatorScopeChosen',
  );
}
