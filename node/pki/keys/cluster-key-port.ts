/** The part of `KeysPort` that distributes and rotates the cluster key. Errors are as described in port.ts. */

/** A gateway that may hold the cluster key. */
export interface ClusterKeyHolder {
  readonly node: string;
  /** Raw X25519. */
  readonly nodeKey: Uint8Array;
  /** The SubjectPublicKeyInfo of its HSM's wrapping key. Absent if it has no HSM. */
  readonly tokenKey?: Uint8Array | undefined;
}

export interface ClusterKeyPort {
  /** This gateway's raw X25519 public key, to which other gateways seal the cluster key. */
  nodeKey(request: Record<never, never>): Promise<Uint8Array>;
  /** Stores the cluster key in the vault, sealed to a gateway's node key. Idempotent. */
  distributeClusterKey(request: ClusterKeyHolder): Promise<void>;
  /**
   * Rotates the cluster key so that a removed gateway knows no key in use. `holders` are the remaining gateways.
   * Calling again with the same name resumes an interrupted rotation. Resolves once every value is wrapped with the new
   * key and version `keyVersion` of the shared keys (spool, status header) has begun.
   */
  rotateClusterKey(request: {
    replacement: string;
    keyVersion: number;
    holders: readonly ClusterKeyHolder[];
  }): Promise<{ wrapped: number }>;
  /** Another gateway has begun this version. Messages are sealed with it from now on. */
  refreshSecrets(request: { keyVersion: number }): Promise<void>;
  /** Why this gateway cannot move the cluster key to where the log says it belongs. Empty if there is no problem. */
  masterKeyProblem(request: Record<never, never>): Promise<string>;
  /** Whether this gateway's token responds, but does not have the cluster key that it should. */
  lacksClusterKey(request: Record<never, never>): Promise<boolean>;
  /** The gateways, by node ID, whose token this one trusts with the cluster key but cannot pass private keys to. */
  listPeersWithoutTransportKey(request: Record<never, never>): Promise<readonly string[]>;
  /** The progress of a rotation running on this gateway, or null if there is none. */
  rotationProgress(request: Record<never, never>): Promise<{ done: number; of: number } | null>;
}
