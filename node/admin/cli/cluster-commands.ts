/** `sealgate cluster …`: what the cluster is, making one, letting others in, joining. */
import { existsSync } from 'node:fs';
import { votes } from '#domain/cluster/gateway-role.ts';
import type { ClusterMemberRow, ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import { joinCluster } from '#node/cluster/membership/join/join-cluster.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { retryFor } from '#node/platform/ipc/retry.ts';
import { startCommandOf } from '#node/platform/runtime/unit.ts';
import { CommandFailed } from './admin-client.ts';
import { type Command, counted, needed, table, timeText, UsageError } from './command.ts';
import { departureText } from './follow-departure.ts';
import { givenToken } from './given-token.ts';
import { refusedPlainly } from './plain-refusal.ts';
import { replacementText } from './replace-command.ts';

const BECOMES_MEMBER_MS = 30_000;
const ROLES = ['auto', 'voter', 'gateway', 'standby', 'witness'];
const NOBODY = 'none'; // Of `--confirm-dead`: an external etcd has lost what it held, and all gateways are there; or there is no other member.

export const clusterStatus: Command = {
  usage: 'cluster',
  does: 'the members, who votes, who is there; exit code 1 when changes cannot be made or something is wrong',
  async run({ admin, print }) {
    const status = await admin.query<ClusterStatus>('cluster.status');
    print(status, status.mode === 'single' ? ['this gateway is on its own'] : linesOf(status));
    return status.writable && warningsOf(status).length === 0 && status.divergences.length === 0;
  },
};

const warningsOf = ({ members, warnings }: ClusterStatus): string[] => [
  ...members
    .filter(({ alive, isSelf }) => alive === false && !isSelf)
    .map(({ name }) => `${name} is not responding: start it again, or replace it`),
  ...warnings,
];

function linesOf(status: ClusterStatus): string[] {
  const { clusterId, generation, members, writable, reason, room } = status;
  const { advice, progress, divergences } = status;
  const cells = members.map((member) => [
    member.isSelf ? `${member.name} (here)` : member.name,
    member.node,
    member.role,
    member.site || '-',
    member.alive === null ? '-' : member.alive ? 'there' : 'away',
    member.position ?? '-',
    member.behind === null ? '-' : String(member.behind),
    engineText(member),
    member.spoolOwner === member.node ? '' : `mail taken over by ${member.spoolOwner}`,
  ]);
  return [
    `cluster ${clusterId}, generation ${generation}`,
    ...table(['name', 'node', 'role', 'site', 'state', 'position', 'behind', 'engine', ''], cells),
    ...(status.external === '' ? [] : [`database: ${status.external}`]),
    writable ? 'changes can be made' : `!! no changes can be made: ${reason}`,
    ...(room ? [roomText(room)] : []),
    ...(status.departure ? [departureText(status.departure)] : []),
    ...(status.replacement ? [`   ${replacementText(status.replacement)}`] : []),
    ...progress.map((step) => `   ${step}`),
    ...warningsOf(status).map((warning) => `!  ${warning}`),
    ...advice.map((sentence) => `   ${sentence}`),
    ...divergences.map(
      ({ node, generation: of, from, events }) =>
        `!  ${node} kept ${events} events of generation ${of} from position ${from} on, apart from the log`,
    ),
  ];
}

function roomText({ floor, head, bytes, quotaBytes }: NonNullable<ClusterStatus['room']>): string {
  const [size, quota] = [bytes, quotaBytes].map((octets) => (octets / (1024 * 1024)).toFixed(1));
  return `etcd holds the events behind ${floor} up to ${head}: ${size} MB of ${quota} MB`;
}

function engineText({ engine }: ClusterMemberRow): string {
  if (!engine) return '-';
  return `${engine.state}${engine.leader ? ', leads' : ''}${engine.version ? `, etcd ${engine.version}` : ''}`;
}

export const clusterInit: Command = {
  usage: 'cluster init [--external] [--dry-run] [--reason TEXT]',
  does: 'makes this gateway the first member of a cluster; the log stays as it is; --external: with your own etcd (cluster.external)',
  options: ['reason'],
  switches: ['external', 'dry-run'],
  async run({ admin, print, options, settings }) {
    const isExternal = settings.cluster.external !== undefined;
    if (isExternal !== (options.external === true)) throw new UsageError(engineNotSaid(isExternal));
    const plan = await admin.query<string[]>('cluster.plan');
    if (options['dry-run']) {
      print({ plan }, plan);
      return true;
    }
    await admin.change('cluster.init', { reason: String(options.reason ?? '') });
    print({ plan, done: true }, [
      'this gateway is a cluster now; let others in with sealgate cluster token',
      ...plan,
    ]);
    return true;
  },
};

function engineNotSaid(isExternal: boolean): string {
  return isExternal
    ? 'sealgate.yaml names an external etcd (cluster.external): say --external, or take it out'
    : '--external needs cluster.external in sealgate.yaml (endpoints, ca, clientCertificate, key, prefix)';
}

export const clusterToken: Command = {
  usage: 'cluster token [--role ROLE] [--reason TEXT]',
  does: 'a token for one member, good once, within an hour; role auto (default), voter, gateway, standby or witness',
  options: ['role', 'reason'],
  async run({ admin, layout, print, options }) {
    const role = String(options.role ?? 'auto');
    if (!ROLES.includes(role)) throw new UsageError(`--role is one of ${ROLES.join(', ')}`);
    const reason = String(options.reason ?? '');
    const made = await retryFor(
      () =>
        admin.change<{ token: string; expiresAtMs: number; address: string }>('cluster.token', {
          role,
          reason,
        }),
      BECOMES_MEMBER_MS,
      // Right after `cluster init`, as in a script, the log is not yet open as that of a cluster.
      ({ message }) => message.includes('not a member of a cluster') && existsSync(layout.clusterFile),
    );
    const { members } = await admin.query<ClusterStatus>('cluster.status');
    print(made, [
      `sealgate ${role === 'witness' ? 'witness' : 'cluster'} join ${made.address} ${made.token}`,
      `good once, until ${timeText(made.expiresAtMs)}; whoever has it can join: do not send it in the clear`,
      ...pairAdvice(role, members),
    ]);
    return true;
  },
};

/** Two of a kind are no majority: what the second gateway can be, and what a third machine makes of it. */
function pairAdvice(role: string, members: readonly ClusterMemberRow[]): string[] {
  const voting = members.filter(votes).length;
  if (voting !== 1 || role === 'gateway') return [];
  const waiting = members.find((member) => member.role !== 'voter' && member.role !== 'witness');
  if (role === 'witness') {
    return waiting
      ? [`with the witness ${waiting.name} votes, too: one of the three may fail, and changes go on`]
      : [
          'let the second gateway in first (sealgate cluster token): one gateway and a witness are no majority',
        ];
  }
  if (waiting) return [`with it and ${waiting.name} three vote: one may fail, and changes go on`];
  return [
    'the second gateway becomes a standby: it has every change before it counts; when the first one is lost for good,',
    'mail flows, and one command there makes it go on: sealgate cluster recover',
    'with a third machine changes go on by themselves: sealgate cluster token --role witness, or a third gateway',
  ];
}

export const clusterJoin: Command = {
  usage: 'cluster join HOST:PORT [TOKEN] [--token-file FILE]',
  does: 'makes the stopped gateway of this data folder a member; the token is asked for, or read from standard input',
  options: ['token-file'],
  async run(context) {
    const { words, layout, settings, print } = context;
    const [address] = words;
    const token = address === undefined ? '' : await givenToken(context);
    if (!address || !token) throw new UsageError('the address of a member and a token are needed');
    if (await isListening({ path: layout.ledgerSocket })) {
      throw new CommandFailed('The gateway of this data folder runs. Stop it, join, start it again.');
    }
    const joined = await refusedPlainly(joinCluster({ settings, layout, address, token, nowMs: Date.now }));
    print(joined, [
      `${joined.node} is a member as ${joined.role}: ${joined.members.join(', ')}`,
      ...(joined.movedTo ? [`what this gateway had recorded before is kept in ${joined.movedTo}`] : []),
      ...(joined.messages > 0
        ? [
            `it has ${counted(joined.messages, 'undelivered message', 'undelivered messages')}: after the start it drops those that the cluster took over, and goes on with the others`,
          ]
        : []),
      `start it now: ${startCommandOf(layout.root)}; it catches up with the others first`,
    ]);
    return true;
  },
};

export const clusterRecover: Command = {
  usage: 'cluster recover --confirm-dead MEMBER,MEMBER… --reason TEXT [--dry-run | --cancel]',
  does: 'when the majority is lost for good: this gateway goes on without it; the members that you name can never come back',
  options: ['confirm-dead', 'reason'],
  switches: ['dry-run', 'cancel'],
  async run(context) {
    const { admin, options, print } = context;
    if (options.cancel) {
      const reason = needed(context, 'reason');
      await admin.change('cluster.recover', { confirmDead: [], cancel: true, reason });
      print({ cancelled: true }, ['called off: this gateway waits for the majority again']);
      return true;
    }
    const named = needed(context, 'confirm-dead');
    const asked = named === NOBODY ? [] : named.split(',');
    const { members, generation, writable, external } = await admin.query<ClusterStatus>('cluster.status');
    const dead = asked.map((word) => {
      const member = members.find(({ node, name }) => node === word || name === word);
      if (!member) throw new CommandFailed(`There is no member ${word}: sealgate cluster`);
      return member;
    });
    const votes = external === '' && members.some(({ isSelf, role }) => isSelf && role === 'voter');
    const steps = [
      ...dead.map(
        ({ name, node }) => `${name} (${node}) is off, as you say, and never comes back under this id`,
      ),
      `generation ${generation + 1} begins here, from the longest log of the gateways that answer`,
      ...(votes
        ? ['what the etcd of this gateway holds beyond that is read from a copy of its data first']
        : []),
      external === ''
        ? 'this gateway is the only voter; the others that live follow it; members that come later make more voters'
        : 'the external etcd gets the keys of the new generation; those of the old one stay as they are',
      ...(writable ? ['!! the cluster can make changes: this would be refused'] : []),
    ];
    if (options['dry-run']) {
      print({ dead: dead.map(({ node }) => node), steps }, steps);
      return true;
    }
    await admin.change('cluster.recover', {
      confirmDead: dead.map(({ node }) => node),
      reason: needed(context, 'reason'),
    });
    print({ dead: dead.map(({ node }) => node), steps, done: true }, [...steps, 'see: sealgate cluster']);
    return true;
  },
};
