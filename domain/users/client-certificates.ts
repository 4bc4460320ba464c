/**
 * Certificates that a directory of the company has for our own people, and whose private keys are in their mail programs. Pure.
 *
 * Stream `client-certificates/<directory>`; recorded is only what changed. The certificates themselves are in their own streams. The
 * directory's word counts for mail to that person alone, and only as long as the directory is connected.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const clientCertificatesStream = (directory: string): string => `client-certificates/${directory}`;

/** Of one event: some 600 KB at most. */
export const HOLDERS_MAX = 1000;
/** Of one person: an old and a new one, on two devices. Whoever fills an entry with more does not fill the log. */
export const CERTIFICATES_MAX = 4;

export interface Holder {
  /** The main address, as `entryKey` has it. */
  readonly address: string;
  /** Hex SHA-256 of all that count from now on. */
  readonly certificates: readonly string[];
}

export interface RecordClientCertificates {
  readonly type: 'RecordClientCertificates';
  /** No more than HOLDERS_MAX. */
  readonly holders: readonly Holder[];
  readonly at: Instant;
}

export interface ClientCertificatesRead {
  readonly type: 'ClientCertificatesRead';
  readonly holders: readonly Holder[];
  readonly at: Instant;
}

/** Each holder replaces what was said of that address: nothing that came before decides anything. */
export const clientCertificatesDecider: Decider<
  RecordClientCertificates,
  ClientCertificatesRead,
  null,
  never
> = {
  zero: null,
  decide: ({ holders, at }) =>
    holders.length === 0 ? accept() : accept({ type: 'ClientCertificatesRead', holders, at }),
  evolve: () => null,
  schemas: { ClientCertificatesRead: 1 },
};
