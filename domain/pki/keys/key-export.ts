/**
 * The record that a private key left the gateway, or the revocation of an OpenPGP key, with which anybody can end its use: by
 * whom, when and why stands in the event's envelope.
 *
 * Stream `key-export/<keyId>`; every export is an event, also the second one.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const exportStream = (keyId: string): string => `key-export/${keyId}`;

interface ExportFacts {
  readonly keyId: string;
  /** Hex SHA-256 of the certificate it went with. */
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

/** State: how often something left. */
export const exportDecider: Decider<ExportCommand, ExportEvent, number, never> = {
  zero: 0,
  decide(command) {
    const { keyId, at } = command;
    if (command.type === 'RecordRevocationExport') return accept({ type: 'RevocationExported', keyId, at });
    return accept({ type: 'PrivateKeyExported', keyId, certificate: command.certificate, at });
  },
  evolve: (times) => times + 1,
  schemas: { PrivateKeyExported: 1, RevocationExported: 1 },
};
