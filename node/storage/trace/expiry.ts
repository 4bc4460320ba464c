/** What one pass of retention removes from the trace journals, and from everything that is derived from them. */
export interface TraceExpiry {
  readonly nowMs: number;
  /** Older records have expired. */
  readonly beforeMs: number;
  /** The spool ids of messages that are still pending. Their records do not expire. */
  readonly pendingSpoolIds: ReadonlySet<string>;
  /** The disk space that must remain for mail while a database is rewritten. */
  readonly freeBytesMin: number;
}
