/**
 * Private keys in HSMs, from the read models and the storage choice in the event log. A "resident" key is one that
 * never leaves its HSM, and the "residence" says which new keys are generated there.
 */

import { existsSync } from 'node:fs';
import { ALL_DOMAINS } from '#domain/pki/certificates/certificate-profile.ts';
import type { KeyUsage } from '#domain/pki/keys/key-record.ts';
import {
  type HsmOpenPgpAlgorithm,
  type KeyResidence,
  keyStorageSetting,
} from '#domain/pki/keys/key-storage-policy.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { gatewaysOf } from '#node/admin/server/api/other-gateways.ts';
import { type RefusalText, refusalText } from '#node/admin/server/api/refusal-text.ts';
import {
  awaitReadModels,
  recordSetting,
  type ServiceDeps,
  throwRefusal,
} from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { caSettingsOf } from '#node/pki/ca/ca-ports.ts';
import { profileFor } from '#node/pki/ca/effective-profile.ts';
import { readKeyStoragePolicy } from '#node/pki/ca/generate-key.ts';
import { hsmConsole } from '#node/pki/hsm/client.ts';
import { DECRYPTION_USES, SIGNING_USES } from '#node/pki/hsm/key-types.ts';
import type { HsmStatus, HsmUse } from '#node/pki/hsm/port.ts';
import type { KeyAlgorithm, ResidentUse } from '#node/pki/keys/port.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import { type FoundHandles, handleSearch } from './find-handles.ts';
import {
  eraseCopies,
  importKeys,
  isSuperseded,
  ownerName,
  planErasure,
  planImport,
  sealedCopies,
} from './import-keys.ts';

