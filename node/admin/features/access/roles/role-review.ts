/**
 * Lists what an administrator should review before confirming the role split after an upgrade
 * (domain/admin/operators/role-split.ts).
 */

import { isRole } from '#domain/admin/operators/role.ts';
import { legacyPermissions } from '#domain/admin/operators/role-split.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface RoleReviewRow {
  /** `mapping` is a claim value that single sign-on maps to roles. */
  readonly kind: 'operator' | 'token' | 'role' | 'mapping';
  readonly name: string;
  /** A permission such as `change-certificates`. */
  readonly permission: string;
  /** `kept`: ends when the split is confirmed. `gained`: added to the User Operator role by the upgrade. */
  readonly change: 'kept' | 'gained';
}

export interface RoleReview {
  readonly isConfirmed: boolean;
  /** Empty once the split is confirmed. */
  readonly rows: readonly RoleReviewRow[];
}

/** `coversKeyProcedures` tells whether a token's scope covers any procedure that the split concerns. */
export function buildRoleReview(
  { roleSplit, operators, customRoles, apiTokens, signIn }: ReadModels,
  nowMs: number,
  coversKeyProcedures: (scope: readonly string[]) => boolean,
): RoleReview {
  if (roleSplit.isConfirmed) return { isConfirmed: true, rows: [] };
  const toRows = (kind: RoleReviewRow['kind'], name: string, roleNames: readonly string[]): RoleReviewRow[] =>
    listPermissionChanges(customRoles, roleNames).map((change) => ({ kind, name, ...change }));
  const rolesByActor = new Map(
    [...operators.all()].map((item) => [
      `operator/${item.operatorId}`,
      [...item.roles, ...(item.ownRoles ?? [])],
    ]),
  );
  const tokens = [...apiTokens.all()].filter(
    ({ status, isCreatorDisabled, details }) =>
      status !== 'revoked' &&
      !isCreatorDisabled &&
      nowMs < details.until &&
      coversKeyProcedures(details.scope),
  );
  const { provider } = signIn.settings;
  const mappings = Map.groupBy(provider?.rolesClaim ? provider.roles : [], ({ value }) => value);
  const rows = [
    ...[...rolesByActor].flatMap(([actor, names]) =>
      toRows('operator', actor.replace('operator/', ''), names),
    ),
    ...tokens.flatMap(({ details }) =>
      toRows('token', details.tokenId, rolesByActor.get(details.maker) ?? []),
    ),
    ...[...customRoles.all.keys()].flatMap((name) => toRows('role', name, [name])),
    ...[...mappings].flatMap(([value, items]) =>
      toRows(
        'mapping',
        value,
        items.map(({ role }) => role),
      ),
    ),
  ];
  return { isConfirmed: false, rows };
}

/** `roleNames` are built-in and custom roles. */
function listPermissionChanges(
  customRoles: ReadModels['customRoles'],
  roleNames: readonly string[],
): Pick<RoleReviewRow, 'permission' | 'change'>[] {
  const roles = roleNames.filter(isRole);
  const permissions = customRoles.listPermissions(roleNames);
  const hadKeys =
    roles.includes('administrator') ||
    roles.includes('ca-operator') ||
    permissions.includes('change-certificates');
  const gained = roles.includes('user-operator') && !hadKeys ? ['change-certificates'] : [];
  return [
    ...legacyPermissions(roles, permissions).map((permission) => ({ permission, change: 'kept' as const })),
    ...gained.map((permission) => ({ permission, change: 'gained' as const })),
  ];
}
