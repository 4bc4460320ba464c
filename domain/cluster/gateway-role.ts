/** Roles of cluster members. */

/**
 * A `voter` runs an etcd member. A `gateway` follows the voters. A `standby` also follows, and appends wait for it
 * while it is up (a pair without a witness). A `witness` votes but has no keys and processes no mail.
 */
export type GatewayRole = 'voter' | 'gateway' | 'standby' | 'witness';

/** Whether the member counts towards etcd's majority. */
export const isVoting = ({ role }: { readonly role: GatewayRole }): boolean =>
  role === 'voter' || role === 'witness';
