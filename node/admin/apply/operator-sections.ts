/** Custom roles and operators in the `sealgate apply` file. */

import { z } from 'zod';
import { isRole, ROLES } from '#domain/admin/operators/role.ts';
import type { Api } from '#node/admin/client/api.ts';
import { diff } from './diff.ts';
import { checkOrganisationExists } from './domain-sections.ts';
import {
  inputSchema,
  namesToPrune,
  type Path,
  type PlanContext,
  parseEntries,
  type Section,
  type Step,
  validate,
} from './section.ts';

const sortUnique = (names: readonly string[]): string[] => [...new Set(names)].sort();

export async function fetchRoles(api: Api): Promise<Map<string, string[]>> {
  const { roles } = await api.roles.list.query();
  return new Map(roles.map(({ name, permissions }) => [name, sortUnique(permissions)]));
}

export const rolesSection: Section = {
  name: 'roles',
  fetchCurrent: async (api) => Object.fromEntries(await fetchRoles(api)),
  async plan(input, context) {
    const { api, plannedState } = context;
    const existing = await fetchRoles(api);
    const parseName = (rawName: string, path: Path): string | null => {
      if (isRole(rawName)) context.reportProblem(path, 'this is a built-in role, which cannot be changed');
      return validate(context, path, inputSchema('roles.set', 'name'), rawName) ?? null;
    };
    const entries = parseEntries(context, 'roles', input, parseName, inputSchema('roles.set', 'permissions'));
    const steps: Step[] = [];
    for (const [name, { path, desired = [] }] of entries) {
      plannedState.roles.add(name);
      const permissions = sortUnique(desired);
      const lines = diff(existing.get(name) ?? [], permissions);
      const run = (reason: string) => api.roles.set.mutate({ name, permissions, reason });
      if (lines.length > 0) steps.push({ sign: existing.has(name) ? '~' : '+', path, lines, run });
    }
    for (const name of namesToPrune(context, 'roles', existing.keys(), entries)) {
      plannedState.roles.delete(name);
      const run = (reason: string) => api.roles.remove.mutate({ name, reason });
      steps.push({ sign: '-', path: ['roles', name], lines: [], run });
    }
    return steps;
  },
};

interface Operator {
  readonly name: string;
  /** Built-in and custom roles. */
  readonly roles: readonly string[];
  readonly organisation: string | null;
  readonly enabled: boolean;
}

const operatorSchema = z.strictObject({
  name: inputSchema('operators.create', 'name').exactOptional(),
  roles: z.array(z.string()).min(1).transform(sortUnique),
  organisation: z.string().nullable().exactOptional(),
  enabled: z.boolean().exactOptional(),
});

async function fetchOperators(api: Api): Promise<Map<string, Operator>> {
  const rows = await api.operators.list.query();
  return new Map(
    rows.map(({ id, name, roles, ownRoles = [], organisation, enabled }) => [
      id,
      { name, roles: sortUnique([...roles, ...ownRoles]), organisation, enabled },
    ]),
  );
}

const isAdministrator = ({ roles, organisation, enabled }: Operator): boolean =>
  enabled && organisation === null && roles.includes('administrator');
const getCustomRoles = ({ roles }: Operator): string[] => roles.filter((role) => !isRole(role));

/** Restrictions come first, so that the operator never has more rights in between than before or after. */
async function setOperator(
  api: Api,
  id: string,
  current: Operator | undefined,
  after: Operator,
  reason: string,
): Promise<string | null> {
  const { name, organisation, enabled } = after;
  const roles = { roles: after.roles.filter(isRole), ownRoles: getCustomRoles(after) };
  const setEnabled = () => api.operators.setEnabled.mutate({ id, enabled, reason });
  const setScope = () => api.operators.setScope.mutate({ id, organisation, reason });
  if (!current) {
    const input = { id, name, ...roles, organisation: organisation ?? undefined, reason };
    const { password } = await api.operators.create.mutate(input);
    if (!enabled) await setEnabled();
    return `password of ${id}, shown only now: ${password}`;
  }
  if (!enabled) await setEnabled();
  if (organisation !== null) await setScope();
  if (current.roles.join() !== after.roles.join())
    await api.operators.setRoles.mutate({ id, ...roles, reason });
  if (organisation === null) await setScope();
  if (enabled) await setEnabled();
  return null;
}

/** Warns where the result differs from what the file may seem to say. */
function mergeOperator(
  context: PlanContext,
  path: Path,
  current: Operator | undefined,
  desired: z.infer<typeof operatorSchema>,
): Operator {
  const name = current?.name ?? desired.name ?? '';
  if (desired.name !== undefined && desired.name !== name)
    context.warn([...path, 'name'], `stays '${name}': a name cannot be changed`);
  const after: Operator = { organisation: null, enabled: true, ...current, ...desired, name };
  if (!after.enabled && desired.enabled === undefined)
    context.warn(path, 'stays disabled; write `enabled: true` to change that');
  return after;
}

function checkOperator(context: PlanContext, path: Path, after: Operator): void {
  if (after.organisation !== null)
    checkOrganisationExists(context, after.organisation, [...path, 'organisation']);
  const knownRoles = [...ROLES, ...context.plannedState.roles];
  for (const role of after.roles.filter((name) => !knownRoles.includes(name)))
    context.reportProblem([...path, 'roles'], `'${role}' is not one of ${knownRoles.join(', ')}`);
}

export const operatorsSection: Section = {
  name: 'operators',
  fetchCurrent: async (api) => Object.fromEntries(await fetchOperators(api)),
  async plan(input, context) {
    const { api, plannedState } = context;
    const existing = await fetchOperators(api);
    const parseName = (rawName: string, path: Path) =>
      validate(context, path, inputSchema('operators.create', 'id'), rawName) ?? null;
    const entries = parseEntries(context, 'operators', input, parseName, operatorSchema);
    const plannedOperators = new Map(existing);
    const steps: Step[] = [];
    for (const [id, { path, desired }] of entries) {
      if (!desired) continue;
      const current = existing.get(id);
      const after = mergeOperator(context, path, current, desired);
      checkOperator(context, path, after);
      plannedOperators.set(id, after);
      plannedState.operators.set(id, { organisation: after.organisation, ownRoles: getCustomRoles(after) });
      const lines = diff(current ?? {}, after);
      if (lines.length === 0) continue;
      const run = (reason: string) => setOperator(api, id, current, after, reason);
      // A new administrator is added before the old one is removed.
      const step: Step = { sign: current ? '~' : '+', path, lines, run };
      if (isAdministrator(after)) steps.unshift(step);
      else steps.push(step);
    }
    const enabled = [...existing].filter(([, operator]) => operator.enabled).map(([id]) => id);
    for (const id of namesToPrune(context, 'operators', enabled, entries)) {
      plannedOperators.delete(id);
      const run = (reason: string) => api.operators.setEnabled.mutate({ id, enabled: false, reason });
      const lines = ['is disabled, which invalidates their tokens; the name stays in the log'];
      steps.push({ sign: '-', path: ['operators', id], lines, run });
    }
    if (![...plannedOperators.values()].some(isAdministrator))
      context.reportProblem(['operators'], 'no administrator of the whole gateway would be left: name one');
    return steps;
  },
};
