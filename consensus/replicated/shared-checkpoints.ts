/**
 * Checkpoints signed by all gateways at a fixed event interval, stored as `checkpoint/<position>` in the quorum. The
 * log is never trimmed beyond the newest checkpoint signed by a majority, so a gateway that catches up from a single
 * peer can verify the result against what several have seen.
 */
import type { Position, StoredEvent } from '../event-log.ts';
import { type KeyValueQuorum, QuorumError } from '../key-value-quorum.ts';
import { isRedaction } from '../redaction.ts';
import {
  decodeSignedHead,
  encodeSignedHead,
  type SignedHead,
  signHead,
  verifySignedHead,
} from '../signed-head.ts';
import type { KeyRing, Signer } from '../signing.ts';
import { checkpointKey } from './quorum-keys.ts';

const ATTEMPTS_MAX = 10; // Each of the other gateways writes the key only once.

export interface CheckpointPorts {
  readonly quorum: KeyValueQuorum;
  readonly clusterId: string;
  readonly signer: Signer;
  readonly keys: KeyRing;
  readonly intervalEvents: number;
  readonly timeoutMs: number;
}

/** The validly signed heads for one position, by gateway. */
export function decodeCheckpoint(
  value: Uint8Array,
  position: Position,
  { clusterId, keys }: Pick<CheckpointPorts, 'clusterId' | 'keys'>,
): Map<string, SignedHead> {
  const heads = new Map<string, SignedHead>();
  let lines: unknown;
  try {
    lines = JSON.parse(Buffer.from(value).toString('utf8'));
  } catch {
    return heads;
  }
  for (const encoded of Array.isArray(lines) ? lines : []) {
    const signed = typeof encoded === 'string' ? decodeSignedHead(Buffer.from(encoded)) : null;
    const matches = signed?.position === position && signed.clusterId === clusterId;
    if (matches && signed.purpose === 'checkpoint' && verifySignedHead(signed, keys))
      heads.set(signed.node, signed);
  }
  return heads;
}

export class SharedCheckpoints {
  readonly #ports: CheckpointPorts;
  readonly #unpublished = new Set<SignedHead>();

  constructor(ports: CheckpointPorts) {
    this.#ports = ports;
  }

  /** Signs a checkpoint for each newly stored event that falls on the interval or is a redaction. */
  onStored(events: readonly StoredEvent[]): void {
    const { clusterId, signer, intervalEvents } = this.#ports;
    for (const event of events) {
      if (event.position % BigInt(intervalEvents) !== 0n && !isRedaction(event)) continue;
      this.#unpublished.add(signHead('checkpoint', event, { clusterId, signer, atMs: event.atMs }));
    }
  }

  /** Publishes the signed checkpoints. Any that fail are kept for the next call. Calls may overlap. */
  async write(): Promise<void> {
    for (const head of this.#unpublished) {
      try {
        await this.#add(head);
      } catch (error) {
        if (!(error instanceof QuorumError)) throw error;
        return;
      }
      this.#unpublished.delete(head);
    }
  }

  async #add(ownHead: SignedHead): Promise<void> {
    const { quorum, timeoutMs } = this.#ports;
    const key = checkpointKey(ownHead.position);
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const [found] = (await quorum.range({ key }, { timeoutMs })).values;
      const heads = found ? decodeCheckpoint(found.value, ownHead.position, this.#ports) : new Map();
      if (heads.has(ownHead.node)) return;
      const lines = [...heads.values(), ownHead].map((head) => encodeSignedHead(head).toString('utf8'));
      const value = Buffer.from(JSON.stringify(lines));
      const compare = [{ key, modRevision: found?.modRevision ?? 0n }];
      const { succeeded } = await quorum.txn(
        { compare, success: [{ type: 'put', key, value }] },
        { timeoutMs },
      );
      if (succeeded) return;
    }
    throw new QuorumError('unclear', 'the checkpoint keeps changing');
  }
}
