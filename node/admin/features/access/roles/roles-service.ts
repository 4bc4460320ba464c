/** Reads custom roles from the read models and changes them through their decider. */

import { customRoleDecider, customRoleStream, isRole } from '#domain/admin/operators/role.ts';
import {
  legacyPermissions,
  ROLE_SPLIT_STREAM,
  roleSplitDecider,
} from '#domain/admin/operators/role-split.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface CustomRoleRow {
  readonly name: string;
  readonly permissions: readonly string[];
  /** Operators who have this role. */
  readonly operators: readonly string[];
}

export function createRolesService(deps: ServiceDeps) {
  const { operators, customRoles } = deps.models;
  const listHolders = (name: string): string[] =>
    [...operators.all()].filter((item) => item.ownRoles?.includes(name)).map(({ operatorId }) => operatorId);
  return {
    list: async (): Promise<readonly CustomRoleRow[]> =>
      [...customRoles.all].map(([name, permissions]) => ({
        name,
        permissions,
        operators: listHolders(name),
      })),
    review: async (coversKeyProcedures: (scope: readonly string[]) => boolean) =>
      buildRoleReview(deps.models, deps.nowMs(), coversKeyProcedures),
    /** Ends the permissions that were kept from before the upgrade. */
    async confirmSplit(_: object, actor: Actor) {
      await perform(deps, roleSplitDecider, ROLE_SPLIT_STREAM, { type: 'ConfirmRoleSplit' }, actor);
    },
    /** Creates or updates a role. The change applies from each holder's next request. */
    async set({ name, permissions }: { name: string; permissions: readonly string[] }, actor: Actor) {
      const command = { type: 'DefineRole', name, permissions } as const;
      await perform(deps, customRoleDecider, customRoleStream(name), command, actor);
    },
    async remove({ name }: { name: string }, actor: Actor) {
      await awaitReadModels(deps); // Include assignments just made on another gateway.
      const command = { type: 'RemoveRole', holders: listHolders(name).length } as const;
      await perform(deps, customRoleDecider, customRoleStream(name), command, actor);
    },
  };
}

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

/**
 * Lists what an administrator should review before confirming the role split after an upgrade
 * (domain/admin/operators/role-split.ts). `coversKeyProcedures` tells whether a token's scope covers any procedure that the
 * split concerns.
 */
function buildRoleReview(
  { roleSplit, operators, customRoles, apiTokens, signIn }: ReadModels,
  nowMs: number,
  coversKeyProcedures: (scope: readonly string[]) => boolean,
): RoleReview {
  if (roleSplit.isConfirmed) return { isConfirmed: true, rows: [] };
  const toRows = (kind: RoleReviewRow['kind'], name: string, names: readonly string[]): RoleReviewRow[] => {
    const roles = names.filter(isRole);
    const permissions = customRoles.listPermissions(names);
    const hadKeys =
      roles.includes('administrator') ||
      roles.includes('ca-operator') ||
      permissions.includes('change-certificates');
    const gained = roles.includes('user-operator') && !hadKeys ? ['change-certificates'] : [];
    return [
      ...legacyPermissions(roles, permissions).map((permission) => ({ permission, change: 'kept' as const })),
      ...gained.map((permission) => ({ permission, change: 'gained' as const })),
    ].map((row) => ({ kind, name, ...row }));
  };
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
