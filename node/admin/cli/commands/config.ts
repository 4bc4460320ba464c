/**
 * `sealgate config`: shows, checks and changes local and shared settings. A setting's `keeper` is the role that may
 * change it.
 */

import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Output } from '#node/admin/client/api.ts';
import type { SettingDescription } from '#node/platform/config/setting-descriptions.ts';
import {
  type Commands,
  command,
  dryRun,
  flag,
  option,
  optionalArg,
  optionalReason,
  UsageError,
} from '../core/command.ts';
import { flatten, type Lines } from '../core/output.ts';
import { oneOf } from '../core/values.ts';
import { checkCommand } from './config-check.ts';
import {
  awaitGateways,
  awaitRestart,
  describeGateway,
  describeScope,
  describeSettingsOutcome,
  formatSharePlan,
  formatValueLines,
  isSettled,
} from './config-outcome.ts';
import { changeCommands, parseScope, SET_PASSWORD } from './config-set.ts';

export const commands: Commands = {
  'config show': command({
    summary: 'List the settings, where each comes from and who may change it, or print one value',
    args: { name: optionalArg('NAME') },
    options: {
      cluster: flag("Print the cluster's value of NAME"),
      site: option('NAME', "Print this site's override"),
      gateway: option('NAME', "Print this gateway's override"),
    },
    async run({ api, print }, input) {
      const state = await api.settings.state.query();
      if (state.problem !== null) throw new CommandFailed(state.problem);
      const scope = parseScope({ ...input, local: false });
      if (scope !== undefined && input.name === undefined) throw new UsageError('give the NAME of a setting');
      if (input.name !== undefined) {
        const entry = state.entries.find(({ name }) => name === input.name);
        if (!entry) throw new UsageError(`${input.name}: there is no such setting`);
        if (scope === undefined) return print(entry, entry.value);
        const shared = entry.shared.find((value) => value.scope === scope);
        if (!shared) throw new CommandFailed(`${entry.name} is not set for ${describeScope(scope)}.`);
        return print(shared, shared.value);
      }
      print(
        state,
        `# ${state.file}`,
        state.entries.map((entry) => formatEntry(entry, state)),
      );
    },
  }),

  'config describe': command({
    summary: 'Explain a setting or a section of sealgate.yaml, with the defaults',
    details: 'Without NAME, it explains every setting. Needs no running gateway.',
    args: { name: optionalArg('NAME') },
    async run({ print }, { name }) {
      const { describeSettings, isKeyWithin } = await import('#node/platform/config/setting-descriptions.ts');
      const settings = describeSettings().filter(({ key }) => name === undefined || isKeyWithin(key, name));
      if (settings.length === 0) throw new UsageError(`${name}: there is no such setting`);
      print(settings, settings.map(formatDescription));
    },
  }),

  'config check': checkCommand,

  'config reload': command({
    summary: 'Apply edits of sealgate.yaml, restarting only the processes that need it',
    details:
      'Routes and certificates need no restart. If a process cannot use the settings, the gateway keeps its previous ones, the file stays as it is, and the command fails.',
    async run({ settings, layout, print }) {
      const { reloadSettings, describeReload } = await import('./config-reload.ts');
      const report = await reloadSettings(settings, layout);
      const { restarted, stopped, failed } = report;
      print({ restarted, stopped, failed }, describeReload(report));
      return failed.length === 0;
    },
  }),

  ...changeCommands,

  'config share': command({
    summary: "Move this gateway's settings from sealgate.yaml into the cluster's event log",
    details:
      "Run it on each gateway. Values that the cluster already has are removed from the file. File names and this machine's addresses stay there.",
    options: {
      differing: option(
        oneOf(['gateway', 'site', 'cluster'], 'SCOPE'),
        "Record values that differ from the cluster's for this gateway, its site or the cluster: gateway, site or cluster",
      ),
      dryRun,
      reason: optionalReason,
    },
    async run({ api, print }, { differing, dryRun, reason }) {
      if (dryRun) {
        const plan = await api.settings.sharePlan.query({ differing });
        print(plan, formatSharePlan(plan));
        return true;
      }
      const result = await api.settings.share.mutate({ differing, reason });
      const outcome = await awaitRestart(api, result.outcome);
      const { gateways } = await awaitGateways(api);
      print(
        { ...result, outcome, gateways },
        formatSharePlan(result),
        outcome.problem !== '' && describeSettingsOutcome(outcome),
        gateways.map(describeGateway),
      );
      const isMoved = result.rows.every(
        ({ action }) => action !== 'differs' && (result.isWritable || action === 'kept'),
      );
      return isMoved && outcome.kind !== 'put-back' && gateways.every(isSettled);
    },
  }),

  'config compare': command({
    summary: 'Check that all gateways of the cluster run with the same settings',
    details:
      'Overrides for a site or a gateway do not count as differences. The exit status is 1 if there is a problem.',
    async run({ api, print }) {
      const comparison = await api.settings.compare.query();
      const { gateways, differences } = comparison;
      const isComplete = gateways.every(({ state }) => state === 'applied');
      print(
        comparison,
        gateways.map(describeGateway),
        differences.map(({ name, groups, missingOn }) => [
          groups.length > 1 && `${name} differs: ${groups.map((group) => group.join(', ')).join(' / ')}`,
          missingOn !== undefined && `${name} is missing on ${missingOn.join(', ')}`,
        ]),
        differences.length === 0 ? isComplete && 'No differences found.' : adviseOnDifferences(differences),
      );
      return isComplete && differences.length === 0;
    },
  }),
};

function formatDescription({ key, default: value, description }: SettingDescription): Lines {
  const note = value === 'required' ? value : `default: ${value}`;
  return [value === '' ? key : `${key} (${note})`, `  ${description}`];
}

type SettingsState = Output<'settings.state'>;

/** The setting as YAML, with a comment on who may change it and where its value comes from. */
function formatEntry(entry: SettingsState['entries'][number], { isMember, pending }: SettingsState): Lines {
  const { name, value, isWritten: isExplicit, keeper: role, source, shared } = entry;
  const unusedScopes = shared
    .filter(({ scope }) => scope !== source)
    .map(({ scope }) => describeScope(scope));
  const note = flatten([
    role === null ? 'on the machine only' : `${role} operator`,
    isExplicit ? isMember && `from ${describeScope(source)}` : 'default',
    unusedScopes.length > 0 && `also set for ${unusedScopes.join(' and ')}`,
    pending.includes(name) && 'not applied yet',
  ]).join(', ');
  const isBlock = /\n|^- |: /.test(value); // Several lines, a list or a mapping.
  return isBlock ? [`${name}:  # ${note}`, formatValueLines('  ', value)] : `${name}: ${value}  # ${note}`;
}

function adviseOnDifferences(differences: readonly { readonly name: string }[]): Lines {
  const passwords = differences.filter(({ name }) => name.startsWith('send.routes password'));
  return [
    passwords.length > 0 && `Enter a route's password with: ${SET_PASSWORD}`,
    passwords.length < differences.length && [
      'Run on each gateway: sealgate config share --dry-run',
      "Set other files and this machine's addresses in each sealgate.yaml.",
    ],
  ];
}
