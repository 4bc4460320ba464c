/** `sealgate config`: shows, checks and changes the settings in `sealgate.yaml`. A setting's `keeper` is the role that may change it. */

import { existsSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandFailed, isAccessDenied, noGateway } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { configuredCertificate, TLS_SECTIONS } from '#node/pki/tls/listener-certificate.ts';
import { readCaFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { pathsIn } from '#node/platform/config/settings-files.ts';
import { SETTINGS_FILE } from '#node/platform/config/settings-path.ts';
import { readConfigText } from '#node/platform/config/written-text.ts';
import { PACKAGE_SETTINGS } from '#node/platform/runtime/unit.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  dryRunOptions,
  need,
  option,
  optionalArg,
  UsageError,
  type Values,
} from '../core/command.ts';
import { flatten, indent, type Lines } from '../core/output.ts';

type Outcome = Output<'settings.changeSystem'>;

const POLL_MS = 250;
const RESTART_TIMEOUT_MS = 300_000; // Two starts of a minute each, and the time to stop.

const name = arg('NAME');

export const commands: Commands = {
  'config show': command({
    summary: 'List the settings and who may change each, or print one value',
    args: { name: optionalArg('NAME') },
    async run({ api, print }, input) {
      const state = await api.settings.state.query();
      if (state.problem !== null) throw new CommandFailed(state.problem);
      if (input.name !== undefined) {
        const entry = state.entries.find(({ name }) => name === input.name);
        if (!entry) throw new UsageError(`${input.name}: there is no such setting`);
        return print(entry, entry.value);
      }
      print(
        state,
        `# ${state.file}`,
        state.entries.map(({ name, value, isWritten, keeper: role }) => {
          const note = flatten([
            role === null ? 'on the machine only' : `${role} operator`,
            !isWritten && 'default',
            state.pending.includes(name) && 'not applied yet',
          ]).join(', ');
          return /\n|^- |: /.test(value)
            ? [`${name}:  # ${note}`, valueLines('  ', value)]
            : `${name}: ${value}  # ${note}`;
        }),
      );
    },
  }),

  'config check': command({
    summary: 'Check sealgate.yaml, including settings that would have no effect',
    details: 'Needs no running gateway.',
    async run({ settings, layout, print }) {
      if (settings.file === undefined && isAccessDenied(SETTINGS_FILE)) throw noGateway(layout);
      const { file = '', ignored = [], warnings = [] } = settings;
      for (const part of TLS_SECTIONS) configuredCertificate(settings, part);
      const problems = flatten([
        ignored.map(({ place: location, problem }) => `${location}: ${problem}`),
        fileProblems(settings),
        hsmProblems(settings),
        sandboxProblems(settings),
      ]);
      const findings = [
        ...problems,
        ...warnings.map(({ place: location, problem }) => `${location}: warning: ${problem}`),
      ];
      print(
        { file, ignored, warnings },
        findings,
        findings.length === 0 &&
          (file === ''
            ? 'there is no sealgate.yaml here: the gateway would start in demo mode'
            : `No problems found in ${file}.`),
      );
      return problems.length === 0;
    },
  }),

  'config set': command({
    summary: 'Change a setting to a YAML value, and restart what depends on it',
    details: 'The change is rolled back if the gateway does not start.',
    args: { name, value: optionalArg('VALUE') },
    options: { file: option('FILE', 'Read the value from a file'), ...dryRunOptions },
    run(context, { name, value, file, ...options }) {
      if ((value === undefined) === (file === undefined))
        throw new UsageError('give either a VALUE or --file');
      return changeSetting(context, { name, value: value ?? readConfigText(String(file)).text }, options);
    },
  }),

  'config unset': command({
    summary: 'Remove a setting, so that its default applies',
    args: { name },
    options: dryRunOptions,
    run: (context, { name, ...options }) => changeSetting(context, { name, value: null }, options),
  }),
};

async function changeSetting(
  { api, print }: CommandContext,
  entry: { name: string; value: string | null },
  { dryRun, reason }: Values<typeof dryRunOptions>,
): Promise<boolean> {
  const entries = [entry];
  const { difference, version } = await api.settings.preview.mutate({ entries });
  if (dryRun) {
    print({ difference }, difference.length > 0 ? formatSettingChanges(difference) : 'nothing would change');
    return true;
  }
  const change = { entries, version, reason: need(reason, 'reason') };
  const state = await api.settings.state.query();
  const isNetwork = state.entries.find(({ name }) => name === entry.name)?.keeper === 'network';
  const outcome = await awaitRestart(
    api,
    await (isNetwork ? api.settings.changeNetwork : api.settings.changeSystem).mutate(change),
  );
  print({ difference, ...outcome }, formatSettingChanges(difference), describeSettingsOutcome(outcome));
  return outcome.kind !== 'put-back';
}

const valueLines = (prefix: string, value: string): Lines => indent(prefix, (value || '(none)').split('\n'));

export const formatSettingChanges = (changes: Output<'settings.preview'>['difference']): Lines =>
  changes.map(({ name, before, after }) => [name, valueLines('  - ', before), valueLines('  + ', after)]);

/** A change may restart the process that serves the admin API. Returns the outcome once it is back. */
export async function awaitRestart(api: Api, outcome: Outcome): Promise<Outcome> {
  if (outcome.kind !== 'restarting') return outcome;
  const deadline = performance.now() + RESTART_TIMEOUT_MS;
  for (; performance.now() < deadline; await sleep(POLL_MS)) {
    const state = await api.settings.state.query().catch(() => null);
    if (state === null || state.isRestarting) continue;
    const problem = state.last?.problem ?? '';
    return { kind: problem === '' ? 'in-force' : 'put-back', problem };
  }
  throw new CommandFailed('The gateway has not come back. Check its log: journalctl -u sealgate');
}

export function describeSettingsOutcome({ kind, problem }: Outcome): string {
  if (kind === 'put-back')
    return `The gateway did not start with the change, so sealgate.yaml was rolled back.\n${problem}`;
  if (kind === 'written') return `sealgate.yaml is written. ${problem}`;
  return kind === 'unchanged' ? 'sealgate.yaml already has these values' : 'done; the change is in effect';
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
    send.routes.map(({ domain, passwordFile }) =>
      check(`passwordFile of the route for ${domain}`, passwordFile, readPasswordFile, 'its mail waits'),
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
  pathsIn(settingsSchema, settings)
    .filter(({ path }) => /^\/(root|home|tmp|var\/tmp)\//.test(path))
    .map(
      ({ entry, path }) => `${entry.join('.')}: the services cannot reach ${path}: put it into /etc/sealgate`,
    );
