/**
 * An ordered, replicated key-value store: the part of etcd that the replicated log needs.
 *
 * Keys are strings, compared bytewise, without the cluster prefix (the adapter adds it). Values are bytes. Revisions
 * count changes to the whole store and are not comparable across generations. When a write resolves, it is on stable
 * storage on a majority of members.
 */

export interface KeyValue {
  readonly key: string;
  readonly value: Uint8Array;
  readonly createRevision: bigint;
  readonly modRevision: bigint;
  /** 0n = none. */
  readonly lease: bigint;
}

/** True if the key's revision equals the given one. 0n means that the key is absent. */
export type Compare =
  | { readonly key: string; readonly modRevision: bigint }
  | { readonly key: string; readonly createRevision: bigint };

/** All keys in [key, end) in order, or only `key` if `end` is omitted. */
export interface KeyRange {
  readonly key: string;
  readonly end?: string;
}

export type Operation =
  | { readonly type: 'put'; readonly key: string; readonly value: Uint8Array; readonly lease?: bigint }
  | ({ readonly type: 'range'; readonly limit?: number } & KeyRange)
  | ({ readonly type: 'delete' } & KeyRange);

export type OperationResult =
  | { readonly type: 'put' }
  | { readonly type: 'range'; readonly values: readonly KeyValue[]; readonly more: boolean }
  | { readonly type: 'delete'; readonly deleted: number };

/** At most TXN_OPERATIONS_MAX comparisons, and as many operations per branch. No key may be put twice. */
export interface Txn {
  readonly compare: readonly Compare[];
  readonly success: readonly Operation[];
  readonly failure?: readonly Operation[];
}

export interface TxnResult {
  /** True if all comparisons held and `success` ran; otherwise `failure` ran. */
  readonly succeeded: boolean;
  /** The revision after the transaction, which every key it wrote now has. */
  readonly revision: bigint;
  /** Results of the branch that ran, in order. */
  readonly results: readonly OperationResult[];
}

export interface RangeRequest extends KeyRange {
  readonly limit?: number;
  /** Reads the member's local state, which may be stale but is available without a quorum. */
  readonly serializable?: boolean;
  /** Returns empty values. */
  readonly keysOnly?: boolean;
}

export interface RangeResult {
  readonly values: readonly KeyValue[];
  /** True if `limit` truncated the result. */
  readonly more: boolean;
  readonly revision: bigint;
}

export interface WatchChange {
  readonly type: 'put' | 'delete';
  /** For a deletion: the key, the deletion's revision as `modRevision`, and an empty value. */
  readonly value: KeyValue;
  /** The previous value, if the store still has it. */
  readonly previous?: KeyValue;
}

export interface Watch {
  /** Resolves after `stop`; rejects with a QuorumError when the watch was cancelled, compacted away or lost. */
  readonly done: Promise<void>;
  stop(): void;
}

export interface Lease {
  readonly id: bigint;
  /** The granted TTL, which may exceed the requested one. */
  readonly ttlMs: number;
}

export interface CallOptions {
  readonly timeoutMs?: number;
}

/** Calls reject only with QuorumError. */
export interface KeyValueQuorum {
  /** Atomic. After an `unclear` error it may have been applied, or may still be. */
  txn(txn: Txn, options?: CallOptions & { readonly signal?: AbortSignal }): Promise<TxnResult>;
  /** Linearisable unless `serializable` is set: it sees every write acknowledged before the call, and costs as much as a write. */
  range(request: RangeRequest, options?: CallOptions): Promise<RangeResult>;
  /**
   * Delivers changes in the range from revision `from` (default: now) in batches, each with its last revision. Treat
   * them only as hints: a change may be repeated, missing, late or out of order.
   */
  watch(
    request: KeyRange & { readonly from?: bigint },
    listener: (changes: readonly WatchChange[], revision: bigint) => void,
  ): Watch;
  /** Keys attached to the lease are deleted if it is not renewed within `ttlMs` (rounded to whole seconds). */
  grant(ttlMs: number): Promise<Lease>;
  /** Resolves with the remaining time in milliseconds. Rejects with `not-found` if the lease has expired. */
  keepAlive(id: bigint): Promise<number>;
  /** Deletes the lease and its keys. */
  revoke(id: bigint): Promise<void>;
  /** Drops the history before the revision. Watches that need it are cancelled as `compacted`. */
  compact(revision: bigint): Promise<void>;
  /** Ends all watches and calls in flight. */
  close(): void;
}

export type QuorumErrorCode =
  /** No response from a majority. Definitely not applied. */
  | 'unavailable'
  /** No response. It may have been applied, or may still be. */
  | 'unclear'
  /** The store is full. It may have been applied anyway, because etcd checks the quota again afterwards. */
  | 'no-space'
  /** This gateway lacks permission. Definitely not applied. */
  | 'denied'
  | 'compacted'
  | 'not-found'
  /** The store belongs to another generation or cluster. Definitely not applied. */
  | 'fenced';

export class QuorumError extends Error {
  readonly code: QuorumErrorCode;
  constructor(code: QuorumErrorCode, message: string) {
    super(message);
    this.name = 'QuorumError';
    this.code = code;
  }
}

export const TXN_OPERATIONS_MAX = 128; // The default of etcd's --max-txn-ops.

/** A transaction that only reads, so that all ranges come from one revision. */
export function readOnlyTxn(ranges: readonly KeyRange[]): Txn {
  return { compare: [], success: ranges.map((range) => ({ type: 'range', ...range })) };
}

/** The values that an operation has read; empty unless it was a range. */
export function rangeValues(result: OperationResult | undefined): readonly KeyValue[] {
  return result?.type === 'range' ? result.values : [];
}

/** End of the range of all keys that begin with `prefix`. */
export function prefixEnd(prefix: string): string {
  const last = prefix.length - 1;
  return prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
}

/** The immediate successor of `key`, for use as the end of a range that includes it. */
export function keyAfter(key: string): string {
  return `${key}\0`;
}
