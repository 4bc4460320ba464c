/**
 * A switchover hands the voter role of a pair to its standby. It consists of two role changes, and the log has two
 * voters only between them:
 *
 *   voter, standby ─▶ voter, voter ─▶ standby, voter     etcd votes on both gateways
 *                          └────────▶ voter, standby     the standby's etcd did not come up
 */
import { accept, type Decision, refuse, type Timed } from '#domain/kernel/decider.ts';
import type { GatewayRole } from './gateway-role.ts';

export type SwitchoverCommand = Timed<
  { type: 'BeginSwitchover'; to: string } | { type: 'EndSwitchover'; standby: string }
>;

export type SwitchoverRefusal =
  'unknown-member' | 'not-a-pair' | 'authorities-renewing' | 'switchover-running';

type RoleChanged = Timed<{ type: 'GatewayRoleChanged'; node: string; role: GatewayRole }>;

interface SwitchingCluster {
  readonly members: readonly { readonly node: string; readonly role: GatewayRole }[];
  readonly renewal: object | null;
  /** The CA keys may be compromised, so a renewal is due. */
  readonly areCaKeysExposed: boolean;
}

export const isSwitchingOver = (members: readonly { readonly role: GatewayRole }[]): boolean =>
  members.length === 2 && members.every(({ role }) => role === 'voter');

export function decideSwitchover(
  command: SwitchoverCommand,
  { members, renewal, areCaKeysExposed }: SwitchingCluster,
): Decision<RoleChanged, SwitchoverRefusal> {
  const { at } = command;
  const node = command.type === 'BeginSwitchover' ? command.to : command.standby;
  const member = members.find((candidate) => candidate.node === node);
  if (!member) return refuse('unknown-member');
  if (command.type === 'EndSwitchover')
    return isSwitchingOver(members)
      ? accept({ type: 'GatewayRoleChanged', node, role: 'standby', at })
      : accept();
  if (members.length !== 2 || !members.some(({ role }) => role === 'voter')) return refuse('not-a-pair');
  if (member.role === 'voter') return accept();
  // The renewal restarts etcd, and two voting members tolerate no restart.
  if (renewal !== null || areCaKeysExposed) return refuse('authorities-renewing');
  return accept({ type: 'GatewayRoleChanged', node, role: 'voter', at });
}
