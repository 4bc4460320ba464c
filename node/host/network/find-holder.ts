/** Finds out whether a machine in a local subnet has an IP address. */
import { createSocket } from 'node:dgram';
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { runProgram } from './read-network.ts';

const DISCARD_PORT = 9;
const POLL_MS = 250;
/** The kernel needs eight seconds to give up an entry that it has cached. */
const TIMEOUT_MS = 12_000;

interface Neighbour {
  readonly lladdr?: string;
  readonly state?: readonly string[];
}

/**
 * Returns its MAC address, or null if none answers. An empty datagram makes the kernel ask with ARP or neighbour
 * discovery, which a host answers whatever its firewall does. Rejects if `ip` cannot be run.
 */
export async function findHolder(address: string): Promise<string | null> {
  const socket = createSocket(isIP(address) === 6 ? 'udp6' : 'udp4').unref();
  await new Promise((resolve) => socket.send('', DISCARD_PORT, address, resolve));
  try {
    const deadlineMs = performance.now() + TIMEOUT_MS;
    for (;;) {
      const output = await runProgram('/', 'ip', '-json', 'neighbour', 'show', 'to', address);
      const [neighbour] = JSON.parse(output) as Neighbour[];
      const { lladdr: macAddress = null, state = [] } = neighbour ?? {};
      if (state.includes('FAILED')) return null;
      if (state.includes('REACHABLE') || performance.now() > deadlineMs) return macAddress;
      await sleep(POLL_MS);
    }
  } finally {
    socket.close();
  }
}
