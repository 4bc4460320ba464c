/**
 * Erases the sealed copies of keys that were moved into an HSM (import-keys.ts).
 *
 * Events stay in the log, so a copy is erased by deleting the data key that seals it. A user's generated keys may share
 * a data key, and are then erased together or not at all.
 */

import { KEY_STORE_STREAM, keyStoreDecider } from '#domain/cluster/master-key-store.ts';
import { hasSealedCopy, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { keyNote, type Note } from '#node/admin/features/pki/certificates/import-notes.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { GatewayName } from '#node/cluster/requests/other-gateways.ts';
import { loadState, metaForStep } from '#node/storage/ledger/execute.ts';
import { isSuperseded, type OwnKey, ownerName } from '#projections/own-keys.ts';
import {
  type HsmImportRow,
  isOffline,
  keyIdentity,
  type Models,
  requireKey,
  selectKeys,
  toRow,
} from './key-selection.ts';

/** The records whose sealed secret is that of a key in an HSM, each with the record that the HSM serves. */
export function findSealedCopies(models: Models): Map<OwnKey, OwnKey> {
  const { ownKeys } = models;
  const copies = new Map<OwnKey, OwnKey>();
  for (const key of ownKeys.all()) {
    if (!hasSealedCopy(key.facts) || isOffline(models, key.facts)) continue;
    const current = isSuperseded(key)
      ? ownKeys
          .listByFingerprint(key.facts.fingerprint ?? '')
          .findLast(({ facts }) => ownerName(facts) === ownerName(key.facts))
      : key;
    if (current?.facts.resident) copies.set(key, current);
  }
  return copies;
}

interface DataKey {
  readonly subject: string;
  /** All the records that it seals. */
  readonly sealedKeys: readonly OwnKey[];
  /** The HSM keys that replace them. */
  readonly hsmKeys: readonly OwnKey[];
  readonly problem: Note | null;
}

export interface ErasureRequest {
  /** Erase even if some gateway's token lacks the key. */
  readonly force: boolean;
  readonly gateways: readonly GatewayName[];
}

async function findDataKeys(
  deps: ServiceDeps,
  selected: readonly OwnKey[],
  { force, gateways }: ErasureRequest,
): Promise<DataKey[]> {
  const { node: self } = await deps.ledger.identity();
  const { tokens } = await loadState(deps.ledger, keyStoreDecider, KEY_STORE_STREAM);
  const requiredGateways = gateways.filter(
    ({ node }) => node === self || (!force && tokens.some((token) => token.node === node)),
  );
  const copies = findSealedCopies(deps.models);
  const selectedSet = new Set(selected);
  const subjects = new Set(
    [...copies]
      .filter((pair) => pair.some((key) => selectedSet.has(key)))
      .map(([key]) => key.facts.secret!.subject),
  );
  const keysWithSealedCopy = [...deps.models.ownKeys.all()].filter(({ facts }) => hasSealedCopy(facts));
  const bySubject = Map.groupBy(keysWithSealedCopy, ({ facts }) => facts.secret!.subject);
  const softwareKeysByIdentity = Map.groupBy(
    keysWithSealedCopy.filter((key) => !copies.has(key)),
    keyIdentity,
  );
  return [...subjects].map((subject) => {
    const sealedKeys = bySubject.get(subject) ?? [];
    const hsmKeys = [...new Set(sealedKeys.flatMap((key) => copies.get(key) ?? []))];
    const softwareKey = sealedKeys.flatMap((key) => softwareKeysByIdentity.get(keyIdentity(key)) ?? [])[0];
    const gatewayWithoutKey = requiredGateways.find(({ node }) =>
      hsmKeys.some(({ facts }) => !facts.resident?.[node]),
    );
    let problem: Note | null = null;
    if (softwareKey) problem = keyNote('erasedTogether', { id: softwareKey.facts.keyId });
    else if (gatewayWithoutKey?.name) problem = keyNote('missingThere', { name: gatewayWithoutKey.name });
    else if (gatewayWithoutKey) problem = keyNote('missingHere');
    return { subject, sealedKeys, hsmKeys, problem };
  });
}

/** Includes unselected keys that share a data key with a selected one. */
export async function planErasure(
  deps: ServiceDeps,
  terms: readonly string[],
  request: ErasureRequest,
): Promise<HsmImportRow[]> {
  const dataKeys = await findDataKeys(deps, selectKeys(deps.models, terms), request);
  return toRows(dataKeys);
}

export async function eraseCopies(
  deps: ServiceDeps,
  keyIds: readonly string[],
  request: ErasureRequest,
  actor: Actor,
): Promise<HsmImportRow[]> {
  const selected = keyIds.map((keyId) => requireKey(deps.models, keyId));
  const results: DataKey[] = [];
  for (const dataKey of await findDataKeys(deps, selected, request))
    results.push({
      ...dataKey,
      problem: dataKey.problem ?? (await verifyAndEraseDataKey(deps, dataKey, actor)),
    });
  const rows = new Map(toRows(results).map((row) => [row.keyId, row]));
  return selected.map(
    (key) => rows.get(key.facts.keyId) ?? toRow(key, key.facts.resident ? null : keyNote('notInHsm')),
  );
}

/** One row for each key. A renewed OpenPGP key can have copies under several data keys. */
function toRows(dataKeys: readonly DataKey[]): HsmImportRow[] {
  const problems = new Map<OwnKey, Note | null>();
  for (const { hsmKeys, problem } of dataKeys)
    for (const key of hsmKeys) problems.set(key, problems.get(key) ?? problem);
  return [...problems].map(([key, problem]) => toRow(key, problem));
}

async function verifyAndEraseDataKey(
  deps: ServiceDeps,
  { subject, sealedKeys, hsmKeys }: DataKey,
  actor: Actor,
): Promise<Note | null> {
  for (const { facts } of hsmKeys) {
    const { kind } = await deps.keys.testHsmKey({ keyId: facts.keyId }).catch((error: Error) => {
      throw new AdminRefusal('unavailable', 'hsm.erasureStopped', { detail: error.message });
    });
    if (kind !== 'verified') return keyNote('notWorking', { id: facts.keyId });
  }
  const keyIds = sealedKeys.map(({ facts }) => facts.keyId);
  // Erase first, so that the log never reports an erasure that was interrupted.
  await deps.keys.eraseDataKey({ subject, keyIds }).catch(throwRefusal);
  for (const keyId of keyIds)
    await perform(
      deps,
      keyRecordDecider,
      keyStream(keyId),
      { type: 'RecordSecretErasure' },
      metaForStep(actor, keyId),
    );
  return null;
}
