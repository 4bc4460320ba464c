/** Asks a gateway how far it is with giving away its mails; null: no answer. */
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { type DrainState, drainStateSchema } from './drain-protocol.ts';

const ANSWER_MS = 3000; // It counts files.

export async function askDrain(
  client: Pick<PeerClient, 'request'>,
  node: string,
): Promise<DrainState | null> {
  try {
    const { status, body } = await client.request(node, {
      method: 'GET',
      path: '/drain',
      timeoutMs: ANSWER_MS,
    });
    if (status !== 200) return null;
    return drainStateSchema.parse(JSON.parse(body.toString('utf8')));
  } catch {
    return null;
  }
}
