/** Where keys of partners are looked for, for the management: set, and asked by hand. */
import type { KeySearch } from '#domain/pki/partners/key-search.ts';
import type { ImportEntry } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

/** A key as a server has it: what it is, and the file to import. */
export interface FoundKey {
  readonly entry: ImportEntry;
  readonly base64: string;
}

export interface SourceFindings {
  readonly source: string;
  /** Why it gave no answer; empty when it did. */
  readonly problem: string;
  readonly keys: readonly FoundKey[];
}

export interface KeySearchState {
  /** Passwords of users are left out. */
  readonly search: KeySearch;
  /** Keys in DNS can be asked for: a resolver that validates is set. */
  readonly hasResolver: boolean;
}

export interface KeySearchService {
  state(): Promise<KeySearchState>;
  /** Passwords in clear; an empty one leaves that of the source with this name and server as it is. */
  set(request: { search: KeySearch }, by: Actor): Promise<void>;
  /** Asks all that may be asked about the address, now; nothing is recorded. */
  find(request: { address: string }): Promise<readonly SourceFindings[]>;
}
