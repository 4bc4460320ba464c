/** Why a membership operation failed (`engine` is etcd). The error's `message` tells the operator what to do. */
import catalogue from '#locales/en/admin/cluster-errors.json' with { type: 'json' };

export type ClusterErrorCode =
  | 'already-member'
  | 'not-member'
  | 'no-engine'
  | 'engine-version'
  | 'engine-failed'
  | 'not-a-voter'
  | 'no-quorum'
  | 'refused'
  | 'unreachable'
  | 'not-now'
  | 'foreign-authority'
  | 'running'
  | 'removed'
  | 'mail-under-way';

export class ClusterError extends Error {
  readonly code: ClusterErrorCode;
  constructor(code: ClusterErrorCode, message: string) {
    super(message);
    this.name = 'ClusterError';
    this.code = code;
  }
}

/** Operator messages for the cluster decider's refusal codes. */
const REFUSAL_MESSAGES: Readonly<Record<string, string>> = catalogue.clusterRefusal;

export function clusterRefusalError(code: string): ClusterError {
  return new ClusterError(code === 'removed-member' ? 'removed' : 'refused', REFUSAL_MESSAGES[code] ?? code);
}
