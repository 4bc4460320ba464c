/** A message that is only described, for a dry run or a preview. */

/** How the test message arrives. */
export interface DryRunArrival {
  readonly zone: 'inside' | 'outside';
  readonly listener: string;
  /** Whether the connection uses TLS. */
  readonly tls: boolean;
  /** The authenticated device that submits it, if any. */
  readonly device?: string | undefined;
  /** Defaults to now. */
  readonly receivedAtMs?: number | undefined;
}

/** The properties from which a test message is composed. */
export interface DryRunMail extends DryRunArrival {
  /** Empty for the null sender. */
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly subject: string;
  /** The body. */
  readonly text?: string | undefined;
  readonly sizeBytes: number;
  readonly encrypted: boolean;
  readonly signed: boolean;
  /** Whether it is a meeting request. */
  readonly calendar: boolean;
  readonly headers: readonly { name: string; value: string }[];
  readonly attachments: readonly { name: string; type: string }[];
}

/** A message file (.eml). */
export interface DryRunFile extends DryRunArrival {
  readonly bytes: Uint8Array;
  /** The envelope sender. If empty, it is taken from the header. */
  readonly sender: string;
  readonly recipients: readonly string[];
}
