/** Generates the table of which role may call which procedure. It is committed so that any change of access shows in a diff. */
import { ROLES, type Role } from '#domain/admin/operators/role.ts';
import { ACCESS_RULES, ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { procedureArea } from '#node/admin/server/api/access-rules.ts';
import { listGuardedActions } from '#node/admin/server/api/procedure-meta.ts';

const canCall = (procedure: string, role: Role, organisation: string | null = null): boolean =>
  ACCESS_RULES.allowedProcedures({ roles: [role], organisation }).has(procedure);

export function generateRoleMatrix(): string {
  const head = [
    'procedure',
    ...ROLES.map((role) => role.replace('-operator', '')),
    'one organisation',
    'area',
    'exposes',
  ];
  const mark = (isAllowed: boolean): string => (isAllowed ? 'x' : '-');
  const rows = ADMIN_PROCEDURES.toSorted((a, b) => (a.name < b.name ? -1 : 1)).map((procedure) => [
    procedure.name,
    ...ROLES.map((role) => mark(canCall(procedure.name, role))),
    mark(canCall(procedure.name, 'administrator', 'any')),
    procedure.access === 'public' ? 'before sign-in' : (procedureArea(procedure) ?? '-'),
    listGuardedActions(procedure).join(' ') || '-',
  ]);
  return [head, ...rows].map((cells) => `${cells.join('\t')}\n`).join('');
}
