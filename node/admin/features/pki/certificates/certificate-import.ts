/**
 * Imports a file of any supported format (PEM, DER, P7B, PKCS#12, OpenPGP, or a mix), detected by content, and reports
 * on each entry.
 *
 * Private keys are decrypted before anything is recorded, so a wrong password changes nothing.
 */

import { hash } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { isImported } from '#domain/pki/keys/key-record.ts';
import { type UserCommand, userDecider, userStream } from '#domain/users/user.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { joinTexts, refusalText } from '#node/admin/server/api/refusal-text.ts';
import {
  awaitReadModels,
  refusal,
  type ServiceDeps,
  throwRefusal,
  toRefusal,
} from '#node/admin/server/api/service-deps.ts';
import { type KeyFilePart, readKeyFile } from '#node/formats/crypto/key-file.ts';
import { splitKeys } from '#node/formats/crypto/openpgp/split-keys.ts';
import {
  findStandaloneRevocations,
  type StandaloneRevocation,
} from '#node/formats/crypto/openpgp/standalone-revocations.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateBundle } from '#node/formats/crypto/x509/certificate-bundle.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { certificateAddresses, isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { findOwnKey, findUpdatedSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { ImportEntry, ImportReport } from './certificates-types.ts';
import { importCertificate, previewCertificate } from './import-certificate.ts';
import {
  assignDomainKeys,
  type DomainKey,
  listOwnerAddresses,
  toOpenPgpDomainKey,
  toSmimeDomainKey,
} from './import-domain-keys.ts';
import { errorNote, keyNote, type Note } from './import-notes.ts';
import { type DecryptedOpenPgpKey, decryptOpenPgpKey, importOwnOpenPgp } from './import-openpgp-keys.ts';
import { importPartnerKey, previewPartnerKey } from './import-partner-key.ts';
import { trustRoot } from './import-roots.ts';
import {
  type DecryptedKeyFile,
  decryptPkcs12File,
  decryptPrivateKeyFile,
  importSmimeKey,
  refusedKeyEntry,
} from './import-smime-keys.ts';
import { loadOpenPgpCapabilities, loadOpenPgpKeys } from './lazy-openpgp.ts';

export interface ImportPurpose {
  /** Set to import domain keys for these domains. If empty, the domains are taken from the keys. */
  readonly domains?: readonly string[];
  readonly trustsRoots?: boolean;
  /** The operator may not manage users' keys, so a file that contains any is rejected. */
  readonly caOnly?: boolean;
}

export interface ImportRequest extends ImportPurpose {
  readonly fileName: string;
  readonly bytes: Uint8Array;
  readonly password: string;
}

export async function importFile(
  deps: ServiceDeps,
  request: ImportRequest,
  actor: Actor,
): Promise<ImportReport> {
  try {
    const parsed = await parseImportFile(deps, request);
    const domainKeys = await findDomainKeys(deps, parsed, request.domains, actor.atMs);
    const entries = [
      ...parsed.entries,
      ...(await importSmime(deps, parsed, domainKeys, actor)),
      ...(await importOpenPgp(deps, parsed, domainKeys, actor)),
    ];
    requireReadableEntry(entries);
    if (request.trustsRoots || request.domains) await awaitReadModels(deps);
    return {
      entries: [
        ...(request.trustsRoots ? await trustRoots(deps, parsed, entries, actor, false) : entries),
        ...(await assignDomainKeys(deps, domainKeys, entries, actor, false)),
      ],
    };
  } catch (error) {
    throw toRefusal(error as Error);
  } finally {
    await awaitReadModels(deps);
  }
}

/** Reports what `importFile` would find, without recording anything. */
export async function previewFile(
  deps: ServiceDeps,
  request: ImportRequest,
  atMs: number,
): Promise<ImportReport> {
  const parsed = await parseImportFile(deps, request).catch(throwRefusal);
  const entries = [...parsed.entries, ...parsed.smime.flatMap((file) => file.refused)];
  const ownKeyEntry = (name: string): ImportEntry => {
    return { what: 'private-key', name, outcome: 'new', ...keyNote('withPrivateKey'), id: null };
  };
  for (const { name } of parsed.smime.flatMap((file) => file.keys)) entries.push(ownKeyEntry(name));
  for (const entry of readCertificateBundle(collectCertificates(parsed))) {
    if (entry.ok) entries.push(previewCertificate(deps, entry.certificate, atMs));
    else entries.push(unreadableEntry(`entry ${entry.entry}`, errorNote(entry.reason)));
  }
  for (const { keyData } of parsed.ownOpenPgp) {
    const { name, about } = await previewPartnerKey(deps, keyData.publicKey, atMs);
    entries.push({ ...ownKeyEntry(name), ...(about ? { about } : {}) });
  }
  for (const key of parsed.partnerKeys) entries.push(await previewPartnerKey(deps, key, atMs));
  requireReadableEntry(entries);
  const actor = { actor: '', reason: '', requestId: '', atMs }; // Nothing is recorded.
  const domainKeys = await findDomainKeys(deps, parsed, request.domains, atMs);
  return {
    entries: [
      ...(request.trustsRoots ? await trustRoots(deps, parsed, entries, actor, true) : entries),
      ...(await assignDomainKeys(deps, domainKeys, entries, actor, true)),
    ],
  };
}

