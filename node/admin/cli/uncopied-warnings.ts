/** What an operator has to know about a gateway's messages before it is removed. */
import type { ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import { uncopiedText } from '#node/admin/features/system/cluster/uncopied-messages.ts';

const HAND_BACK = 'keep its data folder: sealgate cluster join in that folder hands them back to the cluster';

/** `asked`: node id or name. */
export function uncopiedWarnings(
  { members, uncopied }: ClusterStatus,
  asked: string,
  withoutDrain: boolean,
): string[] {
  const member = members.find(({ node, name }) => node === asked || name === asked);
  if (!member || member.role === 'witness') return [];
  const { node, name, alive } = member;
  if (alive !== true)
    return [
      `!  ${name} cannot be asked for messages without a second copy. If it has any, they are not delivered; ${HAND_BACK}`,
    ];
  const row = uncopied.find((one) => one.node === node);
  if (!row) return [];
  return [
    `!  ${uncopiedText(row)}`,
    withoutDrain
      ? `!  they are not delivered after ${name} is removed; ${HAND_BACK}`
      : `!  ${name} is not removed until they have a copy or have left`,
  ];
}
