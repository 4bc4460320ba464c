/** Manages operators. Password hashes are exposed only to the sign-in code. */

import { operatorDecider, operatorStream } from '#domain/admin/operators/operator.ts';
import { ROLES, type Role } from '#domain/admin/operators/role.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { rightsOf } from '#node/admin/server/api/operator-rights.ts';
import { knownOrganisation, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { KnownOperator } from '#projections/operators.ts';

export interface OperatorRow {
  /** The sign-in name; part of the stream name. */
  readonly id: string;
  /** Display name. */
  readonly name: string;
  readonly roles: readonly Role[];
  /** Custom roles; `permissions` is the union of their permissions. Absent if there are none. */
  readonly ownRoles?: readonly string[] | undefined;
  readonly permissions?: readonly string[];
  /** Permissions from before an upgrade, which end when the role split is confirmed (`roles.review`). */
  readonly keptPermissions?: readonly string[];
  /** The organisation whose messages, users and rules the operator sees; null for all of them and the gateway itself. */
  readonly organisation: string | null;
  readonly enabled: boolean;
  /** The password was generated and must be changed at the next sign-in. */
  readonly mustChange: boolean;
  /** When that password expires or expired. Absent if it does not. */
  readonly passwordExpiresAtMs?: number;
}

interface Credential extends OperatorRow {
  readonly passwordHash: string;
  readonly passwordChangedAtMs?: number | undefined;
}

const HOUR_MS = 3_600_000;

interface NewOperator extends Pick<OperatorRow, 'id' | 'name' | 'roles' | 'ownRoles' | 'mustChange'> {
  readonly organisation?: string | undefined;
  readonly passwordHash: string;
}

export type OperatorsService = ReturnType<typeof operatorsService>;

export function operatorsService(deps: ServiceDeps) {
  const { operators, ownRoles: roles } = deps.models;
  const expiryOf = ({ operatorId, mustChange, createdAtMs, passwordChangedAtMs }: KnownOperator) => {
    const { signIn } = deps.models;
    const hours = signIn.settings.policy.initialPasswordHours;
    if (!mustChange || !hours || signIn.subjectOf(operatorId) !== null) return {};
    return { passwordExpiresAtMs: (passwordChangedAtMs ?? createdAtMs) + hours * HOUR_MS };
  };
  const rowOf = (operator: KnownOperator): OperatorRow => {
    const { operatorId, name, status, mustChange } = operator;
    const password = { mustChange, ...expiryOf(operator) };
    return {
      id: operatorId,
      name,
      ...rightsOf(deps.models, operator),
      enabled: status === 'enabled',
      ...password,
    };
  };
  const requireKnownRoles = (names: readonly string[] = []): void => {
    const unknown = names.find((name) => !roles.all.has(name));
    if (unknown === undefined) return;
    throw new AdminRefusal('unknown', 'operators.unknownRole', {
      role: unknown,
      roles: [...ROLES, ...roles.all.keys()],
    });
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
    async list(): Promise<readonly OperatorRow[]> {
      return [...operators.all()].map(rowOf);
    },
    /** For sign-in: the row with the password's PHC string, or null if there is no such operator. */
    async credential(id: string): Promise<Credential | null> {
      const found = operators.get(id);
      if (!found) return null;
      const { passwordHash, passwordChangedAtMs } = found;
      return { ...rowOf(found), passwordHash, passwordChangedAtMs };
    },
    async create({ id, ...fields }: NewOperator, by: Actor) {
      requireKnownRoles(fields.ownRoles);
      if (fields.organisation !== undefined) knownOrganisation(deps.models, fields.organisation);
      const command = { type: 'AddOperator', operatorId: id, ...fields } as const;
      await perform(deps, operatorDecider, operatorStream(id), command, by);
    },
    async setScope({ id, organisation }: { id: string; organisation: string | null }, by: Actor) {
      const command = {
        type: 'ChooseScope',
        organisation: organisation === null ? null : knownOrganisation(deps.models, organisation),
        otherAdministrators: otherAdministrators(id),
      } as const;
      await perform(deps, operatorDecider, operatorStream(id), command, by);
    },
    /** If `ownRoles` is omitted, the custom roles are unchanged. */
    async setRoles({ id, ...assignedRoles }: Pick<NewOperator, 'id' | 'roles' | 'ownRoles'>, by: Actor) {
      requireKnownRoles(assignedRoles.ownRoles);
      const command = {
        type: 'ChangeRoles',
        ...assignedRoles,
        otherAdministrators: otherAdministrators(id),
      } as const;
      await perform(deps, operatorDecider, operatorStream(id), command, by);
    },
    async setPassword({ id, ...fields }: Pick<NewOperator, 'id' | 'passwordHash' | 'mustChange'>, by: Actor) {
      await perform(deps, operatorDecider, operatorStream(id), { type: 'ChangePassword', ...fields }, by);
    },
    async setEnabled({ id, enabled }: { id: string; enabled: boolean }, by: Actor) {
      const command = enabled
        ? { type: 'EnableOperator' as const }
        : { type: 'DisableOperator' as const, otherAdministrators: otherAdministrators(id) };
      await perform(deps, operatorDecider, operatorStream(id), command, by);
    },
  };
}
