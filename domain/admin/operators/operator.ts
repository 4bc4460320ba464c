/**
 * The life cycle of an operator: added, roles or password changed, disabled, enabled.
 *
 * Stream `operator/<id>`. The id is the sign-in name, so a name can be used only once. The log stores an Argon2id hash
 * (PHC string), never a password.
 */
import { accept, type Decider, type Decision, refuse, type Timed } from '#domain/kernel/decider.ts';
import { isRole, type Role } from './role.ts';

export const operatorStream = (operatorId: string): string => `operator/${operatorId}`;

/** The administrator that the first start creates. */
export const FIRST_OPERATOR = 'admin';

interface OperatorDetails {
  readonly operatorId: string;
  readonly name: string;
  readonly passwordHash: string;
  /** The password was generated and must be changed at the next sign-in. */
  readonly mustChange: boolean;
  readonly roles: readonly Role[];
}

export type OperatorCommand = Timed<
  | ({
      type: 'AddOperator';
      /** Names of custom roles. */
      ownRoles?: readonly string[] | undefined;
      /** The only organisation that the operator can access. If absent, all organisations and the gateway itself. */
      organisation?: string | undefined;
    } & OperatorDetails)
  | {
      type: 'SetScope';
      /** Null means all organisations and the gateway itself. */
      organisation: string | null;
      otherAdministrators: number;
    }
  | {
      type: 'ChangeRoles';
      roles: readonly Role[];
      /** Names of custom roles. Unchanged if absent. */
      ownRoles?: readonly string[] | undefined;
      /** The number of other enabled administrators of the whole gateway (from the read model). */
      otherAdministrators: number;
    }
  | { type: 'ChangePassword'; passwordHash: string; mustChange: boolean }
  | { type: 'DisableOperator'; otherAdministrators: number }
  | { type: 'EnableOperator' }
>;

export type OperatorEvent = Timed<
  | ({ type: 'OperatorAdded' } & OperatorDetails)
  | { type: 'OperatorScopeChosen'; organisation: string | null }
  | { type: 'OperatorRolesChanged'; roles: readonly Role[] }
  | { type: 'OperatorOwnRolesChosen'; ownRoles: readonly string[] }
  | { type: 'OperatorPasswordChanged'; passwordHash: string; mustChange: boolean }
  | { type: 'OperatorDisabled' }
  | { type: 'OperatorEnabled' }
>;

export type OperatorRefusal =
  'already-exists' | 'unknown' | 'malformed-name' | 'not-a-password-hash' | 'no-role' | 'last-administrator';

export type Operator =
  | { readonly status: 'absent' }
  | ({
      readonly status: 'enabled' | 'disabled';
      /** Names of custom roles, if any. */
      readonly ownRoles?: readonly string[];
      /** Absent or null means unrestricted. */
      readonly organisation?: string | null;
    } & OperatorDetails);

const SIGN_IN_NAME = /^[a-z0-9][a-z0-9._-]{0,63}$/; // Safe in URLs, file names and log lines.
const ARGON2ID_HASH = /^\$argon2id\$v=19\$m=\d+,t=\d+,p=\d+\$[A-Za-z0-9+/]+\$[A-Za-z0-9+/]+$/;

