/**
 * Guards against trusting addresses that anyone can appear to have. With port mapping, as in a container, an outside
 * connection can seem to come from the network's router. A listener that treated that address as inside would be an
 * open relay that signs mail (docs/install/container.md).
 */
import { createPeerMatcher } from '#node/platform/auth/peer-list.ts';
import { isLoopback } from './address-syntax.ts';
import type { Settings } from './settings.ts';

/** The environment variable with those addresses, separated by spaces. The container's entry point sets it. */
export const UNTRUSTED_ADDRESSES_ENV = 'SEALGATE_NEVER_INSIDE';

/** Whether it is an inside listener that takes mail from every address. */
export const trustsAnyClient = ({ zone, peers }: Settings['receive']['listeners'][number]): boolean =>
  zone === 'inside' && (peers.length === 0 || peers.some((peer) => /\/0+$/.test(peer)));

/** Returns the first listener that treats one of them as inside, with an error message, or null. */
export function findOpenRelay({ receive }: Settings): { index: number; problem: string } | null {
  const addresses = (process.env[UNTRUSTED_ADDRESSES_ENV] ?? '').split(' ').filter((entry) => entry !== '');
  for (const [index, { zone, address, peers }] of receive.listeners.entries()) {
    if (zone !== 'inside' || isLoopback(address)) continue;
    const trusted = peers.length === 0 ? addresses[0] : addresses.find(createPeerMatcher(peers));
    if (trusted === undefined) continue;
    const problem =
      `${trusted} would count as inside. Behind the port mapping of a container, strangers can seem to come from there, and could ` +
      'send signed mail in your name. Name only the addresses of your mail servers (container.md, Inside zone)';
    return { index, problem };
  }
  return null;
}
