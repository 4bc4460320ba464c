/**
 * Our users' certificates from a company directory, whose private keys are in their own mail clients. Pure.
 *
 * Stream `client-certificates/<directory>`, which records only changes. The certificates themselves have their own
 * streams. They are trusted only for mail to that user, and only while the directory is connected.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';

export const clientCertificatesStream = (directory: string): string => `client-certificates/${directory}`;

/** Per event: at most about 600 KB. */
export const HOLDERS_MAX = 1000;
/** Per user: an old and a new certificate on each of two devices. Stops an overfilled entry from filling the log. */
export const CERTIFICATES_MAX = 4;

export interface ClientCertificateHolder {
  /** The primary address, normalised by `entryKey`. */
  readonly address: string;
  /** Hex SHA-256 digests of all the user's current certificates. */
  readonly certificates: readonly string[];
}

export type RecordClientCertificates = Timed<{
  type: 'RecordClientCertificates';
  /** No more than HOLDERS_MAX. */
  holders: readonly ClientCertificateHolder[];
}>;

export type ClientCertificatesRead = Timed<{
  type: 'ClientCertificatesRead';
  holders: readonly ClientCertificateHolder[];
}>;

/** Stateless: each holder replaces everything recorded earlier for that address. */
export const clientCertificatesDecider: Decider<RecordClientCertificates, ClientCertificatesRead, null> = {
  initialState: null,
  decide: ({ holders, at }) =>
    holders.length === 0 ? accept() : accept({ type: 'ClientCertificatesRead', holders, at }),
  evolve: () => null,
  schemas: { ClientCertificatesRead: 1 },
};
