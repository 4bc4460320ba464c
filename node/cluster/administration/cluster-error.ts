/** Why a membership operation failed. The error's `message` tells the operator what to do. */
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
const REFUSAL_MESSAGES: Readonly<Record<string, string>> = {
  'already-formed': 'This gateway is a member of a cluster already.',
  'not-formed': 'This gateway is not a member of a cluster: sealgate cluster init, or join.',
  'name-taken':
    'Another member has this name. Set another `node` in sealgate.yaml, or remove the old member first.',
  'unknown-member': 'There is no such member: sealgate cluster status',
  'removed-member': 'This gateway was removed from the cluster. Make a new token and join again.',
  'two-voters':
    'With two voting members, no changes could be made as soon as one of them fails. Let a second gateway join without a vote first (role auto), then a third one or a witness.',
  'even-voters':
    'An even number of voting members is no safer than one less. Let a gateway join without a vote first (role gateway). Then two more can vote.',
  'too-many-voters':
    'Five members vote already. More would only make changes slower. Let it join with role gateway.',
  'no-standby-needed': 'A standby is only for a cluster of two gateways. Let it join with role gateway.',
  'three-to-two':
    'Two voting members would be left. Either replace it by another gateway (sealgate cluster replace), or remove it with --to-pair: then one gateway votes and the other one is its standby. Remove a witness before that.',
  'only-voter':
    'This is the only gateway that votes: without it no changes could be made. Let a third gateway in first (sealgate cluster token). Then three vote, and this one can go with --to-pair. Without a third machine: stop it for good, and type on a gateway that stays: sealgate cluster recover',
  'external-engine':
    'This cluster uses an external etcd, so no gateway votes. Let it join with role auto or gateway.',
  'last-gateway': 'The cluster cannot go on without this gateway.',
  'has-no-mail': 'A witness has no mail to hand over. To remove it: sealgate cluster remove',
  'another-departure':
    'Another gateway is handing its messages over to the others. Wait until it has left (sealgate cluster), or cancel that first.',
  'not-the-next-generation':
    'The cluster has begun a new generation meanwhile. Check its status: sealgate cluster',
};

export function refusedBecause(code: string): ClusterError {
  return new ClusterError(code === 'removed-member' ? 'removed' : 'refused', REFUSAL_MESSAGES[code] ?? code);
}
