/**
 * Writes keepalived.conf(5). Every value is an address, a number or a name that its schema has checked, so none can add
 * a directive.
 */
import { isIPv4 } from 'node:net';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import {
  isInSubnet,
  isSameHost,
  type LocalAddress,
  stripCidrPrefix,
} from '#node/platform/service-address/local-addresses.ts';
import type { AddressPlan } from './address-port.ts';
import type { Placement } from './placement.ts';

const block = (head: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : [`${head} {`, ...lines.map((line) => `    ${line}`), '}'];

/** The address's last byte, so that two clusters in one subnet differ. */
function defaultRouterId(cidr: string): number {
  const host = stripCidrPrefix(cidr);
  const last = isIPv4(host) ? Number(host.split('.')[3]) : Number.parseInt(`0${host.split(':').at(-1)}`, 16);
  return last % 256 || 255;
}

/** An IPv6 address is deprecated, or outgoing connections would use it and break when it moves. */
const addressLine = ({ cidr, device }: LocalAddress): string =>
  `${cidr} dev ${device}${cidr.includes(':') ? ' preferred_lft 0' : ''}`;

function vrrpInstance(
  plan: AddressPlan,
  { addresses, source }: Placement,
  electionLines: readonly string[],
): string[] {
  const [first, ...others] = addresses;
  const peers = plan.peers.filter((peer) => isInSubnet(peer, source) && !isSameHost(peer, source)).toSorted();
  return block('vrrp_instance sealgate', [
    'state BACKUP',
    'version 3',
    `interface ${first.device}`,
    `virtual_router_id ${plan.routerId ?? defaultRouterId(first.cidr)}`,
    'advert_int 1',
    ...electionLines,
    // After a partition, these make switches and neighbours relearn which gateway has the addresses.
    'higher_prio_send_advert true',
    'garp_master_refresh 30',
    ...(peers.length > 0 ? [`unicast_src_ip ${stripCidrPrefix(source)}`] : []),
    ...block('unicast_peer', peers),
    // Only the first is advertised, so the gateways still agree while one of them has a longer list.
    ...block('virtual_ipaddress', [addressLine(first)]),
    ...block('virtual_ipaddress_excluded', others.map(addressLine)),
  ]);
}

const joinBlocks = (...blocks: string[][]): string =>
  `${blocks.map((lines) => lines.join('\n')).join('\n\n')}\n`;

/** For the helper, which writes the VRRP priority, less one, to `priorityFile` (address-holder.ts). It runs no script. */
export const managedConfig = (plan: AddressPlan, placement: Placement, priorityFile: string): string =>
  joinBlocks(
    block('global_defs', ['max_auto_priority -1']),
    block('track_file standing', [`file "${priorityFile}"`, 'weight 1']),
    vrrpInstance(plan, placement, ['priority 1', ...block('track_file', ['standing'])]),
  );

/** For an administrator's own keepalived, which polls the health endpoint itself. */
export function standaloneConfig(plan: AddressPlan, placement: Placement): string {
  const url = `http://${bracketHost(plan.health.address)}:${plan.health.port}/readyz`;
  const check = `/usr/bin/curl --fail --silent --globoff --noproxy * --max-time 2 --output /dev/null ${url}`;
  return joinBlocks(
    block('global_defs', ['enable_script_security']),
    block('vrrp_script sealgate_ready', [
      `script "${check}"`,
      'user nobody',
      'interval 2',
      'timeout 3',
      'fall 2',
      'init_fail',
    ]),
    vrrpInstance(plan, placement, [
      `priority ${plan.priority}`,
      'nopreempt',
      ...block('track_script', ['sealgate_ready']),
    ]),
  );
}
