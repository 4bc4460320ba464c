/** Which certificates the connected directories have for the mail programs of our people. */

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

/** Main address → hex SHA-256 of certificates. */
type Holders = Map<string, readonly string[]>;

const NOBODY: Holders = new Map();

export class ClientCertificatesProjection extends TableProjection<Holders> {
  apply(event: RecordedEvent): void {
    if (event.stream === DIRECTORIES_STREAM) {
      const change = decodeEvent<DirectoriesEvent>(directoriesDecider, event);
      // Nobody would tell any more when one of them is taken back.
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

  /** By the key of the directory. */
  all(): Iterable<[string, ReadonlyMap<string, readonly string[]>]> {
    return this.rows;
  }

  /** `directory`: its key. */
  holders(directory: string): ReadonlyMap<string, readonly string[]> {
    return this.rows.get(directory) ?? NOBODY;
  }

  /** Of the one person whom `lists` know by this address; an address that several share has none. */
  of(address: string, lists: Pick<DirectoryProjection, 'personOf'>): string[] {
    if (this.rows.size === 0) return [];
    const main = lists.personOf(address) ?? entryKey(address);
    return [...this.rows.values()].flatMap((holders) => holders.get(main) ?? []);
  }
}
