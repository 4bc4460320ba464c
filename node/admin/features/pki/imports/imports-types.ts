/** Thousands of keys and certificates at once: a file that comes in parts, and a job that the page and the command follow. */

import type { ImportEntry } from '#node/admin/features/pki/certificates/certificates-types.ts';

/** What became of one entry of one file. */
export interface JobEntry extends Pick<ImportEntry, 'what' | 'name' | 'outcome' | 'note' | 'id' | 'about'> {
  readonly file: string;
}

export interface ImportJob {
  /** `gone`: it is not known here: the gateway was restarted. Send the same file again: it goes on where it was. */
  readonly state: 'gone' | 'receiving' | 'running' | 'done';
  /** Octets that have come: where to go on. */
  readonly receivedBytes: number;
  /** Files that are through. */
  readonly files: number;
  /** Of these, how many were through before a restart. */
  readonly filesBefore: number;
  /** `new`: of a job that only looks. */
  readonly counts: Readonly<Record<JobEntry['outcome'], number>>;
  /** Entries from `from` on, some at a time. */
  readonly entries: readonly JobEntry[];
}

/** An import that a restart broke off. */
export interface UnfinishedImport {
  readonly fileName: string;
  readonly startedAtMs: number;
  /** Files in it that are through. */
  readonly files: number;
}
