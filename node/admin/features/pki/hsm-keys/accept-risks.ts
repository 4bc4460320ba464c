/** Records, or withdraws, an operator's acceptance of HSM keys that only one gateway has, or that are lost. */
import { ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import {
  ACCEPTED_KEYS_MAX,
  type AcceptedKeyRisks,
  acceptedKeyRisksSetting,
} from '#domain/pki/keys/accepted-key-risks.ts';
import { HSM_KEY_KINDS } from '#domain/pki/keys/key-storage-policy.ts';
import {
  type AvailabilityDeps,
  type JudgedKey,
  type JudgedKeys,
  loadJudgedKeys,
} from '#node/admin/features/pki/key-availability/key-availability.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, recordSetting } from '#node/admin/server/api/service-deps.ts';
import { ownerName } from '#projections/own-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { selectKeys } from './key-selection.ts';

const REPLACED = 'replaced';

export interface AcceptanceRequest {
  /** The terms of `hsm import`, or `replaced` for the keys at risk that only old mail and CRLs need. */
  readonly select: readonly string[];
  /** `single`: the keys may exist on one gateway only. `lost`: they are lost for good. `withdraw`: neither. */
  readonly decision: 'single' | 'lost' | 'withdraw';
}

export interface AcceptanceResult {
  readonly accepted: AcceptedKeyRisks;
  /** The number of selected keys that would raise an alert without an acceptance. 0 after a withdrawal. */
  readonly covered: number;
  /** The number of keys that still raise an alert, or soon will. */
  readonly atRisk: number;
}

export async function acceptRisks(
  deps: AvailabilityDeps,
  request: AcceptanceRequest,
  actor: Actor,
): Promise<AcceptanceResult> {
  await awaitReadModels(deps);
  const accepted = planAcceptance(deps.models, await loadJudgedKeys(deps), request);
  await recordSetting(deps, acceptedKeyRisksSetting, accepted, actor);
  const judged = await loadJudgedKeys(deps);
  const selected =
    request.decision === 'withdraw' ? [] : selectJudgedKeys(deps.models, judged, request.select);
  const coveredState = request.decision === 'lost' ? 'loss-accepted' : 'accepted';
  return {
    accepted: deps.models.keyRisks.accepted,
    covered: selected.filter(({ availability }) => availability === coveredState).length,
    atRisk: judged.keys.filter(({ availability }) => ['pending', 'single', 'lost'].includes(availability))
      .length,
  };
}

/** The setting's new value. Throws AdminRefusal. */
export function planAcceptance(
  models: ReadModels,
  judged: JudgedKeys,
  { select, decision }: AcceptanceRequest,
): AcceptedKeyRisks {
  const terms = select.map((term) => term.toLowerCase());
  const kinds = HSM_KEY_KINDS.filter((kind) => terms.includes(kind) || terms.includes('all'));
  const findKeys = (someTerms: readonly string[]): JudgedKey[] => selectJudgedKeys(models, judged, someTerms);
  const current = models.keyRisks.accepted;
  // The IDs of erased keys and of superseded records drop out.
  const knownIds = new Set(toIds(judged.keys));
  if (decision === 'withdraw') for (const keyId of toIds(findKeys(terms))) knownIds.delete(keyId);
  const keyIds = current.keyIds.filter((keyId) => knownIds.has(keyId));
  const lostKeyIds = current.lostKeyIds.filter((keyId) => knownIds.has(keyId));
  if (decision === 'withdraw')
    return { kinds: current.kinds.filter((kind) => !kinds.includes(kind)), keyIds, lostKeyIds };
  if (decision === 'lost') {
    const lost = requireAcceptableLosses(judged, findKeys(terms));
    return requireWithinLimit({ kinds: current.kinds, keyIds, lostKeyIds: [...lostKeyIds, ...toIds(lost)] });
  }
  const otherTerms = terms.filter((term) => term !== 'all' && !kinds.some((kind) => kind === term));
  const named = findKeys(otherTerms).filter(({ holders }) => holders.length > 0);
  if (kinds.length === 0 && named.length === 0) throw new AdminRefusal('not-allowed', 'hsm.nothingToAccept');
  return requireWithinLimit({
    kinds: [...current.kinds, ...kinds],
    keyIds: [...keyIds, ...toIds(named)],
    lostKeyIds,
  });
}

function selectJudgedKeys(models: ReadModels, judged: JudgedKeys, terms: readonly string[]): JudgedKey[] {
  const otherTerms = terms.filter((term) => term.toLowerCase() !== REPLACED);
  const selected = new Set(selectKeys(models, otherTerms));
  const wantsReplaced = otherTerms.length < terms.length;
  // The key of a CA request is not in use yet, but will be.
  const requestedKeyIds = models.cas.issuing.requests.map(({ keyId }) => keyId);
  const isReplaced = ({ key, availability }: JudgedKey): boolean =>
    availability !== 'available' &&
    !key.facts.wrappable &&
    judged.useOf(key) === 'old' &&
    !requestedKeyIds.includes(key.facts.keyId);
  return judged.keys.filter(
    (judgedKey) => selected.has(judgedKey.key) || (wantsReplaced && isReplaced(judgedKey)),
  );
}

const toIds = (keys: readonly JudgedKey[]): string[] => keys.map(({ key }) => key.facts.keyId);

/** Mail keeps waiting for a lost key until it is replaced. The root's key is the exception, since no mail needs it. */
function requireAcceptableLosses({ useOf }: JudgedKeys, selected: readonly JudgedKey[]): JudgedKey[] {
  const lost = selected.filter(
    ({ availability }) => availability === 'lost' || availability === 'loss-accepted',
  );
  if (lost.length === 0) throw new AdminRefusal('not-allowed', 'hsm.noneLost');
  const inUse = lost.find(({ key }) => useOf(key) === 'current' && ownerName(key.facts) !== ROOT_CA_ID);
  if (inUse) throw new AdminRefusal('not-allowed', 'hsm.lostInUse', { owner: ownerName(inUse.key.facts) });
  return lost;
}

function requireWithinLimit(accepted: AcceptedKeyRisks): AcceptedKeyRisks {
  if (new Set(accepted.keyIds).size + new Set(accepted.lostKeyIds).size > ACCEPTED_KEYS_MAX)
    throw new AdminRefusal('not-allowed', 'hsm.tooManyAccepted', { limit: ACCEPTED_KEYS_MAX });
  return accepted;
}
