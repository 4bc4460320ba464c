/**
 * The file of `sealgate apply` as a whole: checked against a running gateway and turned into steps, or written from one (docs/reference/api.md).
 *
 * A section that the file does not have is never touched. Nothing here changes the gateway: the steps do, when they are run.
 */
import { dirname } from 'node:path';
import { stringify } from 'yaml';
import type { WebmailPolicy } from '#domain/partners/webmail/webmail-policy.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type { OperatorRow } from '#node/admin/features/access/operators/operators-service.ts';
import type { OrganisationRow } from '#node/admin/features/access/organisations/organisations-service.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import { readWrittenText } from '#node/platform/config/written-text.ts';
import { isMapping, type Mapping } from './difference.ts';
import { domainsSection, organisationsSection } from './domain-sections.ts';
import { operatorsSection, presentRoles, rolesSection } from './operator-sections.ts';
import {
  connectionLimitsSection,
  connectionRulesSection,
  organisationRuleBooksSection,
  ruleBookSection,
} from './rule-sections.ts';
import type { Gateway, Path, Planning, Section, Step } from './section.ts';
import { keyServersSection, timeStampServersSection } from './server-sections.ts';
import { SETTING_SECTIONS } from './setting-sections.ts';

/** What others name comes before them, and is removed after them. Rules come last: they may ask for all the rest. */
const SECTIONS: readonly Section[] = [
  ...[organisationsSection, domainsSection, rolesSection, operatorsSection],
  ...[connectionRulesSection, connectionLimitsSection, keyServersSection, timeStampServersSection],
  ...[...SETTING_SECTIONS, ruleBookSection, organisationRuleBooksSection],
];

const LINE_CHARS = 110;
const HEAD = `# For: sealgate apply -f FILE
# Passwords of servers and certificates of time-stamp authorities are not in here. Another gateway needs them as passwordFile and trustedFile.
`;

export interface Plan {
  /** Each begins with file and line. With one of them, there are no steps. */
  readonly problems: readonly string[];
  readonly doubts: readonly string[];
  /** In the order in which they are run; `place` is file and line. */
  readonly steps: readonly (Step & { readonly place: string })[];
}

export async function planFile(gateway: Gateway, file: string, prune: boolean): Promise<Plan> {
  const refused = (...problems: string[]): Plan => ({ problems, doubts: [], steps: [] });
  const { text, lossIn } = readWrittenText(file);
  const yaml = readYaml(text);
  if ('problems' in yaml)
    return refused(...yaml.problems.map(({ line, message }) => `${file}:${line}: ${message}`));
  const loss = lossIn(yaml.value);
  if (loss !== null) return refused(`${loss.place}: ${loss.problem}`);
  if (!isMapping(yaml.value))
    return refused(
      `${file}:1: sections such as domains: are expected. sealgate apply export writes a file to begin with`,
    );

  const told = (path: Path, message: string) => ({
    line: yaml.lineOf(path),
    text: `${path.join('.')}: ${message}`,
  });
  const problems: ReturnType<typeof told>[] = [];
  const doubts: typeof problems = [];
  const planning: Planning = {
    ...{ gateway, prune, folder: dirname(file), will: await presentNames(gateway) },
    problem: (path, message) => void problems.push(told(path, message)),
    doubt: (path, message) => void doubts.push(told(path, message)),
  };
  const steps = await planSections(yaml.value, planning);
  const lines = (all: typeof problems): string[] =>
    all.sort((a, b) => a.line - b.line).map(({ line, text }) => `${file}:${line}: ${text}`);
  if (problems.length > 0) return refused(...lines(problems));
  return {
    problems: [],
    doubts: lines(doubts),
    steps: steps.map((step) => ({ ...step, place: `${file}:${yaml.lineOf(step.path)}` })),
  };
}

async function planSections(given: Mapping, planning: Planning): Promise<Step[]> {
  const names = SECTIONS.map(({ name }) => name);
  for (const name of Object.keys(given).filter((one) => !names.includes(one)))
    planning.problem([name], `there is no such section; there are ${names.join(', ')}`);
  const [settings, removals]: [Step[], Step[]] = [[], []];
  for (const { name, plan } of SECTIONS.filter((section) => Object.hasOwn(given, section.name))) {
    const steps = await plan(given[name], planning);
    settings.push(...steps.filter(({ sign }) => sign !== '-'));
    removals.unshift(...steps.filter(({ sign }) => sign === '-'));
  }
  for (const { path } of removals) refuseWhileUsed(path, planning);
  return [...settings, ...removals];
}

function refuseWhileUsed([section, name]: Path, planning: Planning): void {
  const { domains, operators } = planning.will;
  const users = [
    ...[...domains].filter(([, organisation]) => section === 'organisations' && organisation === name),
    ...[...operators].filter(([, { organisation, ownRoles }]) =>
      section === 'organisations'
        ? organisation === name
        : section === 'roles' && ownRoles?.includes(String(name)),
    ),
  ];
  if (users.length > 0)
    planning.problem(
      [String(section)],
      `${name} cannot be removed while ${users.map(([user]) => user).join(', ')} has it`,
    );
}

async function presentNames(gateway: Gateway): Promise<Planning['will']> {
  const organisations = await gateway.query<OrganisationRow[]>('organisations.list');
  const operators = await gateway.query<OperatorRow[]>('operators.list');
  return {
    organisations: new Set([FIRST_ORGANISATION, ...organisations.map(({ name }) => name)]),
    domains: new Map(organisations.flatMap(({ name, domains }) => domains.map((domain) => [domain, name]))),
    roles: new Set((await presentRoles(gateway)).keys()),
    operators: new Map(operators.map((operator) => [operator.id, operator])),
    hasWebmail: (await gateway.query<WebmailPolicy>('webmail.policy')).url !== null,
  };
}

export async function presentState(gateway: Gateway): Promise<{ value: Mapping; text: string }> {
  const value: Record<string, unknown> = {};
  for (const { name, present } of SECTIONS) value[name] = await present(gateway);
  return { value, text: HEAD + stringify(value, { lineWidth: LINE_CHARS, aliasDuplicateObjects: false }) };
}