async function trustRoots(
  deps: ServiceDeps,
  parsed: ParsedImport,
  entries: readonly ImportEntry[],
  actor: Actor,
  isPreview: boolean,
): Promise<ImportEntry[]> {
  const byId = new Map(
    readableCertificates(parsed).map((certificate) => [`smime/${certificate.sha256}`, certificate]),
  );
  const result: ImportEntry[] = [];
  for (const entry of entries) {
    const certificate = byId.get(entry.id ?? '');
    result.push(certificate ? await trustRoot(deps, entry, certificate, actor, isPreview) : entry);
  }
  return result;
}

/** Returns the file's private keys or, if it has none, its public keys. Omits the CAs of their chains. */
async function findDomainKeys(
  deps: ServiceDeps,
  parsed: ParsedImport,
  listedDomains: readonly string[] | undefined,
  atMs: number,
): Promise<DomainKey[]> {
  if (!listedDomains) return [];
  const ownKeyHashes = parsed.smime
    .flatMap((file) => file.keys)
    .map(({ source }) => hash('sha256', source.publicKey));
  const storedCertificates = ownKeyHashes
    .flatMap((publicKeySha256) => deps.models.certificates.listByKey(publicKeySha256))
    .map(({ facts }) => readCertificate(fromBase64Url(facts.der)));
  const candidates = [
    ...new Map(
      [...readableCertificates(parsed), ...storedCertificates].map((certificate) => [
        certificate.sha256,
        certificate,
      ]),
    ).values(),
  ];
  const leaves = candidates.some((certificate) => !isCa(certificate))
    ? candidates.filter((certificate) => !isCa(certificate))
    : candidates;
  const certificates =
    ownKeyHashes.length > 0
      ? candidates.filter((certificate) => ownKeyHashes.includes(certificate.publicKeySha256))
      : leaves;
  const keys = certificates.map((certificate) =>
    toSmimeDomainKey(
      previewCertificate(deps, certificate, atMs),
      certificate,
      ownKeyHashes.length > 0,
      listedDomains,
    ),
  );
  const isOwn = parsed.ownOpenPgp.length > 0;
  const openPgpKeys = isOwn ? parsed.ownOpenPgp.map(({ keyData }) => keyData.publicKey) : parsed.partnerKeys;
  for (const key of openPgpKeys) {
    const entry = await previewPartnerKey(deps, key, atMs);
    if (entry.id !== null) keys.push(toOpenPgpDomainKey(entry, isOwn, listedDomains));
  }
  return keys;
}

const readableCertificates = (parsed: ParsedImport): X509Certificate[] =>
  readCertificateBundle(collectCertificates(parsed)).flatMap((entry) =>
    entry.ok ? [entry.certificate] : [],
  );

function requireReadableEntry(entries: readonly ImportEntry[]): void {
  if (entries.some((entry) => entry.what !== 'unreadable')) return;
  const problem =
    entries.length > 0
      ? joinTexts(
          entries.map(({ name, note, noteCode }) =>
            refusalText('general.named', { name, problem: { message: note, messageCode: noteCode } }),
          ),
        )
      : refusalText('certificates.emptyFile');
  throw new AdminRefusal('malformed', 'certificates.nothingReadable', { problem });
}

const collectCertificates = (parsed: ParsedImport): Uint8Array[] => [
  ...parsed.smime.flatMap((file) => file.certificates),
  ...parsed.certificates,
];

interface ParsedImport {
  readonly smime: DecryptedKeyFile[];
  readonly ownOpenPgp: DecryptedOpenPgpKey[];
  readonly partnerKeys: (Uint8Array | StandaloneRevocation)[];
  readonly certificates: Uint8Array[];
  /** Unusable entries, each with its reason. */
  readonly entries: ImportEntry[];
}

