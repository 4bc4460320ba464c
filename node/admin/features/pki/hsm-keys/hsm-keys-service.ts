/**
 * Private keys in HSMs, from the read models and the storage choice in the event log. In field names, a "resident" key
 * never leaves its HSM, and the "residence" says which new keys are generated there.
 */

import { existsSync } from 'node:fs';
import { ALL_DOMAINS } from '#domain/pki/certificates/certificate-profile.ts';
import type { KeyUsage } from '#domain/pki/keys/key-record.ts';
import {
  type HsmOpenPgpAlgorithm,
  type KeyStoragePolicy,
  keyStorageSetting,
} from '#domain/pki/keys/key-storage-policy.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { listKeyHoldingGateways } from '#node/admin/server/api/other-gateways.ts';
import { type RefusalText, refusalText } from '#node/admin/server/api/refusal-text.ts';
import {
  awaitReadModels,
  recordSetting,
  type ServiceDeps,
  throwRefusal,
} from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import { resolveProfile } from '#node/pki/ca/effective-profile.ts';
import { readKeyStoragePolicy } from '#node/pki/ca/generate-key.ts';
import { createHsmConsoleClient } from '#node/pki/hsm/client.ts';
import { DECRYPTION_USES, SIGNING_USES } from '#node/pki/hsm/key-types.ts';
import type { HsmCapability, HsmStatus } from '#node/pki/hsm/port.ts';
import type { HsmKeyUsage, KeyAlgorithm } from '#node/pki/keys/port.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import { createHandleReconciler, type HandleCheckResult } from './find-handles.ts';
import {
  eraseCopies,
  findSealedCopies,
  importKeys,
  isSuperseded,
  ownerName,
  planErasure,
  planImport,
} from './import-keys.ts';

export interface HsmKeyRow {
  readonly keyId: string;
  /** An email address or a CA's ID. */
  readonly owner: string;
  readonly technology: 'smime' | 'openpgp';
  readonly usage: KeyUsage;
  readonly status: 'active' | 'retired' | 'revoked';
  /** Names of the gateways whose HSM has the key. Empty if they were removed or now use other tokens. */
  readonly gateways: readonly string[];
  /** Number of distinct tokens that hold the key. With only one, losing that token loses the key. */
  readonly tokens: number;
  /** The key was moved into the HSM, and its encrypted copy in the event log has not been erased. */
  readonly sealedCopy: boolean;
}

