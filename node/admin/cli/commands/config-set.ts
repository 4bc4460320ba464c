/** `sealgate config set` and `unset`: changes a setting, and follows the change to the gateways that it affects. */

import { applicableScopes } from '#domain/admin/setup/shared-settings.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { readConfigText } from '#node/platform/config/read-config-text.ts';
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
import {
  awaitGateways,
  awaitRestart,
  describeGateway,
  describeOverride,
  describeScope,
  describeSettingsOutcome,
  formatSettingChanges,
  isSettled,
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

export const SET_PASSWORD =
  'sealgate routes set-password DOMAIN --password-file FILE ("*" is the smart host)';

export const changeCommands: Commands = {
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
};

export function parseScope({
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
  const managingRole = state.entries.find(({ name }) => name === entry.name)?.keeper; // legacy name
  const procedure = managingRole === 'network' ? api.settings.changeNetwork : api.settings.changeSystem;
  const outcome = await awaitRestart(api, await procedure.mutate(change));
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
