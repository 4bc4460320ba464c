/** Imports an external user's OpenPGP key, or a revocation of a known one. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { refusal, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { keyIdOf } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { factsOfPartnerKey } from '#node/formats/crypto/openpgp/partner-key-facts.ts';
import type { OpenPgpKeyDescription } from '#node/formats/crypto/openpgp/public-key.ts';
import type { StandaloneRevocation } from '#node/formats/crypto/openpgp/standalone-revocations.ts';
import { execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { ImportEntry } from './certificates-types.ts';
import {
  errorNote,
  joinNotes,
  keyNote,
  NO_NOTE,
  type Note,
  namedNote,
  partnerKeyNote,
} from './import-notes.ts';
import { openPgpAbilities, openPgpKeys, openPgpMerging } from './lazy-openpgp.ts';

/** `input` is one transferable public key or a revocation. */
export async function importPartnerKey(
  deps: ServiceDeps,
  input: Uint8Array | StandaloneRevocation,
  by: Actor,
  index: number,
): Promise<ImportEntry> {
  const key = await keyToImport(deps, input, by.atMs);
  if (!('fingerprint' in key)) return key;
  const base = entryOf(key);
  if (isOurs(deps, key)) return { ...base, outcome: 'already-known', ...keyNote('ownPublicKey') };
  const command = {
    type: 'ImportPartnerKey' as const,
    fingerprint: key.fingerprint,
    origin: 'operator' as const,
    ...factsOfPartnerKey(key),
    revoked: key.status === 'revoked',
    at: by.atMs,
  };
  const meta = metaForStep(by, `openpgp|${index}`);
  const stream = partnerKeyStream(key.fingerprint);
  const done = await execute(deps.ledger, partnerKeyDecider, stream, command, meta);
  if (done.kind === 'refused' && done.refusal === 'revoked' && key.status === 'revoked')
    return { ...base, outcome: 'already-known', ...(await noteOn(key, by.atMs)) };
  if (done.kind === 'refused') return { ...base, outcome: 'refused', ...errorNote(refusal(done.refusal)) };
  const { status } = done.state;
  if (status === 'untrusted' && key.status === 'valid') {
    // Importing a key that previously arrived by email trusts it.
    const trust = { type: 'TrustPartnerKey' as const, at: by.atMs };
    await execute(deps.ledger, partnerKeyDecider, stream, trust, metaForStep(meta, 'trust'));
    return { ...base, outcome: 'imported', ...keyNote('knownFromMessage') };
  }
  if (done.events.length === 0) {
    const note = status === 'distrusted' ? keyNote('distrusted') : NO_NOTE;
    return { ...base, outcome: 'already-known', ...note };
  }
  return { ...base, outcome: 'imported', ...(await noteOn(key, by.atMs)) };
}

/** Describes a key without importing it. */
export async function previewPartnerKey(
  deps: ServiceDeps,
  input: Uint8Array | StandaloneRevocation,
  atMs: number,
): Promise<ImportEntry> {
  const key = await keyToImport(deps, input, atMs);
  if (!('fingerprint' in key)) return key;
  if (isOurs(deps, key)) return { ...entryOf(key), outcome: 'already-known', ...keyNote('ownPublicKey') };
  const known = deps.models.partnerKeys.get(key.fingerprint);
  if (known && known.status !== 'revoked' && key.status === 'revoked')
    return {
      ...entryOf(key),
      outcome: 'new',
      ...joinNotes(keyNote('ownerRevoked'), keyNote('importRevocation')),
    };
  const outcome = known ? 'already-known' : 'new';
  return { ...entryOf(key), outcome, ...(await noteOn(key, atMs)) };
}

const isOurs = ({ models }: ServiceDeps, { fingerprint }: OpenPgpKeyDescription): boolean =>
  models.ownKeys.ofFingerprint(fingerprint) !== null;

/** A revocation, or a copy without user IDs as served by key servers, is merged into the known key. */
async function keyToImport(
  deps: ServiceDeps,
  input: Uint8Array | StandaloneRevocation,
  atMs: number,
): Promise<OpenPgpKeyDescription | ImportEntry> {
  if (!(input instanceof Uint8Array)) return revokedKey(deps, input, atMs);
  const key = await describedKey(input, atMs);
  const known =
    'fingerprint' in key && key.userIds.length === 0 && deps.models.partnerKeys.withContents(key.fingerprint);
  if (!known) return key;
  const { mergeKey } = await openPgpMerging();
  const stored = fromBase64Url(known.facts.publicKey);
  return describedKey((await mergeKey(stored, input, atMs)) ?? stored, atMs);
}

async function revokedKey(
  { models }: ServiceDeps,
  { packet, keyId }: StandaloneRevocation,
  atMs: number,
): Promise<OpenPgpKeyDescription | ImportEntry> {
  const { withRevocation } = await openPgpMerging();
  let note = keyNote('unknownTarget');
  for (const { fingerprint, facts } of models.partnerKeys.all()) {
    if (keyIdOf(fingerprint) !== keyId) continue;
    const stored = fromBase64Url(facts.publicKey);
    const key = await describedKey((await withRevocation(stored, packet, atMs)) ?? stored, atMs);
    if ('fingerprint' in key && key.status === 'revoked') return key;
    note = keyNote('badSignature');
  }
  return { what: 'openpgp-key', name: `Revocation of key ${keyId}`, outcome: 'refused', ...note, id: null };
}

/** Returns an error entry if the key is damaged. */
async function describedKey(
  publicKey: Uint8Array,
  atMs: number,
): Promise<OpenPgpKeyDescription | ImportEntry> {
  const { importPublicKeys } = await openPgpKeys();
  const { keys, refused } = await importPublicKeys(publicKey, { atMs, selfSignaturesOnly: false });
  if (keys[0]) return keys[0];
  const note = refused[0]
    ? errorNote(`damaged: ${refused[0].detail}`)
    : namedNote('damaged', keyNote('noKey'));
  return { what: 'unreadable', name: 'OpenPGP key', outcome: 'refused', ...note, id: null };
}

function entryOf(key: OpenPgpKeyDescription): Omit<ImportEntry, 'outcome' | keyof Note> {
  const { fingerprint, addresses, createdAtMs, expiresAtMs } = key;
  return {
    what: 'openpgp-key',
    name: key.userIds[0] ?? fingerprint,
    id: `openpgp/${fingerprint}`,
    about: { fingerprint, addresses, issuer: '', notBeforeMs: createdAtMs, notAfterMs: expiresAtMs },
    ...(key.status === 'revoked' && { revoked: true }),
  };
}

async function noteOn(key: OpenPgpKeyDescription, atMs: number): Promise<Note> {
  if (key.status === 'revoked') return joinNotes(keyNote('ownerRevoked'), keyNote('storedOnly'));
  const { abilitiesOfKey } = await openPgpAbilities();
  const use = partnerKeyNote(await abilitiesOfKey(key.publicKey, atMs));
  return use.note === '' && key.addresses.length === 0 ? keyNote('noAddress') : use;
}
