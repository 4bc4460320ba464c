/** The mark in the quorum by which all gateways are told that two machines say to be this one. */
import type { KeyValue, KeyValueQuorum } from '#consensus/key-value-quorum.ts';
import { ALIVE, octetsOf, TWIN } from '#node/cluster/membership/engine/member-keys.ts';
import type { OwnLease } from './own-lease.ts';

/** `found`: what was read under `alive/` and TWIN. Whoever sees the other one sets the mark, and takes it away when that is gone. */
export async function markTwin(
  quorum: KeyValueQuorum,
  own: OwnLease,
  node: string,
  found: ReadonlyMap<string, KeyValue>,
): Promise<void> {
  const twin = await own.twin(found.get(ALIVE + node));
  const key = TWIN + node;
  const known = found.get(key);
  const lease = own.id;
  if (lease === null) return;
  if (twin !== null && !known) {
    const value = octetsOf({ hosts: [own.host, twin] });
    await quorum.txn({ compare: [], success: [{ type: 'put', key, value, lease }] });
  } else if (twin === null && known?.lease === lease) {
    await quorum.txn({ compare: [], success: [{ type: 'delete', key }] });
  }
}
