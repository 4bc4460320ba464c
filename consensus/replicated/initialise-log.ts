/**
 * Starts a generation in an empty quorum by writing its metadata and the head that it continues from. Existing events
 * are not copied; joining gateways fetch them from their peers. A generation is the life of one etcd cluster;
 * recovering from a lost majority starts the next.
 */
import type { Head } from '../event-log.ts';
import { type KeyValueQuorum, QuorumError, rangeValues } from '../key-value-quorum.ts';
import { decodeMeta, encodeHead, encodeMeta, FLOOR, HEAD, META, type Meta } from './quorum-keys.ts';

/** Idempotent. Rejects with `fenced` if the quorum already holds another log or generation. */
export async function initialiseLog(quorum: KeyValueQuorum, meta: Meta, head: Head): Promise<void> {
  const value = encodeHead(head);
  const { succeeded, results } = await quorum.txn({
    compare: [{ key: META, createRevision: 0n }],
    success: [
      { type: 'put', key: META, value: encodeMeta(meta) },
      { type: 'put', key: HEAD, value },
      { type: 'put', key: FLOOR, value },
    ],
    failure: [{ type: 'range', key: META }],
  });
  if (succeeded) return;
  const [found] = rangeValues(results[0]);
  const existing = found ? decodeMeta(found.value) : null;
  if (existing?.clusterId === meta.clusterId && existing.generation === meta.generation) return;
  throw new QuorumError('fenced', 'the quorum already holds another log');
}
