/** `sealgate cluster init`. */

import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api } from '#node/admin/client/api.ts';
import { type CommandContext, command, dryRun, flag, optionalReason, UsageError } from '../core/command.ts';
import { awaitRestart, formatSharePlan } from './config-outcome.ts';

const NO_DOWNGRADE_NOTE =
  'Gateways of an older release can then no longer join, and this one cannot be downgraded.';

export const initCommand = command({
  summary: 'Make this gateway the first member of a cluster, keeping its log',
  details: `It edits sealgate.yaml: the settings move into the event log, so that gateways that join have them too. Pass --keep-settings if the file is under configuration management. Either way, it records the failover defaults of a new cluster. ${NO_DOWNGRADE_NOTE} If the command is interrupted, repeat it.`,
  options: {
    keepSettings: flag('Leave the settings in sealgate.yaml, and do not share changes by default'),
    external: flag('Use your own etcd, as set in cluster.external'),
    dryRun,
    reason: optionalReason,
  },
  async run(context, { external, keepSettings, dryRun, reason }) {
    const { api, print, settings } = context;
    checkExternalFlag(external, settings.cluster.external !== undefined);
    const shouldShare = !keepSettings && !settings.tryOut;
    if (dryRun) return showPlan(context, shouldShare);
    const { isMember, isRestarting } = await api.settings.state.query();
    if (isRestarting) await awaitSettings(api);
    const plan = isMember ? [] : await api.cluster.plan.query();
    console.error(
      isMember
        ? 'the cluster already exists; checking its settings'
        : `creating the cluster's certificates${external ? '' : ' and starting etcd'}`,
    );
    const shared = await api.cluster.init.mutate({ keepSettings, reason }).catch(adviseRepeating);
    if (!isMember) console.error('the cluster and its failover settings are recorded; applying them');
    const problem = await awaitSettings(api);
    const isFileRestored = shared?.outcome.kind === 'put-back';
    const isDone = problem === '' && !isFileRestored;
    print(
      { plan, shared, done: isDone, problem: problem || (shared?.outcome.problem ?? '') },
      `this gateway is ${isMember ? 'already a cluster' : 'a cluster now'}; add members with: sealgate cluster token`,
      plan,
      shared && formatSharePlan(shared),
      shouldShare && !shared && 'the settings stay in sealgate.yaml; to share them: sealgate config share',
      shared?.outcome.problem || null,
      isFileRestored &&
        `The settings are shared, but ${shared.file} was restored and overrides them. Correct the problem, then repeat the command.`,
      problem !== '' && [
        'The failover settings are recorded, but not in effect:',
        problem,
        'Correct the problem, then restart the gateway.',
      ],
    );
    return isDone;
  },
});

/** A refusal says what was done. Without a response, the gateway may still be creating the cluster. */
function adviseRepeating(error: unknown): never {
  if (!(error instanceof CommandFailed) || error.refusal !== null || error.invalid.length > 0) throw error;
  throw new CommandFailed(`${error.message}\nRepeat the command: it completes whatever is missing.`);
}

function checkExternalFlag(hasFlag: boolean, isExternal: boolean): void {
  if (isExternal && !hasFlag)
    throw new UsageError(
      'sealgate.yaml names an external etcd (cluster.external): pass --external, or remove the setting',
    );
  if (hasFlag && !isExternal)
    throw new UsageError(
      '--external needs cluster.external in sealgate.yaml (endpoints, ca, clientCertificate, key, prefix)',
    );
}

async function showPlan({ api, print }: CommandContext, shouldShare: boolean): Promise<boolean> {
  const plan = await api.cluster.plan.query();
  const shared = shouldShare ? await api.settings.sharePlan.query({}) : null;
  const isEdited =
    shared?.isWritable && shared.rows.some(({ action }) => action === 'shared' || action === 'dropped');
  print(
    { plan, shared },
    plan,
    shared && formatSharePlan(shared),
    isEdited
      ? `This edits ${shared.file}. If the file is under configuration management, pass --keep-settings.`
      : null,
    `The failover defaults of a new cluster are recorded in the event log. ${NO_DOWNGRADE_NOTE}`,
  );
  return true;
}

/** Waits while processes restart. Returns why this gateway does not run with the shared settings, or an empty string. */
async function awaitSettings(api: Api): Promise<string> {
  await awaitRestart(api, { kind: 'restarting', problem: '' });
  const [self] = (await api.settings.compare.query()).gateways;
  return self?.problem ?? '';
}
