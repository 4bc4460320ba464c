/**
 * `sealgate cluster`: status, creation, joining and disaster recovery. A generation is the life of one etcd cluster; each recovery
 * starts a new one.
 */

import { existsSync } from 'node:fs';
import { isVoting } from '#domain/cluster/gateway-role.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { formatAlertLines } from '../core/alert-lines.ts';
import {
  type Commands,
  command,
  dryRunOptions,
  flag,
  option,
  optionalReason,
  requireOption,
} from '../core/command.ts';
import { flatten, formatTime, indent, type Lines, table } from '../core/output.ts';
import { oneOf } from '../core/values.ts';
import { addressCommands } from './cluster-address.ts';
import { divergedCommands } from './cluster-diverged.ts';
import { drillCommand } from './cluster-drill.ts';
import { endpointCommands } from './cluster-endpoints.ts';
import { formatHistory, hasHistoryProblem } from './cluster-history.ts';
import { initCommand } from './cluster-init.ts';
import { joinCommand } from './cluster-join.ts';
import { keyLossWarnings } from './cluster-keys.ts';
import {
  describeDeparture,
  describeReplacement,
  getMember,
  joinCommandLine,
  membershipCommands,
} from './cluster-members.ts';
import { saveCutOffChoice, TOKEN_HINT, whenCutOffOption } from './cluster-sites.ts';
import { describeSwitchover, switchoverCommand } from './cluster-switchover.ts';
import { upgradeCommand } from './cluster-upgrade.ts';
import { awaitGateway } from './cluster-wait.ts';
import { showWitnessStatus } from './witness-status.ts';

type Status = Output<'cluster.status'>;
type Member = Status['members'][number];

const ETCD_STOP_TIMEOUT_MS = 10_000; // After that, etcd is killed.

export const commands: Commands = {
  'cluster status': command({
    summary: 'Show the members, their roles and their state',
    details: 'Exits with 1 if the cluster cannot accept changes or has a problem.',
    async run(context) {
      const { api, print } = context;
      const status = await api.cluster.status.query().catch((error) => showWitnessStatus(context, error));
      if (typeof status === 'boolean') return status;
      const isMember = status.mode !== 'single';
      const history = isMember ? await api.cluster.history.query() : null;
      const alerts = isMember ? (await api.status.overview.query()).clusterAlarms : [];
      print(
        { ...status, alarms: alerts, history },
        isMember ? formatStatus(status, alerts) : 'this gateway is not in a cluster',
        history && formatHistory(history),
      );
      if (history && hasHistoryProblem(history)) return false;
      return (
        status.writable && [alerts, status.warnings, status.divergences].every(({ length }) => length === 0)
      );
    },
  }),

  'cluster init': initCommand,

  'cluster token': command({
    summary: 'Create a single-use join token, valid for an hour',
    options: {
      role: option(
        oneOf(['auto', 'voter', 'gateway', 'standby', 'witness'], 'ROLE'),
        'auto, voter, gateway, standby or witness',
        'auto',
      ),
      whenCutOff: whenCutOffOption,
      reason: optionalReason,
    },
    async run({ api, layout, print }, { whenCutOff, ...input }) {
      if (existsSync(layout.clusterFile)) await awaitMembership(api, layout);
      const result = await api.cluster.token.mutate(input);
      const { members, isCutOffChoiceOpen } = await api.cluster.status.query();
      const choiceLines = whenCutOff && (await saveCutOffChoice(api, whenCutOff, input.reason));
      print(
        result,
        joinCommandLine(input.role, result),
        `valid once, until ${formatTime(result.expiresAtMs)}; anyone who has it can join, so do not send it unencrypted`,
        quorumAdvice(input.role, members),
        choiceLines ?? (isCutOffChoiceOpen && input.role !== 'witness' && TOKEN_HINT),
      );
    },
  }),

  'cluster join': joinCommand,

  ...membershipCommands,
  ...endpointCommands,
  ...addressCommands,
  ...divergedCommands,

  'cluster switchover': switchoverCommand,
  'cluster drill': drillCommand,
  'cluster upgrade': upgradeCommand,

  'cluster recover': command({
    summary: 'Continue on this gateway after the majority is permanently lost',
    details:
      'The members that you name are removed, and must join again as new members. Name `none` if no member is lost, as when an external etcd has lost its data.',
    options: {
      confirmDead: option('MEMBER,…', 'Members that are permanently lost; required unless --cancel is given'),
      cancel: flag('Cancel the recovery'),
      ...dryRunOptions,
    },
    async run({ api, layout, print }, { confirmDead, cancel, dryRun, reason }) {
      if (cancel) {
        await api.cluster.recover.mutate({
          confirmDead: [],
          cancel,
          reason: requireOption(reason, 'reason'),
        });
        return print({ cancelled: true }, 'cancelled: this gateway waits for the majority again');
      }
      const names = confirmDead === 'none' ? [] : requireOption(confirmDead, 'confirm-dead').split(',');
      const status = await api.cluster.status.query();
      const members = names.map((name) => getMember(status, name));
      const dead = members.map(({ node }) => node);
      const { upToDateAtMs } = await api.cluster.recoverPlan.query();
      const steps = [
        ...recoverySteps(status, members),
        ...missedChangesWarning(status, members, upToDateAtMs),
      ];
      const warnings = await keyLossWarnings(api, members);
      if (dryRun) return print({ dead, steps, warnings, upToDateAtMs }, steps, warnings);
      const request = { confirmDead: dead, reason: requireOption(reason, 'reason') };
      for (const warning of warnings) console.error(warning);
      const running = readClusterFile(layout)?.recovering;
      const isRepeated = running?.dead.toSorted().join() === dead.toSorted().join();
      if (!isRepeated) await api.cluster.recover.mutate(request);
      await followRecovery(api, layout, running?.generation ?? status.generation + 1);
      print({ dead, steps, upToDateAtMs, done: true }, steps, 'see: sealgate cluster');
    },
  }),

  'cluster stop-etcd': command({
    summary: 'Stop the etcd of this stopped gateway, or of a witness',
    details: 'Its vote is missing until the next start.',
    async run({ layout, print }) {
      const file = readClusterFile(layout);
      if (!file) throw new CommandFailed('This data directory does not belong to a cluster member.');
      if (await isListening({ path: layout.ledgerSocket }))
        throw new CommandFailed(
          'The gateway in this data directory is running and would restart etcd. Stop it first.',
        );
      const { stopEtcd } = await import('#node/cluster/membership/etcd/etcd-process.ts');
      const { etcdFolder } = await import('#node/cluster/membership/etcd/local-etcd.ts');
      const stopped = await stopEtcd(etcdFolder(layout, file.generation), ETCD_STOP_TIMEOUT_MS);
      print({ stopped }, stopped ? 'etcd has stopped' : 'etcd was not running');
    },
  }),
};

