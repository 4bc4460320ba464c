/** Rule books, connection rules and limits in the file of `sealgate apply`. */

import { z } from 'zod';
import { readConnectionRules } from '#domain/mail/connection-rules/connection-rule.ts';
import { coverageGaps, describeGap } from '#domain/policy/coverage.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/default-rule-set.ts';
import { parseRuleSet } from '#domain/policy/rule-set.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { OrganisationRow } from '#node/admin/features/access/organisations/organisations-service.ts';
import type {
  ConnectionRulesChangeResult,
  ConnectionRulesState,
} from '#node/admin/features/mail/connection-rules/connection-rules-service.ts';
import type { RuleBookState } from '#node/admin/features/policy/rules/policy-types.ts';
import type { RuleSource } from '#node/admin/features/policy/rules/rule-source.ts';
import { difference, type Mapping, overlaid } from './difference.ts';
import { knownOrganisation } from './domain-sections.ts';
import {
  checked,
  entriesOf,
  fieldOf,
  type Gateway,
  type Path,
  type Planning,
  refuseLoss,
  type Section,
  type Step,
  surplus,
} from './section.ts';

const within = (path: Path, dotted: string): Path => [...path, ...dotted.split('.').filter(Boolean)];
const stateOf = (gateway: Gateway, organisation?: string) =>
  gateway.query<RuleBookState>('policy.state', { organisation });
const organisationsOf = (gateway: Gateway) => gateway.query<OrganisationRow[]>('organisations.list');

async function planBook(
  planning: Planning,
  path: Path,
  given: unknown,
  organisation?: string,
): Promise<Step[]> {
  const { gateway } = planning;
  const read = parseRuleSet(given);
  if ('problems' in read) {
    for (const problem of read.problems) planning.problem(within(path, problem.path), problem.message);
    return [];
  }
  const { book } = read;
  const isNew =
    organisation !== undefined && !(await organisationsOf(gateway)).some(({ name }) => name === organisation);
  const state = isNew ? null : await stateOf(gateway, organisation);
  const present = state?.published?.book ?? DEFAULT_RULE_SET;
  const lines = difference(present, book);
  if (state?.isCommon) lines.push('~ rules of its own, in place of the common ones');
  if (lines.length === 0) return [];
  if (!isNew) refuseLoss(planning, [...path, 'rules'], present.rules, book.rules);
  const draft = state?.draft ?? null;
  if (draft && difference(draft.book, book).length > 0)
    planning.problem(path, `${draft.by} has saved another draft: publish it, or run sealgate policy discard`);
  // The gateway knows the groups and attributes of people, too.
  const { doubts } = await gateway.change<RuleSource>('policy.checkSource', { source: JSON.stringify(book) });
  for (const doubt of doubts) planning.doubt(within(path, doubt.path), doubt.message);
  for (const gap of coverageGaps(book)) planning.doubt(path, describeGap(gap));
  const run = async (reason: string): Promise<void> => {
    const { version } = state ?? (await stateOf(gateway, organisation));
    // A draft that is there waits for a second person, whose approval is for that version.
    if (!draft) await gateway.change('policy.saveDraft', { organisation, book, version, reason });
    const saved = await stateOf(gateway, organisation);
    if (difference(saved.draft?.book, book).length > 0)
      throw new CommandFailed('Somebody else has changed the draft meanwhile.');
    await gateway.change('policy.publish', { organisation, version: saved.version, reason });
  };
  return [{ sign: '~', path, lines, run }];
}

export const ruleBookSection: Section = {
  name: 'ruleBook',
  present: async (gateway) => (await stateOf(gateway)).published?.book ?? DEFAULT_RULE_SET,
  plan: (given, planning) => planBook(planning, ['ruleBook'], given),
};

export const organisationRuleBooksSection: Section = {
  name: 'organisationRuleBooks',
  async present(gateway) {
    const books: Record<string, unknown> = {};
    for (const { name, ownRules } of await organisationsOf(gateway))
      if (ownRules) books[name] = (await stateOf(gateway, name)).published?.book;
    return books;
  },
  async plan(given, planning) {
    const nameOf = (written: string, path: Path) => knownOrganisation(planning, written, path);
    const entries = entriesOf(planning, given, {
      section: 'organisationRuleBooks',
      nameOf,
      schema: z.unknown(),
    });
    const steps: Step[] = [];
    for (const [name, { path, wanted }] of entries)
      steps.push(...(await planBook(planning, path, wanted, name)));
    return steps;
  },
};

const doorOf = (gateway: Gateway) => gateway.query<ConnectionRulesState>('door.state');

function objections({ problems, missed }: ConnectionRulesChangeResult): string[] {
  const force = 'To set these rules anyway: sealgate door set --anyway';
  return [
    ...problems.map(({ message }) => message),
    ...missed.map(
      ({ rule, peer }) =>
        `the rule '${rule}' would have refused mail of the last 7 days from ${peer}. ${force}`,
    ),
  ];
}

export const connectionRulesSection: Section = {
  name: 'connectionRules',
  present: async (gateway) => (await doorOf(gateway)).rules,
  async plan(given, planning) {
    const { gateway } = planning;
    const path = ['connectionRules'];
    const read = readConnectionRules(given);
    if ('problems' in read) {
      for (const problem of read.problems) planning.problem(within(path, problem.path), problem.message);
      return [];
    }
    const { rules, version } = await doorOf(gateway);
    const lines = difference(rules, read.rules);
    if (lines.length === 0) return [];
    refuseLoss(planning, path, rules, read.rules);
    const set = async (reason: string, dryRun: boolean): Promise<string[]> =>
      objections(
        await gateway.change<ConnectionRulesChangeResult>('door.setRules', {
          source: JSON.stringify(given),
          version,
          dryRun,
          reason,
        }),
      );
    for (const objection of await set('dry run', true)) planning.problem(path, objection);
    const run = async (reason: string): Promise<void> => {
      const [objection] = await set(reason, false);
      if (objection !== undefined) throw new CommandFailed(objection);
    };
    return [{ sign: '~', path, lines, run }];
  },
};

/** Those that the log sets; the others are as `sealgate.yaml` has them. */
async function presentLimits(gateway: Gateway): Promise<Mapping> {
  const { limits } = await doorOf(gateway);
  return Object.fromEntries(
    limits.filter(({ from }) => from === 'log').map(({ name, value }) => [name, value]),
  );
}

export const connectionLimitsSection: Section = {
  name: 'connectionLimits',
  present: presentLimits,
  async plan(given, planning) {
    const { gateway } = planning;
    const path = ['connectionLimits'];
    const present = await presentLimits(gateway);
    const all = checked(
      planning,
      path,
      fieldOf<Mapping>('door.setLimits', 'limits'),
      overlaid(present, given),
    );
    if (!all) return [];
    const dropped = surplus(
      planning,
      'connectionLimits',
      Object.keys(present),
      new Set(Object.keys(given as Mapping)),
    );
    const limits = { ...all, ...Object.fromEntries(dropped.map((name) => [name, null])) };
    const lines = difference(
      present,
      Object.fromEntries(Object.entries(limits).filter(([, value]) => value !== null)),
    );
    return lines.length === 0
      ? []
      : [{ sign: '~', path, lines, run: (reason) => gateway.change('door.setLimits', { limits, reason }) }];
  },
};
