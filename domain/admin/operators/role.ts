/** The seven built-in operator roles. The admin server's role matrix defines their permissions. */
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';

export const ROLES = [
  'administrator',
  'network-operator',
  'user-operator',
  'ca-operator',
  'policy-operator',
  'system-operator',
  'auditor',
] as const;

export type Role = (typeof ROLES)[number];

export function isRole(text: string): text is Role {
  return (ROLES as readonly string[]).includes(text);
}

// A custom role, composed of the permissions of the built-in roles. Stream `role/<name>`.
//
// Permissions are names. A name that this version does not know grants nothing.

export const customRoleStream = (name: string): string => `role/${name}`;

/** Safe in URLs, log lines and comma-separated lists. */
const CUSTOM_ROLE_NAME = /^[a-z0-9][a-z0-9._-]{0,39}$/;

export type CustomRoleCommand = Timed<
  | { type: 'DefineRole'; name: string; permissions: readonly string[] }
  | {
      type: 'RemoveRole';
      /** The number of operators who have the role, including disabled ones (from the read model). */
      holders: number;
    }
>;

export type CustomRoleEvent = Timed<
  { type: 'RoleDefined'; name: string; permissions: readonly string[] } | { type: 'RoleRemoved' }
>;

type CustomRoleRefusal = 'malformed-name' | 'built-in-role' | 'unknown' | 'role-is-held';

/** The role's permissions, or null if it does not exist. */
type CustomRole = readonly string[] | null;

export const customRoleDecider: Decider<CustomRoleCommand, CustomRoleEvent, CustomRole, CustomRoleRefusal> = {
  initialState: null,
  schemas: { RoleDefined: 1, RoleRemoved: 1 },

  decide(command, role) {
    switch (command.type) {
      case 'DefineRole': {
        const { name, at } = command;
        if (!CUSTOM_ROLE_NAME.test(name)) return refuse('malformed-name');
        if (isRole(name)) return refuse('built-in-role');
        const permissions = [...new Set(command.permissions)].sort();
        return permissions.join() === role?.join()
          ? accept()
          : accept({ type: 'RoleDefined', name, permissions, at });
      }
      case 'RemoveRole':
        if (role === null) return refuse('unknown');
        return command.holders > 0 ? refuse('role-is-held') : accept({ type: 'RoleRemoved', at: command.at });
    }
  },

  evolve: (_, event) => (event.type === 'RoleDefined' ? event.permissions : null),
};
