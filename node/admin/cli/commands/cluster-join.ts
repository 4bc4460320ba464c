/** `sealgate cluster join`: checks this machine, and adds its gateway to an existing cluster. */

import type { PartitionPolicy } from '#domain/cluster/cut-off-site.ts';
import { CommandFailed, nullIfFailed } from '#node/admin/client/admin-client.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import type { PathFinding } from '#node/cluster/membership/join/check-path.ts';
import type { JoinOptions, JoinResult } from '#node/cluster/membership/join/join-cluster.ts';
import type { JoinPlan } from '#node/cluster/membership/join/plan-join.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import { restorePreviousSettings, writeSettings } from '#node/platform/config/edit-settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { startCommand } from '#node/platform/runtime/unit.ts';
import { type CommandContext, command, flag, option, UsageError } from '../core/command.ts';
import { failOn } from '../core/errors.ts';
import { joinParameters, readJoinToken } from '../core/join-token.ts';
import { indent, type Lines, plural, render } from '../core/output.ts';
import { dnsName } from '../core/values.ts';
import { awaitReadiness } from './cluster-readiness.ts';
import { chooseCutOffAfterJoin, whenCutOffOption } from './cluster-sites.ts';
import { showWait } from './cluster-wait.ts';

// These load etcd's client, the certificate code and SQLite, which the other cluster commands do not need.
const loadPlanner = () => import('#node/cluster/membership/join/plan-join.ts');
const loadService = () => import('#node/host/systemd/gateway-service.ts');
const loadPreflight = () => import('./cluster-preflight.ts');

const EXPECTED_ERRORS = [ClusterError, SettingsError];

export const joinCommand = command({
  summary: 'Add this gateway to a cluster',
  details:
    'It first checks the connections to the member in both directions. A new installation gets its name and addresses from the machine, and leaves demo mode. If it runs as a service, it is restarted, and the command waits until it is ready. Any other gateway must be stopped.',
  args: joinParameters.args,
  options: {
    ...joinParameters.options,
    hostname: option(dnsName, "A new installation's own DNS name (default: the machine's)"),
    whenCutOff: whenCutOffOption,
    dryRun: flag('Only run the checks; the token stays unused'),
  },
  async run(context, input) {
    const { layout, settings } = context;
    const token = await readJoinToken(input);
    const options = { settings, layout, address: input.address, token, nowMs: Date.now, onWait: showWait };
    const isNew = await (await loadPlanner()).isNewInstallation(options);
    if (input.hostname !== undefined && !isNew)
      throw new UsageError('--hostname is for a new installation: set hostname in sealgate.yaml');
    const isRunning = await isListening({ path: layout.ledgerSocket });
    const check = () => failOn(EXPECTED_ERRORS, () => checkJoin(options, { ...input, isNew, isRunning }));
    if (input.dryRun) return showPlan(context, await check());
    if (isRunning && !(isNew && (await (await loadService()).runsAsService(layout))))
      throw new CommandFailed(
        'The gateway in this data directory is running. Stop it, join, then start it again.',
      );
    const plan = isNew ? await check() : null;
    if (plan) await requireNoBlockingFindings(plan.findings);
    else if (!isLoopback(settings.cluster.peer.address)) await warnOfFindings(check);
    const result = await failOn(EXPECTED_ERRORS, () =>
      plan ? joinNewInstallation(options, plan, isRunning) : join(options),
    );
    if (isRunning) await runService('startService');
    return finishJoin(context, result, { plan, isRunning, whenCutOff: input.whenCutOff });
  },
});

interface JoinCircumstances {
  /** Null unless this is a new installation. */
  readonly plan: JoinPlan | null;
  /** The gateway runs as a service, and has just been started again. */
  readonly isRunning: boolean;
  readonly whenCutOff: PartitionPolicy | undefined;
}

/** Settles what a cut-off site does, waits for a restarted gateway, and prints the result. */
async function finishJoin(
  context: CommandContext,
  result: JoinResult,
  { plan, isRunning, whenCutOff: presetChoice }: JoinCircumstances,
): Promise<boolean> {
  const { layout, settings, print } = context;
  const { whenCutOff, hasFailed, lines } = await chooseCutOffAfterJoin(result, presetChoice);
  const start = isRunning && plan ? await followStart(context, plan) : null;
  const { node, role, clusterId, members, movedTo, messages } = result;
  const isChoiceOpen = result.needsPartitionPolicy && whenCutOff === null;
  print(
    {
      node,
      role,
      clusterId,
      members,
      movedTo,
      messages,
      whenCutOff,
      isChoiceOpen,
      problems: start?.problems,
    },
    formatMembership(result),
    (plan?.draft.settings ?? settings).tryOut &&
      'warning: this gateway is in demo mode and delivers no mail: remove tryOut from sealgate.yaml',
    lines,
    start?.lines ?? `start it now: ${startCommand(layout.root)}; it catches up with the others first`,
  );
  return !hasFailed && !start?.problems.length;
}

