/** What the removal of a cluster member does, and what would be lost with it. */

import type { Api, Output } from '#node/admin/client/api.ts';
import { formatUncopiedWarning } from '#node/admin/features/system/cluster/uncopied-messages.ts';
import { indent, type Lines } from '../core/output.ts';
import { findMember } from './cluster-find-member.ts';
import { historyLossWarnings, historySteps } from './cluster-history.ts';

type Status = Output<'cluster.status'>;
type Member = Status['members'][number];

export async function describeHistory(
  api: Api,
  member: Member | undefined,
  withoutDrain: boolean,
): Promise<{ steps: Lines; warnings: string[] }> {
  if (!member || member.role === 'witness') return { steps: [], warnings: [] };
  const history = await api.cluster.history.query();
  const removal = { ...member, isDrained: (member.alive === true || member.isSelf) && !withoutDrain };
  return { steps: historySteps(history, removal), warnings: historyLossWarnings(history, removal) };
}

export function removalSteps(
  { name, node, role, alive, isSelf }: Member,
  { external, members }: Status,
  withoutDrain: boolean,
  history: Lines,
): Lines {
  const remaining = members.filter((other) => other.role !== 'witness' && other.node !== node);
  const isGateway = role !== 'witness';
  return [
    isGateway &&
      (alive === true || isSelf) &&
      !withoutDrain &&
      `${name} stops accepting mail and moves its messages to the others`,
    history,
    `${name} (${node}, ${role}) is removed, and can never rejoin under this ID`,
    isGateway &&
      remaining.length === 1 &&
      `all history then has only one copy, on ${remaining[0]!.name}, until another gateway joins`,
    external === ''
      ? 'its vote and its etcd user are removed; no gateway talks to it'
      : 'no gateway talks to it; remove its user from the external etcd yourself',
    isGateway && [
      'the cluster key is replaced, and every stored key is rewrapped',
      "the cluster's CAs are replaced step by step: sealgate cluster shows the progress",
      'it knows the keys of any shared TLS certificates: those from ACME are renewed, and you must replace uploaded ones',
    ],
  ];
}

/** Warns about messages that exist only on the gateway that is about to be removed. */
export function unreplicatedMailWarnings(status: Status, nameOrId: string, withoutDrain: boolean): string[] {
  const member = findMember(status, nameOrId);
  if (!member || member.role === 'witness') return [];
  const { node, name, alive } = member;
  const advice =
    'keep its data directory: sealgate cluster join in that directory hands them back to the cluster';
  if (alive !== true)
    return [
      `!  ${name} cannot be asked for messages without a second copy. If it has any, they are not delivered; ${advice}`,
    ];
  const row = status.uncopied.find((entry) => entry.node === node);
  if (!row) return [];
  return indent('!  ', [
    formatUncopiedWarning(row),
    withoutDrain
      ? `they are not delivered after ${name} is removed; ${advice}`
      : `${name} is not removed until they have a copy or have left`,
  ]);
}
