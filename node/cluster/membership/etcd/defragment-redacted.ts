/**
 * Removes the originals of redacted events from the members' databases. Trimming only frees their pages, so each member
 * is defragmented once after the log has been trimmed past a redaction. A member that is down is handled when it returns.
 */
import type { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import type { Position } from '#consensus/event-log.ts';
import type { KeyValueQuorum } from '#consensus/key-value-quorum.ts';

const DEFRAGMENTED_PREFIX = 'defragmented/'; // By member address: the last redaction that its database is free of.
const CALL_OPTIONS = { timeoutMs: 10_000 };

/** The events up to `redaction` must have been trimmed. Returns the addresses of the members that it defragmented. */
export async function defragmentRedacted(
  root: KeyValueQuorum,
  administration: Pick<EtcdAdministration, 'status' | 'compact' | 'defragment'>,
  addresses: readonly string[],
  redaction: Position,
): Promise<string[]> {
  const due: { address: string; isLeader: boolean }[] = [];
  let revision = 0n;
  for (const address of addresses) {
    const marker = await root.range({ key: DEFRAGMENTED_PREFIX + address }, CALL_OPTIONS);
    if (Buffer.from(marker.values[0]?.value ?? []).toString() === String(redaction)) continue;
    const status = await administration.status(address).catch(() => null);
    // A member that lags behind would delete the events only after it has been defragmented.
    if (!status || status.revision < marker.revision) continue;
    due.push({ address, isLeader: status.leader === status.memberId });
    revision = marker.revision;
  }
  if (due.length > 0) await administration.compact(revision);
  for (const { address } of due.sort((a, b) => Number(a.isLeader) - Number(b.isLeader))) {
    await administration.defragment(address);
    const value = Buffer.from(String(redaction));
    await root.txn(
      { compare: [], success: [{ type: 'put', key: DEFRAGMENTED_PREFIX + address, value }] },
      CALL_OPTIONS,
    );
  }
  return due.map(({ address }) => address);
}
