/** Finds the cluster member that a command names. */

import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Output } from '#node/admin/client/api.ts';
import { arg } from '../core/command.ts';

type Status = Output<'cluster.status'>;
type Member = Status['members'][number];

export const memberArg = arg('MEMBER');
export const MEMBER_DETAILS = 'MEMBER is a name or a node ID.';

export const findMember = ({ members }: Status, nameOrId: string): Member | undefined =>
  members.find(({ node, name }) => node === nameOrId || name === nameOrId);

export function getMember(status: Status, nameOrId: string): Member {
  const member = findMember(status, nameOrId);
  if (!member) throw new CommandFailed(`There is no member ${nameOrId}: sealgate cluster`);
  return member;
}
