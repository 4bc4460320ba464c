/**
 * Records the certificates that the gateway has published to a company directory, where mail clients look for them.
 * Pure.
 *
 * Stream `directory-certificates`.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';

export const DIRECTORY_CERTIFICATES_STREAM = 'directory-certificates';

const ENTRIES_MAX = 2000; // Per event: about 300 KB.

interface WrittenEntry {
  /** A user's address, or the name of an entry that no longer belongs to a user. */
  readonly name: string;
  /** Hex SHA-256 of certificates. */
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

interface WrittenEntries {
  readonly server: string;
  readonly entries: readonly WrittenEntry[];
}

export type RecordWrittenCertificates = Timed<{ type: 'RecordWrittenCertificates' } & WrittenEntries>;

export type DirectoryCertificatesWritten = Timed<{ type: 'DirectoryCertificatesWritten' } & WrittenEntries>;

/** Stateless: the events are for the audit log only. */
export const directoryCertificatesDecider: Decider<
  RecordWrittenCertificates,
  DirectoryCertificatesWritten,
  null
> = {
  initialState: null,
  decide({ server, entries, at }) {
    const batches = Array.from({ length: Math.ceil(entries.length / ENTRIES_MAX) }, (_, index) =>
      entries.slice(index * ENTRIES_MAX, (index + 1) * ENTRIES_MAX),
    );
    return accept(
      ...batches.map((batch) => ({
        type: 'DirectoryCertificatesWritten' as const,
        server,
        entries: batch,
        at,
      })),
    );
  },
  evolve: () => null,
  schemas: { DirectoryCertificatesWritten: 1 },
};
