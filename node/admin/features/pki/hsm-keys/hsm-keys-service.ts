/**
 * Private keys in HSMs, from the read models and the storage choice in the event log. In field names, a "resident" key
 * never leaves its HSM, and the "residence" says which new keys are generated there.
 */

import type { AcceptedKeyRisks } from '#domain/pki/keys/accepted-key-risks.ts';
import type { KeyUsage } from '#domain/pki/keys/key-record.ts';
import type { HsmKeyKind, KeyStoragePolicy } from '#domain/pki/keys/key-storage-policy.ts';
import {
  type JudgedKey,
  type KeyAvailability,
  kindOf,
  loadJudgedKeys,
} from '#node/admin/features/pki/key-availability/key-availability.ts';
import { findKeyLoss, type KeyLoss } from '#node/admin/features/pki/key-availability/key-risks.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { listKeyHoldingGateways } from '#node/admin/server/api/key-holding-gateways.ts';
import { awaitReadModels, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { readKeyStoragePolicy } from '#node/pki/ca/generate-key.ts';
import type { HsmKeyUsage } from '#node/pki/keys/port.ts';
import { ownerName } from '#projections/own-keys.ts';
import { type AcceptanceRequest, acceptRisks } from './accept-risks.ts';
import { eraseCopies, findSealedCopies, planErasure } from './erase-copies.ts';
import { type HandleCheckResult, HandleReconciler } from './find-handles.ts';
import { importKeys, planImport } from './import-keys.ts';
import { requireReadyToken } from './own-token.ts';
import { type StorageChoiceRequest, setStoragePolicy } from './storage-choice.ts';

export interface HsmKeyRow {
  readonly keyId: string;
  /** An email address or a CA's ID. */
  readonly owner: string;
  readonly technology: 'smime' | 'openpgp';
  readonly usage: KeyUsage;
  readonly kind: HsmKeyKind;
  readonly status: 'active' | 'retired' | 'revoked';
  /** Names of the gateways whose HSM has the key. Empty if they were removed or now use other tokens. */
  readonly gateways: readonly string[];
  /** Number of distinct tokens that hold the key. With only one, losing that token loses the key. */
  readonly tokens: number;
  /** The key was moved into the HSM, and its encrypted copy in the event log has not been erased. */
  readonly sealedCopy: boolean;
  /** Its token can wrap it for the tokens that the security officer trusts. */
  readonly wrappable: boolean;
  /** Whether the key survives the loss of a gateway. `single` and `lost` raise an alert. */
  readonly availability: KeyAvailability;
}

export interface HsmKeysOverview {
  /** Which kinds of new keys are generated in an HSM. */
  readonly residence: KeyStoragePolicy;
  /** Whether this gateway has an HSM configured. */
  readonly hasHsm: boolean;
  readonly keys: readonly HsmKeyRow[];
  /** The keys that an operator allows to exist on one gateway only, or has given up. */
  readonly accepted: AcceptedKeyRisks;
  /** Usage statistics, with gateways by name. Null while the `keys` process does not respond. */
  readonly use: HsmKeyUsage | null;
}

export function hsmKeysService(deps: ServiceDeps & { readonly cluster: Pick<ClusterClient, 'view'> }) {
  const { models, keys, settings } = deps;
  const hasHsm = settings.hsm !== undefined;
  return {
    async read(): Promise<HsmKeysOverview> {
      const judged = await loadJudgedKeys(deps);
      const names = new Map(judged.gateways.map(({ node, name }) => [node, name]));
      const usage = deps.pastView ? null : await keys.hsmKeyUsage({}).catch(() => null);
      const requests = usage?.asked.map((request) => ({
        ...request,
        gateway: names.get(request.gateway) ?? request.gateway,
      }));
      const keysWithCopy = new Set(findSealedCopies(models).values());
      return {
        residence: await readKeyStoragePolicy(deps),
        hasHsm,
        keys: judged.keys.map((judgedKey) => toRow(judgedKey, keysWithCopy.has(judgedKey.key))),
        accepted: models.keyRisks.accepted,
        use: usage && { ...usage, asked: requests ?? [] },
      };
    },
    /** Searches this gateway's token for all HSM keys now, as the background job does periodically. */
    async find(): Promise<HandleCheckResult> {
      if (!hasHsm) throw new AdminRefusal('not-allowed', 'hsm.notConfigured');
      const result = await new HandleReconciler(deps, Date.now).check('all').catch(throwRefusal);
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
    accept: (request: AcceptanceRequest, actor: Actor) => acceptRisks(deps, request, actor),
    /** `members` are names or node IDs. */
    async findLoss({ members }: { members: readonly string[] }): Promise<KeyLoss> {
      return findKeyLoss(await loadJudgedKeys(deps), members);
    },
    setStoragePolicy: (request: StorageChoiceRequest, actor: Actor) => setStoragePolicy(deps, request, actor),
  };
}

function toRow({ key, holders, availability }: JudgedKey, sealedCopy: boolean): HsmKeyRow {
  const { facts, status } = key;
  return {
    keyId: facts.keyId,
    owner: ownerName(facts),
    technology: facts.technology,
    usage: facts.usage,
    kind: kindOf(facts),
    status,
    gateways: holders.map(({ name }) => name).sort(),
    tokens: new Set(holders.map(({ node }) => facts.resident?.[node])).size,
    sealedCopy,
    wrappable: facts.wrappable ?? false,
    availability,
  };
}
