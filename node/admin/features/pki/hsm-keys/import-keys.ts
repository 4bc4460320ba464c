/**
 * Moves existing private keys into this gateway's token.
 *
 * Their sealed copies are erased in a later step (erase-copies.ts), because the copy is what fills the other gateways'
 * tokens (find-handles.ts) and a replacement token.
 */

import { createPublicKey, type KeyObject } from 'node:crypto';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { type KeyDetails, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { errorNote, keyNote, type Note } from '#node/admin/features/pki/certificates/import-notes.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { DECRYPTION_USES, hsmKeyType, SIGNING_USES } from '#node/pki/hsm/key-types.ts';
import type { HsmStatus } from '#node/pki/hsm/port.ts';
import { errorCode, metaForStep } from '#node/storage/ledger/execute.ts';
import { isSuperseded, type OwnKey } from '#projections/own-keys.ts';
import {
  type HsmImportRow,
  isNamed,
  isOffline,
  isRoot,
  type Models,
  requireKey,
  selectKeys,
  toRow,
} from './key-selection.ts';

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
