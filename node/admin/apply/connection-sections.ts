/** Connection rules and limits in the `sealgate apply` file. */

import { readConnectionRules } from '#domain/mail/connection-rules/connection-rule.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api } from '#node/admin/client/api.ts';
import type { ConnectionRulesChangeResult } from '#node/admin/features/mail/connection-rules/connection-rules-service.ts';
import { diff, type Mapping, merge } from './diff.ts';
import { inputSchema, namesToPrune, rejectLostEntries, type Section, subPath, validate } from './section.ts';

/** `door` is the API's name for the connection policy (legacy name). */
const fetchConnectionPolicy = (api: Api) => api.door.state.query(); // legacy name

function listRuleProblems({ problems, missed }: ConnectionRulesChangeResult): string[] {
  const forceHint = 'To set these rules anyway: sealgate connection-rules set --force';
  return [
    ...problems.map(({ message }) => message),
    ...missed.map(
      ({ rule, peer }) =>
        `the rule '${rule}' would have rejected mail from ${peer} in the last 7 days. ${forceHint}`,
    ),
  ];
}

export const connectionRulesSection: Section = {
  name: 'connectionRules',
  fetchCurrent: async (api) => (await fetchConnectionPolicy(api)).rules,
  async plan(input, context) {
    const { api } = context;
    const path = ['connectionRules'];
    const parsed = readConnectionRules(input);
    if ('problems' in parsed) {
      for (const problem of parsed.problems)
        context.reportProblem(subPath(path, problem.path), problem.message);
      return [];
    }
    const { rules, version } = await fetchConnectionPolicy(api);
    const lines = diff(rules, parsed.rules);
    if (lines.length === 0) return [];
    rejectLostEntries(context, path, rules, parsed.rules);
    const setRules = api.door.setRules; // legacy name
    const applyRules = async (reason: string, dryRun: boolean): Promise<string[]> =>
      listRuleProblems(await setRules.mutate({ source: JSON.stringify(input), version, dryRun, reason }));
    for (const problem of await applyRules('dry run', true)) context.reportProblem(path, problem);
    const run = async (reason: string): Promise<void> => {
      const [problem] = await applyRules(reason, false);
      if (problem !== undefined) throw new CommandFailed(problem);
    };
    return [{ sign: '~', path, lines, run }];
  },
};

/** Only the limits set in the event log. The others come from `sealgate.yaml`. */
async function fetchLimits(api: Api): Promise<Mapping> {
  const { limits } = await fetchConnectionPolicy(api);
  return Object.fromEntries(
    limits.filter(({ from }) => from === 'log').map(({ name, value }) => [name, value]),
  );
}

export const connectionLimitsSection: Section = {
  name: 'connectionLimits',
  fetchCurrent: fetchLimits,
  async plan(input, context) {
    const { api } = context;
    const path = ['connectionLimits'];
    const current = await fetchLimits(api);
    const merged = validate(context, path, inputSchema('door.setLimits', 'limits'), merge(current, input));
    if (!merged) return [];
    const namesInFile = new Set(Object.keys(input as Mapping));
    const dropped = namesToPrune(context, 'connectionLimits', Object.keys(current), namesInFile);
    const limits = { ...merged, ...Object.fromEntries(dropped.map((name) => [name, null])) };
    const after = Object.fromEntries(Object.entries(limits).filter(([, value]) => value !== null));
    const lines = diff(current, after);
    const run = (reason: string) => api.door.setLimits.mutate({ limits, reason }); // legacy name
    return lines.length === 0 ? [] : [{ sign: '~', path, lines, run }];
  },
};
