/** Reads custom roles from the read models and changes them through their decider. */

import { customRoleDecider, customRoleStream } from '#domain/admin/operators/role.ts';
import { ROLE_SPLIT_STREAM, roleSplitDecider } from '#domain/admin/operators/role-split.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { buildRoleReview } from './role-review.ts';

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