/** Rejects with `wrong-password` if the password decrypts none of the private keys. */
async function parseImportFile(deps: ServiceDeps, request: ImportRequest): Promise<ParsedImport> {
  const { bytes, password } = request;
  const parsed: ParsedImport = { smime: [], ownOpenPgp: [], partnerKeys: [], certificates: [], entries: [] };
  let passwordError: unknown = null;
  const tryDecrypt = async (name: string, decrypt: () => Promise<void>): Promise<void> => {
    try {
      await decrypt();
    } catch (error) {
      const { code, message } = error as Error & { code?: string };
      if (code !== 'wrong-password' && code !== 'malformed') throw error;
      if (code === 'malformed') parsed.entries.push(unreadableEntry(name, errorNote(message)));
      else {
        passwordError ??= error;
        const note = keyNote('wrongPassword');
        parsed.entries.push(refusedKeyEntry(name, note));
      }
    }
  };
  const parsePart = async (part: KeyFilePart, name: string): Promise<void> => {
    switch (part.kind) {
      case 'unreadable':
        parsed.entries.push(unreadableEntry(part.name, errorNote(part.reason)));
        return;
      case 'certificates':
        parsed.certificates.push(part.octets);
        return;
      case 'pkcs12':
        return tryDecrypt(name, async () => {
          parsed.smime.push(await decryptPkcs12File(deps, part.octets, password));
        });
      case 'private-key':
        return tryDecrypt(name, async () => {
          parsed.smime.push(await decryptPrivateKeyFile(deps, part.octets, password));
        });
      case 'openpgp': {
        const { keys, parseError } = splitKeys(part.octets);
        const revocations = findStandaloneRevocations(part.octets);
        if (parseError !== null || keys.length + revocations.length === 0) {
          parsed.entries.push(
            unreadableEntry(
              'OpenPGP key',
              parseError ? errorNote(`damaged: ${parseError}`) : keyNote('noKey'),
            ),
          );
        }
        for (const key of keys) {
          if (!key.isSecret) parsed.partnerKeys.push(key.octets);
          else {
            await tryDecrypt('OpenPGP key', async () => {
              parsed.ownOpenPgp.push(await decryptOpenPgpKey(deps, key, password));
            });
          }
        }
        for (const revocation of revocations) parsed.partnerKeys.push(revocation);
      }
    }
  };
  for (const [index, part] of readKeyFile(bytes).entries()) await parsePart(part, `private key ${index + 1}`);
  if (passwordError && parsed.smime.length + parsed.ownOpenPgp.length === 0) {
    if (password !== '') throw passwordError;
    throw new AdminRefusal('wrong-password', 'certificates.protectedFile');
  }
  if (request.caOnly && hasUserKeys(parsed)) {
    throw new AdminRefusal('not-allowed', 'certificates.caCertificatesOnly');
  }
  return parsed;
}

const hasUserKeys = (parsed: ParsedImport): boolean =>
  parsed.smime.some(({ keys }) => keys.length > 0) ||
  parsed.ownOpenPgp.length + parsed.partnerKeys.length > 0 ||
  readableCertificates(parsed).some(
    (certificate) => !toCertificateDetails(certificate, null).usages.includes('ca'),
  );

async function importSmime(
  deps: ServiceDeps,
  parsed: ParsedImport,
  domainKeys: readonly DomainKey[],
  actor: Actor,
): Promise<ImportEntry[]> {
  const bundle = readCertificateBundle(collectCertificates(parsed));
  const certificates = bundle.flatMap((entry) => (entry.ok ? [entry.certificate] : []));
  const entries: ImportEntry[] = parsed.smime.flatMap((file) => file.refused);
  const keyIds = new Map<string, string>();
  const users = new Set<string>();
  for (const key of parsed.smime.flatMap((file) => file.keys)) {
    const ownerAddresses = listOwnerAddresses(deps, domainKeys, hash('sha256', key.source.publicKey));
    const imported = await importSmimeKey(deps, key, certificates, actor, ownerAddresses);
    entries.push(imported.entry);
    if (imported.keyId) keyIds.set(imported.publicKeySha256, imported.keyId);
    for (const address of imported.users) users.add(address);
  }
  const importedHashes = new Set<string>();
  for (const [index, entry] of bundle.entries()) {
    if (!entry.ok) entries.push(unreadableEntry(`entry ${entry.entry}`, errorNote(entry.reason)));
    else if (!importedHashes.has(entry.certificate.sha256)) {
      importedHashes.add(entry.certificate.sha256);
      const { publicKeySha256 } = entry.certificate;
      const ownKey = findOwnKey(deps.models, {
        addresses: certificateAddresses(entry.certificate),
        publicKeySha256,
      });
      if (ownKey) users.add(ownKey.address);
      const keyId = keyIds.get(publicKeySha256) ?? ownKey?.keyId ?? null;
      entries.push(await importCertificate(deps, entry.certificate, keyId, actor, index));
    }
  }
  await assignKeys(deps, users, 'smime', actor);
  return entries;
}

