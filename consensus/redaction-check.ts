/**
 * Matches redacted events with the redaction events that follow them. The hash and signature of a redacted event cover
 * only its original, so its content is proved only when its redaction event has confirmed it.
 */
import type { Position, StoredEvent } from './event-log.ts';
import { contentHash, decodeRedactions, isRedaction } from './redaction.ts';

export interface RedactionProblem {
  readonly position: Position;
  /** Completes "event 17 …". */
  readonly problem: string;
}

export class RedactionCheck {
  /** The content hashes that await confirmation, by the position of their redaction event. */
  readonly #unconfirmed = new Map<Position, Map<Position, string>>();
  /** The last redaction event of each redacted event. */
  readonly #redactedBy: Map<Position, Position> | null;

  /** Only a check of the whole log can tell that every recorded redaction was applied. */
  constructor(scope: 'whole-log' | 'new-events') {
    this.#redactedBy = scope === 'whole-log' ? new Map() : null;
  }

  /** Takes the events in order. */
  check(event: StoredEvent): RedactionProblem | null {
    const { position, redacted } = event;
    if (redacted !== undefined) {
      if (isRedaction(event)) return { position, problem: 'is a redaction, which cannot be redacted' };
      const unconfirmedHashes = this.#unconfirmed.get(redacted) ?? new Map<Position, string>();
      this.#unconfirmed.set(redacted, unconfirmedHashes.set(position, contentHash(event)));
      this.#redactedBy?.set(position, redacted);
    }
    const problem = isRedaction(event) ? this.#confirm(event) : null;
    return problem ?? this.findUnconfirmed((redactedBy) => redactedBy <= position);
  }

  /** A redacted event that is still unconfirmed although its redaction event is due; null if there is none. */
  findUnconfirmed(isDue: (redactedBy: Position) => boolean = () => true): RedactionProblem | null {
    for (const [redactedBy, unconfirmedHashes] of this.#unconfirmed) {
      const [position] = unconfirmedHashes.keys();
      if (position !== undefined && isDue(redactedBy))
        return {
          position,
          problem: `is marked as redacted, but event ${redactedBy} does not confirm its content`,
        };
    }
    return null;
  }

  #confirm(event: StoredEvent): RedactionProblem | null {
    const redactions = decodeRedactions(event);
    if (!redactions) return { position: event.position, problem: 'is a malformed redaction' };
    const unconfirmedHashes = this.#unconfirmed.get(event.position);
    for (const redaction of redactions) {
      const position = BigInt(redaction.position);
      if (unconfirmedHashes?.get(position) === redaction.hash) unconfirmedHashes.delete(position);
      if (this.#redactedBy && (this.#redactedBy.get(position) ?? 0n) < event.position)
        return { position, problem: `is not redacted as event ${event.position} records` };
    }
    if (unconfirmedHashes?.size === 0) this.#unconfirmed.delete(event.position);
    return null;
  }
}
