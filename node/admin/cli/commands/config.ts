/**
 * `sealgate config`: shows, checks and changes local and shared settings. A setting's `keeper` is the role that may
 * change it.
 */

import { existsSync, statSync } from 'node:fs';
import { applicableScopes } from '#domain/admin/setup/shared-settings.ts';
import { CommandFailed, isAccessDenied, noGatewayError } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { loadConfiguredCertificate, TLS_SECTIONS } from '#node/pki/tls/configured-certificate.ts';
import { findPortClashes } from '#node/platform/config/listening-ports.ts';
import { readConfigText } from '#node/platform/config/read-config-text.ts';
import { readCaFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { listPaths } from '#node/platform/config/settings-files.ts';
import { SETTINGS_FILE } from '#node/platform/config/settings-path.ts';
import { formatSettingLocation } from '#node/platform/config/start-problem.ts';
import { PACKAGE_SETTINGS } from '#node/platform/runtime/unit.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  dryRun,
  flag,
  option,
  optionalArg,
  optionalReason,
  UsageError,
  type Values,
} from '../core/command.ts';
import { flatten, type Lines } from '../core/output.ts';
import { oneOf } from '../core/values.ts';
import {
  awaitGateways,
  awaitRestart,
  describeGateway,
  describeOverride,
  describeScope,
  describeSettingsOutcome,
  formatSettingChanges,
  formatSharePlan,
  formatValueLines,
} from './config-outcome.ts';

const name = arg('NAME');

const changeOptions = {
  cluster: flag('For all gateways of the cluster'),
  site: option('NAME', 'As an override for the gateways of this site'),
  gateway: option('NAME', 'As an override for this gateway'),
  local: flag("In this gateway's sealgate.yaml, which overrides all shared values"),
  dryRun,
  reason: optionalReason,
};

const SCOPE_DETAILS =
  'In a cluster that shares its settings, the default is --cluster, unless only the file or an override has the setting.';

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
        state.entries.map(({ name, value, isWritten: isExplicit, keeper: role, source, shared }) => {
          const unused = shared
            .filter(({ scope }) => scope !== source)
            .map(({ scope }) => describeScope(scope));
          const note = flatten([
            role === null ? 'on the machine only' : `${role} operator`,
            isExplicit ? state.isMember && `from ${describeScope(source)}` : 'default',
            unused.length > 0 && `also set for ${unused.join(' and ')}`,
            state.pending.includes(name) && 'not applied yet',
          ]).join(', ');
          return /\n|^- |: /.test(value)
            ? [`${name}:  # ${note}`, formatValueLines('  ', value)]
            : `${name}: ${value}  # ${note}`;
        }),
      );
    },
  }),

  'config check': command({
    summary: 'Check sealgate.yaml, including settings that would have no effect',
    details: 'Needs no running gateway.',
    async run({ settings, layout, print }) {
      if (settings.file === undefined && isAccessDenied(SETTINGS_FILE)) throw noGatewayError(layout);
      const { file = '', ignored = [], warnings = [] } = settings;
      for (const section of TLS_SECTIONS) loadConfiguredCertificate(settings, section);
      const problems = flatten([
        ignored.map(({ place, problem }) => `${place}: ${problem}`),
        findPortClashes(settings).map(
          ({ path, problem }) => `${formatSettingLocation(settings, path)}: ${problem}`,
        ),
        fileProblems(settings),
        hsmProblems(settings),
        sandboxProblems(settings),
      ]);
      const findings = [
        ...problems,
        ...warnings.map(({ place, problem }) => `${place}: warning: ${problem}`),
      ];
      print(
        { file, ignored: ignored.map(({ place, problem }) => ({ place, problem })), warnings },
        findings,
        findings.length === 0 &&
          (file === ''
            ? 'there is no sealgate.yaml here: the gateway would start in demo mode'
            : `No problems found in ${file}.`),
      );
      return problems.length === 0;
    },
  }),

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

  'config set': command({
    summary: 'Change a setting to a YAML value, and apply it',
    details: `The change is rolled back if the gateway does not start. ${SCOPE_DETAILS}`,
    args: { name, value: optionalArg('VALUE') },
    options: { file: option('FILE', 'Read the value from a file'), ...changeOptions },
    run(context, { name, value, file, ...options }) {
      if ((value === undefined) === (file === undefined))
        throw new UsageError('give either a VALUE or --file');
      return changeSetting(context, { name, value: value ?? readConfigText(String(file)).text }, options);
    },
  }),

  'config unset': command({
    summary: 'Remove a setting, so that a wider scope or its default applies',
    details: SCOPE_DETAILS,
    args: { name },
    options: changeOptions,
    run: (context, { name, ...options }) => changeSetting(context, { name, value: null }, options),
  }),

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

const isSettled = ({ state }: { state: string }): boolean => state === 'applied' || state === 'down';

function parseScope({
  cluster,
  site,
  gateway,
  local,
}: Pick<Values<typeof changeOptions>, 'cluster' | 'site' | 'gateway' | 'local'>): string | undefined {
  const scopes = flatten([
    cluster && 'cluster',
    site !== undefined && `site:${site}`,
    gateway !== undefined && `gateway:${gateway}`,
    local && 'file',
  ]);
  if (scopes.length > 1) throw new UsageError('give only one of --cluster, --site, --gateway and --local');
  return scopes[0];
}

