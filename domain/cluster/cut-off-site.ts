/** What a site does when it is cut off from the others and cannot make a shadow copy. Stored as `spool.shadow`. */
import type { GatewayRole } from './gateway-role.ts';

export const PARTITION_POLICIES = ['accept', 'defer'] as const;
export type PartitionPolicy = (typeof PARTITION_POLICIES)[number];

/** The shared setting that records the choice. */
export const partitionPolicySetting = (choice: PartitionPolicy) =>
  ({ scope: 'cluster', name: 'spool.shadow', value: choice === 'accept' ? 'prefer' : 'require' }) as const;

/** A witness processes no mail, so its site does not count. */
export const hasMultipleSites = (
  members: readonly { readonly site: string; readonly role: GatewayRole }[],
): boolean => new Set(members.filter(({ role }) => role !== 'witness').map(({ site }) => site)).size > 1;
