/** What an operator may call, by his roles and his organisation. What no table names is closed. */
import type { Role } from '#domain/admin/operators/role.ts';
import { ACT_PROCEDURES } from './guarded-procedures.ts';
import { PERMISSIONS } from './permissions.ts';
import { PROCEDURE_ACCESS } from './roles.ts';
import { WITHIN_ORGANISATION } from './within-organisation.ts';

/**
 * Whether an operator with these roles may call `procedure`; null roles = nobody is signed in. `organisation`: the only one that he
 * sees; null: all.
 */
export function mayCall(
  procedure: string,
  roles: readonly Role[] | null,
  organisation: string | null = null,
): boolean {
  if (organisation !== null && !WITHIN_ORGANISATION.has(procedure)) return false;
  const access = Object.hasOwn(PROCEDURE_ACCESS, procedure) ? PROCEDURE_ACCESS[procedure] : undefined;
  if (access === undefined) return false;
  if (access === 'public') return true;
  if (roles === null) return false;
  if (access === 'anyone' || roles.includes('administrator')) return true;
  return access.some((role) => roles.includes(role));
}

interface Rights {
  readonly roles: readonly Role[];
  /** Those of his custom roles. */
  readonly permissions?: readonly string[];
  readonly organisation: string | null;
}

/** Whoever may do what can need two persons may also be the second one. */
const AS_SECOND_PERSON = ['approvals.list', 'approvals.decide', 'approvals.policy', 'approvals.setPolicy'];

/** The server refuses all others, and the page shows only what would work. */
export function proceduresOf({ roles, permissions = [], organisation }: Rights): ReadonlySet<string> {
  const permitted = PERMISSIONS.filter(({ name }) => permissions.includes(name)).flatMap(
    (one) => one.procedures,
  );
  if (Object.values(ACT_PROCEDURES).some((name) => permitted.includes(name)))
    permitted.push(...AS_SECOND_PERSON);
  return new Set([
    ...Object.keys(PROCEDURE_ACCESS).filter((name) => mayCall(name, roles, organisation)),
    ...permitted.filter((name) => mayCall(name, ['administrator'], organisation)),
  ]);
}
