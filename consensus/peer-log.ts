/** Access to the other gateways' logs, the source of events that the quorum no longer holds. */
import type { Position } from './event-log.ts';

export interface PeerLog {
  /**
   * Yields records (event-codec.ts) in order from `from`, from any gateway that has them. It may end before that
   * gateway's head. The records are unverified. Rejects if no gateway is reachable.
   */
  segments(from: Position): AsyncIterable<Uint8Array>;
}
