/** `sealgate cluster`: the list of its commands, with join tokens and stopping etcd. */

import { existsSync } from 'node:fs';
import { isVoting } from '#domain/cluster/gateway-role.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { type Commands, command, option, optionalReason } from '../core/command.ts';
import { joinCommandLine } from '../core/join-token.ts';
import { formatTime, type Lines } from '../core/output.ts';
import { oneOf } from '../core/values.ts';
import { addressCommands } from './cluster-address.ts';
import { divergedCommands } from './cluster-diverged.ts';
import { drillCommand } from './cluster-drill.ts';
import { endpointCommands } from './cluster-endpoints.ts';
import { initCommand } from './cluster-init.ts';
import { joinCommand } from './cluster-join.ts';
import { membershipCommands } from './cluster-members.ts';
import { recoverCommand } from './cluster-recover.ts';
import { replaceCommand } from './cluster-replace.ts';
import { saveCutOffChoice, TOKEN_HINT, whenCutOffOption } from './cluster-sites.ts';
import { statusCommand } from './cluster-status.ts';
import { switchoverCommand } from './cluster-switchover.ts';
import { upgradeCommand } from './cluster-upgrade.ts';
import { awaitGateway } from './cluster-wait.ts';

type Member = Output<'cluster.status'>['members'][number];

const ETCD_STOP_TIMEOUT_MS = 10_000; // After that, etcd is killed.

export const commands: Commands = {
  'cluster status': statusCommand,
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
  'cluster replace': replaceCommand,
  ...endpointCommands,
  ...addressCommands,
  ...divergedCommands,

  'cluster switchover': switchoverCommand,
  'cluster drill': drillCommand,
  'cluster upgrade': upgradeCommand,
  'cluster recover': recoverCommand,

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
