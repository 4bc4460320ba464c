/** Derives the alerts about HSM keys that only one gateway can use, or none. Pure. */
import type { KeyRisk, KeyRiskSummary } from '#node/admin/features/pki/key-availability/key-risks.ts';
import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';

export function hsmKeyAlerts({ risks, missingTrust = [] }: KeyRiskSummary): Alert[] {
  const alerts = risks.map(hsmKeyAlert);
  // The alert about existing keys has the same remedy.
  const isReported = (gateway: string): boolean =>
    risks.some(({ kind, gateways }) => kind === 'wrappable' && gateways.includes(gateway));
  for (const { gateway, peer } of missingTrust.filter((item) => !isReported(item.gateway)))
    alerts.push(
      createAlert('amber', 'hsm-key-single', { name: `${gateway} ${peer}`, context: 'trust', gateway, peer }),
    );
  return alerts;
}

function hsmKeyAlert({ problem, kind, count, owners, moreOwners, gateways, joined }: KeyRisk): Alert {
  const facts: Record<string, string | number> = { name: kind, context: kind, count };
  if (owners.length > 0) facts.owners = owners.join(', ');
  if (moreOwners > 0) facts.moreOwners = moreOwners;
  if (problem === 'lost') return createAlert(kind === 'old' ? 'amber' : 'red', 'hsm-key-lost', facts);
  facts.gateways = gateways.join(', ');
  if (joined.length === 0) return createAlert('amber', 'hsm-key-single', facts);
  // The keys may be on their way, so nobody is notified yet.
  if (kind === 'wrappable' || kind === 'sealed') facts.joined = joined.join(', ');
  return { ...createAlert('amber', 'hsm-key-single', facts), isEcho: true };
}
