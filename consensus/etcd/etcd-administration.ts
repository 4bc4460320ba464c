/**
 * Membership, alarms and maintenance of the managed etcd, used by the supervisor. Never used on an external cluster.
 *
 * Rejects with QuorumError like `KeyValueQuorum`, or with EtcdRefusal if etcd declines the request, for example to
 * promote a learner that has not caught up or to remove a member that the quorum needs.
 */
import { QuorumError } from '../key-value-quorum.ts';
import { EtcdRefusal } from './call-failure.ts';
import {
  ALARM_DISARM,
  ALARM_LIST,
  type Alarm,
  DEFRAGMENT,
  KNOWN_MEMBERS,
  MEMBER_ADD_LEARNER,
  MEMBER_LIST,
  MEMBER_PROMOTE,
  MEMBER_REMOVE,
  type Member,
  type MemberStatus,
  MOVE_LEADER,
  STATUS,
} from './cluster-messages.ts';
import { type ClientCredentials, Endpoint } from './endpoint.ts';
import { EndpointSet } from './endpoint-set.ts';
import { COMPACT } from './kv-messages.ts';
import type { Method } from './method.ts';

/**
 * Allows for two elections. `MemberAdd` is rejected as "unhealthy" until all members have been connected for 5 s, and
 * is retried.
 */
const CALL_TIMEOUT_MS = 10_000;
const STATUS_TIMEOUT_MS = 2_000;
/** Defragmentation rewrites the whole file (2 GiB on a slow disk), during which the member does not respond. */
const DEFRAGMENT_TIMEOUT_MS = 120_000;
const COMPACT_TIMEOUT_MS = 60_000;

export class EtcdAdministration {
  readonly #credentials: ClientCredentials;
  readonly #endpointSet: EndpointSet;
  readonly #endpointsByAddress = new Map<string, Endpoint>();

  /** `endpoints` are the `host:port` addresses used for cluster-wide calls. */
  constructor(options: { readonly endpoints: readonly string[]; readonly credentials: ClientCredentials }) {
    this.#credentials = options.credentials;
    this.#endpointSet = new EndpointSet(options.endpoints, options.credentials);
  }

  async members(): Promise<readonly Member[]> {
    const callOptions = { timeoutMs: CALL_TIMEOUT_MS, kind: 'read' } as const;
    return (await this.#endpointSet.call(MEMBER_LIST, null, callOptions)).members;
  }

  /** The local view of the first member to respond, which may be stale. Returns quickly, even without a quorum. */
  async knownMembers(): Promise<readonly Member[]> {
    const callOptions = { timeoutMs: STATUS_TIMEOUT_MS, kind: 'read' } as const;
    const { members } = await this.#endpointSet.attempt(callOptions, (endpoint, timeoutMs) =>
      endpoint.unary(KNOWN_MEMBERS, null, { timeoutMs, leaderless: true }),
    );
    return members;
  }

  /** Idempotent: returns the existing learner if the peer URL is already registered. */
  async addLearner(peerUrl: string): Promise<Member> {
    try {
      const { added } = await this.change(MEMBER_ADD_LEARNER, { peerUrls: [peerUrl] });
      if (added) return added;
    } catch (error) {
      const mayBeApplied = error instanceof QuorumError && error.code === 'unclear';
      if (!mayBeApplied && !(error instanceof EtcdRefusal && error.reason === 'exists')) throw error;
    }
    const found = (await this.members()).find(({ peerUrls }) => peerUrls.includes(peerUrl));
    if (!found) throw new QuorumError('unclear', `cannot determine whether ${peerUrl} was added`);
    return found;
  }

  /**
   * Does nothing if the member is already a voter. Rejects with `learner-not-ready` until it has caught up.
   *
   * The request goes only to the leader. Another member would forward it without our certificate and retry each
   * rejection immediately for seven seconds, which keeps two members busy on a CPU core.
   */
  async promote(id: bigint): Promise<void> {
    const members = await this.members();
    const found = members.find((member) => member.id === id);
    if (found && !found.learner) return;
    const { leader } = await this.#endpointSet.call(STATUS, null, {
      timeoutMs: STATUS_TIMEOUT_MS,
      kind: 'read',
    });
    const clientUrl = members.find((member) => member.id === leader)?.clientUrls[0];
    if (clientUrl === undefined) throw new QuorumError('unavailable', 'there is currently no leader');
    await this.#endpointAt(new URL(clientUrl).host).unary(
      MEMBER_PROMOTE,
      { id },
      { timeoutMs: CALL_TIMEOUT_MS },
    );
  }

  /** Does nothing if the member has already been removed. */
  async remove(id: bigint): Promise<void> {
    if (!(await this.members()).some((member) => member.id === id)) return;
    await this.change(MEMBER_REMOVE, { id });
  }

  /** Status of the member at `host:port`. Works without a quorum. */
  status(address: string): Promise<MemberStatus> {
    return this.#endpointAt(address).unary(STATUS, null, { timeoutMs: STATUS_TIMEOUT_MS, leaderless: true });
  }

  alarms(): Promise<readonly Alarm[]> {
    return this.#endpointSet.call(ALARM_LIST, null, { timeoutMs: CALL_TIMEOUT_MS, kind: 'read' });
  }

  async disarm(memberId: bigint, kind: 'no-space' | 'corrupt'): Promise<void> {
    const callOptions = { timeoutMs: CALL_TIMEOUT_MS, kind: 'idempotent' } as const;
    await this.#endpointSet.call(ALARM_DISARM, { memberId, kind }, callOptions);
  }

  /** Drops all history before the revision. Succeeds if it has already been compacted. */
  async compact(revision: bigint): Promise<void> {
    try {
      await this.#endpointSet.call(COMPACT, { revision }, { timeoutMs: COMPACT_TIMEOUT_MS, kind: 'write' });
    } catch (error) {
      if (!(error instanceof QuorumError) || error.code !== 'compacted') throw error;
    }
  }

  /** Returns one member's free space to the file system. Run it on one member at a time, the leader last. */
  async defragment(address: string): Promise<void> {
    await this.#endpointAt(address).unary(DEFRAGMENT, null, {
      timeoutMs: DEFRAGMENT_TIMEOUT_MS,
      leaderless: true,
    });
  }

  /** `leaderAddress` is `host:port`. */
  async moveLeader(leaderAddress: string, to: bigint): Promise<void> {
    await this.#endpointAt(leaderAddress).unary(MOVE_LEADER, { id: to }, { timeoutMs: CALL_TIMEOUT_MS });
  }

  /** For calls defined in other modules (`gateway-access.ts`). */
  change<Q, R>(method: Method<Q, R>, request: Q): Promise<R> {
    return this.#endpointSet.call(method, request, { timeoutMs: CALL_TIMEOUT_MS, kind: 'write' });
  }

  close(): void {
    this.#endpointSet.close();
    for (const endpoint of this.#endpointsByAddress.values()) endpoint.close();
  }

  #endpointAt(address: string): Endpoint {
    let endpoint = this.#endpointsByAddress.get(address);
    if (!endpoint) {
      endpoint = new Endpoint(address, this.#credentials);
      this.#endpointsByAddress.set(address, endpoint);
    }
    return endpoint;
  }
}