const formatMembership = ({ node, role, members, movedTo, messages }: JoinResult): Lines => [
  `${node} is a member as ${role}: ${members.join(', ')}`,
  !!movedTo && `the previous data of this gateway is kept in ${movedTo}`,
  messages > 0 &&
    `it has ${plural(messages, 'undelivered message')}: after the start it drops those that the cluster took over, and delivers the others`,
];

async function join(options: JoinOptions): Promise<JoinResult> {
  const { joinCluster } = await import('#node/cluster/membership/join/join-cluster.ts');
  return joinCluster(options);
}

async function checkJoin(
  options: JoinOptions,
  machine: { readonly isNew: boolean; readonly isRunning: boolean; readonly hostname: string | undefined },
): Promise<JoinPlan> {
  const [{ planJoin }, { checkMachine }] = await Promise.all([loadPlanner(), loadPreflight()]);
  const plan = await planJoin(options, machine);
  const local = await checkMachine(plan.draft.settings, machine.isRunning ? options.settings : null);
  return { ...plan, findings: [...plan.findings, ...local] };
}

async function showPlan({ print }: CommandContext, { draft, findings }: JoinPlan): Promise<boolean> {
  const { formatFindings } = await loadPreflight();
  const { node, hostname, service } = draft.settings;
  print(
    { node, hostname, findings },
    `this gateway would join as ${node} (${hostname})`,
    findings.length > 0 ? formatFindings(findings) : 'no problems found',
    service.addresses.length > 0 && 'VRRP (IP protocol 112) can be checked only after the join',
  );
  return !findings.some(({ isBlocking }) => isBlocking);
}

async function requireNoBlockingFindings(findings: readonly PathFinding[]): Promise<void> {
  const { formatFindings, requireNoBlocker } = await loadPreflight();
  requireNoBlocker(
    findings,
    'Nothing was changed, and the token is still valid. Correct this, then repeat the command.',
  );
  console.error(render([formatFindings(findings), 'the gateways reach each other']));
}

/** An administrator who has set the addresses may not need every port, as for a gateway that never votes. */
async function warnOfFindings(check: () => Promise<JoinPlan>): Promise<void> {
  // The join itself reports why it is refused.
  const plan = await check().catch(nullIfFailed);
  for (const text of new Set(plan?.findings.map((finding) => finding.text)))
    console.error(render(`warning: ${text}`));
}

async function runService(action: 'startService' | 'stopService'): Promise<void> {
  const service = await loadService();
  await service[action]().catch((error: Error) => {
    throw new CommandFailed(error.message.trim());
  });
}

/** The settings are written first, so that a join that is killed can be repeated like that of any stopped gateway. */
async function joinNewInstallation(
  options: JoinOptions,
  { draft }: JoinPlan,
  isRunning: boolean,
): Promise<JoinResult> {
  const { node, hostname } = draft.settings;
  console.error(`joining as ${node} (${hostname})`);
  if (isRunning) await runService('stopService');
  let isWritten = false;
  try {
    writeSettings(draft);
    isWritten = true;
    return await join({ ...options, settings: draft.settings });
  } catch (error) {
    // These are thrown before the gateway's data is touched.
    if (!EXPECTED_ERRORS.some((type) => error instanceof type)) throw error;
    if (isWritten) restorePreviousSettings(draft.settings);
    if (isRunning) await runService('startService');
    throw error;
  }
}

async function followStart(
  { api, settings }: CommandContext,
  { needsTrust }: JoinPlan,
): Promise<{ problems: string[]; lines: Lines }> {
  if (needsTrust)
    return {
      problems: [],
      lines: 'it waits for the cluster key; next, run on each gateway: sealgate hsm trust',
    };
  console.error('waiting until the gateway is ready');
  const { problems, laterProblems } = await awaitReadiness(api);
  if (problems.length > 0)
    return {
      problems,
      lines: [
        'it has joined, but is not ready:',
        indent('!  ', problems),
        'correct this, then check with: sealgate cluster drill --dry-run',
      ],
    };
  return {
    problems,
    lines: [
      laterProblems.length === 0
        ? 'it is ready'
        : ['it is running, but a drill cannot pass yet:', indent('-  ', laterProblems)],
      settings.hsm && 'if the gateways have separate HSM tokens, run on each: sealgate hsm trust',
      'next, connect your mail server: sealgate cluster mail-settings',
    ],
  };
}