export interface HsmKeysOverview {
  /** Which kinds of new keys are generated in an HSM. */
  readonly residence: KeyStoragePolicy;
  /** Whether this gateway has an HSM configured. */
  readonly hasHsm: boolean;
  readonly keys: readonly HsmKeyRow[];
  /** Usage statistics, with gateways by name. Null while the `keys` process does not respond. */
  readonly use: HsmKeyUsage | null;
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

export function hsmKeysService(deps: ServiceDeps & { readonly cluster: Pick<ClusterClient, 'view'> }) {
  const { models, keys, settings, layout } = deps;
  const hasHsm = settings.hsm !== undefined;
  return {
    async read(): Promise<HsmKeysOverview> {
      const names = new Map((await listKeyHoldingGateways(deps)).map(({ node, name }) => [node, name]));
      const usage = deps.pastView ? null : await keys.hsmKeyUsage({}).catch(() => null);
      const requests = usage?.asked.map((request) => ({
        ...request,
        gateway: names.get(request.gateway) ?? request.gateway,
      }));
      const keysWithCopy = new Set(findSealedCopies(models).values());
      return {
        residence: await readKeyStoragePolicy(deps),
        hasHsm,
        keys: [...models.ownKeys.all()].flatMap((key) => toRows(key, names, keysWithCopy.has(key))),
        use: usage && { ...usage, asked: requests ?? [] },
      };
    },
    /** Searches this gateway's token for all HSM keys now, as the background job does periodically. */
    async find(): Promise<HandleCheckResult> {
      if (!hasHsm) throw new AdminRefusal('not-allowed', 'hsm.notConfigured');
      const result = await createHandleReconciler(deps, Date.now).check('all').catch(throwRefusal);
      await awaitReadModels(deps);
      return result;
    },
    /** What `importKeys` or `eraseCopies` would do with the selected keys. Changes nothing. */
    async plan({ step, select, force }: { step: 'import' | 'erase'; select: string[]; force: boolean }) {
      const { lacks } = await requireReadyToken(deps);
      if (step === 'import') return planImport(models, select, lacks);
      return planErasure(deps, select, { force, gateways: await listKeyHoldingGateways(deps) });
    },
    async importKeys({ keyIds }: { keyIds: string[] }, actor: Actor) {
      await requireReadyToken(deps);
      return importKeys(deps, keyIds, actor);
    },
    async eraseCopies({ keyIds, force }: { keyIds: string[]; force: boolean }, actor: Actor) {
      await requireReadyToken(deps);
      await awaitReadModels(deps);
      return eraseCopies(deps, keyIds, { force, gateways: await listKeyHoldingGateways(deps) }, actor);
    },
    /** Existing keys are not moved. If `openpgp` is omitted, that choice is unchanged. */
    async setStoragePolicy(
      request: Omit<KeyStoragePolicy, 'openpgp'> & { openpgp?: HsmOpenPgpAlgorithm | null | undefined },
      actor: Actor,
    ) {
      const {
        authorities,
        signing,
        decryption,
        dkim,
        openpgp = (await readKeyStoragePolicy(deps)).openpgp,
      } = request;
      const storageChoice = { authorities, signing, decryption, dkim, ...(openpgp && { openpgp }) };
      const usesHsm = Object.values(storageChoice).some(Boolean);
      if (usesHsm && !hasHsm && !existsSync(layout.clusterFile))
        throw new AdminRefusal('not-allowed', 'hsm.notConfigured');
      const missing = usesHsm && hasHsm ? await findMissingCapability(deps, storageChoice) : null;
      if (missing !== null) throw new AdminRefusal('not-allowed', missing);
      await recordSetting(deps, keyStorageSetting, storageChoice, actor);
    },
  };
}

function readTokenStatus({ layout }: ServiceDeps): Promise<HsmStatus | null> {
  const hsm = createHsmConsoleClient(layout);
  return hsm
    .status({})
    .catch(() => null)
    .finally(() => hsm.close());
}

async function requireReadyToken(deps: ServiceDeps): Promise<HsmStatus> {
  if (!deps.settings.hsm) throw new AdminRefusal('not-allowed', 'hsm.notConfigured');
  const status = await readTokenStatus(deps);
  if (status?.state === 'ready') return status;
  throw new AdminRefusal('unavailable', 'hsm.tokenNotReady');
}

/** A token that does not respond is assumed to lack nothing. */
async function findMissingCapability(
  deps: ServiceDeps,
  storageChoice: KeyStoragePolicy,
): Promise<RefusalText | null> {
  const status = await readTokenStatus(deps);
  if (!status || status.lacks.length === 0) return null;
  const ca = toCaSettings(deps.settings);
  const users: KeyAlgorithm['type'][] = [];
  const domains = [...deps.models.users.domains()].map(({ domain }) => domain);
  for (const domain of domains.length > 0 ? domains : [ALL_DOMAINS])
    users.push((await resolveProfile(deps, ca, domain, { certificatesPerPerson: 'two' })).algorithm.type);
  return describeMissingCapability(status.lacks, storageChoice, {
    cas: [ca.issuingKey.type, ca.serversKey.type],
    users,
  });
}

/** `names` maps the current cluster members to their names. */
function toRows(key: OwnKey, names: ReadonlyMap<string, string>, sealedCopy: boolean): HsmKeyRow[] {
  const { facts, status } = key;
  const { keyId, usage, resident } = facts;
  if (!resident || isSuperseded(key)) return [];
  const handles = Object.entries(resident).filter(([node]) => names.has(node));
  const gateways = handles.map(([node]) => names.get(node)!).sort();
  const tokens = new Set(handles.map(([, uri]) => uri)).size;
  return [
    {
      keyId,
      owner: ownerName(facts),
      technology: facts.technology,
      usage,
      status,
      gateways,
      tokens,
      sealedCopy,
    },
  ];
}
