/** The table of who may call what, as docs/reference/role-matrix.md has it. Run by itself, it writes that file. */
import { writeFileSync } from 'node:fs';
import { ROLES } from '#domain/admin/operators/role.ts';
import { mayCall } from '#node/admin/server/api/may-call.ts';
import { areaOf } from '#node/admin/server/api/permissions.ts';
import { PROCEDURE_ACCESS } from '#node/admin/server/api/roles.ts';

export const MATRIX_FILE = 'docs/reference/role-matrix.md';

export function roleMatrix(): string {
  const head = [
    'procedure',
    ...ROLES.map((role) => role.replace('-operator', '')),
    'one organisation',
    'area',
  ];
  const mark = (may: boolean): string => (may ? 'x' : '');
  const rows = Object.keys(PROCEDURE_ACCESS)
    .sort()
    .map((name) => [
      `\`${name}\``,
      ...ROLES.map((role) => mark(mayCall(name, [role]))),
      mark(mayCall(name, ['administrator'], 'any')),
      mayCall(name, null) ? 'before sign-in' : (areaOf(name) ?? ''),
    ]);
  return [
    '# Who may call what',
    '',
    'Each procedure of the [API](api.md) with the [roles](roles.md) that may call it. *One organisation*: it is open to operators of one',
    'organisation, too. *Area*: which permission of a custom role has it. Made by `node deploy/run.mjs test/support/docs/role-matrix.ts`.',
    '',
    ...[head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`),
    '',
  ].join('\n');
}

if (import.meta.main) writeFileSync(MATRIX_FILE, roleMatrix());