/** After an interrupted `cluster init`, the ledger may not have reopened as a member yet. */
function awaitMembership(api: Api, layout: Layout): Promise<void> {
  const requireMember = async (): Promise<void> => {
    if ((await api.cluster.status.query()).mode === 'single')
      throw new CommandFailed('the event log is being reopened for the cluster');
  };
  return awaitGateway(layout, requireMember, 'No token was created.');
}

/** Resolves once the new generation is recorded in the event log. */
async function followRecovery(api: Api, layout: Layout, generation: number): Promise<void> {
  const continuationNote =
    'The gateway continues the recovery even if this command ends. To follow it, repeat the command; to cancel: sealgate cluster recover --cancel --reason TEXT';
  console.error(continuationNote);
  const requireEnd = async (): Promise<void> => {
    if (!readClusterFile(layout)?.recovering) return;
    const { reason } = await api.cluster.status.query();
    throw new CommandFailed(reason || 'the new generation is being recorded');
  };
  await awaitGateway(layout, requireEnd, continuationNote);
  const file = readClusterFile(layout);
  if (file === null || file.generation < generation)
    throw new CommandFailed(`No new generation has begun: ${file?.removed || 'the recovery was cancelled'}.`);
}

const REFUSAL_LABELS = {
  'disk-full': 'disk full',
  drained: 'drained',
  'run-level': 'not accepting mail',
} as const;

function formatMemberState({ alive, refusal }: Member): string {
  if (!alive) return alive === null ? 'unknown' : 'down';
  return refusal === null ? 'up' : `up, ${REFUSAL_LABELS[refusal]}`;
}

function formatEtcdState({ engine: etcd }: Member): string | null {
  if (!etcd?.answers) return etcd && 'not responding';
  return `${etcd.state}${etcd.leader ? ', leader' : ''}, etcd ${etcd.version}`;
}

const formatMegabytes = (bytes: number): string => (bytes / 1024 / 1024).toFixed(1);