async function importOpenPgp(
  deps: ServiceDeps,
  parsed: ParsedImport,
  domainKeys: readonly DomainKey[],
  actor: Actor,
): Promise<ImportEntry[]> {
  const entries: ImportEntry[] = [];
  const users = new Set<string>();
  for (const key of parsed.ownOpenPgp) {
    const imported = await importOwnOpenPgp(
      deps,
      key,
      actor,
      listOwnerAddresses(deps, domainKeys, key.keyData.fingerprint),
    );
    entries.push(imported.entry);
    for (const address of imported.users) users.add(address);
  }
  await assignKeys(deps, users, 'openpgp', actor);
  for (const [index, key] of parsed.partnerKeys.entries()) {
    entries.push(await importPartnerKey(deps, key, actor, index));
  }
  return entries;
}

async function assignKeys(
  deps: ServiceDeps,
  users: ReadonlySet<string>,
  technology: 'smime' | 'openpgp',
  actor: Actor,
): Promise<void> {
  if (users.size === 0) return;
  await awaitReadModels(deps);
  for (const address of users) await assignBestKeys(deps, address, technology, actor);
}

const unreadableEntry = (name: string, note: Note): ImportEntry => ({
  what: 'unreadable',
  name,
  outcome: 'refused',
  ...note,
  id: null,
});

/** The read models must already reflect the import. */
async function assignBestKeys(
  deps: ServiceDeps,
  address: string,
  technology: 'smime' | 'openpgp',
  actor: Actor,
): Promise<void> {
  const command =
    technology === 'smime'
      ? selectBestSmimeKeys(deps, address, actor)
      : await selectBestOpenPgpKey(deps, address, actor);
  if (!command) return;
  const meta = metaForStep(actor, `${technology}|${addressKey(address)}`);
  const result = await execute(deps.ledger, userDecider, userStream(addressKey(address)), command, meta);
  if (result.kind === 'refused') throw refusal(result.refusal);
}

function selectBestSmimeKeys({ models }: ServiceDeps, address: string, { atMs }: Actor): UserCommand | null {
  const smime = findUpdatedSmimeKeys(models, address, atMs);
  return smime && { type: 'ProvisionSmime', smime, at: atMs };
}

/** Prefers a key that can receive encrypted replies, then an imported key, then the one that expires last. */
async function selectBestOpenPgpKey(
  { models }: ServiceDeps,
  address: string,
  actor: Actor,
): Promise<UserCommand | null> {
  const { describeKey } = await loadOpenPgpKeys();
  const { getKeyCapabilities } = await loadOpenPgpCapabilities();
  const candidates = [];
  for (const { facts, status } of models.ownKeys.listByAddress(address)) {
    if (facts.technology !== 'openpgp' || status !== 'active') continue;
    const publicKey = fromBase64Url(facts.publicKey);
    const { sign, encrypt } = await getKeyCapabilities(publicKey, actor.atMs);
    if (!sign.isUsable || facts.usage === 'encrypt') continue;
    const { expiresAtMs, fingerprint, createdAtMs } = await describeKey(publicKey, actor.atMs);
    const rank = [
      Number(encrypt.isUsable && facts.usage !== 'sign'),
      Number(isImported(facts)),
      expiresAtMs ?? Infinity,
      createdAtMs,
    ];
    candidates.push({ rank, openPgp: { keyId: facts.keyId, fingerprint, notAfter: expiresAtMs } });
  }
  // Compare the ranks element by element, highest first.
  const [best] = candidates.sort((a, b) => {
    const index = a.rank.findIndex((value, i) => value !== b.rank[i]);
    if (index < 0) return 0;
    return a.rank[index]! < b.rank[index]! ? 1 : -1;
  });
  if (!best || best.openPgp.keyId === models.users.findEnrolled(address)?.openPgp?.keyId) return null;
  return { type: 'ProvisionOpenPgp', openPgp: best.openPgp, at: actor.atMs };
}
