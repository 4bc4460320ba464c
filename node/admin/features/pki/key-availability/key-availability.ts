/**
 * Determines from the event log whether each HSM key survives the loss of a gateway. Alerts, the drill, the lists of keys and
 * CAs, and the warnings before a removal all use this.
 */
import type { Instant } from '#domain/kernel/decider.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import type { KeyDetails } from '#domain/pki/keys/key-record.ts';
import { type HsmKeyKind, hsmKeyKind } from '#domain/pki/keys/key-storage-policy.ts';
import { listKeyHoldingGateways } from '#node/admin/server/api/key-holding-gateways.ts';
import { effectiveNowMs, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { GatewayName } from '#node/cluster/requests/other-gateways.ts';
import { isSuperseded, type OwnKey, ownerName } from '#projections/own-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { createKeyUseLookup, type KeyUse } from './key-use.ts';

/** The other gateways look for a new key every five seconds. */
const NEW_KEY_MS = 30_000;
/** Time to start a new gateway, trust its token and fill it. */
const NEW_GATEWAY_MS = 15 * MINUTE_MS;

/**
 * - `available`: two or more gateways have the key, or the only gateway does.
 * - `unused`: fewer have it, but nothing needs it any more.
 * - `pending`: one gateway has it, and the others have had no time to find or receive it.
 * - `single`: only one gateway can use it.
 * - `accepted`: the same, and an operator has accepted that.
 * - `lost`: no gateway has it.
 * - `loss-accepted`: the same, and an operator has accepted that.
 */
export type KeyAvailability =
  'available' | 'unused' | 'pending' | 'single' | 'accepted' | 'lost' | 'loss-accepted';

export interface JudgedKey {
  readonly key: OwnKey;
  /** The members whose HSM has the key, whether or not they are up. */
  readonly holders: readonly GatewayName[];
  readonly availability: KeyAvailability;
}

export interface JudgedKeys {
  readonly gateways: readonly GatewayName[];
  /** The gateways that may not have had time to find or receive the existing keys. */
  readonly newGateways: readonly GatewayName[];
  readonly keys: readonly JudgedKey[];
  useOf(key: OwnKey): KeyUse;
}

export type AvailabilityDeps = ServiceDeps & { readonly cluster: Pick<ClusterClient, 'view'> };

/** Works without a quorum. The members come from the read models, so that they match the keys while a gateway catches up. */
export async function loadJudgedKeys(deps: AvailabilityDeps): Promise<JudgedKeys> {
  const { members } = deps.models.gateways;
  const gateways =
    members.length > 0
      ? members.filter(({ role }) => role !== 'witness')
      : await listKeyHoldingGateways(deps);
  return judgeKeys(deps.models, gateways, effectiveNowMs(deps));
}

/** `gateways` are the current members that process mail. Pure. */
export function judgeKeys(models: ReadModels, gateways: readonly GatewayName[], nowMs: Instant): JudgedKeys {
  const { keyRisks } = models;
  const acceptedIds = new Set(keyRisks.accepted.keyIds);
  const acceptedLosses = new Set(keyRisks.accepted.lostKeyIds);
  const useOf = createKeyUseLookup(models, nowMs);
  // A wrong clock must not prolong a grace period.
  const isWithin = (periodMs: number, at: Instant | null): boolean =>
    at !== null && Math.abs(nowMs - at) < periodMs;

  /** Partners have installed the root, so its key is accepted only by name. */
  const isAccepted = (facts: KeyDetails): boolean =>
    acceptedIds.has(facts.keyId) ||
    (!facts.wrappable && ownerName(facts) !== ROOT_CA_ID && keyRisks.accepted.kinds.includes(kindOf(facts)));

  /** A key with a secret was moved into the HSM, at some time after its creation. */
  const isNew = ({ facts, since }: OwnKey): boolean =>
    isWithin(NEW_KEY_MS, facts.secret ? keyRisks.lastMovedAt : since);

  function getAvailability(key: OwnKey, holderCount: number): KeyAvailability {
    if (holderCount > 1 || (holderCount === 1 && gateways.length === 1)) return 'available';
    if (useOf(key) === 'none') return 'unused';
    if (holderCount === 0) return acceptedLosses.has(key.facts.keyId) ? 'loss-accepted' : 'lost';
    if (isAccepted(key.facts)) return 'accepted';
    return isNew(key) ? 'pending' : 'single';
  }

  const keys: JudgedKey[] = [];
  for (const key of models.ownKeys.all()) {
    const { resident } = key.facts;
    if (!resident || isSuperseded(key)) continue;
    const holders = gateways.filter(({ node }) => Object.hasOwn(resident, node));
    keys.push({ key, holders, availability: getAvailability(key, holders.length) });
  }
  const newGateways = gateways.filter(({ node }) => isWithin(NEW_GATEWAY_MS, keyRisks.findJoinTime(node)));
  return { gateways, newGateways, keys, useOf };
}

export const kindOf = (facts: KeyDetails): HsmKeyKind =>
  facts.technology === 'openpgp' ? 'openpgp' : hsmKeyKind(facts);
