/** The partner's own copy of an answer given in the portal: a PDF, whatever the rules are (SpoolHeader.portalCopy). */

import { type Copy, type RecipientPlan, UNPROTECTED } from './plan.ts';
import { reason } from './reasons.ts';

export function planPortalCopy(recipient: string): RecipientPlan {
  const copy: Copy = {
    deliverTo: recipient,
    untouched: false,
    decrypt: false,
    verify: null,
    // Unsigned: what came from outside never gets a signature of ours.
    protection: { ...UNPROTECTED, encrypt: 'pdf' },
    headerEdits: [],
  };
  const reasons = [reason('step.portalCopy')];
  return { recipient, rule: null, copies: [copy], end: { kind: 'delivered' }, reasons };
}
