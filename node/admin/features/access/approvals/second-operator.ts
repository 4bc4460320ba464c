/**
 * Four-eyes approval for when the event log is not writable: the second operator's name and password come in the same
 * request.
 *
 * The local command line needs no approval: its user has access to the data folder and may be the only operator left.
 */

import { accountableActor } from '#domain/admin/api-tokens/api-token.ts';
import type { ChosenAct } from '#domain/admin/approvals/approval-policy.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';

interface ApproverCredentials {
  readonly name: string;
  readonly password: string;
  /** Authenticator app code, if the operator uses 2FA. */
  readonly code?: string | undefined;
}

/** Returns the reason to record, extended with the approver's name. */
export async function approvedReason(
  ctx: AdminContext,
  act: ChosenAct,
  { second, reason }: { readonly second?: ApproverCredentials | undefined; readonly reason: string },
): Promise<string> {
  const { demandedFor } = await ctx.services.approvals.policy();
  if (!demandedFor.includes(act) || ctx.caller?.actor === 'cli') return reason;
  const requester = accountableActor(ctx.caller?.actor ?? '');
  if (!requester.startsWith('operator/')) {
    throw new AdminRefusal(
      'not-allowed',
      'This action requires four-eyes approval. Use a token that an operator created.',
    );
  }
  if (!second)
    throw new AdminRefusal('needs-consent', 'A second operator must enter their name and password here.');
  const approver = await ctx.signIn.secondPerson(second, ctx.address);
  if (!approver || approver.mustChange || approver.mustSetUpFactor) {
    throw new AdminRefusal(
      'not-allowed',
      "The second operator's name, password or code is incorrect. Operators who use only passkeys or single sign-on cannot approve here; in that case, run sealgate cluster recover on the host.",
    );
  }
  if (approver.actor === requester || !ctx.access.approvableWith(approver.procedures).includes(act)) {
    throw new AdminRefusal(
      'not-allowed',
      'The approver must be a different operator who is also allowed to do this.',
    );
  }
  return `${reason} (agreed by ${approver.actor})`;
}
