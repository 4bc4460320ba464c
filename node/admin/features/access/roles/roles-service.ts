/** Custom roles from the read models; changes by their decider. */
import { ownRoleDecider, ownRoleStream } from '#domain/admin/operators/role.ts';
import { awaitReadModels, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { RolesService } from './roles-types.ts';

export function rolesService(deps: ServiceDeps): RolesService {
  const { operators, ownRoles } = deps.models;
  const holders = (name: string): string[] =>
    [...operators.all()].filter((item) => item.ownRoles?.includes(name)).map(({ operatorId }) => operatorId);
  return {
    list: async () =>
      [...ownRoles.all].map(([name, permissions]) => ({ name, permissions, operators: holders(name) })),
    async set({ name, permissions }, by) {
      const command = { type: 'DefineRole' as const, name, permissions, at: by.atMs };
      await perform(deps, ownRoleDecider, ownRoleStream(name), command, by);
    },
    async remove({ name }, by) {
      await awaitReadModels(deps); // Who got it on another gateway just now counts.
      const command = { type: 'RemoveRole' as const, holders: holders(name).length, at: by.atMs };
      await perform(deps, ownRoleDecider, ownRoleStream(name), command, by);
    },
  };
}
