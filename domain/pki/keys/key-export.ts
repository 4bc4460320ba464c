/**
 * Records the export of a private key, or of an OpenPGP revocation certificate (with which anyone can revoke the key).
 * The event envelope holds the actor, time and reason.
 *
 * Stream `key-export/<keyId>`. Every export is an event, including repeated ones.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';

export const exportStream = (keyId: string): string => `key-export/${keyId}`;

export type ExportCommand = Timed<
  /** `certificate` is the hex SHA-256 of the certificate exported with the key. */
  | { type: 'RecordKeyExport'; keyId: string; certificate: string }
  | { type: 'RecordRevocationExport'; keyId: string }
>;

export type ExportEvent = Timed<
  | { type: 'PrivateKeyExported'; keyId: string; certificate: string }
  | { type: 'RevocationExported'; keyId: string }
>;

/** The state is the number of exports. */
export const exportDecider: Decider<ExportCommand, ExportEvent, number> = {
  initialState: 0,
  decide(command) {
    const { keyId, at } = command;
    if (command.type === 'RecordRevocationExport') return accept({ type: 'RevocationExported', keyId, at });
    return accept({ type: 'PrivateKeyExported', keyId, certificate: command.certificate, at });
  },
  evolve: (count) => count + 1,
  schemas: { PrivateKeyExported: 1, RevocationExported: 1 },
};
