/**
 * The split of key management between two roles: user operators manage users' keys and certificates, and CA operators
 * manage CAs and trust. Earlier releases gave both to the CA operator, and to the `certificates` permissions.
 *
 * Stream `role-split`. Until the split is confirmed, these roles keep what they had, so an upgrade records nothing. A new
 * installation confirms it at its first start.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';
import type { Role } from './role.ts';

export const ROLE_SPLIT_STREAM = 'role-split';

/** The state is whether the split is confirmed. */
export const roleSplitDecider: Decider<
  Timed<{ type: 'ConfirmRoleSplit' }>,
  Timed<{ type: 'RoleSplitConfirmed' }>,
  boolean
> = {
  initialState: false,
  schemas: { RoleSplitConfirmed: 1 },
  decide: ({ at }, isConfirmed) => (isConfirmed ? accept() : accept({ type: 'RoleSplitConfirmed', at })),
  evolve: () => true,
};

/** The permissions that a holder of these roles and permissions has only until the split is confirmed. */
export function legacyPermissions(roles: readonly Role[], permissions: readonly string[]): string[] {
  if (roles.includes('administrator')) return [];
  const canChangeKeys = roles.includes('user-operator') || permissions.includes('change-certificates');
  if (roles.includes('ca-operator')) return canChangeKeys ? [] : ['change-certificates'];
  if (permissions.includes('change-trust')) return [];
  if (permissions.includes('change-certificates')) return ['change-trust'];
  const canViewTrust = roles.includes('auditor') || permissions.includes('see-trust');
  return permissions.includes('see-certificates') && !canViewTrust ? ['see-trust'] : [];
}
