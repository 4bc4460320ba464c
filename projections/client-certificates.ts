/** The mail client certificates that the connected directories hold for our users. */

import { decodeEvent } from '#domain/kernel/decider.ts';
import { type ClientCertificatesRead, clientCertificatesDecider } from '#domain/users/client-certificates.ts';
import {
  DIRECTORIES_STREAM,
  type DirectoriesEvent,
  directoriesDecider,
  directoryKey,
} from '#domain/users/directories.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { DirectoryProjection } from './directory.ts';
import { TableProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

/** Primary address → hex SHA-256 digests of certificates. */
type Holders = Map<string, readonly string[]>;

const NO_HOLDERS: Holders = new Map();

export class ClientCertificatesProjection extends TableProjection<Holders> {
  apply(event: RecordedEvent): void {
    if (event.stream === DIRECTORIES_STREAM) {
      const change = decodeEvent<DirectoriesEvent>(directoriesDecider, event);
      // Without the directory, we would never learn that a certificate was withdrawn.
      if (change.type === 'DirectoryRemoved') this.rows.delete(directoryKey(change.name));
      return;
    }
    const directory = streamId(event, 'client-certificates');
    if (directory === null) return;
    const holders: Holders = this.rows.get(directory) ?? new Map();
    const change = decodeEvent<ClientCertificatesRead>(clientCertificatesDecider, event);
    for (const { address, certificates } of change.holders) {
      if (certificates.length > 0) holders.set(address, certificates);
      else holders.delete(address);
    }
    if (holders.size > 0) this.rows.set(directory, holders);
    else this.rows.delete(directory);
  }

  /** Keyed by directory key. */
  all(): Iterable<[string, ReadonlyMap<string, readonly string[]>]> {
    return this.rows;
  }

  /** `directory` is the directory's key. */
  holders(directory: string): ReadonlyMap<string, readonly string[]> {
    return this.rows.get(directory) ?? NO_HOLDERS;
  }

  /** The certificates of the user whom `lists` identify by this address. An address shared by several users has none. */
  listByAddress(address: string, lists: Pick<DirectoryProjection, 'findPrimaryAddress'>): string[] {
    if (this.rows.size === 0) return [];
    const primary = lists.findPrimaryAddress(address) ?? entryKey(address);
    return [...this.rows.values()].flatMap((holders) => holders.get(primary) ?? []);
  }
}
