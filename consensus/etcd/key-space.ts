/** Confines the cluster to its own keys in a shared etcd: adds the prefix to requests and strips it from responses. */
import type {
  Compare,
  KeyRange,
  KeyValue,
  Operation,
  OperationResult,
  Txn,
  WatchChange,
} from '../key-value-quorum.ts';

export class KeySpace {
  readonly prefix: string;

  /** For example `/sealgate/<clusterId>/`. Must not be empty, or a range could cover all keys on the server. */
  constructor(prefix: string) {
    if (prefix === '') throw new RangeError('the key prefix is empty');
    this.prefix = prefix;
  }

  range<R extends KeyRange>(range: R): R {
    const key = this.prefix + range.key;
    return range.end === undefined ? { ...range, key } : { ...range, key, end: this.prefix + range.end };
  }

  txn(txn: Txn): Txn {
    const compare = txn.compare.map(
      (comparison): Compare => ({ ...comparison, key: this.prefix + comparison.key }),
    );
    const addPrefix = (operation: Operation): Operation =>
      operation.type === 'put' ? { ...operation, key: this.prefix + operation.key } : this.range(operation);
    return { compare, success: txn.success.map(addPrefix), failure: (txn.failure ?? []).map(addPrefix) };
  }

  stripPrefix(value: KeyValue): KeyValue {
    if (!value.key.startsWith(this.prefix)) throw new Error('etcd returned a key outside the prefix');
    return { ...value, key: value.key.slice(this.prefix.length) };
  }

  stripResultPrefix(result: OperationResult): OperationResult {
    if (result.type !== 'range') return result;
    return { ...result, values: result.values.map((value) => this.stripPrefix(value)) };
  }

  stripChangePrefix({ type, value, previous }: WatchChange): WatchChange {
    const stripped = { type, value: this.stripPrefix(value) };
    return previous ? { ...stripped, previous: this.stripPrefix(previous) } : stripped;
  }
}
