/**
 * Reclaims space in etcd after the trimmer has deleted events, and clears the NOSPACE alarm. It compacts, defragments
 * the members one at a time with the leader last, then disarms each member's alarm.
 *
 * While the alarm is active etcd still deletes and compacts but grants no leases, so deleting must not require a lock.
 */
import type { MemberStatus } from './cluster-messages.ts';
import type { EtcdAdministration } from './etcd-administration.ts';

export interface ReclaimResult {
  /** Total over the members that were defragmented. */
  readonly beforeBytes: number;
  readonly afterBytes: number;
  /** Number of alarms cleared. */
  readonly disarmed: number;
  /** `host:port` of members that did not respond and were not defragmented. */
  readonly left: readonly string[];
}

/** `addresses` lists all members as `host:port`. `quotaBytes` is the quota they were started with. */
export async function reclaimSpace(
  administration: EtcdAdministration,
  addresses: readonly string[],
  quotaBytes: number,
): Promise<ReclaimResult> {
  const { responding, unreachable } = await fetchStatuses(administration, addresses);
  let newestRevision = 0n;
  for (const { status } of responding) if (status.revision > newestRevision) newestRevision = status.revision;
  if (newestRevision > 0n) await administration.compact(newestRevision);
  let beforeBytes = 0;
  let afterBytes = 0;
  const stillFull = new Set<bigint>();
  const leaderLast = [...responding].sort((a, b) => Number(isLeader(a)) - Number(isLeader(b)));
  for (const { address, status } of leaderLast) {
    await administration.defragment(address);
    const { dbBytes } = await administration.status(address);
    beforeBytes += status.dbBytes;
    afterBytes += dbBytes;
    if (dbBytes >= quotaBytes) stillFull.add(status.memberId);
  }
  const clearableAlarms = (await administration.alarms()).filter(
    ({ kind, memberId }) => kind === 'no-space' && !stillFull.has(memberId),
  );
  for (const { memberId } of clearableAlarms) await administration.disarm(memberId, 'no-space');
  return { beforeBytes, afterBytes, disarmed: clearableAlarms.length, left: unreachable };
}

type RespondingMember = {
  readonly address: string;
  readonly status: MemberStatus;
};

const isLeader = ({ status }: RespondingMember): boolean => status.leader === status.memberId;

async function fetchStatuses(
  administration: EtcdAdministration,
  addresses: readonly string[],
): Promise<{ responding: RespondingMember[]; unreachable: string[] }> {
  const responding: RespondingMember[] = [];
  const unreachable: string[] = [];
  for (const address of addresses) {
    try {
      responding.push({ address, status: await administration.status(address) });
    } catch {
      unreachable.push(address);
    }
  }
  return { responding, unreachable };
}
