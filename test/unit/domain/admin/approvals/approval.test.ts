/** An approval request: who may approve it, how long it is valid and what it authorises. */
import { describe, it } from 'node:test';
import {
  type ApprovalEvent,
  approvalDecider,
  REQUEST_LIFETIME_MS,
} from '#domain/admin/approvals/approval.ts';
import { APPROVABLE_ACTIONS } from '#domain/admin/approvals/approval-policy.ts';
import { specification } from '#test/unit/domain/specification.ts';

const { given } = specification(approvalDecider);
const facts = {
  approvalId: 'one',
  act: 'export-private-key',
  about: { key: 'smime/aa' },
  digest: 'd1',
  by: 'operator/anna',
} as const;
const requested: ApprovalEvent = { type: 'ApprovalAsked', ...facts, until: REQUEST_LIFETIME_MS + 1, at: 1 };
const approved: ApprovalEvent = { type: 'ApprovalGiven', by: 'operator/otto', at: 2 };
const used: ApprovalEvent = { type: 'ApprovalUsed', by: 'operator/anna', at: 3 };
const declined: ApprovalEvent = { type: 'ApprovalDeclined', by: 'operator/otto', at: 3 };
const approve = (by: string, permittedActions: readonly string[], at = 2) =>
  ({ type: 'Approve', by, permittedActions, at }) as const;
const use = { type: 'UseApproval', by: 'operator/anna', digest: 'd1', at: 3 } as const;

describe('an approval request', () => {
  it('is recorded once, with its expiry time', () => {
    given()
      .when({ type: 'RequestApproval', ...facts, at: 1 })
      .records(requested);
    given(requested)
      .when({ type: 'RequestApproval', ...facts, at: 2 })
      .refuses('already-exists');
  });

  it('is approved once, by another operator who has the permission', () => {
    given(requested)
      .when(approve('operator/otto', ['export-private-key']))
      .records(approved);
    given(requested).when(approve('operator/otto', APPROVABLE_ACTIONS)).records(approved);
    given(requested, approved)
      .when(approve('operator/otto', ['export-private-key']))
      .recordsNothing();
    given(requested)
      .when(approve('operator/otto', ['publish-rules']))
      .refuses('wrong-role');
  });

  it('is never approved by the requester or by an anonymous caller', () => {
    given(requested).when(approve('operator/anna', APPROVABLE_ACTIONS)).refuses('own-request');
    given(requested).when(approve('cli', APPROVABLE_ACTIONS)).refuses('not-a-person');
  });

  it('can be used once, by the requester, for the requested action', () => {
    given(requested).when(use).refuses('not-approved');
    given(requested, approved).when(use).records(used);
    given(requested, approved)
      .when({ ...use, by: 'operator/otto' })
      .refuses('not-approved');
    given(requested, approved)
      .when({ ...use, digest: 'd2' })
      .refuses('approved-something-else');
    given(requested, approved, used).when(use).refuses('request-ended');
  });

  it('can be declined until it is used, also by the requester', () => {
    const decline = {
      type: 'Decline',
      by: 'operator/otto',
      permittedActions: ['export-private-key'],
      at: 3,
    } as const;
    given(requested).when(decline).records(declined);
    given(requested, approved).when(decline).records(declined);
    given(requested)
      .when({ ...decline, by: 'operator/anna', permittedActions: [] })
      .records({ ...declined, by: 'operator/anna' });
    given(requested)
      .when({ ...decline, permittedActions: ['publish-rules'] })
      .refuses('wrong-role');
    given(requested, declined)
      .when(approve('operator/otto', ['export-private-key']))
      .refuses('request-ended');
    given(requested, approved, used).when(decline).refuses('request-ended');
  });

  it('expires, whether approved or not', () => {
    const expiresAt = REQUEST_LIFETIME_MS + 1;
    given(requested)
      .when(approve('operator/otto', ['export-private-key'], expiresAt))
      .refuses('request-ended');
    given(requested, approved)
      .when({ ...use, at: expiresAt })
      .refuses('request-ended');
    given(requested, approved)
      .when({ ...use, at: expiresAt - 1 })
      .records({ ...used, at: expiresAt - 1 });
  });
});
