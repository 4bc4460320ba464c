/**
 * Applies the result of a virus scan to the plan for one recipient. Pure.
 *
 * The pipeline decides twice: the first plan says whether to scan, and the second has the result among its facts. A dry run
 * stops after the first.
 */

import type { FailureName } from '#domain/kernel/outcome.ts';
import type { MailFacts } from '../facts.ts';
import { OVERRIDES } from '../overrides.ts';
import { type Reason, reason } from '../reasons.ts';
import type { ScanPolicy } from '../scan.ts';
import type { ScanResult } from '../scan-result.ts';
import type { PlanContext } from './context.ts';
import { bounceOrQuarantine, type RecipientPlan } from './plan.ts';

interface Finding {
  readonly failure: FailureName;
  readonly detail?: string;
  readonly action: ScanPolicy['infected' | 'unscannable'];
  readonly override: string;
  readonly reason: Reason;
}

/** A message without copies is not scanned. If it is quarantined, it is scanned on release. */
export const needsScan = ({ asks, copies }: RecipientPlan): boolean =>
  asks?.scan !== undefined && copies.length > 0;

export function planScan(plan: RecipientPlan, { mail, recipient, overrides }: PlanContext): RecipientPlan {
  const result = recipient.scan;
  const policy = plan.asks?.scan;
  if (!policy || !needsScan(plan)) return plan;
  if (!result) return { ...plan, reasons: [...plan.reasons, reason('scan.planned')] };
  const findings = scanFindings(result, policy);
  const clean = reason(result.isUnsure ? 'scan.unsure' : 'scan.clean', { scanners: result.scanners });
  const reasons = [
    ...plan.reasons,
    ...(findings.length > 0 ? findings.map(({ reason }) => reason) : [clean]),
  ];
  const finding = findings.find(
    ({ action, override }) => action !== 'deliver' && !overrides.includes(override),
  );
  if (!finding) return { ...plan, reasons };
  const { keysApart: _, awaitsLookup: __, content: ___, ...rest } = plan;
  return { ...rest, copies: [], end: toDisposition(finding, mail), reasons };
}

/** The most serious comes first. */
function scanFindings({ scanners, virus, unscannable, isSpam }: ScanResult, policy: ScanPolicy): Finding[] {
  const findings: Finding[] = [];
  if (virus !== undefined)
    findings.push({
      failure: 'virus-found',
      detail: virus,
      action: policy.infected,
      override: OVERRIDES.virus,
      reason: reason('scan.infected', { virus, scanner: scanners.at(-1) ?? '' }),
    });
  if (isSpam)
    findings.push({
      failure: 'spam',
      action: policy.spam ?? 'deliver',
      override: OVERRIDES.spam,
      reason: reason('scan.spam'),
    });
  if (unscannable)
    findings.push({
      failure: `not-scanned-${unscannable}`,
      action: policy.unscannable,
      override: OVERRIDES.notScanned,
      reason: reason(`failure.not-scanned-${unscannable}`),
    });
  return findings;
}

function toDisposition(
  { failure, detail, action, override }: Finding,
  mail: MailFacts,
): RecipientPlan['end'] {
  if (action === 'delete') return { kind: 'deleted' };
  const bounce = action === 'back-to-sender' ? bounceOrQuarantine(mail, failure, '') : null;
  if (bounce?.kind === 'back-to-sender') return bounce;
  return { kind: 'hold', reason: detail ? `${failure}: ${detail}` : failure, byRule: true, override };
}