export const operatorDecider: Decider<OperatorCommand, OperatorEvent, Operator, OperatorRefusal> = {
  initialState: { status: 'absent' },
  schemas: {
    OperatorAdded: 1,
    OperatorScopeChosen: 1,
    OperatorRolesChanged: 1,
    OperatorOwnRolesChosen: 1,
    OperatorPasswordChanged: 1,
    OperatorDisabled: 1,
    OperatorEnabled: 1,
  },

  decide(command, operator) {
    if (command.type === 'AddOperator') return addOperator(command, operator);
    if (operator.status === 'absent') return refuse('unknown');
    switch (command.type) {
      case 'SetScope': {
        const { organisation, at } = command;
        if (organisation === (operator.organisation ?? null)) return accept();
        if (organisation !== null && isLastAdministrator(operator, command))
          return refuse('last-administrator');
        return accept({ type: 'OperatorScopeChosen', organisation, at });
      }
      case 'ChangeRoles':
        return changeRoles(command, operator);
      case 'ChangePassword': {
        const { passwordHash, mustChange, at } = command;
        if (!ARGON2ID_HASH.test(passwordHash)) return refuse('not-a-password-hash');
        return accept({ type: 'OperatorPasswordChanged', passwordHash, mustChange, at });
      }
      case 'DisableOperator':
        if (operator.status === 'disabled') return accept();
        if (isLastAdministrator(operator, command)) return refuse('last-administrator');
        return accept({ type: 'OperatorDisabled', at: command.at });
      case 'EnableOperator':
        if (operator.status === 'enabled') return accept();
        return accept({ type: 'OperatorEnabled', at: command.at });
    }
  },

  evolve(operator, event) {
    if (event.type === 'OperatorAdded') {
      const { operatorId, name, passwordHash, mustChange, roles } = event;
      return { status: 'enabled', operatorId, name, passwordHash, mustChange, roles };
    }
    if (operator.status === 'absent') return operator;
    switch (event.type) {
      case 'OperatorScopeChosen':
        return { ...operator, organisation: event.organisation };
      case 'OperatorRolesChanged':
        return { ...operator, roles: event.roles };
      case 'OperatorOwnRolesChosen':
        return { ...operator, ownRoles: event.ownRoles };
      case 'OperatorPasswordChanged':
        return { ...operator, passwordHash: event.passwordHash, mustChange: event.mustChange };
      case 'OperatorDisabled':
        return { ...operator, status: 'disabled' };
      case 'OperatorEnabled':
        return { ...operator, status: 'enabled' };
    }
  },
};

function addOperator(
  command: Extract<OperatorCommand, { type: 'AddOperator' }>,
  operator: Operator,
): Decision<OperatorEvent, OperatorRefusal> {
  const { operatorId, name, passwordHash, mustChange, at } = command;
  if (operator.status !== 'absent') return refuse('already-exists');
  if (!SIGN_IN_NAME.test(operatorId) || /[\x00-\x1f\x7f]/.test(name)) return refuse('malformed-name');
  if (!ARGON2ID_HASH.test(passwordHash)) return refuse('not-a-password-hash');
  const roles = sortedRoles(command.roles);
  const ownRoles = sortedNames(command.ownRoles ?? []);
  if (roles.length + ownRoles.length === 0) return refuse('no-role');
  const events: OperatorEvent[] = [
    { type: 'OperatorAdded', operatorId, name, passwordHash, mustChange, roles, at },
  ];
  if (ownRoles.length > 0) events.push({ type: 'OperatorOwnRolesChosen', ownRoles, at });
  // Set atomically, so that the operator is never briefly unrestricted.
  const { organisation } = command;
  if (organisation !== undefined) events.push({ type: 'OperatorScopeChosen', organisation, at });
  return accept(...events);
}

function changeRoles(
  command: Extract<OperatorCommand, { type: 'ChangeRoles' }>,
  operator: Exclude<Operator, { status: 'absent' }>,
): Decision<OperatorEvent, OperatorRefusal> {
  const { at } = command;
  const currentCustomRoles = operator.ownRoles ?? [];
  const roles = sortedRoles(command.roles);
  const ownRoles = sortedNames(command.ownRoles ?? currentCustomRoles);
  if (roles.length + ownRoles.length === 0) return refuse('no-role');
  if (!roles.includes('administrator') && isLastAdministrator(operator, command))
    return refuse('last-administrator');
  const events: OperatorEvent[] = [];
  if (roles.join() !== operator.roles.join()) events.push({ type: 'OperatorRolesChanged', roles, at });
  if (ownRoles.join() !== currentCustomRoles.join())
    events.push({ type: 'OperatorOwnRolesChosen', ownRoles, at });
  return accept(...events);
}

/** Guards against locking out all administrators. */
function isLastAdministrator(
  operator: Operator & { status: 'enabled' | 'disabled' },
  counts: { readonly otherAdministrators: number },
): boolean {
  return (
    operator.status === 'enabled' &&
    operator.roles.includes('administrator') &&
    (operator.organisation ?? null) === null &&
    counts.otherAdministrators === 0
  );
}

const sortedNames = (names: readonly string[]): string[] => [...new Set(names)].sort();
const sortedRoles = (roles: readonly Role[]): Role[] => sortedNames(roles).filter(isRole);
