/** Derives the alerts about HSM keys that only one gateway can use, or none. Pure. */
import type { KeyRisk } from '#node/admin/features/pki/key-availability/key-risks.ts';
import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';

export function hsmKeyAlert({ problem, kind, count, owners, moreOwners, gateways, joined }: KeyRisk): Alert {
  const facts: Record<string, string | number> = { name: kind, context: kind, count };
  if (owners.length > 0) facts.owners = owners.join(', ');
  if (moreOwners > 0) facts.moreOwners = moreOwners;
  if (problem === 'lost') return createAlert(kind === 'old' ? 'amber' : 'red', 'hsm-key-lost', facts);
  facts.gateways = gateways.join(', ');
  if (joined.length === 0) return createAlert('amber', 'hsm-key-single', facts);
  // The keys may be on their way, so nobody is notified yet.
  return { ...createAlert('amber', 'hsm-key-single', { ...facts, joined: joined.join(', ') }), isEcho: true };
}
