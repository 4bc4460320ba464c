/** Timeouts and intervals of the replicated log. Tests shorten them. */
export interface ReplicationTiming {
  /** Interval between polls of the quorum's head. Bounds the delay from a silent watch and in detecting quorum loss. */
  readonly pollMs: number;
  /** A poll without a response within this time means that there is no quorum. */
  readonly pollTimeoutMs: number;
  /** Timeout of one transaction. An election takes 1 to 2.5 s. */
  readonly txnTimeoutMs: number;
  /** How long an append is retried before it fails. */
  readonly appendTimeoutMs: number;
  readonly backoffMsMin: number;
  readonly backoffMsMax: number;
  /** Interval between acknowledgements of the local head. */
  readonly ackMs: number;
  /** Number of events between shared checkpoints. */
  readonly checkpointEvents: number;
}

export const REPLICATION_TIMING: ReplicationTiming = {
  pollMs: 2000,
  pollTimeoutMs: 3000,
  txnTimeoutMs: 5000,
  appendTimeoutMs: 10_000,
  backoffMsMin: 20,
  backoffMsMax: 500,
  ackMs: 5000,
  checkpointEvents: 10_000,
};
