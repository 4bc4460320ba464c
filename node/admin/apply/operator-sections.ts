/** Custom roles and operators in the file of `sealgate apply`. */
import { z } from 'zod';
import { isRole, ROLES } from '#domain/admin/operators/role.ts';
import type { OperatorRow } from '#node/admin/features/access/operators/operators-service.ts';
import type { OwnRoleRow } from '#node/admin/features/access/roles/roles-service.ts';
import { difference } from './difference.ts';
import { knownOrganisation } from './domain-sections.ts';
import {
  checked,
  entriesOf,
  fieldOf,
  type Gateway,
  type Path,
  type Planning,
  type Section,
  type Step,
  surplus,
} from './section.ts';

const sorted = (words: readonly string[]): string[] => [...new Set(words)].sort();

export async function presentRoles(gateway: Gateway): Promise<Map<string, string[]>> {
  const { roles } = await gateway.query<{ roles: OwnRoleRow[] }>('roles.list');
  return new Map(roles.map(({ name, permissions }) => [name, sorted(permissions)]));
}

export const rolesSection: Section = {
  name: 'roles',
  present: async (gateway) => Object.fromEntries(await presentRoles(gateway)),
  async plan(given, planning) {
    const { gateway, will } = planning;
    const all = await presentRoles(gateway);
    const nameOf = (written: string, path: Path): string | null => {
      if (isRole(written)) planning.problem(path, 'this is one of the seven roles, which cannot be changed');
      return checked(planning, path, fieldOf<string>('roles.set', 'name'), written) ?? null;
    };
    const entries = entriesOf(planning, given, {
      section: 'roles',
      nameOf,
      schema: fieldOf<string[]>('roles.set', 'permissions'),
    });
    const steps: Step[] = [];
    for (const [name, { path, wanted = [] }] of entries) {
      will.roles.add(name);
      const permissions = sorted(wanted);
      const lines = difference(all.get(name) ?? [], permissions);
      const run = (reason: string) => gateway.change('roles.set', { name, permissions, reason });
      if (lines.length > 0) steps.push({ sign: all.has(name) ? '~' : '+', path, lines, run });
    }
    for (const name of surplus(planning, 'roles', all.keys(), entries)) {
      will.roles.delete(name);
      steps.push({
        sign: '-',
        path: ['roles', name],
        lines: [],
        run: (reason) => gateway.change('roles.remove', { name, reason }),
      });
    }
    return steps;
  },
};

interface Operator {
  readonly name: string;
  /** Of the seven, and custom ones. */
  readonly roles: readonly string[];
  readonly organisation: string | null;
  readonly enabled: boolean;
}

const operatorSchema = z.strictObject({
  name: fieldOf<string>('operators.create', 'name').exactOptional(),
  roles: z.array(z.string()).min(1).transform(sorted),
  organisation: z.string().nullable().exactOptional(),
  enabled: z.boolean().exactOptional(),
});

async function presentOperators(gateway: Gateway): Promise<Map<string, Operator>> {
  const rows = await gateway.query<OperatorRow[]>('operators.list');
  return new Map(
    rows.map(({ id, name, roles, ownRoles = [], organisation, enabled }) => [
      id,
      { name, roles: sorted([...roles, ...ownRoles]), organisation, enabled },
    ]),
  );
}

const isAdministrator = ({ roles, organisation, enabled }: Operator): boolean =>
  enabled && organisation === null && roles.includes('administrator');
const ownRolesOf = ({ roles }: Operator): string[] => roles.filter((role) => !isRole(role));

/** What takes rights away comes first, so that nobody has more in between than before or after. */
async function setOperator(
  gateway: Gateway,
  id: string,
  present: Operator | undefined,
  after: Operator,
  reason: string,
): Promise<string | null> {
  const { name, organisation, enabled } = after;
  const roles = { roles: after.roles.filter(isRole), ownRoles: ownRolesOf(after) };
  const setEnabled = () => gateway.change('operators.setEnabled', { id, enabled, reason });
  const setScope = () => gateway.change('operators.setScope', { id, organisation, reason });
  if (!present) {
    const input = { id, name, ...roles, organisation: organisation ?? undefined, reason };
    const { password } = await gateway.change<{ password: string }>('operators.create', input);
    if (!enabled) await setEnabled();
    return `password of ${id}, shown only now: ${password}`;
  }
  if (!enabled) await setEnabled();
  if (organisation !== null) await setScope();
  if (present.roles.join() !== after.roles.join())
    await gateway.change('operators.setRoles', { id, ...roles, reason });
  if (organisation === null) await setScope();
  if (enabled) await setEnabled();
  return null;
}

function checkOperator(planning: Planning, path: Path, after: Operator): void {
  if (after.organisation !== null) knownOrganisation(planning, after.organisation, [...path, 'organisation']);
  const known = [...ROLES, ...planning.will.roles];
  for (const role of after.roles.filter((one) => !known.includes(one)))
    planning.problem([...path, 'roles'], `'${role}' is none of ${known.join(', ')}`);
}

export const operatorsSection: Section = {
  name: 'operators',
  present: async (gateway) => Object.fromEntries(await presentOperators(gateway)),
  async plan(given, planning) {
    const { gateway, will } = planning;
    const all = await presentOperators(gateway);
    const nameOf = (written: string, path: Path) =>
      checked(planning, path, fieldOf<string>('operators.create', 'id'), written) ?? null;
    const entries = entriesOf(planning, given, { section: 'operators', nameOf, schema: operatorSchema });
    const result = new Map(all);
    const steps: Step[] = [];
    for (const [id, { path, wanted }] of entries) {
      if (!wanted) continue;
      const present = all.get(id);
      const name = present?.name ?? wanted.name ?? '';
      if (name !== (wanted.name ?? name))
        planning.doubt([...path, 'name'], `stays '${name}': a name cannot be changed`);
      const after: Operator = { organisation: null, enabled: true, ...present, ...wanted, name };
      if (!after.enabled && wanted.enabled === undefined)
        planning.doubt(path, 'stays disabled; write `enabled: true` to change that');
      checkOperator(planning, path, after);
      result.set(id, after);
      will.operators.set(id, { organisation: after.organisation, ownRoles: ownRolesOf(after) });
      const lines = difference(present ?? {}, after);
      if (lines.length === 0) continue;
      const run = (reason: string) => setOperator(gateway, id, present, after, reason);
      // The new administrator is there before the old one goes.
      steps[isAdministrator(after) ? 'unshift' : 'push']({ sign: present ? '~' : '+', path, lines, run });
    }
    const enabled = [...all].filter(([, operator]) => operator.enabled).map(([id]) => id);
    for (const id of surplus(planning, 'operators', enabled, entries)) {
      result.delete(id);
      const run = (reason: string) => gateway.change('operators.setEnabled', { id, enabled: false, reason });
      steps.push({
        sign: '-',
        path: ['operators', id],
        lines: ['is disabled, which ends its tokens; the name stays in the log'],
        run,
      });
    }
    if (![...result.values()].some(isAdministrator))
      planning.problem(['operators'], 'no administrator of the whole gateway would be left: name one');
    return steps;
  },
};