function formatStatus(status: Status, alerts: Output<'status.overview'>['alarms']): Lines {
  const isDiskFull = alerts.some(({ code }) => code === 'spool-nearly-full');
  const changes = isDiskFull ? 'changes may fail here: the disk is full' : 'changes can be made';
  const { members, external, room: storage, departure, replacement, reason } = status;
  // biome-ignore lint/plugin: This only avoids printing the same text twice.
  const isReasonInAlert = alerts.some(({ sentence }) => sentence.includes(reason));
  const progress = status.progress.filter((step) => step !== reason);
  return [
    `cluster ${status.clusterId}, generation ${status.generation}`,
    table(members, {
      name: (m) => (m.isSelf ? `${m.name} (here)` : m.name),
      node: (m) => m.node,
      role: (m) => m.role,
      site: (m) => m.site || '-',
      state: formatMemberState,
      position: (m) => m.position,
      behind: (m) => m.behind,
      etcd: formatEtcdState,
      '': (m) => (m.spoolOwner === m.node ? '' : `mail taken over by ${m.spoolOwner}`),
    }),
    external !== '' && `database: ${external}`,
    status.writable ? changes : `no changes can be made${isReasonInAlert ? '' : `: ${reason}`}`,
    storage &&
      `etcd holds the events after ${storage.floor} up to ${storage.head}: ${formatMegabytes(storage.bytes)} MB of ${formatMegabytes(storage.quotaBytes)} MB`,
    departure && describeDeparture(departure),
    indent('   ', status.switchover && describeSwitchover(status.switchover)),
    indent('   ', [replacement && describeReplacement(replacement), progress]),
    formatAlertLines(alerts),
    indent('!  ', status.warnings),
    indent('   ', status.advice),
    status.divergences.map(
      (divergence) =>
        `!  ${divergence.node} kept ${divergence.events} events of generation ${divergence.generation} from position ${divergence.from} on, outside the log`,
    ),
  ];
}

/** Only gateways can have changes that this one lacks. */
function missedChangesWarning({ writable }: Status, dead: readonly Member[], upToDateAtMs: number): string[] {
  const names = dead.flatMap(({ name, role }) => (role === 'witness' ? [] : name)).join(', ');
  if (writable || names === '') return [];
  return [
    `!! this gateway may have missed changes since ${formatTime(upToDateAtMs)} UTC. Those that only ${names} recorded will be missing:`,
    '   mail to new keys cannot be decrypted, and revocations, erasures and new rules do not apply',
    '   messages that were deleted, bounced or put on hold there meanwhile can be delivered',
    `   keep the data directory of ${names}: after a rejoin, its keys, passwords, revocations and erasures can be merged`,
  ];
}

/** Two members cannot form a majority after a failure, so explain what the second and third machines add. */
function quorumAdvice(role: string, members: readonly Member[]): Lines {
  if (members.filter(isVoting).length !== 1 || role === 'gateway') return null;
  const standby = members.find((member) => member.role !== 'voter' && member.role !== 'witness');
  if (role === 'witness')
    return standby
      ? `with the witness, ${standby.name} also votes: the cluster then accepts changes while one of the three is down`
      : 'add the second gateway first (sealgate cluster token): one gateway and a witness tolerate no failure';
  if (standby)
    return `with it and ${standby.name}, three members vote: the cluster then accepts changes while one is down`;
  return [
    'the second gateway becomes a standby: it receives every change before that is committed; if the first one fails,',
    'mail continues, and administrative changes wait until it returns or you run: sealgate cluster recover',
    'with a third machine, changes continue too: sealgate cluster token --role witness, or a third gateway',
  ];
}

function recoverySteps(
  { members, generation, writable, external }: Status,
  dead: readonly Member[],
): string[] {
  const isEmbedded = external === '';
  return flatten([
    dead.map(({ name, node }) => `${name} (${node}) is declared dead, and can never rejoin under this ID`),
    `generation ${generation + 1} begins here, from the longest log of the gateways that respond`,
    isEmbedded &&
      members.some(({ isSelf, role }) => isSelf && role === 'voter') &&
      "any later events in this gateway's etcd are first read from a copy of its data",
    isEmbedded
      ? 'this gateway is the only voter; the surviving gateways follow it; members that join later add voters'
      : 'the external etcd gets the keys of the new generation; those of the old one stay as they are',
    writable && '!! the cluster can make changes: this would be refused',
  ]);
}
