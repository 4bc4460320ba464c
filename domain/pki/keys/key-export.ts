/**
 * Records the export of a private key, or of an OpenPGP revocation certificate (with which anyone can revoke the key).
 * The event envelope holds the actor, time and reason.
 *
 * Stream `key-export/<keyId>`. Every export is an event, including repeated ones.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const exportStream = (keyId: string): string => `key-export/${keyId}`;

interface ExportFacts {
  readonly keyId: string;
  /** Hex SHA-256 of the certificate exported with the key. */
  readonly certificate: string;
  readonly at: Instant;
}
type RevocationFacts = Pick<ExportFacts, 'keyId' | 'at'>;
export type ExportCommand =
  | ({ readonly type: 'RecordKeyExport' } & ExportFacts)
  | ({ readonly type: 'RecordRevocationExport' } & RevocationFacts);
export type ExportEvent =
  | ({ readonly type: 'PrivateKeyExported' } & ExportFacts)
  | ({ readonly type: 'RevocationExported' } & RevocationFacts);

/** The state is the number of exports. */
export const exportDecider: Decider<ExportCommand, ExportEvent, number> = {
  zero: 0,
  decide(command) {
    const { keyId, at } = command;
    if (command.type === 'RecordRevocationExport') return accept({ type: 'RevocationExported', keyId, at });
    return accept({ type: 'PrivateKeyExported', keyId, certificate: command.certificate, at });
  },
  evolve: (times) => times + 1,
  schemas: { PrivateKeyExported: 1, RevocationExported: 1 },
};
