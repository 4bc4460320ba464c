/**
 * Turns a `sealgate apply` file into steps for a running gateway, and exports such a file from a gateway (docs/reference/api.md).
 *
 * Sections that the file omits are left alone. Only running the steps changes the gateway.
 */

import { dirname } from 'node:path';
import { stringify } from 'yaml';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type { Api } from '#node/admin/client/api.ts';
import { readConfigText } from '#node/platform/config/read-config-text.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import { connectionLimitsSection, connectionRulesSection } from './connection-sections.ts';
import { isMapping, type Mapping } from './diff.ts';
import { directoriesSection } from './directories-section.ts';
import { domainsSection, organisationsSection } from './domain-sections.ts';
import { keyServersSection } from './key-servers-section.ts';
import { fetchRoles, operatorsSection, rolesSection } from './operator-sections.ts';
import { organisationRuleSetsSection, ruleSetSection } from './rule-sections.ts';
import type { Path, PlanContext, Section, Step } from './section.ts';
import { SETTING_SECTIONS } from './setting-sections.ts';
import { smsSection } from './sms-section.ts';
import { timeStampServersSection } from './time-stamp-section.ts';

/** A section precedes those that refer to it, and its removals follow theirs. Rules come last, because they can refer to everything. */
const SECTIONS: readonly Section[] = [
  organisationsSection,
  domainsSection,
  rolesSection,
  operatorsSection,
  connectionRulesSection,
  connectionLimitsSection,
  directoriesSection,
  keyServersSection,
  timeStampServersSection,
  smsSection,
  ...SETTING_SECTIONS,
  ruleSetSection,
  organisationRuleSetsSection,
];

const YAML_LINE_WIDTH = 110;
const FILE_HEADER = `# For: sealgate apply FILE
# Passwords of servers and certificates of time-stamp authorities are not included. Another gateway needs them as passwordFile, secretFile and trustedFile.
`;

export interface Plan {
  /** Each problem begins with the file and line. A plan with problems has no steps. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  /** In execution order. `location` is the file and line. */
  readonly steps: readonly (Step & { readonly location: string })[];
}

export async function planFile(api: Api, file: string, { prune }: { prune: boolean }): Promise<Plan> {
  const failedPlan = (...problems: string[]): Plan => ({ problems, warnings: [], steps: [] });
  const { text, findEncodingLoss } = readConfigText(file);
  const yaml = readYaml(text);
  if ('problems' in yaml)
    return failedPlan(...yaml.problems.map(({ line, message }) => `${file}:${line}: ${message}`));
  const loss = findEncodingLoss(yaml.value);
  if (loss !== null) return failedPlan(`${loss.place}: ${loss.problem}`);
  if (!isMapping(yaml.value))
    return failedPlan(
      `${file}:1: expected a mapping of sections; sealgate apply export writes a file to start from`,
    );

  const locate = (path: Path, message: string) => ({
    line: yaml.getLine(path),
    text: `${path.join('.')}: ${message}`,
  });
  const problems: ReturnType<typeof locate>[] = [];
  const warnings: typeof problems = [];
  const context: PlanContext = {
    api,
    prune,
    folder: dirname(file),
    plannedState: await fetchInitialState(api),
    reportProblem: (path, message) => void problems.push(locate(path, message)),
    warn: (path, message) => void warnings.push(locate(path, message)),
  };
  const steps = await planSections(yaml.value, context);
  const formatMessages = (messages: typeof problems): string[] =>
    messages.sort((a, b) => a.line - b.line).map(({ line, text }) => `${file}:${line}: ${text}`);
  if (problems.length > 0) return failedPlan(...formatMessages(problems));
  return {
    problems: [],
    warnings: formatMessages(warnings),
    steps: steps.map((step) => ({ ...step, location: `${file}:${yaml.getLine(step.path)}` })),
  };
}

async function planSections(input: Mapping, context: PlanContext): Promise<Step[]> {
  const names = SECTIONS.map(({ name }) => name);
  const isKeyOf = (section: Section, key: string): boolean =>
    key === section.name || key === section.legacyName;
  for (const name of Object.keys(input).filter((key) => !SECTIONS.some((section) => isKeyOf(section, key))))
    context.reportProblem([name], `there is no such section; the sections are ${names.join(', ')}`);
  const changes: Step[] = [];
  const removals: Step[] = [];
  for (const section of SECTIONS) {
    const [key, duplicate] = Object.keys(input).filter((candidate) => isKeyOf(section, candidate));
    if (key === undefined) continue;
    if (duplicate !== undefined)
      context.reportProblem([duplicate], `this is the same section as ${key}; keep one of them`);
    const steps = await section.plan(input[key], context, key);
    changes.push(...steps.filter(({ sign }) => sign !== '-'));
    removals.unshift(...steps.filter(({ sign }) => sign === '-'));
  }
  for (const { path } of removals) rejectIfInUse(path, context);
  return [...changes, ...removals];
}

function rejectIfInUse([section, name]: Path, context: PlanContext): void {
  const dependents = listDependents(String(section), String(name), context.plannedState);
  if (dependents.length > 0)
    context.reportProblem(
      [String(section)],
      `${name} cannot be removed while it is used by ${dependents.join(', ')}`,
    );
}

/** The domains and operators that will still refer to this organisation or role. */
function listDependents(
  section: string,
  name: string,
  { domains, operators }: PlanContext['plannedState'],
): string[] {
  if (section === 'roles') return keysWhere(operators, ({ ownRoles }) => ownRoles?.includes(name) === true);
  if (section !== 'organisations') return [];
  return [
    ...keysWhere(domains, (organisation) => organisation === name),
    ...keysWhere(operators, ({ organisation }) => organisation === name),
  ];
}

const keysWhere = <Value>(map: ReadonlyMap<string, Value>, matches: (value: Value) => boolean): string[] =>
  [...map].filter(([, value]) => matches(value)).map(([key]) => key);

async function fetchInitialState(api: Api): Promise<PlanContext['plannedState']> {
  const organisations = await api.organisations.list.query();
  const operators = await api.operators.list.query();
  return {
    organisations: new Set([FIRST_ORGANISATION, ...organisations.map(({ name }) => name)]),
    domains: new Map(organisations.flatMap(({ name, domains }) => domains.map((domain) => [domain, name]))),
    roles: new Set((await fetchRoles(api)).keys()),
    operators: new Map(operators.map((operator) => [operator.id, operator])),
    webmailUrl: (await api.webmail.policy.query()).url,
  };
}

export async function exportState(api: Api): Promise<{ value: Mapping; text: string }> {
  const value: Record<string, unknown> = {};
  const file: Record<string, unknown> = {};
  for (const { name, legacyName = name, fetchCurrent } of SECTIONS) {
    file[name] = await fetchCurrent(api);
    value[legacyName] = file[name];
  }
  return {
    value,
    text: FILE_HEADER + stringify(file, { lineWidth: YAML_LINE_WIDTH, aliasDuplicateObjects: false }),
  };
}
