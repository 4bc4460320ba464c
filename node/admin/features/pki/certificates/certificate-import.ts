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
import { type PersonCommand, personDecider, personStream } from '#domain/users/person.ts';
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
  type StandaloneRevocation,
  standaloneRevocations,
} from '#node/formats/crypto/openpgp/standalone-revocations.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateBundle } from '#node/formats/crypto/x509/certificate-bundle.ts';
import { factsOfCertificate } from '#node/formats/crypto/x509/certificate-facts.ts';
import { addressesOf, isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { ownKeyFor, updatedSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { ImportEntry, ImportReport } from './certificates-types.ts';
import { importCertificate, previewCertificate } from './import-certificate.ts';
import {
  assignDomainKeys,
  type DomainKey,
  holdersOf,
  openPgpDomainKey,
  smimeDomainKey,
} from './import-domain-keys.ts';
import { errorNote, keyNote, type Note } from './import-notes.ts';
import { importOwnOpenPgp, type OpenedOpenPgpKey, openOpenPgpKey } from './import-openpgp-keys.ts';
import { importPartnerKey, previewPartnerKey } from './import-partner-key.ts';
import { trustRoot } from './import-roots.ts';
import {
  importSmimeKey,
  type OpenedFile,
  openPkcs12,
  openPrivateKey,
  refusedKey,
} from './import-smime-keys.ts';
import { openPgpAbilities, openPgpKeys } from './lazy-openpgp.ts';

export interface ImportPurpose {
  /** The file contains domain keys, for these domains or, if there are none, for those that the keys name. */
  readonly domains?: readonly string[];
  readonly trustsRoots?: boolean;
  /** The operator may not manage users' keys, so a file that contains any is rejected. */
  readonly onlyAuthorities?: boolean;
}

export interface ImportRequest extends ImportPurpose {
  readonly fileName: string;
  readonly bytes: Uint8Array;
  readonly password: string;
}

export async function importFile(
  deps: ServiceDeps,
  request: ImportRequest,
  by: Actor,
): Promise<ImportReport> {
  try {
    const opened = await openFile(deps, request);
    const domainKeys = await domainKeysIn(deps, opened, request.domains, by.atMs);
    const entries = [
      ...opened.entries,
      ...(await importSmime(deps, opened, domainKeys, by)),
      ...(await importOpenPgp(deps, opened, domainKeys, by)),
    ];
    requireReadableEntry(entries);
    if (request.trustsRoots || request.domains) await awaitReadModels(deps);
    return {
      entries: [
        ...(request.trustsRoots ? await withRootsTrusted(deps, opened, entries, by, false) : entries),
        ...(await assignDomainKeys(deps, domainKeys, entries, by, false)),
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
  const opened = await openFile(deps, request).catch(throwRefusal);
  const entries = [...opened.entries, ...opened.smime.flatMap((file) => file.refused)];
  const ownKey = (name: string): ImportEntry => {
    return { what: 'private-key', name, outcome: 'new', ...keyNote('withPrivateKey'), id: null };
  };
  for (const { name } of opened.smime.flatMap((file) => file.keys)) entries.push(ownKey(name));
  for (const entry of readCertificateBundle(certificatesOf(opened))) {
    if (entry.ok) entries.push(previewCertificate(deps, entry.certificate, atMs));
    else entries.push(unreadable(`entry ${entry.entry}`, errorNote(entry.reason)));
  }
  for (const { made } of opened.ownOpenPgp) {
    const { name, about } = await previewPartnerKey(deps, made.publicKey, atMs);
    entries.push({ ...ownKey(name), ...(about ? { about } : {}) });
  }
  for (const key of opened.partnerKeys) entries.push(await previewPartnerKey(deps, key, atMs));
  requireReadableEntry(entries);
  const by = { actor: '', reason: '', requestId: '', atMs }; // Nothing is recorded.
  const domainKeys = await domainKeysIn(deps, opened, request.domains, atMs);
  return {
    entries: [
      ...(request.trustsRoots ? await withRootsTrusted(deps, opened, entries, by, true) : entries),
      ...(await assignDomainKeys(deps, domainKeys, entries, by, true)),
    ],
  };
}

async function withRootsTrusted(
  deps: ServiceDeps,
  opened: ParsedImport,
  entries: readonly ImportEntry[],
  by: Actor,
  isPreview: boolean,
): Promise<ImportEntry[]> {
  const byId = new Map(readableCertificates(opened).map((item) => [`smime/${item.sha256}`, item]));
  const result: ImportEntry[] = [];
  for (const entry of entries) {
    const certificate = byId.get(entry.id ?? '');
    result.push(certificate ? await trustRoot(deps, entry, certificate, by, isPreview) : entry);
  }
  return result;
}

/** A file's private keys or, if it has none, its public ones, without the CAs that accompany them. */
async function domainKeysIn(
  deps: ServiceDeps,
  opened: ParsedImport,
  listed: readonly string[] | undefined,
  atMs: number,
): Promise<DomainKey[]> {
  if (!listed) return [];
  const own = opened.smime.flatMap((file) => file.keys).map(({ source }) => hash('sha256', source.publicKey));
  const known = own
    .flatMap((publicKeySha256) => deps.models.certificates.ofKey(publicKeySha256))
    .map(({ facts }) => readCertificate(fromBase64Url(facts.der)));
  const all = [
    ...new Map([...readableCertificates(opened), ...known].map((item) => [item.sha256, item])).values(),
  ];
  const leaves = all.some((item) => !isCa(item)) ? all.filter((item) => !isCa(item)) : all;
  const certificates = own.length > 0 ? all.filter((item) => own.includes(item.publicKeySha256)) : leaves;
  const keys = certificates.map((item) =>
    smimeDomainKey(previewCertificate(deps, item, atMs), item, own.length > 0, listed),
  );
  const isOwn = opened.ownOpenPgp.length > 0;
  for (const key of isOwn ? opened.ownOpenPgp.map(({ made }) => made.publicKey) : opened.partnerKeys) {
    const entry = await previewPartnerKey(deps, key, atMs);
    if (entry.id !== null) keys.push(openPgpDomainKey(entry, isOwn, listed));
  }
  return keys;
}

const readableCertificates = (opened: ParsedImport): X509Certificate[] =>
  readCertificateBundle(certificatesOf(opened)).flatMap((entry) => (entry.ok ? [entry.certificate] : []));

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

const certificatesOf = (opened: ParsedImport): Uint8Array[] => [
  ...opened.smime.flatMap((file) => file.certificates),
  ...opened.certificates,
];

interface ParsedImport {
  readonly smime: OpenedFile[];
  readonly ownOpenPgp: OpenedOpenPgpKey[];
  readonly partnerKeys: (Uint8Array | StandaloneRevocation)[];
  readonly certificates: Uint8Array[];
  /** Unusable entries, each with its reason. */
  readonly entries: ImportEntry[];
}

/** Rejects with `wrong-password` if the password decrypts none of the private keys. */
async function openFile(deps: ServiceDeps, request: ImportRequest): Promise<ParsedImport> {
  const { bytes, password } = request;
  const opened: ParsedImport = { smime: [], ownOpenPgp: [], partnerKeys: [], certificates: [], entries: [] };
  let passwordError: unknown = null;
  const attempt = async (name: string, open: () => Promise<void>): Promise<void> => {
    try {
      await open();
    } catch (error) {
      const { code, message } = error as Error & { code?: string };
      if (code !== 'wrong-password' && code !== 'malformed') throw error;
      if (code === 'malformed') opened.entries.push(unreadable(name, errorNote(message)));
      else {
        passwordError ??= error;
        const note = keyNote('wrongPassword');
        opened.entries.push(refusedKey(name, note));
      }
    }
  };
  const openPart = async (part: KeyFilePart, name: string): Promise<void> => {
    switch (part.kind) {
      case 'unreadable':
        opened.entries.push(unreadable(part.name, errorNote(part.reason)));
        return;
      case 'certificates':
        opened.certificates.push(part.octets);
        return;
      case 'pkcs12':
        return attempt(name, async () => {
          opened.smime.push(await openPkcs12(deps, part.octets, password));
        });
      case 'private-key':
        return attempt(name, async () => {
          opened.smime.push(await openPrivateKey(deps, part.octets, password));
        });
      case 'openpgp': {
        const { keys, damage } = splitKeys(part.octets);
        const revocations = standaloneRevocations(part.octets);
        if (damage !== null || keys.length + revocations.length === 0) {
          opened.entries.push(
            unreadable('OpenPGP key', damage ? errorNote(`damaged: ${damage}`) : keyNote('noKey')),
          );
        }
        for (const key of keys) {
          if (!key.isSecret) opened.partnerKeys.push(key.octets);
          else {
            await attempt('OpenPGP key', async () => {
              opened.ownOpenPgp.push(await openOpenPgpKey(deps, key, password));
            });
          }
        }
        for (const revocation of revocations) opened.partnerKeys.push(revocation);
      }
    }
  };
  for (const [index, part] of readKeyFile(bytes).entries()) await openPart(part, `private key ${index + 1}`);
  if (passwordError && opened.smime.length + opened.ownOpenPgp.length === 0) {
    if (password !== '') throw passwordError;
    throw new AdminRefusal('wrong-password', 'certificates.protectedFile');
  }
  if (request.onlyAuthorities && hasUserKeys(opened)) {
    throw new AdminRefusal('not-allowed', 'certificates.caCertificatesOnly');
  }
  return opened;
}

const hasUserKeys = (opened: ParsedImport): boolean =>
  opened.smime.some(({ keys }) => keys.length > 0) ||
  opened.ownOpenPgp.length + opened.partnerKeys.length > 0 ||
  readableCertificates(opened).some((item) => !factsOfCertificate(item, null).usages.includes('ca'));

async function importSmime(
  deps: ServiceDeps,
  opened: ParsedImport,
  domainKeys: readonly DomainKey[],
  by: Actor,
): Promise<ImportEntry[]> {
  const bundle = readCertificateBundle(certificatesOf(opened));
  const certificates = bundle.flatMap((entry) => (entry.ok ? [entry.certificate] : []));
  const entries: ImportEntry[] = opened.smime.flatMap((file) => file.refused);
  const keyIds = new Map<string, string>();
  const users = new Set<string>();
  for (const key of opened.smime.flatMap((file) => file.keys)) {
    const holders = holdersOf(deps, domainKeys, hash('sha256', key.source.publicKey));
    const imported = await importSmimeKey(deps, key, certificates, by, holders);
    entries.push(imported.entry);
    if (imported.keyId) keyIds.set(imported.publicKeySha256, imported.keyId);
    for (const address of imported.people) users.add(address);
  }
  const done = new Set<string>();
  for (const [index, entry] of bundle.entries()) {
    if (!entry.ok) entries.push(unreadable(`entry ${entry.entry}`, errorNote(entry.reason)));
    else if (!done.has(entry.certificate.sha256)) {
      done.add(entry.certificate.sha256);
      const { publicKeySha256 } = entry.certificate;
      const ownKey = ownKeyFor(deps.models, { addresses: addressesOf(entry.certificate), publicKeySha256 });
      if (ownKey) users.add(ownKey.address);
      const keyId = keyIds.get(publicKeySha256) ?? ownKey?.keyId ?? null;
      entries.push(await importCertificate(deps, entry.certificate, keyId, by, index));
    }
  }
  await assignKeys(deps, users, 'smime', by);
  return entries;
}

async function importOpenPgp(
  deps: ServiceDeps,
  opened: ParsedImport,
  domainKeys: readonly DomainKey[],
  by: Actor,
): Promise<ImportEntry[]> {
  const entries: ImportEntry[] = [];
  const users = new Set<string>();
  for (const key of opened.ownOpenPgp) {
    const imported = await importOwnOpenPgp(deps, key, by, holdersOf(deps, domainKeys, key.made.fingerprint));
    entries.push(imported.entry);
    for (const address of imported.people) users.add(address);
  }
  await assignKeys(deps, users, 'openpgp', by);
  for (const [index, key] of opened.partnerKeys.entries()) {
    entries.push(await importPartnerKey(deps, key, by, index));
  }
  return entries;
}

async function assignKeys(
  deps: ServiceDeps,
  users: ReadonlySet<string>,
  technology: 'smime' | 'openpgp',
  by: Actor,
): Promise<void> {
  if (users.size === 0) return;
  await awaitReadModels(deps);
  for (const address of users) await assignBestKeys(deps, address, technology, by);
}

const unreadable = (name: string, note: Note): ImportEntry => ({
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
  by: Actor,
): Promise<void> {
  const command =
    technology === 'smime' ? bestSmime(deps, address, by) : await bestOpenPgp(deps, address, by);
  if (!command) return;
  const meta = metaForStep(by, `${technology}|${addressKey(address)}`);
  const done = await execute(deps.ledger, personDecider, personStream(addressKey(address)), command, meta);
  if (done.kind === 'refused') throw refusal(done.refusal);
}

function bestSmime({ models }: ServiceDeps, address: string, { atMs }: Actor): PersonCommand | null {
  const smime = updatedSmimeKeys(models, address, atMs);
  return smime && { type: 'EquipWithSmime', smime, at: atMs };
}

/** Prefers a key that can receive encrypted replies, then an imported key, then the one that expires last. */
async function bestOpenPgp(
  { models }: ServiceDeps,
  address: string,
  by: Actor,
): Promise<PersonCommand | null> {
  const { describeKey } = await openPgpKeys();
  const { abilitiesOfKey } = await openPgpAbilities();
  const candidates = [];
  for (const { facts, status } of models.ownKeys.ofAddress(address)) {
    if (facts.technology !== 'openpgp' || status !== 'active') continue;
    const publicKey = fromBase64Url(facts.publicKey);
    const { sign, encrypt } = await abilitiesOfKey(publicKey, by.atMs);
    if (!sign.can || facts.usage === 'encrypt') continue;
    const { expiresAtMs, fingerprint, createdAtMs } = await describeKey(publicKey, by.atMs);
    const rank = [
      Number(encrypt.can && facts.usage !== 'sign'),
      Number(isImported(facts)),
      expiresAtMs ?? Infinity,
      createdAtMs,
    ];
    candidates.push({ rank, openPgp: { keyId: facts.keyId, fingerprint, notAfter: expiresAtMs } });
  }
  const [best] = candidates.sort((a, b) => {
    const index = a.rank.findIndex((value, i) => value !== b.rank[i]);
    return index < 0 ? 0 : a.rank[index]! < b.rank[index]! ? 1 : -1;
  });
  if (!best || best.openPgp.keyId === models.people.person(address)?.openPgp?.keyId) return null;
  return { type: 'EquipWithOpenPgp', openPgp: best.openPgp, at: by.atMs };
}
