/** Sums up the HSM keys that are at risk: now, for the status, and after the removal of gateways, for its preview. Pure. */
import { hasSealedCopy } from '#domain/pki/keys/key-record.ts';
import { ownerName } from '#projections/own-keys.ts';
import type { JudgedKey, JudgedKeys } from './key-availability.ts';
import type { MissingTrust } from './missing-trust.ts';

const NAMED_OWNERS_MAX = 3;

export interface KeyGroup {
  readonly count: number;
  /** The first few owners: email addresses or IDs of CAs. */
  readonly owners: readonly string[];
  /** The number of further owners. */
  readonly moreOwners: number;
}

/** Keys with the same problem and the same remedy. */
export interface KeyRisk extends KeyGroup {
  /** `single`: only one gateway can use the keys. `lost`: no gateway has them. */
  readonly problem: 'single' | 'lost';
  /**
   * What the remedy depends on. `sealed`: the event log has a sealed copy. `wrappable`: their token can wrap them for
   * another. Otherwise `current` if new mail needs them, and `old` if only old mail or CRLs do.
   */
  readonly kind: 'sealed' | 'wrappable' | 'current' | 'old';
  /** Names of the gateways that have one of the keys. */
  readonly gateways: readonly string[];
  /** Names of the gateways that lack the keys, if all of those have only just joined. */
  readonly joined: readonly string[];
}

export interface KeyRiskSummary {
  readonly risks: readonly KeyRisk[];
  /** The number of keys that are too new to have reached the other gateways. */
  readonly pending: number;
  /** Puts future keys at risk. Only gateways with an HSM report it. */
  readonly missingTrust?: readonly MissingTrust[];
}

/** What the cluster loses with some of its gateways. */
export interface KeyLoss {
  /** Whether they have HSM keys at all. */
  readonly hasKeys: boolean;
  /** The keys that only they have, whether or not an operator has accepted that. */
  readonly lost: KeyGroup;
  /** The keys that only they have, but that another token can import from a sealed copy. */
  readonly sealed: KeyGroup;
}

export function summarizeRisks(judged: JudgedKeys): KeyRiskSummary {
  const atRisk = judged.keys.filter(
    ({ availability }) => availability === 'single' || availability === 'lost',
  );
  const groups = Map.groupBy(
    atRisk,
    (judgedKey) => `${judgedKey.availability} ${classify(judged, judgedKey)}`,
  );
  return {
    risks: [...groups.values()].map((keys) => toRisk(judged, keys)),
    pending: judged.keys.filter(({ availability }) => availability === 'pending').length,
  };
}

function classify({ useOf }: JudgedKeys, { key, holders }: JudgedKey): KeyRisk['kind'] {
  if (hasSealedCopy(key.facts)) return 'sealed';
  if (key.facts.wrappable && holders.length > 0) return 'wrappable';
  return useOf(key) === 'current' ? 'current' : 'old';
}

function toRisk(judged: JudgedKeys, keys: readonly JudgedKey[]): KeyRisk {
  const first = keys[0]!;
  const holding = judged.gateways.filter((gateway) => keys.some(({ holders }) => holders.includes(gateway)));
  const lacking = judged.gateways.filter((gateway) => keys.some(({ holders }) => !holders.includes(gateway)));
  const onlyNewGatewaysLack =
    holding.length > 0 && lacking.every((gateway) => judged.newGateways.includes(gateway));
  return {
    problem: first.availability === 'lost' ? 'lost' : 'single',
    kind: classify(judged, first),
    ...toGroup(keys),
    gateways: holding.map(({ name }) => name),
    joined: onlyNewGatewaysLack ? lacking.map(({ name }) => name) : [],
  };
}

/** `leaving` are names or node IDs. */
export function findKeyLoss({ keys, useOf }: JudgedKeys, leaving: readonly string[]): KeyLoss {
  const isLeaving = ({ node, name }: JudgedKey['holders'][number]): boolean =>
    leaving.includes(node) || leaving.includes(name);
  const held = keys.filter(({ holders }) => holders.some(isLeaving));
  const heldOnlyByLeaving = held.filter(
    ({ key, holders }) => holders.every(isLeaving) && useOf(key) !== 'none',
  );
  return {
    hasKeys: held.length > 0,
    lost: toGroup(heldOnlyByLeaving.filter(({ key }) => !hasSealedCopy(key.facts))),
    sealed: toGroup(heldOnlyByLeaving.filter(({ key }) => hasSealedCopy(key.facts))),
  };
}

function toGroup(keys: readonly JudgedKey[]): KeyGroup {
  const all = [...new Set(keys.map(({ key }) => ownerName(key.facts)))];
  const owners = all.slice(0, NAMED_OWNERS_MAX);
  return { count: keys.length, owners, moreOwners: all.length - owners.length };
}

/** For operators who may not see whose keys these are. */
export const withoutKeyOwners = <Group extends KeyGroup>(group: Group): Group => ({
  ...group,
  owners: [],
  moreOwners: 0,
});
