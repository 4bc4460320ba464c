/** The table of who may call what, as docs/reference/role-matrix.md has it. Run by itself, it writes that file. */
import { writeFileSync } from 'node:fs';
import { ROLES } from '#domain/admin/operators/role.ts';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { areaOf } from '#node/admin/server/api/access-rules.ts';
import { mayCall } from '../node/admin/server/declared-procedures.ts';

export const MATRIX_FILE = 'docs/reference/role-matrix.md';

export function roleMatrix(): string {
  const head = [
    'procedure',
    ...ROLES.map((role) => role.replace('-operator', '')),
    'one organisation',
    'area',
  ];
  const mark = (may: boolean): string => (may ? 'x' : '');
  const rows = ADMIN_PROCEDURES.toSorted((a, b) => (a.name < b.name ? -1 : 1)).map((procedure) => [
    `\`${procedure.name}\``,
    ...ROLES.map((role) => mark(mayCall(procedure.name, [role]))),
    mark(mayCall(procedure.name, ['administrator'], 'any')),
    procedure.access === 'public' ? 'before sign-in' : (areaOf(procedure) ?? ''),
  ]);
  return [
    '# Who may call what',
    '',
    'Each procedure of the [API](api.md) with the [roles](../operations/roles.md) that may call it. *One organisation*: it is open to operators of one',
    'organisation, too. *Area*: which permission of a custom role has it. Made by `node deploy/run.mjs test/support/docs/role-matrix.ts`.',
    '',
    ...[head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`),
    '',
  ].join('\n');
}

if (import.meta.main) writeFileSync(MATRIX_FILE, roleMatrix());
