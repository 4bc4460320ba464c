/** The part of KeysPort about the cluster key: who is given it, and its replacement. Errors as in port.ts. */

/** A gateway that may know the cluster key. */
export interface ClusterKeyHolder {
  readonly node: string;
  /** Raw X25519. */
  readonly nodeKey: Uint8Array;
  /** SubjectPublicKeyInfo of its security module's wrapping key; none: it has no security module. */
  readonly tokenKey?: Uint8Array | undefined;
}

export interface ClusterKeyPort {
  /** This gateway's raw X25519 public key: what another one seals the cluster key to. */
  nodeKey(request: Record<never, never>): Promise<Uint8Array>;
  /** Gives a gateway the cluster key: sealed to its node key, in the vault. Done again it is the same. */
  giveClusterKey(request: ClusterKeyHolder): Promise<void>;
  /**
   * Replaces the cluster key, so that a removed gateway knows none that is in use; `holders` are all others. Asked again
   * with the same name it goes on where it broke off. Resolves when every value is wrapped with the new key, and series
   * `series` of the keys that every gateway knew (spool, status header) is begun.
   */
  replaceClusterKey(request: {
    replacement: string;
    series: number;
    holders: readonly ClusterKeyHolder[];
  }): Promise<{ wrapped: number }>;
  /** Another gateway has begun this series: mails are sealed to it from now on. */
  refreshSecrets(request: { series: number }): Promise<void>;
  /** Why this gateway does not get the cluster key to where the log says; empty: nothing is in its way. */
  keyHomeProblem(request: Record<never, never>): Promise<string>;
  /** How far a replacement is that runs here; null when none does. */
  replacementProgress(request: Record<never, never>): Promise<{ done: number; of: number } | null>;
}
