/**
 * What the gateway has written of certificates into a directory of the company, where mail programs look for them. Pure.
 *
 * Stream `directory-certificates`.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const DIRECTORY_CERTIFICATES_STREAM = 'directory-certificates';

const ENTRIES_MAX = 2000; // Of one event: some 300 KB.

interface WrittenEntry {
  /** A person's address, or the name of an entry that is nobody's any more. */
  readonly name: string;
  /** Hex SHA-256 of certificates. */
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

export interface RecordWrittenCertificates {
  readonly type: 'RecordWrittenCertificates';
  readonly server: string;
  readonly entries: readonly WrittenEntry[];
  readonly at: Instant;
}

export interface DirectoryCertificatesWritten {
  readonly type: 'DirectoryCertificatesWritten';
  readonly server: string;
  readonly entries: readonly WrittenEntry[];
  readonly at: Instant;
}

/** Nothing follows from it: it is there to be read. */
export const directoryCertificatesDecider: Decider<
  RecordWrittenCertificates,
  DirectoryCertificatesWritten,
  null,
  never
> = {
  zero: null,
  decide({ server, entries, at }) {
    const parts = Array.from({ length: Math.ceil(entries.length / ENTRIES_MAX) }, (_, n) =>
      entries.slice(n * ENTRIES_MAX, (n + 1) * ENTRIES_MAX),
    );
    return accept(
      ...parts.map((some) => ({
        type: 'DirectoryCertificatesWritten' as const,
        server,
        entries: some,
        at,
      })),
    );
  },
  evolve: () => null,
  schemas: { DirectoryCertificatesWritten: 1 },
};
