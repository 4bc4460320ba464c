/** Which actions need four-eyes approval. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { approvalPolicyDecider } from '#domain/admin/approvals/approval-policy.ts';
import { specification } from '#test/unit/domain/specification.ts';

const { given } = specification(approvalPolicyDecider);
const required = { type: 'ConsentDemanded', acts: ['export-private-key'], at: 1 } as const;
const requireApproval = {
  type: 'SetApprovalPolicy',
  acts: ['export-private-key'],
  approverCount: 2,
  at: 1,
} as const;

describe('the approval requirement', () => {
  it('is recorded once, and can be lifted', () => {
    given().when(requireApproval).records(required);
    given(required).when(requireApproval).recordsNothing();
    given(required)
      .when({ ...requireApproval, acts: [], at: 2 })
      .records({ ...required, acts: [], at: 2 });
  });
  it('is stored in schema 1, which earlier releases read, unless it names an action that they do not know', () => {
    for (const [action, schema] of [
      ['export-private-key', 1],
      ['appoint-delegate', 2],
      ['all', 2],
    ] as const)
      assert.equal(approvalPolicyDecider.minSchemaVersion?.({ ...required, acts: [action] }), schema, action);
  });
  it('needs a second approver to be enabled, but not to be lifted', () => {
    given()
      .when({ ...requireApproval, approverCount: 1 })
      .refuses('no-second-person');
    given(required)
      .when({ ...requireApproval, acts: [], approverCount: 1, at: 2 })
      .records({ ...required, acts: [], at: 2 });
  });
});
