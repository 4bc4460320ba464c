/** The router's declarations, in the shapes that tests need. */
import type { Role } from '#domain/admin/operators/role.ts';
import { ACCESS_RULES, ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import type { Procedure } from '#node/admin/server/api/access-rules.ts';

export const procedureNames = (matches: (procedure: Procedure) => unknown): string[] =>
  ADMIN_PROCEDURES.filter(matches).map(({ name }) => name);

/** The procedures that support viewing the past. */
export const PAST_PROCEDURES: ReadonlySet<string> = new Set(
  procedureNames(({ supportsPastView }) => supportsPastView === true),
);

export const mayCall = (name: string, roles: readonly Role[], organisation: string | null = null): boolean =>
  ACCESS_RULES.allowedProcedures({ roles, organisation }).has(name);
