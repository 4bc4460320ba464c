/** What other gateways, and the own log, ask of one that is to leave: how far it is with its mails (drain-protocol.ts). */
import { jsonAnswer, type PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import type { Drain } from './drain.ts';

export function drainRoute(drain: Pick<Drain, 'state'>): PeerRoute {
  return { method: 'GET', prefix: 'drain', handle: async () => jsonAnswer(await drain.state()) };
}
