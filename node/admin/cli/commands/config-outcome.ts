/** Waits for a settings change to take effect, and describes the result. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandFailed, nullIfFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { indent, type Lines } from '../core/output.ts';

type Outcome = Output<'settings.changeSystem'>;
type Comparison = Output<'settings.compare'>;
type Preview = Output<'settings.preview'>;
type SharePlan = Output<'settings.sharePlan'>;

const POLL_MS = 250;
/** These timeouts do not run while a process is starting: the supervisor decides whether a start has failed. */
const STALL_MS_MAX = 300_000;
const GATEWAY_STALL_MS_MAX = 90_000;

export const formatValueLines = (prefix: string, value: string): Lines =>
  indent(prefix, (value || '(none)').split('\n'));

/** `site north` for `site:north`. */
export const describeScope = (scope: string): string =>
  scope === 'file' ? 'sealgate.yaml' : scope.replace(':', ' ');

export const formatSettingChanges = (changes: Preview['difference']): Lines =>
  changes.map(({ name, before, after, scope }) => [
    scope === undefined ? name : `${name} (${describeScope(scope)})`,
    formatValueLines('  - ', before),
    formatValueLines('  + ', after),
  ]);

const restartTimeoutError = (): CommandFailed =>
  new CommandFailed(
    'The change was saved, but the gateway has not come back, so it is not known whether it is in effect. Check its log: journalctl -u sealgate',
  );

/** A change may restart the process that serves the admin API. Returns the outcome once it is back. */
export async function awaitRestart(api: Api, outcome: Outcome): Promise<Outcome> {
  if (outcome.kind !== 'restarting') return outcome;
  for (let stalledMs = 0; stalledMs < STALL_MS_MAX; await sleep(POLL_MS)) {
    const state = await api.settings.state.query().catch(() => null);
    stalledMs = state?.starting.length ? 0 : stalledMs + POLL_MS;
    if (state === null || state.isRestarting) continue;
    const problem = state.last?.problem ?? '';
    return { ...outcome, kind: problem === '' ? 'in-force' : 'put-back', problem };
  }
  throw restartTimeoutError();
}

/** Waits while the gateways apply a shared change, one after the other. */
export async function awaitGateways(api: Api): Promise<Comparison> {
  const intervalMs = 2 * POLL_MS;
  for (let stalledMs = 0; ; await sleep(intervalMs)) {
    stalledMs += intervalMs;
    // This gateway may be restarting too.
    const comparison = await api.settings.compare.query().catch(nullIfFailed);
    if (comparison === null) {
      if (stalledMs > STALL_MS_MAX) throw restartTimeoutError();
      continue;
    }
    const { gateways } = comparison;
    if (gateways.some(({ state }) => state === 'restarting')) stalledMs = 0;
    const isBusy = gateways.some(({ state }) => ['waiting', 'restarting', 'no-response'].includes(state));
    if (!isBusy || stalledMs > GATEWAY_STALL_MS_MAX * gateways.length) return comparison;
  }
}

/** A gateway that is down applies the change when it returns. */
export const isSettled = ({ state }: Comparison['gateways'][number]): boolean =>
  state === 'applied' || state === 'down';

/** `put-back` means that the change was rolled back. */
export function describeSettingsOutcome({ kind, problem }: Outcome): string {
  if (kind === 'put-back')
    return `The gateway did not start with the change, so its settings were rolled back.\n${problem}`;
  if (kind === 'written') return `sealgate.yaml is written. ${problem}`;
  return kind === 'unchanged' ? 'the settings already have these values' : 'done; the change is in effect';
}

const STATE_DESCRIPTIONS: Readonly<Record<Comparison['gateways'][number]['state'], string>> = {
  applied: 'up to date',
  waiting: 'has not applied the change yet',
  restarting: 'applying the change',
  failed: 'does not start with the shared settings, and keeps its previous ones',
  'restart-needed': 'needs a restart',
  down: 'down; it catches up when it returns',
  'no-response': 'does not respond, or runs an older version',
};

export const describeGateway = ({ name, state, problem }: Comparison['gateways'][number]): Lines => [
  `${name}: ${STATE_DESCRIPTIONS[state]}`,
  problem !== '' && formatValueLines('  ', problem),
];

export const describeOverride = ({
  gateway,
  name,
  by: overridingScope,
}: Preview['overridden'][number]): string =>
  overridingScope === 'file'
    ? `${gateway}: not affected, because its sealgate.yaml overrides ${name}. Run there: sealgate config unset ${name} --local --reason TEXT`
    : `${gateway}: not affected, because ${name} has an override for ${describeScope(overridingScope)}`;

const KEEP_REASONS: Readonly<Record<NonNullable<SharePlan['rows'][number]['because']>, string>> = {
  password: 'it has a password',
  'own-address': 'it is an address of this machine',
  'would-change': 'this gateway would behave differently without it',
};

export function formatSharePlan({ file, isWritable, rows }: SharePlan): Lines {
  const lines = rows.map(({ name, action, scope, because: keepReason, value, clusterValue = '' }): Lines => {
    if (action === 'shared') return `${name}: moves to the event log (${describeScope(scope ?? '')})`;
    if (action === 'dropped')
      return `${name}: not needed in the file, because the cluster has the same value`;
    if (action === 'kept')
      return `${name}: stays in the file, because ${KEEP_REASONS[keepReason ?? 'would-change']}`;
    return [
      `${name}: stays in the file, because it differs`,
      [
        '  cluster:',
        formatValueLines('    ', clusterValue),
        '  this gateway:',
        formatValueLines('    ', value),
      ],
    ];
  });
  return [
    lines,
    rows.length === 0 && `${file} has nothing to share`,
    !isWritable &&
      rows.length > 0 && [
        `${file} is read-only: remove these entries yourself, or they go on overriding the shared values`,
        "Keep this machine's addresses and files. Move those of listeners to receive.addresses, and those of routes to send.credentials.",
      ],
    rows.some(({ action }) => action === 'differs') && [
      "To use the cluster's value: sealgate config unset NAME --local --reason TEXT",
      "To keep this gateway's values: sealgate config share --differing gateway|site|cluster --reason TEXT",
    ],
  ];
}
