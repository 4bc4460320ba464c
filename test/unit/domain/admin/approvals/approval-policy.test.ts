/** For what two persons have to agree. */
import { describe, it } from 'node:test';
import { approvalPolicyDecider } from '#domain/admin/approvals/approval-policy.ts';
import { specification } from '../../specification.ts';

const { given } = specification(approvalPolicyDecider);
const demanded = { type: 'ConsentDemanded', acts: ['export-private-key'], at: 1 } as const;
const demand = { type: 'DemandConsent', acts: ['export-private-key'], persons: 2, at: 1 } as const;

describe('the demand for consent', () => {
  it('is recorded once, and ended', () => {
    given().when(demand).records(demanded);
    given(demanded).when(demand).recordsNothing();
    given(demanded)
      .when({ ...demand, acts: [], at: 2 })
      .records({ ...demanded, acts: [], at: 2 });
  });
  it('needs a second person who can approve; its end does not', () => {
    given()
      .when({ ...demand, persons: 1 })
      .refuses('no-second-person');
    given(demanded)
      .when({ ...demand, acts: [], persons: 1, at: 2 })
      .records({ ...demanded, acts: [], at: 2 });
  });
});
