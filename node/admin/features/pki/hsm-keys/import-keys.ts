/**
 * Moves existing private keys into this gateway's token, and later erases their sealed copies.
 *
 * These are two steps, because the sealed copy is what fills the other gateways' tokens (find-handles.ts) and a
 * replacement token. Events stay in the log, so a copy is erased by deleting the data key that seals it. A user's
 * generated keys may share a data key, and are then erased together or not at all.
 */

import { createPublicKey, type KeyObject } from 'node:crypto';
import { KEY_STORE_STREAM, keyStoreDecider } from '#domain/cluster/master-key-store.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { Message } from '#domain/kernel/text/message.ts';
import { ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import {
  hasSealedCopy,
  isImported,
  type KeyDetails,
  type KeyUsage,
  keyRecordDecider,
  keyStream,
} from '#domain/pki/keys/key-record.ts';
import { HSM_KEY_KINDS, hsmKeyKind } from '#domain/pki/keys/key-storage-policy.ts';
import { errorNote, keyNote, type Note } from '#node/admin/features/pki/certificates/import-notes.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { perform, type ServiceDeps, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import type { GatewayName } from '#node/cluster/requests/other-gateways.ts';
import { DECRYPTION_USES, hsmKeyType, SIGNING_USES } from '#node/pki/hsm/key-types.ts';
import type { HsmStatus } from '#node/pki/hsm/port.ts';
import { errorCode, loadState, metaForStep } from '#node/storage/ledger/execute.ts';
import { isSuperseded, type OwnKey, ownerName } from '#projections/own-keys.ts';

export interface HsmImportRow {
  readonly keyId: string;
  /** An email address or a CA's ID. */
  readonly owner: string;
  readonly technology: 'smime' | 'openpgp';
  readonly usage: KeyUsage;
  /** Why the key is skipped or has failed. Null if it can be processed, or has been. */
  readonly problem: string | null;
  /** The problem as a message code. */
  readonly problemCode?: Message;
  /** The key is left out by design, which is not a failure. `problem` says why. */
  readonly isExempt?: true;
}

type Models = Pick<ServiceDeps['models'], 'ownKeys' | 'cas'>;

const GROUPS: readonly string[] = [...HSM_KEY_KINDS, 'imported', 'all'];

function toRow({ facts }: OwnKey, problem: Note | null): HsmImportRow {
  const { keyId, technology, usage } = facts;
  return {
    keyId,
    owner: ownerName(facts),
    technology,
    usage,
    problem: problem?.note ?? null,
    ...(problem?.noteCode && { problemCode: problem.noteCode }),
  };
}

export const isNamed = (facts: KeyDetails, term: string): boolean =>
  [facts.keyId, ownerName(facts), facts.fingerprint && `openpgp/${facts.fingerprint}`].includes(term);

function isInGroup(facts: KeyDetails, term: string): boolean {
  if (term === 'imported') return isImported(facts);
  return term === 'all' || term === (facts.technology === 'openpgp' ? 'openpgp' : hsmKeyKind(facts));
}

/** Identifies a key across its records; a key with several addresses has one record for each. */
const keyIdentity = ({ facts }: OwnKey): string => facts.fingerprint ?? facts.publicKey;

/** Each term is a kind of key, `imported`, `all`, an owner or a key's ID. Returns all the records of the matching keys. */
export function selectKeys({ ownKeys }: Models, rawTerms: readonly string[]): OwnKey[] {
  const terms = rawTerms.map((term) => term.toLowerCase());
  const allKeys = [...ownKeys.all()];
  const unknown = terms.find(
    (term) => !GROUPS.includes(term) && !allKeys.some(({ facts }) => isNamed(facts, term)),
  );
  if (unknown !== undefined)
    throw new AdminRefusal('unknown', 'hsm.unknownSelection', { value: unknown, groups: GROUPS });
  const matching = allKeys.filter(({ facts }) =>
    terms.some((term) => isNamed(facts, term) || isInGroup(facts, term)),
  );
  const identities = new Set(matching.map(keyIdentity));
  return allKeys.filter((key) => identities.has(keyIdentity(key)));
}

const isRoot = ({ owner }: KeyDetails): boolean => owner.kind === 'authority' && owner.id === ROOT_CA_ID;

/** Taking the root key offline deletes its data key, which also sealed the keys of the roots that it replaced. */
const isOffline = ({ cas }: Models, key: KeyDetails): boolean =>
  isRoot(key) &&
  [...cas.listActive()].some(({ facts, isKeyOffline }) => facts.authorityId === ROOT_CA_ID && isKeyOffline);

/** The selected keys that are not in an HSM yet. The root key is moved only if it is named. */
export async function planImport(
  models: Models,
  terms: readonly string[],
  missingMechanisms: HsmStatus['lacks'],
): Promise<HsmImportRow[]> {
  const rows: HsmImportRow[] = [];
  for (const key of selectKeys(models, terms)) {
    const { facts } = key;
    if (facts.resident || isSuperseded(key) || isOffline(models, facts)) continue;
    const isExemptRoot = isRoot(facts) && !terms.some((term) => isNamed(facts, term.toLowerCase()));
    const problem = isExemptRoot
      ? keyNote('rootOffline', { name: ROOT_CA_ID })
      : await findImportProblem(facts, missingMechanisms);
    rows.push({ ...toRow(key, problem), ...(isExemptRoot && { isExempt: true }) });
  }
  return rows;
}

async function findImportProblem(
  facts: KeyDetails,
  missingMechanisms: HsmStatus['lacks'],
): Promise<Note | null> {
  const decrypts = facts.usage === 'encrypt' || facts.usage === 'both';
  for (const publicKey of await parsePublicKeys(facts)) {
    const type = publicKey && hsmKeyType(publicKey);
    if (!type) return keyNote('unsupportedType');
    const missing = missingMechanisms.find(
      ({ use }) => use === SIGNING_USES[type] || (decrypts && use === DECRYPTION_USES[type]),
    );
    if (missing) return keyNote('missingMechanism', { mechanism: missing.mechanism });
  }
  return null;
}

async function parsePublicKeys({ technology, publicKey }: KeyDetails): Promise<(KeyObject | null)[]> {
  const key = Buffer.from(fromBase64Url(publicKey));
  if (technology === 'smime') return [createPublicKey({ key, format: 'der', type: 'spki' })];
  return (await import('#node/formats/crypto/openpgp/public-key-object.ts')).extractPublicKeyObjects(key);
}

export function requireKey({ ownKeys }: Models, keyId: string): OwnKey {
  const key = ownKeys.get(keyId);
  if (!key) throw new AdminRefusal('unknown', 'hsm.noKey', { id: keyId });
  return key;
}

/** A key is recorded as moved only after it has signed, and decrypted if that is its job, in the token. */
export async function importKeys(
  deps: ServiceDeps,
  keyIds: readonly string[],
  actor: Actor,
): Promise<HsmImportRow[]> {
  const rows: HsmImportRow[] = [];
  for (const key of keyIds.map((keyId) => requireKey(deps.models, keyId)))
    rows.push(toRow(key, key.facts.resident ? null : await importKey(deps, key, actor)));
  return rows;
}

async function importKey(deps: ServiceDeps, key: OwnKey, actor: Actor): Promise<Note | null> {
  const { keyId } = key.facts;
  if (isSuperseded(key)) return keyNote('justRenewed');
  checkLogFormatFor(deps, 'KeyMovedToHsm');
  const copy = await deps.keys.copyToHsm({ keyId }).catch((error: Error) => error);
  if (copy instanceof Error) {
    if (errorCode(copy) === 'no-such-key') return keyNote('keyUnavailable');
    if (errorCode(copy) === 'unavailable')
      throw new AdminRefusal('unavailable', 'hsm.importStopped', { detail: copy.message });
    return errorCode(copy) === 'wrong-key-type' ? errorNote(copy) : throwRefusal(copy);
  }
  await perform(
    deps,
    keyRecordDecider,
    keyStream(keyId),
    { type: 'MoveKeyToHsm', ...copy },
    metaForStep(actor, keyId),
  );
  await deps.keys.testHsmKey({ keyId }).catch(() => {}); // Evicts the software key from memory.
  return null;
}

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
    results.push({ ...dataKey, problem: dataKey.problem ?? (await eraseSealedCopies(deps, dataKey, actor)) });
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

async function eraseSealedCopies(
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
