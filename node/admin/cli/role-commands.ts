/** `sealgate roles …`: roles that the company makes itself, and which roles an operator has. */
import { isRole } from '#domain/admin/operators/role.ts';
import type { OwnRoleRow } from '#node/admin/features/access/roles/roles-service.ts';
import type { Permission } from '#node/admin/server/api/access-rules.ts';
import { type Command, type CommandContext, needed, table, UsageError } from './command.ts';

const listed = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean);

/** `--roles`: those of the seven and custom ones, in one list. */
export function rolesGiven(context: CommandContext): { roles: string[]; ownRoles: string[] } {
  const names = listed(needed(context, 'roles'));
  return { roles: names.filter(isRole), ownRoles: names.filter((name) => !isRole(name)) };
}

function named({ words: [name] }: CommandContext): string {
  if (!name) throw new UsageError('a name is needed');
  return name;
}

export const ROLE_COMMANDS: Readonly<Record<string, Command>> = {
  roles: {
    usage: 'roles',
    does: 'the custom roles, and the permissions that they can have',
    async run({ admin, print }) {
      const all = await admin.query<{ roles: OwnRoleRow[]; permissions: Permission[] }>('roles.list');
      const cells = all.roles.map((role) => [
        role.name,
        role.permissions.join(' '),
        role.operators.join(' '),
      ]);
      print(all, [
        ...(cells.length === 0
          ? ['There is no custom role.']
          : table(['role', 'permissions', 'operators'], cells)),
        `Permissions: ${all.permissions.map(({ name }) => name).join(' ')}`,
      ]);
      return true;
    },
  },
  'roles set': {
    usage: 'roles set NAME --permissions PERMISSION,PERMISSION… --reason TEXT',
    does: 'makes a custom role, or gives it these permissions instead',
    options: ['permissions', 'reason'],
    async run(context) {
      const role = { name: named(context), permissions: listed(needed(context, 'permissions')) };
      await context.admin.change('roles.set', { ...role, reason: needed(context, 'reason') });
      context.print(role, ['done']);
      return true;
    },
  },
  'roles remove': {
    usage: 'roles remove NAME --reason TEXT',
    does: 'removes a custom role that nobody has',
    options: ['reason'],
    async run(context) {
      const name = named(context);
      await context.admin.change('roles.remove', { name, reason: needed(context, 'reason') });
      context.print({ name }, ['removed']);
      return true;
    },
  },
  'operators roles': {
    usage: 'operators roles ID --roles ROLE,ROLE… --reason TEXT',
    does: 'gives an operator these roles instead, custom ones too',
    options: ['roles', 'reason'],
    async run(context) {
      const chosen = { id: named(context), ...rolesGiven(context) };
      await context.admin.change('operators.setRoles', { ...chosen, reason: needed(context, 'reason') });
      context.print(chosen, ['done']);
      return true;
    },
  },
};
