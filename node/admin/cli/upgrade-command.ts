/**
 * `sealgate cluster upgrade`: a new version for all gateways, one after the other. That it is wanted is recorded, and the gateways bring it
 * about (node/host/upgrade/); this says on the error channel how far they are, also while the gateway that it asks is itself restarted.
 */
import { setTimeout as wait } from 'node:timers/promises';
import type { DrainMode, UpgradeStep } from '#domain/cluster/upgrade.ts';
import type {
  UpgradePlan,
  UpgradeRow,
  UpgradeStatus,
} from '#node/admin/features/system/upgrade/upgrade-service.ts';
import { retryFor } from '#node/platform/ipc/retry.ts';
import { CommandFailed } from './admin-client.ts';
import {
  type Command,
  type CommandContext,
  needed,
  printable,
  table,
  timeText,
  typedNumber,
  UsageError,
} from './command.ts';

const POLL_MS = 1000;
const RESTART_MS = 10 * 60_000; // Twice what the others wait for a gateway, unless they are told otherwise.
const MODES = ['dry-run', 'follow', 'go-on', 'cancel'];

const DRAINS: Readonly<Record<DrainMode, string>> = {
  'hand-over': 'gives its mails to the others',
  pause: 'stops accepting mail and keeps the mails that wait',
  none: 'is not drained for this',
};

const STEPS: Readonly<Record<UpgradeStep, string>> = {
  wait: 'makes sure that all members are well',
  drain: 'is being drained',
  install: 'installs the new version and restarts',
  check: 'is back and is being checked',
  accept: 'goes back to work',
};

export const clusterUpgrade: Command = {
  usage:
    'cluster upgrade [VERSION] [--reason TEXT] [--without-drain] [--minutes NUMBER] [--dry-run | --follow | --go-on | --cancel]',
  does: 'upgrades one gateway after the other, and stops at the first fault; without VERSION: the versions, and how far it is',
  options: ['reason', 'minutes'],
  switches: ['without-drain', ...MODES],
  async run(context) {
    const { admin, options, print, words } = context;
    const [version] = words;
    const [mode, another] = MODES.filter((one) => options[one]);
    if (another) throw new UsageError(`--${mode} and --${another} do not go together`);
    if (version !== undefined && mode && mode !== 'dry-run')
      throw new UsageError(`--${mode} takes no version`);
    const withoutDrain = options['without-drain'] === true;
    if (mode === 'dry-run') {
      const plan = await admin.query<UpgradePlan>('upgrade.plan', { version, withoutDrain });
      print(plan, planLines(plan));
      return plan.obstacles.length === 0;
    }
    if (mode === 'cancel') {
      await admin.change('upgrade.cancel', { reason: needed(context, 'reason') });
      print({ cancelled: true }, ['called off: no upgrade is under way; what is installed stays']);
      return true;
    }
    if (mode === 'go-on') {
      await admin.change('upgrade.goOn', { withoutDrain, reason: needed(context, 'reason') });
    } else if (version !== undefined) {
      const minutes = options.minutes === undefined ? undefined : typedNumber(options.minutes);
      await admin.change('upgrade.begin', {
        version,
        withoutDrain,
        minutes,
        reason: needed(context, 'reason'),
      });
    } else if (mode === undefined) {
      if (options.reason !== undefined)
        throw new UsageError('a version is needed; --dry-run names those on offer');
      return shown(context, await admin.query<UpgradeStatus>('upgrade.status'));
    }
    return followed(context);
  },
};

function planLines({ version, offers, turns, witnesses, obstacles }: UpgradePlan): string[] {
  const steps = turns.map(({ name, runs, drain, byHand, pausesChanges }, index) => {
    const installs = byHand
      ? `you install ${version} on its machine when you are told to`
      : `installs ${version}`;
    const changes = pausesChanges ? '; changes may have to wait while it restarts' : '';
    return `${index + 1}. ${name} (${runs || 'no answer'}) ${DRAINS[drain]}; ${installs}${changes}`;
  });
  const planned =
    turns.length === 0 ? [`all gateways run ${version}`] : [...steps, ...witnessLines(witnesses, version)];
  return [
    `on offer: ${offers.join(', ') || 'no newer version'}`,
    ...(version === '' ? ['name the version if you install it by hand'] : planned),
    ...obstacles.map((sentence) => `!  ${sentence}`),
  ];
}

const witnessLines = (witnesses: readonly string[], version: string): string[] =>
  witnesses.map(
    (name) =>
      `the witness ${name} is upgraded by hand, after the gateways: install ${version} there and start it again`,
  );

function rowText({ version, state, gateways, done, step, byHand, detail }: UpgradeRow): string {
  const name = gateways[done];
  switch (state) {
    case 'complete':
      return `the upgrade to ${version} is complete`;
    case 'called-off':
      return `the upgrade to ${version} was called off after ${done} of ${gateways.length} gateways`;
    case 'stopped':
      return `the upgrade to ${version} has stopped at ${name}, step ${step}: ${detail}. Mend that, then: sealgate cluster upgrade --go-on (or --cancel) --reason TEXT`;
    case 'running': {
      const asks =
        detail === ''
          ? `install version ${version} on ${name} now, and start it again`
          : `${name} waits for version ${version}`;
      const does = step === 'install' && byHand ? asks : `${name} ${STEPS[step]}`;
      return `${done + 1} of ${gateways.length}: ${does}${detail === '' ? '' : ` (${detail})`}`;
    }
  }
}

function shown({ print }: CommandContext, status: UpgradeStatus): boolean {
  const { gateways, witnesses, upgrade, leftOut } = status;
  const versions = gateways.map(({ name, version }) => [name, version]);
  print(status, [
    ...table(['gateway', 'version'], versions),
    ...(upgrade
      ? [`begun ${timeText(upgrade.begunAtMs)} by ${upgrade.actor} (${upgrade.reason})`, rowText(upgrade)]
      : []),
    ...(upgrade?.state === 'complete' ? witnessLines(witnesses, upgrade.version) : []),
    ...leftOut.map(
      (name) => `!  ${name} has had no turn, and runs an older version: begin the upgrade again`,
    ),
  ]);
  return upgrade?.state !== 'stopped';
}

/** True when it is complete, and has reached every gateway. */
async function followed(context: CommandContext): Promise<boolean> {
  const ask = (): Promise<UpgradeStatus> => context.admin.query<UpgradeStatus>('upgrade.status');
  let said = '';
  const say = (text: string): true => {
    if (text !== said) console.error(printable(text));
    said = text;
    return true;
  };
  let status = await ask();
  if (status.upgrade === null) throw new CommandFailed('No upgrade has been begun.');
  if (status.upgrade.state === 'running')
    say(
      'The gateways go on with this by themselves, also when you end this command. To see it again: sealgate cluster upgrade --follow',
    );
  while (status.upgrade?.state === 'running') {
    say(rowText(status.upgrade));
    await wait(POLL_MS);
    status = await retryFor(ask, RESTART_MS, () =>
      say('this gateway does not answer now; it restarts in its turn'),
    );
  }
  shown(context, status);
  return status.upgrade?.state === 'complete' && status.leftOut.length === 0;
}
