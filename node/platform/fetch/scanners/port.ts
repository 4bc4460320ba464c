/**
 * The calls through which the `fetch` process talks to virus scanners. A caller names a configured scanner and never an address,
 * so scanners may be in private networks without being reachable through a URL in a certificate.
 */
import type { UnscannableCause } from '#domain/policy/scan-result.ts';

export type ScanVerdict =
  | {
      readonly kind: 'clean';
      /** This scanner also reports unreadable files as clean. */
      readonly isUnsure?: true;
      /** There is no evidence that the scanner looked for viruses. */
      readonly isUnchecked?: true;
      /** The scanner is a spam filter, which is not expected to look for viruses. */
      readonly isSpamFilter?: true;
      /** An rspamd symbol mentions the EICAR test file, although it does not count as a finding. */
      readonly namesTestFile?: true;
    }
  | { readonly kind: 'infected'; readonly virus: string }
  /** `mayHideVirus`: the response would look the same if another file in the message were infected. */
  | { readonly kind: 'unscannable'; readonly cause: UnscannableCause; readonly mayHideVirus?: true }
  /** The scanner gave no result. */
  | { readonly kind: 'failed'; readonly detail: string };

export type ScanResponse = ScanVerdict & { readonly isSpam?: true };

/** How the message arrived, for spam checks. */
export interface ScanEnvelope {
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly peerAddress: string;
  readonly helo: string;
  readonly isInternal: boolean;
}

/** A message travels in consecutive parts with the same `id`. */
export interface ScanPart {
  readonly id: string;
  readonly scanner: string;
  readonly sizeBytes: number;
  readonly offset: number;
  readonly bytes: Uint8Array;
  /** Only in the first part. */
  readonly envelope?: ScanEnvelope | undefined;
}

/**
 * The scanner reports the EICAR test file, a password-protected file or a file beyond its limits as clean,
 * or its signatures are old.
 */
export type ScannerWeakness = 'eicar' | 'encrypted' | 'limits' | 'outdated';

export interface ScannerStatus {
  /** The type and address. */
  readonly name: string;
  readonly type: 'clamd' | 'icap' | 'rspamd';
  /** `unknown` until the first check has ended. */
  readonly state: 'up' | 'down' | 'unknown';
  /** Why it is down; otherwise empty. */
  readonly problem: string;
  readonly weaknesses: readonly ScannerWeakness[];
  /** An rspamd that shows no sign of having a virus scanner. */
  readonly isSpamFilter?: true;
  /** The results since the gateway started. */
  readonly counts: {
    readonly clean: number;
    readonly infected: number;
    readonly unscannable: number;
    readonly failed: number;
  };
}

export interface ScannerTest {
  readonly name: string;
  /** `detects`: it passed a harmless message and found the EICAR test file. `misses`: it passed both. */
  readonly result: 'detects' | 'misses' | 'failed';
  /** The name that it gave the test file, or the error. */
  readonly detail: string;
  readonly weaknesses: readonly ScannerWeakness[];
  /** It reports password-protected Office files as clean. Harmless: the gateway detects those itself. */
  readonly passesEncryptedOffice?: true;
}

export interface ScanCalls {
  /** Returns null if the scanner awaits the next part. */
  scanPart(part: ScanPart): Promise<ScanResponse | null>;
  scannerStatus(): Promise<ScannerStatus[]>;
  testScanners(): Promise<ScannerTest[]>;
}

/** One message, as passed to a protocol implementation. */
export interface ScanRequest {
  readonly body: AsyncIterable<Uint8Array>;
  readonly sizeBytes: number;
  readonly envelope?: ScanEnvelope | undefined;
}

/** The prefix of the reason that is given for a message that waits for a scanner. */
export const SCAN_PENDING = 'the virus scan is pending';
