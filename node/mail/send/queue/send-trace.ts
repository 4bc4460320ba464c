/**
 * The sender's trace records: what was done with each mail, for the page and the command line.
 */
import type { Proof } from '#node/mail/smtp-client/tls/tls-requirement.ts';

export interface SendTraceRecord {
  readonly atMs: number;
  readonly event: 'delivered' | 'deferred' | 'bounced' | 'delayed' | 'held' | 'released' | 'removed';
  readonly spoolId: string;
  readonly queueId: string;
  readonly traceId: string;
  readonly recipients: readonly string[];
  /** `host[address]:port`; empty when no connection was made. */
  readonly nextHop: string;
  readonly reply: string;
  /** Protocol and cipher, null in clear. */
  readonly tls: string | null;
  /** By what the other side was known to be the right one; absent: by nothing. */
  readonly proof?: Proof;
  readonly attempts: number;
  /** Who asked for it, when an operator did. */
  readonly by?: string;
  /** What the operator gave as the reason. */
  readonly reason?: string;
}

export type SendTrace = (record: SendTraceRecord) => void;
