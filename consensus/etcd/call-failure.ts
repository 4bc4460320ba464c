/**
 * Maps a gRPC status and etcd's message to a QuorumError, or to an EtcdRefusal if retrying cannot help.
 *
 * What matters is whether a write may have been applied. A call is `unavailable` only if it was never sent or etcd
 * rejected it before proposing anything. Every other failure of a sent call is `unclear`.
 */
import { status } from '@grpc/grpc-js';
import { QuorumError } from '../key-value-quorum.ts';

/** Errors that etcd raises before making a proposal (interceptors, admission checks), or gRPC before sending. */
const DEFINITELY_NOT_APPLIED = [
  'etcdserver: no leader',
  'etcdserver: not capable',
  'etcdserver: rpc not supported for learner',
  'etcdserver: too many requests',
  'etcdserver: unhealthy cluster',
  'raft proposal dropped',
  // Checked while applying, before anything is written.
  'etcdserver: corrupt cluster',
  'auth: revision in header is old',
  'etcdserver: revision of auth store is old',
  'No connection established',
  'Channel closed before call started',
];

/** A client certificate without a common name maps to no user. */
const NOT_A_USER = ['etcdserver: user name is empty', 'etcdserver: authentication failed'];

export type RefusalReason =
  'learner-not-ready' | 'too-many-learners' | 'not-enough-members' | 'exists' | 'absent' | 'other';

/** etcd understood the call and rejected it. It was definitely not applied. */
export class EtcdRefusal extends Error {
  readonly reason: RefusalReason;
  constructor(reason: RefusalReason, message: string) {
    super(message);
    this.name = 'EtcdRefusal';
    this.reason = reason;
  }
}

const REFUSALS: readonly (readonly [RefusalReason, RegExp])[] = [
  ['learner-not-ready', /can only promote a learner member which is in sync/],
  ['too-many-learners', /too many learner members/],
  ['not-enough-members', /not enough started members/],
  ['exists', /already exists?$/],
  ['absent', /(not found|is not granted to the (user|role))$/],
];

/** `code` and `details` of gRPC's ServiceError. */
export function errorFromStatus(code: status, details: string): QuorumError | EtcdRefusal {
  if (DEFINITELY_NOT_APPLIED.some((prefix) => details.startsWith(prefix)))
    return new QuorumError('unavailable', details);
  switch (code) {
    case status.PERMISSION_DENIED:
    case status.UNAUTHENTICATED:
      return new QuorumError('denied', details);
    case status.INVALID_ARGUMENT:
      if (NOT_A_USER.some((prefix) => details.startsWith(prefix))) return new QuorumError('denied', details);
      return toRefusal(details);
    case status.RESOURCE_EXHAUSTED:
      // Without the `grpc:` prefix, it was the response that exceeded our own limit.
      if (details.startsWith('grpc: received message larger than max')) return toRefusal(details);
      return new QuorumError(details.includes('database space exceeded') ? 'no-space' : 'unclear', details);
    case status.OUT_OF_RANGE:
      return details.includes('has been compacted')
        ? new QuorumError('compacted', details)
        : toRefusal(details);
    case status.NOT_FOUND:
      return details.includes('lease') ? new QuorumError('not-found', details) : toRefusal(details);
    case status.FAILED_PRECONDITION:
    case status.ALREADY_EXISTS:
    case status.UNIMPLEMENTED:
      return toRefusal(details);
    case status.OK:
    case status.CANCELLED:
    case status.UNKNOWN:
    case status.DEADLINE_EXCEEDED:
    case status.ABORTED:
    case status.INTERNAL:
    case status.UNAVAILABLE:
    case status.DATA_LOSS:
      return new QuorumError('unclear', details);
  }
}

function toRefusal(details: string): EtcdRefusal {
  const reason = REFUSALS.find(([, pattern]) => pattern.test(details))?.[0] ?? 'other';
  return new EtcdRefusal(reason, details);
}
