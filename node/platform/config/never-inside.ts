/**
 * Addresses behind which anybody can stand: where ports are mapped, as for a container, a stranger's connection can seem to come from
 * the router of its network. A listener that took them for inside would be an open relay that signs (docs/install/container.md).
 */
import { peersIn } from '#node/platform/auth/peer-list.ts';
import type { Settings } from './settings.ts';
import { isLoopback } from './written-settings.ts';

/** Of the environment: these addresses, with spaces between them. The container's first program sets it. */
export const NEVER_INSIDE_VARIABLE = 'SEALGATE_NEVER_INSIDE';

/** The first listener that takes one of them for inside, and what to say; null: there is none. */
export function openToUntrusted({ receive }: Settings): { index: number; problem: string } | null {
  const addresses = (process.env[NEVER_INSIDE_VARIABLE] ?? '').split(' ').filter((one) => one !== '');
  for (const [index, { zone, address, peers }] of receive.listeners.entries()) {
    if (zone !== 'inside' || isLoopback(address)) continue;
    const taken = peers.length === 0 ? addresses[0] : addresses.find(peersIn(peers));
    if (taken === undefined) continue;
    const problem =
      `${taken} would count as inside. Behind the port mapping of a container, strangers can seem to come from there, and could ` +
      'send signed mail in your name. Name only the addresses of your mail servers (container.md, Who counts as inside)';
    return { index, problem };
  }
  return null;
}
