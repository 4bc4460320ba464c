/** Manages operators. Password hashes are exposed only to the sign-in code. */

import { operatorDecider, operatorStream } from '#domain/admin/operators/operator.ts';
import { ROLES, type Role } from '#domain/admin/operators/role.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { requireKnownOrganisation } from '#node/admin/server/api/known-organisation.ts';
import { requireMajority } from '#node/admin/server/api/offline-actions.ts';
import { getOperatorRights } from '#node/admin/server/api/operator-rights.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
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

interface OperatorAccount extends OperatorRow {
  readonly passwordHash: string;
  readonly passwordChangedAtMs?: number | undefined;
}

interface NewOperator extends Pick<OperatorRow, 'id' | 'name' | 'roles' | 'ownRoles' | 'mustChange'> {
  readonly organisation?: string | undefined;
  readonly passwordHash: string;
}

export type OperatorsService = ReturnType<typeof createOperatorsService>;

export function createOperatorsService(deps: ServiceDeps) {
  const { operators } = deps.models;
  return {
    async list(): Promise<readonly OperatorRow[]> {
      return [...operators.all()].map((operator) => toOperatorRow(deps, operator));
    },
    /** For sign-in: the row with the password's PHC string, or null if there is no such operator. */
    async findAccount(id: string): Promise<OperatorAccount | null> {
      const operator = operators.get(id);
      if (!operator) return null;
      const { passwordHash, passwordChangedAtMs } = operator;
      return { ...toOperatorRow(deps, operator), passwordHash, passwordChangedAtMs };
    },
    async create({ id, ...fields }: NewOperator, actor: Actor) {
      requireKnownRoles(deps, fields.ownRoles);
      if (fields.organisation !== undefined) requireKnownOrganisation(deps.models, fields.organisation);
      const command = { type: 'AddOperator', operatorId: id, ...fields } as const;
      await perform(deps, operatorDecider, operatorStream(id), command, actor);
    },
    async setScope({ id, organisation }: { id: string; organisation: string | null }, actor: Actor) {
      const command = {
        type: 'SetScope',
        organisation: organisation === null ? null : requireKnownOrganisation(deps.models, organisation),
        otherAdministrators: countOtherAdministrators(deps.models, id),
      } as const;
      await perform(deps, operatorDecider, operatorStream(id), command, actor);
    },
    /** If `ownRoles` is omitted, the custom roles are unchanged. */
    async setRoles({ id, ...assignedRoles }: Pick<NewOperator, 'id' | 'roles' | 'ownRoles'>, actor: Actor) {
      requireKnownRoles(deps, assignedRoles.ownRoles);
      const command = {
        type: 'ChangeRoles',
        ...assignedRoles,
        otherAdministrators: countOtherAdministrators(deps.models, id),
      } as const;
      await perform(deps, operatorDecider, operatorStream(id), command, actor);
    },
    async setPassword(
      { id, ...fields }: Pick<NewOperator, 'id' | 'passwordHash' | 'mustChange'>,
      actor: Actor,
    ) {
      await requireMajority(deps, 'offline.operatorPassword');
      await perform(deps, operatorDecider, operatorStream(id), { type: 'ChangePassword', ...fields }, actor);
    },
    async setEnabled({ id, enabled }: { id: string; enabled: boolean }, actor: Actor) {
      const command = enabled
        ? { type: 'EnableOperator' as const }
        : {
            type: 'DisableOperator' as const,
            otherAdministrators: countOtherAdministrators(deps.models, id),
          };
      await perform(deps, operatorDecider, operatorStream(id), command, actor);
    },
  };
}

function toOperatorRow({ models }: ServiceDeps, operator: KnownOperator): OperatorRow {
  const { operatorId, name, status, mustChange } = operator;
  const passwordExpiresAtMs = findPasswordExpiry(models, operator);
  return {
    id: operatorId,
    name,
    ...getOperatorRights(models, operator),
    enabled: status === 'enabled',
    mustChange,
    ...(passwordExpiresAtMs !== null && { passwordExpiresAtMs }),
  };
}

/** Only a generated password that has yet to be changed can expire. */
function findPasswordExpiry(
  { signIn }: ServiceDeps['models'],
  { operatorId, mustChange, createdAtMs, passwordChangedAtMs }: KnownOperator,
): number | null {
  const hours = signIn.settings.policy.initialPasswordHours;
  if (!mustChange || !hours || signIn.getSubject(operatorId) !== null) return null;
  return (passwordChangedAtMs ?? createdAtMs) + hours * HOUR_MS;
}

function requireKnownRoles({ models: { customRoles } }: ServiceDeps, names: readonly string[] = []): void {
  const unknownRole = names.find((name) => !customRoles.all.has(name));
  if (unknownRole === undefined) return;
  throw new AdminRefusal('unknown', 'operators.unknownRole', {
    role: unknownRole,
    roles: [...ROLES, ...customRoles.all.keys()],
  });
}

export const countOtherAdministrators = ({ operators }: ServiceDeps['models'], id: string): number =>
  [...operators.all()].filter(
    (operator) =>
      operator.operatorId !== id &&
      operator.status === 'enabled' &&
      (operator.organisation ?? null) === null &&
      operator.roles.includes('administrator'),
  ).length;