async function changeSetting(
  { api, print }: CommandContext,
  entry: { name: string; value: string | null },
  { dryRun, reason, ...options }: Values<typeof changeOptions>,
): Promise<boolean> {
  const entries = [{ ...entry, scope: parseScope(options) }];
  const { difference, overridden, version } = await api.settings.preview.mutate({ entries });
  const changes = formatSettingChanges(difference);
  if (dryRun) {
    print(
      { difference, overridden },
      difference.length > 0 ? changes : 'nothing would change',
      overridden.map(describeOverride),
    );
    return true;
  }
  const change = { entries, version, reason };
  const state = await api.settings.state.query();
  const isNetwork = state.entries.find(({ name }) => name === entry.name)?.keeper === 'network';
  const outcome = await awaitRestart(
    api,
    await (isNetwork ? api.settings.changeNetwork : api.settings.changeSystem).mutate(change),
  );
  if (entry.name === 'send.routes' && difference.length > 0 && outcome.kind !== 'put-back')
    console.error('Note: a delivery that has already begun finishes with the previous route and TLS policy.');
  const scope = difference[0]?.scope;
  const isEffective = !overridden.some(({ by: overridingScope }) => overridingScope === 'file');
  if (scope === undefined || outcome.kind === 'put-back') {
    print(
      { difference, ...outcome },
      changes,
      describeSettingsOutcome(outcome),
      overridden.map(describeOverride),
      await describeMissingPasswords(api, entry.name),
    );
    return outcome.kind !== 'put-back' && isEffective;
  }
  const gateways = await awaitGatewaysInScope(api, scope);
  print(
    { difference, ...outcome, gateways },
    changes,
    describeRollout(scope, gateways, overridden),
    await describeMissingPasswords(api, entry.name),
  );
  return isEffective && gateways.every(isSettled);
}

type Gateway = Output<'settings.compare'>['gateways'][number];

async function awaitGatewaysInScope(api: Api, scope: string): Promise<Gateway[]> {
  const { gateways } = await awaitGateways(api);
  return gateways.filter(({ name, site }) => applicableScopes({ node: name, site }).includes(scope));
}

const describeRollout = (
  scope: string,
  gateways: readonly Gateway[],
  overridden: Output<'settings.preview'>['overridden'],
): Lines => [
  gateways.length === 0 && `recorded, but no member of the cluster matches ${describeScope(scope)} yet`,
  gateways.map((gateway) => {
    const override = overridden.find((item) => item.gateway === gateway.name);
    return override && gateway.state === 'applied' ? describeOverride(override) : describeGateway(gateway);
  }),
];

const SET_PASSWORD = 'sealgate routes set-password DOMAIN --password-file FILE ("*" is the smart host)';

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

/** A route may be added before its password. */
async function describeMissingPasswords(api: Api, setting: string): Promise<Lines> {
  if (setting !== 'send.routes') return null;
  // The change has been made, so it must be reported even if this call fails.
  const comparison = await api.settings.compare.query().catch(() => null);
  return (comparison?.differences ?? []).map(
    ({ name, missingOn }) =>
      name.startsWith(setting) &&
      missingOn !== undefined &&
      `warning: ${name} is missing on ${missingOn.join(', ')}. Its mail stays in the queue until you run: ${SET_PASSWORD}`,
  );
}

/** The gateway reads these files on each use, so it would start without them. */
function fileProblems({ send, fetch }: Settings): Lines {
  const check = (
    label: string,
    path: string | undefined,
    read: (path: string) => unknown,
    consequence: string,
  ): Lines => {
    try {
      if (path !== undefined) read(path);
      return null;
    } catch (error) {
      return `${label}: ${(error as Error).message}: ${consequence}`;
    }
  };
  return [
    send.routes.map(({ domain, name, passwordFile }) =>
      check(
        `passwordFile of the route for ${name ?? domain}`,
        passwordFile,
        readPasswordFile,
        'its mail waits',
      ),
    ),
    check('fetch.proxy.passwordFile', fetch.proxy?.passwordFile, readPasswordFile, 'outgoing requests fail'),
    check('fetch.tlsCaFile', fetch.tlsCaFile, readCaFile, 'outgoing requests fail'),
  ];
}

const WORLD_READABLE = 0o004;

/** The device may be attached later, but its library must already be installed. */
function hsmProblems({ hsm }: Settings): Lines {
  const pinFile = hsm?.pin?.file;
  return [
    [hsm?.module, pinFile].map(
      (path) =>
        path !== undefined &&
        !existsSync(path) &&
        `hsm: ${path} does not exist: anything that needs the token's keys waits`,
    ),
    pinFile !== undefined &&
      existsSync(pinFile) &&
      (statSync(pinFile).mode & WORLD_READABLE) !== 0 &&
      `hsm: every user may read the PIN: chmod 600 ${pinFile}`,
  ];
}

/** The services of the Debian package cannot see home directories or the machine's /tmp. */
const sandboxProblems = (settings: Settings): Lines =>
  settings.file === PACKAGE_SETTINGS &&
  listPaths(settingsSchema, settings)
    .filter(({ path }) => /^\/(root|home|tmp|var\/tmp)\//.test(path))
    .map(
      ({ keyPath, path }) =>
        `${keyPath.join('.')}: the services cannot reach ${path}: put it into /etc/sealgate`,
    );
