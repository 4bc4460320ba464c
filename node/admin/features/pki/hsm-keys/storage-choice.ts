/** Records which new keys are generated in an HSM, after checking that the tokens can do what the choice needs. */
import { existsSync } from 'node:fs';
import { ALL_DOMAINS } from '#domain/pki/certificates/certificate-profile.ts';
import {
  type HsmOpenPgpAlgorithm,
  type KeyStoragePolicy,
  keyStorageSetting,
} from '#domain/pki/keys/key-storage-policy.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type RefusalText, refusalText } from '#node/admin/server/api/refusal-text.ts';
import { recordSetting, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import { resolveProfile } from '#node/pki/ca/effective-profile.ts';
import { readKeyStoragePolicy } from '#node/pki/ca/generate-key.ts';
import { DECRYPTION_USES, SIGNING_USES } from '#node/pki/hsm/key-types.ts';
import type { HsmCapability, HsmStatus } from '#node/pki/hsm/port.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import { readTokenStatus, requireReadyToken } from './own-token.ts';

/** An omitted field is unchanged. */
export interface StorageChoiceRequest extends Omit<KeyStoragePolicy, 'openpgp' | 'replicate'> {
  readonly openpgp?: HsmOpenPgpAlgorithm | null | undefined;
  readonly replicate?: boolean | undefined;
}

/** The mechanisms for the primary key and the subkey. Without X25519, the subkey of a Curve25519 key is RSA. */
function listOpenPgpMechanisms(algorithm: HsmOpenPgpAlgorithm | undefined): HsmCapability[] {
  if (algorithm === 'curve25519') return ['ed25519-sign', 'rsa-decrypt'];
  return algorithm?.startsWith('rsa') ? ['rsa-sign', 'rsa-decrypt'] : ['ecdsa-sign', 'ecdh'];
}

export interface AlgorithmsInUse {
  readonly cas: readonly KeyAlgorithm['type'][];
  readonly users: readonly KeyAlgorithm['type'][];
}

/** Describes the first mechanism that the token lacks for the chosen keys, or returns null. A key that the token can generate but not use would stop mail. */
export function describeMissingCapability(
  missingMechanisms: HsmStatus['lacks'],
  storageChoice: KeyStoragePolicy,
  { cas, users }: AlgorithmsInUse,
): RefusalText | null {
  const requirements = [
    { kind: 'authorities', uses: cas.map((type) => SIGNING_USES[type]), advice: 'hsm.keepInLog' },
    { kind: 'signing', uses: users.map((type) => SIGNING_USES[type]), advice: 'hsm.changeKeyType' },
    { kind: 'decryption', uses: users.map((type) => DECRYPTION_USES[type]), advice: 'hsm.changeKeyType' },
    { kind: 'dkim', uses: [SIGNING_USES.rsa], advice: 'hsm.keepInLog' },
    {
      kind: 'openpgp',
      uses: listOpenPgpMechanisms(storageChoice.openpgp),
      advice: 'hsm.changeAlgorithm',
    },
  ] as const;
  for (const { kind, uses, advice } of requirements) {
    const missing =
      storageChoice[kind] && missingMechanisms.find(({ use }) => uses.some((required) => required === use));
    if (missing)
      return refusalText('hsm.missingMechanism', {
        mechanism: missing.mechanism,
        kind,
        advice: refusalText(advice),
      });
  }
  return null;
}

/** Existing keys are not moved. */
export async function setStoragePolicy(
  deps: ServiceDeps,
  request: StorageChoiceRequest,
  actor: Actor,
): Promise<void> {
  const current = await readKeyStoragePolicy(deps);
  const {
    authorities,
    signing,
    decryption,
    dkim,
    openpgp = current.openpgp,
    replicate = current.replicate,
  } = request;
  const kinds = { authorities, signing, decryption, dkim, ...(openpgp && { openpgp }) };
  const storageChoice: KeyStoragePolicy = replicate ? { ...kinds, replicate } : kinds;
  const hasHsm = deps.settings.hsm !== undefined;
  const usesHsm = Object.values(kinds).some(Boolean);
  if (usesHsm && !hasHsm && !existsSync(deps.layout.clusterFile))
    throw new AdminRefusal('not-allowed', 'hsm.notConfigured');
  const missing = usesHsm && hasHsm ? await findMissingCapability(deps, storageChoice) : null;
  if (missing !== null) throw new AdminRefusal('not-allowed', missing);
  if (replicate && (usesHsm || !current.replicate)) await assertReplicable(deps, storageChoice);
  await recordSetting(deps, keyStorageSetting, storageChoice, actor);
}

/** A token that does not respond is assumed to lack nothing. */
async function findMissingCapability(
  deps: ServiceDeps,
  storageChoice: KeyStoragePolicy,
): Promise<RefusalText | null> {
  const status = await readTokenStatus(deps);
  if (!status || status.lacks.length === 0) return null;
  return describeMissingCapability(status.lacks, storageChoice, await listAlgorithmsInUse(deps));
}

async function listAlgorithmsInUse(deps: ServiceDeps): Promise<AlgorithmsInUse> {
  const ca = toCaSettings(deps.settings);
  const users: KeyAlgorithm['type'][] = [];
  const domains = [...deps.models.users.domains()].map(({ domain }) => domain);
  for (const domain of domains.length > 0 ? domains : [ALL_DOMAINS])
    users.push((await resolveProfile(deps, ca, domain, { certificatesPerPerson: 'two' })).algorithm.type);
  return { cas: [ca.issuingKey.type, ca.serversKey.type], users };
}

/** RSA is always tested, because any imported key may be of that type. */
async function assertReplicable(deps: ServiceDeps, storageChoice: KeyStoragePolicy): Promise<void> {
  await requireReadyToken(deps);
  const { cas, users } = await listAlgorithmsInUse(deps);
  const { authorities, signing, decryption, openpgp } = storageChoice;
  const used = [...(authorities ? cas : []), ...(signing || decryption ? users : [])];
  const algorithms: KeyAlgorithm[] = [{ type: 'rsa', bits: 2048 }];
  if (used.includes('ec') || openpgp?.startsWith('nistp')) algorithms.push({ type: 'ec', curve: 'P-256' });
  if (openpgp === 'curve25519') algorithms.push({ type: 'ed25519' });
  for (const algorithm of algorithms) {
    const limit = await deps.keys.findReplicationLimit({ algorithm }).catch(throwRefusal);
    if (!limit) continue;
    const { node, problem } = limit;
    if (algorithm.type === 'ed25519')
      throw new AdminRefusal('not-allowed', 'hsm.cannotReplicateAlgorithm', { problem });
    const gateway = deps.models.gateways.findMember(node)?.name ?? deps.settings.node;
    throw new AdminRefusal('not-allowed', 'hsm.cannotReplicate', { gateway, problem });
  }
}
