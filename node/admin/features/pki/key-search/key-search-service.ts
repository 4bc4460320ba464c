/** Key search for external users: its settings from the read models, and manual queries to the configured servers. */

import {
  type KeySearch,
  type KeySource,
  keySearchSetting,
  selectKeySources,
} from '#domain/pki/partners/key-search.ts';
import { previewFile } from '#node/admin/features/pki/certificates/certificate-import.ts';
import type { ImportEntry } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import { recordSetting, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { isArmoured, readArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { OpenPgpError } from '#node/formats/crypto/openpgp/openpgp-error.ts';
import { splitKeys } from '#node/formats/crypto/openpgp/split-keys.ts';
import { findStandaloneRevocations } from '#node/formats/crypto/openpgp/standalone-revocations.ts';
import { parseReadableCertificates } from '#node/formats/crypto/x509/certificate-bundle.ts';
import type { FoundKeys } from '#node/pki/key-search/lookup-result.ts';
import { isKeyServer, querySource } from '#node/pki/key-search/sources.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';

/** A key found on a server: its description and the file to import. */
export interface FoundKey {
  readonly entry: ImportEntry;
  readonly base64: string;
}

export interface SourceFindings {
  readonly source: string;
  /** Why the server did not respond; empty if it did. */
  readonly problem: string;
  readonly keys: readonly FoundKey[];
}

export interface KeySearchState {
  /** Passwords are omitted. */
  readonly search: KeySearch;
  /** Whether a validating resolver is configured, which key lookups in DNS require. */
  readonly hasResolver: boolean;
}

const KEYS_MAX = 50; // Per server; an operator reviews them.
const KNOWN_KEYS_MAX = 5; // Each costs a request.

interface KeySearchDeps extends ServiceDeps {
  readonly fetch: FetchPort;
}

export function keySearchService(deps: KeySearchDeps) {
  const { models, keys, settings } = deps;
  const currentSearch = () => models.keySearch.search;

  async function withSealedPassword(source: KeySource): Promise<KeySource> {
    if (source.kind !== 'ldap' || source.user === null) return source;
    const { dn, password } = source.user;
    const token = password === '' ? getStoredPassword(source) : await sealPassword(keys, password);
    return { ...source, user: { dn, password: token } };
  }

  /** A stored password is never sent to a server other than the one it was entered for. */
  function getStoredPassword({ name, server }: Extract<KeySource, { kind: 'ldap' }>): string {
    const existing = currentSearch().sources.find((source) => source.name === name);
    if (existing?.kind === 'ldap' && existing.server === server && existing.user)
      return existing.user.password;
    throw new AdminRefusal('malformed', 'certificates.keyServerPasswordMissing', { server: name });
  }

  return {
    async state(): Promise<KeySearchState> {
      const search = currentSearch();
      const sources = search.sources.map((source) =>
        source.kind === 'ldap' && source.user
          ? { ...source, user: { dn: source.user.dn, password: '' } }
          : source,
      );
      return { search: { ...search, sources }, hasResolver: settings.fetch.resolver !== undefined };
    },
    /** Passwords are in plaintext. An empty one keeps the password of the source with the same name and server. */
    async set({ search }: { search: KeySearch }, actor: Actor) {
      const sources = await Promise.all(search.sources.map(withSealedPassword)).catch(throwRefusal);
      await recordSetting(deps, keySearchSetting, { ...search, sources }, actor);
    },
    /** Queries all sources that apply to the address. Nothing is recorded. */
    async find({ address: input }: { address: string }): Promise<readonly SourceFindings[]> {
      const address = parseAddressInput(input);
      const sources = selectKeySources(currentSearch(), address, ['smime', 'openpgp']);
      return Promise.all(sources.map((source) => searchSource(deps, source, address)));
    },
  };
}

/** Key servers hide revoked keys from lookups by address, so the known keys are also looked up by fingerprint. */
async function searchSource(
  deps: KeySearchDeps,
  source: KeySource,
  address: string,
): Promise<SourceFindings> {
  const byAddress = await queryKeys(deps, source, address);
  const foundKeys = [...byAddress.keys];
  let { problem } = byAddress;
  const knownKeys = isKeyServer(source) ? deps.models.partnerKeys.listByAddress(address) : [];
  for (const { fingerprint } of knownKeys.slice(-KNOWN_KEYS_MAX)) {
    if (problem !== '' || foundKeys.some(({ entry }) => entry.about?.fingerprint === fingerprint)) continue;
    const byFingerprint = await queryKeys(deps, source, address, fingerprint);
    problem = byFingerprint.problem;
    foundKeys.push(...byFingerprint.keys.filter(({ entry }) => entry.about?.fingerprint === fingerprint));
  }
  return { source: source.name, problem, keys: foundKeys };
}

async function queryKeys(
  deps: KeySearchDeps,
  source: KeySource,
  address: string,
  fingerprint?: string,
): Promise<SourceFindings> {
  const options = { fetch: deps.fetch, address, fingerprint, timeoutMs: deps.models.keySearch.search.waitMs };
  const response = await querySource(source, deps.keys, options).catch(throwRefusal);
  if (response.kind !== 'success') return { source: source.name, problem: response.reason, keys: [] };
  const foundKeys: FoundKey[] = [];
  for (const bytes of splitFiles(response.found).slice(0, KEYS_MAX)) {
    const request = { fileName: source.name, bytes, password: '' };
    const report = await previewFile(deps, request, Date.now()).catch((error: Error) => {
      if (error instanceof AdminRefusal && error.code === 'malformed') return { entries: [] };
      throw error;
    });
    const [entry] = report.entries;
    if (entry) foundKeys.push({ entry, base64: Buffer.from(bytes).toString('base64') });
  }
  return { source: source.name, problem: response.incompleteReason ?? '', keys: foundKeys };
}

/** Splits the results into one file per certificate, key and revocation, omitting unreadable ones. */
function splitFiles({ certificates, openPgp }: FoundKeys): Uint8Array[] {
  const ders = parseReadableCertificates(certificates).map(({ der }) => der);
  const keys = openPgp.flatMap((file) => {
    try {
      const binaries = isArmoured(file) ? [...readArmour(file)].map(({ binary }) => binary) : [file];
      return binaries.flatMap((binary) => splitKeys(binary).keys.map(({ octets }) => octets));
    } catch (error) {
      if (error instanceof OpenPgpError) return [];
      throw error;
    }
  });
  return [...ders, ...keys, ...openPgp.flatMap(findStandaloneRevocations).map(({ packet }) => packet)];
}
