/** `sealgate cluster upgrade`: records the request for a rolling upgrade, which the gateways carry out, and reports its progress. */

import { setTimeout as sleep } from 'node:timers/promises';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { retryFor } from '#node/platform/ipc/retry.ts';
import { command, dryRun, flag, option, optionalArg, optionName, UsageError } from '../core/command.ts';
import { formatTime, indent, type Lines, table } from '../core/output.ts';
import { createProgressReporter } from '../core/progress.ts';
import { decimal } from '../core/values.ts';

type Status = Output<'upgrade.status'>;

const POLL_MS = 1000;
const RESTART_TIMEOUT_MS = 10 * MINUTE_MS; // Twice as long as the other gateways wait by default.

export const upgradeCommand = command({
  summary: 'Upgrade the gateways one by one, stopping at the first failure',
  details: 'Without VERSION, shows the installed versions and the progress.',
  args: { version: optionalArg('VERSION') },
  options: {
    withoutDrain: flag('Do not drain a gateway before upgrading it'),
    minutes: option(decimal, 'How long to wait for each gateway'),
    dryRun,
    follow: flag('Follow an upgrade in progress'),
    resume: flag('Resume an upgrade that has stopped'),
    cancel: flag('Cancel the upgrade'),
    reason: option('TEXT', 'Reason, recorded in the audit log'),
  },
  async run({ api, print }, { version, withoutDrain, minutes, reason, ...modes }) {
    const [mode, secondMode] = Object.entries(modes).flatMap(([key, isSet]) =>
      isSet ? [`--${optionName(key)}`] : [],
    );
    if (secondMode) throw new UsageError(`${mode} and ${secondMode} cannot be combined`);
    if (version !== undefined && mode && !modes.dryRun) throw new UsageError(`${mode} takes no version`);
    if (modes.dryRun) {
      const plan = await api.upgrade.plan.query({ version, withoutDrain });
      print(plan, formatPlan(plan));
      return plan.obstacles.length === 0;
    }
    if (modes.cancel) {
      await api.upgrade.cancel.mutate({ reason });
      print(
        { cancelled: true },
        'cancelled: no upgrade is in progress; installed versions are not rolled back',
      );
      return true;
    }
    if (modes.resume) await api.upgrade.goOn.mutate({ withoutDrain, reason });
    else if (version !== undefined)
      await api.upgrade.begin.mutate({ version, withoutDrain, minutes, reason });
    else if (!modes.follow) {
      if (reason !== undefined)
        throw new UsageError('VERSION is required; --dry-run lists the available ones');
      const status = await api.upgrade.status.query();
      print(status, formatStatus(status));
      return status.upgrade?.state !== 'stopped';
    }
    const status = await followUpgrade(api);
    print(status, formatStatus(status));
    return status.upgrade?.state === 'complete' && status.leftOut.length === 0;
  },
});

/** Keeps polling while the gateway that it queries is itself restarted. */
async function followUpgrade(api: Api): Promise<Status> {
  const report = createProgressReporter();
  let status = await api.upgrade.status.query();
  if (status.upgrade === null) throw new CommandFailed('No upgrade has been started.');
  if (status.upgrade.state === 'running')
    report(
      'The upgrade continues even if you interrupt this command. To follow it again: sealgate cluster upgrade --follow',
    );
  while (status.upgrade?.state === 'running') {
    report(describeUpgrade(status.upgrade));
    await sleep(POLL_MS);
    status = await retryFor(
      () => api.upgrade.status.query(),
      RESTART_TIMEOUT_MS,
      () => {
        report('this gateway is not responding; it restarts when its turn comes');
        return true;
      },
    );
  }
  return status;
}

const DRAIN_DESCRIPTIONS = {
  'hand-over': 'moves its messages to the others',
  pause: 'stops accepting mail and keeps its undelivered messages',
  none: 'is not drained',
};

const STEP_DESCRIPTIONS = {
  wait: 'checks that all members are healthy',
  drain: 'is being drained',
  install: 'installs the new version and restarts',
  check: 'is back and is being checked',
  accept: 'returns to service',
};

const witnessSteps = (witnesses: readonly string[], version: string): Lines =>
  witnesses.map(
    (name) =>
      `the witness ${name} is upgraded manually, after the gateways: install ${version} there and start it again`,
  );

function formatPlan({
  version,
  offers: availableVersions,
  turns: gatewayPlans,
  witnesses,
  obstacles,
}: Output<'upgrade.plan'>): Lines {
  const steps = gatewayPlans.map(
    ({ name, runs: currentVersion, drain, byHand: isManual, pausesChanges }, i) => {
      const install = isManual
        ? `you install ${version} on its machine when prompted`
        : `installs ${version}`;
      const pauseNote = pausesChanges ? '; changes may have to wait while it restarts' : '';
      return `${i + 1}. ${name} (${currentVersion || 'not responding'}) ${DRAIN_DESCRIPTIONS[drain]}; ${install}${pauseNote}`;
    },
  );
  const plan =
    gatewayPlans.length === 0 ? `all gateways run ${version}` : [steps, witnessSteps(witnesses, version)];
  return [
    `available: ${availableVersions.join(', ') || 'no newer version'}`,
    version === '' ? 'give the version if you install it manually' : plan,
    indent('!  ', obstacles),
  ];
}

function describeUpgrade({
  version,
  state,
  gateways,
  done,
  step,
  byHand: isManual,
  detail,
}: NonNullable<Status['upgrade']>): string {
  const name = gateways[done];
  switch (state) {
    case 'complete':
      return `the upgrade to ${version} is complete`;
    case 'called-off':
      return `the upgrade to ${version} was cancelled after ${done} of ${gateways.length} gateways`;
    case 'stopped':
      return `the upgrade to ${version} has stopped at ${name}, step ${step}: ${detail}. Fix that, then: sealgate cluster upgrade --resume (or --cancel) --reason TEXT`;
    case 'running': {
      const manualStep =
        detail === ''
          ? `install version ${version} on ${name} now, and start it again`
          : `${name} waits for version ${version}`;
      const activity = step === 'install' && isManual ? manualStep : `${name} ${STEP_DESCRIPTIONS[step]}`;
      return `${done + 1} of ${gateways.length}: ${activity}${detail && ` (${detail})`}`;
    }
  }
}

const formatStatus = ({ gateways, witnesses, upgrade, leftOut: skipped }: Status): Lines => [
  table(gateways, { gateway: (g) => g.name, version: (g) => g.version }),
  upgrade && [
    `started ${formatTime(upgrade.begunAtMs)} by ${upgrade.actor}${upgrade.reason && ` (${upgrade.reason})`}`,
    describeUpgrade(upgrade),
    upgrade.state === 'complete' && witnessSteps(witnesses, upgrade.version),
  ],
  skipped.map((name) => `!  ${name} was skipped, and runs an older version: start the upgrade again`),
];
