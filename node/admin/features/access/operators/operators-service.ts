/** Operators of the management; the password hash leaves here only for the sign-in. */
import { operatorDecider, operatorStream } from '#domain/admin/operators/operator.ts';
import { ROLES } from '#domain/admin/operators/role.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { knownOrganisation } from '#node/admin/server/api/known-organisation.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { KnownOperator } from '#projections/operators.ts';
import type { OperatorRow, OperatorsService } from './operators-types.ts';

export function operatorsService(deps: ServiceDeps): OperatorsService {
  const { operators, ownRoles: roles } = deps.models;
  const rowOf = (operator: KnownOperator): OperatorRow => {
    const { operatorId, name, ownRoles = [], status, mustChange, organisation = null } = operator;
    const rights = {
      roles: operator.roles,
      ownRoles,
      permissions: roles.permissionsOf(ownRoles),
      organisation,
    };
    return { id: operatorId, name, ...rights, enabled: status === 'enabled', mustChange };
  };
  const checkKnown = (names: readonly string[] = []): void => {
    const unknown = names.find((name) => !roles.all.has(name));
    if (unknown === undefined) return;
    throw new AdminRefusal(
      'unknown',
      `There is no role ${unknown}. There are: ${[...ROLES, ...roles.all.keys()].join(', ')}.`,
    );
  };
  const otherAdministrators = (id: string): number =>
    [...operators.all()].filter(
      (o) =>
        o.operatorId !== id &&
        o.status === 'enabled' &&
        (o.organisation ?? null) === null &&
        o.roles.includes('administrator'),
    ).length;
  return {
    async list() {
      return [...operators.all()].map(rowOf);
    },
    async credential(id) {
      const found = operators.get(id);
      return found ? { ...rowOf(found), passwordHash: found.passwordHash } : null;
    },
    async create({ id, ...given }, by) {
      checkKnown(given.ownRoles);
      if (given.organisation !== undefined) knownOrganisation(deps.models, given.organisation);
      const command = { type: 'AddOperator' as const, operatorId: id, ...given, at: by.atMs };
      await perform(deps, operatorDecider, operatorStream(id), command, by);
    },
    async setScope({ id, organisation }, by) {
      const command = {
        type: 'ChooseScope' as const,
        organisation: organisation === null ? null : knownOrganisation(deps.models, organisation),
        otherAdministrators: otherAdministrators(id),
        at: by.atMs,
      };
      await perform(deps, operatorDecider, operatorStream(id), command, by);
    },
    async setRoles({ id, ...chosen }, by) {
      checkKnown(chosen.ownRoles);
      const command = {
        type: 'ChangeRoles' as const,
        ...chosen,
        otherAdministrators: otherAdministrators(id),
        at: by.atMs,
      };
      await perform(deps, operatorDecider, operatorStream(id), command, by);
    },
    async setPassword({ id, ...given }, by) {
      const command = { type: 'ChangePassword' as const, ...given, at: by.atMs };
      await perform(deps, operatorDecider, operatorStream(id), command, by);
    },
    async setEnabled({ id, enabled }, by) {
      const command = enabled
        ? { type: 'EnableOperator' as const, at: by.atMs }
        : { type: 'DisableOperator' as const, otherAdministrators: otherAdministrators(id), at: by.atMs };
      await perform(deps, operatorDecider, operatorStream(id), command, by);
    },
  };
}
