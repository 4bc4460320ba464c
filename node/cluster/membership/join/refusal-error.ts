/** Explains to the operator why a member has refused a join request, and what to do about it. */
import { ClusterError, clusterRefusalError } from '#node/cluster/administration/cluster-error.ts';
import type { Candidate, JoinRefusal } from '#node/cluster/membership/join-protocol.ts';
import { VERSION } from '#node/platform/runtime/version.ts';

export function refusalError(refusal: JoinRefusal, detail: string, { atMs }: Candidate): ClusterError {
  const refused = (message: string): ClusterError => new ClusterError('refused', message);
  switch (refusal) {
    case 'wrong-token':
      return refused(
        'The cluster does not know this token for this role: copy the whole token, or make a new one (sealgate cluster token; for a witness with --role witness, and sealgate witness join).',
      );
    case 'expired-token':
      return refused(
        'The token has expired, an hour after it was made. Make a new one: sealgate cluster token',
      );
    case 'used-token':
      return refused('Another gateway has used this token. Make a new one: sealgate cluster token');
    case 'clock':
      return refused(
        `The clock of this machine (${new Date(atMs).toISOString()}) differs by ${detail} s from the cluster's. Set it, then join.`,
      );
    case 'older-version':
      return refused(
        `This gateway is older (${VERSION}) than the cluster (${detail}). Upgrade it, then join.`,
      );
    case 'newer-version':
      return refused(
        `This gateway is newer (${VERSION}) than the cluster (${detail}). Upgrade the cluster first.`,
      );
    case 'other-engine':
      return refused(
        detail === 'external'
          ? 'The database of the cluster is an external etcd: set cluster.external in sealgate.yaml as on the other gateways, then join with the same token.'
          : 'This cluster uses the built-in etcd: remove cluster.external from sealgate.yaml, then join with the same token.',
      );
    case 'not-a-voter':
      return refused(`That gateway does not vote and cannot admit others. Ask one of: ${detail}`);
    case 'no-security-module':
      return refused(
        'The cluster key lives in the security modules of the gateways, and the settings of this one name none. Run `sealgate hsm setup`, then join with the same token.',
      );
    case 'busy':
      return new ClusterError(
        'not-now',
        'The cluster is busy with a switchover, or is replacing the keys that a removed gateway knows.',
      );
    case 'no-quorum':
      return new ClusterError('no-quorum', `The cluster can make no changes now: ${detail}`);
    case 'malformed':
      return refused('The cluster did not understand the request; do both run the same version?');
    case 'name-taken':
    case 'removed-member':
    case 'two-voters':
    case 'even-voters':
    case 'too-many-voters':
    case 'no-standby-needed':
    case 'external-engine':
      return clusterRefusalError(refusal);
  }
}