export interface ResidentKeyRow {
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

export interface ResidentKeys {
  /** Which kinds of new keys are generated in an HSM. */
  readonly residence: KeyResidence;
  /** Whether this gateway has an HSM configured. */
  readonly hasHsm: boolean;
  readonly keys: readonly ResidentKeyRow[];
  /** Usage statistics, with gateways by name. Null while the `keys` process does not respond. */
  readonly use: ResidentUse | null;
}

/** The mechanisms for the primary key and the subkey. Without X25519, the subkey of a Curve25519 key is RSA. */
function openPgpUses(algorithm: HsmOpenPgpAlgorithm | undefined): HsmUse[] {
  if (algorithm === 'curve25519') return ['ed25519-sign', 'rsa-decrypt'];
  return algorithm?.startsWith('rsa') ? ['rsa-sign', 'rsa-decrypt'] : ['ecdsa-sign', 'ecdh'];
}

export interface AlgorithmsInUse {
  readonly authorities: readonly KeyAlgorithm['type'][];
  readonly people: readonly KeyAlgorithm['type'][];
}

/** Describes the first mechanism that the token lacks for the chosen keys, or returns null. A key that the token can generate but not use would stop mail. */
export function missingCapability(
  missingMechanisms: HsmStatus['lacks'],
  storageChoice: KeyResidence,
  { authorities, people }: AlgorithmsInUse,
): RefusalText | null {
  const needs = [
    { kind: 'authorities', uses: authorities.map((type) => SIGNING_USES[type]), advice: 'hsm.keepInLog' },
    { kind: 'signing', uses: people.map((type) => SIGNING_USES[type]), advice: 'hsm.changeKeyType' },
    { kind: 'decryption', uses: people.map((type) => DECRYPTION_USES[type]), advice: 'hsm.changeKeyType' },
    { kind: 'dkim', uses: [SIGNING_USES.rsa], advice: 'hsm.keepInLog' },
    {
      kind: 'openpgp',
      uses: openPgpUses(storageChoice.openpgp),
      advice: 'hsm.changeAlgorithm',
    },
  ] as const;
  for (const { kind, uses, advice } of needs) {
    const missing =
      storageChoice[kind] && missingMechanisms.find(({ use }) => uses.some((item) => item === use));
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
    async read(): Promise<ResidentKeys> {
      const names = new Map((await gatewaysOf(deps)).map(({ node, name }) => [node, name]));
      const use = deps.past ? null : await keys.hsmKeyUsage({}).catch(() => null);
      const requests = use?.asked.map((item) => ({
        ...item,
        gateway: names.get(item.gateway) ?? item.gateway,
      }));
      const withCopy = new Set(sealedCopies(models).values());
      return {
        residence: await readKeyStoragePolicy(deps),
        hasHsm,
        keys: [...models.ownKeys.all()].flatMap((key) => rowsOf(key, names, withCopy.has(key))),
        use: use && { ...use, asked: requests ?? [] },
      };
    },
    /** Searches this gateway's token for all HSM keys now, as the background job does periodically. */
    async find(): Promise<FoundHandles> {
      if (!hasHsm) throw new AdminRefusal('not-allowed', 'hsm.notConfigured');
      const found = await handleSearch(deps, Date.now).check('all').catch(throwRefusal);
      await awaitReadModels(deps);
      return found;
    },
    /** What `importKeys` or `eraseCopies` would do with the selected keys. Changes nothing. */
    async plan({ step, select, force }: { step: 'import' | 'erase'; select: string[]; force: boolean }) {
      const { lacks } = await readyToken(deps);
      if (step === 'import') return planImport(models, select, lacks);
      return planErasure(deps, select, { force, gateways: await gatewaysOf(deps) });
    },
    async importKeys({ keyIds }: { keyIds: string[] }, by: Actor) {
      await readyToken(deps);
      return importKeys(deps, keyIds, by);
    },
    async eraseCopies({ keyIds, force }: { keyIds: string[]; force: boolean }, by: Actor) {
      await readyToken(deps);
      await awaitReadModels(deps);
      return eraseCopies(deps, keyIds, { force, gateways: await gatewaysOf(deps) }, by);
    },
    /** Existing keys are not moved. If `openpgp` is omitted, that choice is unchanged. */
    async choose(
      request: Omit<KeyResidence, 'openpgp'> & { openpgp?: HsmOpenPgpAlgorithm | null | undefined },
      by: Actor,
    ) {
      const {
        authorities,
        signing,
        decryption,
        dkim,
        openpgp = (await readKeyStoragePolicy(deps)).openpgp,
      } = request;
      const storageChoice = { authorities, signing, decryption, dkim, ...(openpgp && { openpgp }) };
      const wantsAny = Object.values(storageChoice).some(Boolean);
      if (wantsAny && !hasHsm && !existsSync(layout.clusterFile))
        throw new AdminRefusal('not-allowed', 'hsm.notConfigured');
      const missing = wantsAny && hasHsm ? await findMissingCapability(deps, storageChoice) : null;
      if (missing !== null) throw new AdminRefusal('not-allowed', missing);
      await recordSetting(deps, keyStorageSetting, storageChoice, by);
    },
  };
}

function tokenStatus({ layout }: ServiceDeps): Promise<HsmStatus | null> {
  const hsm = hsmConsole(layout);
  return hsm
    .status({})
    .catch(() => null)
    .finally(() => hsm.close());
}

async function readyToken(deps: ServiceDeps): Promise<HsmStatus> {
  if (!deps.settings.hsm) throw new AdminRefusal('not-allowed', 'hsm.notConfigured');
  const status = await tokenStatus(deps);
  if (status?.state === 'ready') return status;
  throw new AdminRefusal('unavailable', 'hsm.tokenNotReady');
}

/** A token that does not respond is assumed to lack nothing. */
async function findMissingCapability(
  deps: ServiceDeps,
  storageChoice: KeyResidence,
): Promise<RefusalText | null> {
  const status = await tokenStatus(deps);
  if (!status || status.lacks.length === 0) return null;
  const ca = caSettingsOf(deps.settings);
  const people: KeyAlgorithm['type'][] = [];
  const domains = [...deps.models.people.domains()].map(({ domain }) => domain);
  for (const domain of domains.length > 0 ? domains : [ALL_DOMAINS])
    people.push((await profileFor(deps, ca, domain, { certificatesPerPerson: 'two' })).algorithm.type);
  return missingCapability(status.lacks, storageChoice, {
    authorities: [ca.issuingKey.type, ca.serversKey.type],
    people,
  });
}

/** `names` maps the current cluster members to their names. */
function rowsOf(key: OwnKey, names: ReadonlyMap<string, string>, sealedCopy: boolean): ResidentKeyRow[] {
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
