/** Decides which HSM keys need a successor, and how each gets one. Changes nothing. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { type CaPurpose, ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { hasSealedCopy, type KeyDetails } from '#domain/pki/keys/key-record.ts';
import { HSM_KEY_KINDS, type KeyStoragePolicy } from '#domain/pki/keys/key-storage-policy.ts';
import { listSmimeKeys } from '#domain/users/user.ts';
import { keyNote, type Note } from '#node/admin/features/pki/certificates/import-notes.ts';
import {
  type AvailabilityDeps,
  type JudgedKey,
  kindOf,
  loadJudgedKeys,
} from '#node/admin/features/pki/key-availability/key-availability.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { listCertifiedKeys, selectCurrentSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { readKeyStoragePolicy } from '#node/pki/ca/generate-key.ts';
import { canReplaceRoot } from '#node/pki/ca/replace-root.ts';
import type { ActiveCa } from '#projections/authorities.ts';
import { ownerName } from '#projections/own-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { isNamed, selectKeys } from './key-selection.ts';

export type ReplacementStep =
  | { readonly kind: 'root' }
  | { readonly kind: 'issuing-ca'; readonly purpose: CaPurpose; readonly ca: ActiveCa }
  | { readonly kind: 'company-key' }
  | { readonly kind: 'dkim'; readonly domain: string }
  | { readonly kind: 'certificate' }
  /** The key of a certificate from an external CA, which is lost. */
  | { readonly kind: 'external-certificate' }
  | { readonly kind: 'openpgp' }
  /** Another key has taken over already, or the owner has left. */
  | { readonly kind: 'retire' }
  /** `note` says what an operator must do first, or instead. */
  | { readonly kind: 'skip'; readonly note: Note };

export interface Replacement {
  readonly facts: KeyDetails;
  readonly isLost: boolean;
  /** The policy puts the successor into the event log, and not into an HSM. */
  readonly leavesHsm: boolean;
  readonly step: ReplacementStep;
}

/** Issuers come before the keys that they certify. */
const STEP_ORDER: readonly ReplacementStep['kind'][] = ['root', 'issuing-ca', 'company-key', 'dkim'];

const skip = (...note: Parameters<typeof keyNote>): ReplacementStep => ({
  kind: 'skip',
  note: keyNote(...note),
});

interface PlanContext {
  readonly models: ReadModels;
  readonly policy: KeyStoragePolicy;
  readonly nowMs: number;
  readonly terms: readonly string[];
  readonly isRootReplaceable: boolean;
}

/**
 * The keys in use that are lost, or that one token holds and cannot pass on, in the order of their replacement. `terms`
 * narrow them as in `hsm import`. Without terms, keys whose risk an operator has accepted are left out.
 */
export async function planReplacement(
  deps: AvailabilityDeps,
  terms: readonly string[],
): Promise<Replacement[]> {
  const { models } = deps;
  await awaitReadModels(deps);
  const policy = await readKeyStoragePolicy(deps);
  const isRootReplaceable = await canReplaceRoot(deps);
  const { keys, gateways, useOf } = await loadJudgedKeys(deps);
  const selected = terms.length > 0 ? new Set(selectKeys(models, terms)) : null;

  function isWanted({ key, holders, availability }: JudgedKey): boolean {
    if (selected) return selected.has(key);
    if (holders.length === 0) return true;
    return availability !== 'accepted' && (gateways.length > 1 || policy.replicate === true);
  }

  const context = { models, policy, nowMs: deps.nowMs(), terms, isRootReplaceable };
  const stranded = keys.filter(isStranded);
  const replacements = stranded
    .filter((judged) => isWanted(judged) && useOf(judged.key) === 'current')
    .map(({ key: { facts }, holders }) => toReplacement(context, facts, holders.length === 0))
    .sort((a, b) => rank(a.step) - rank(b.step));
  const lostKeyIds = stranded.flatMap(({ key, holders }) => (holders.length === 0 ? key.facts.keyId : []));
  return skipBlocked(models, skipUnapproved(models, replacements), lostKeyIds);
}

/** New certificates for several users are a bulk reissue. If that needs approval, only `reissue start` can obtain it. */
function skipUnapproved(
  { approvals }: ReadModels,
  replacements: readonly Replacement[],
): readonly Replacement[] {
  const isReissue = ({ step, isLost }: Replacement): boolean => step.kind === 'certificate' && !isLost;
  const owners = new Set(replacements.filter(isReissue).map(({ facts }) => ownerName(facts)));
  if (owners.size < 2 || !approvals.isRequiredFor('reissue-certificates')) return replacements;
  return replacements.map((replacement) =>
    isReissue(replacement) ? { ...replacement, step: skip('reissueNeedsApproval') } : replacement,
  );
}

/** Whether the key can never be copied to another token. */
const isStranded = ({ key: { facts }, holders }: JudgedKey): boolean =>
  !hasSealedCopy(facts) && (holders.length === 0 || (holders.length === 1 && !facts.wrappable));

function rank({ kind }: ReplacementStep): number {
  return STEP_ORDER.includes(kind) ? STEP_ORDER.indexOf(kind) : STEP_ORDER.length;
}

function toReplacement(context: PlanContext, facts: KeyDetails, isLost: boolean): Replacement {
  const { policy } = context;
  const step = chooseStep(context, facts, isLost);
  // One key for both purposes may get two successors.
  const mayBeSplit = facts.technology === 'smime' && facts.usage === 'both';
  const isInHsm = Boolean(policy[kindOf(facts)]);
  const isNoBetter = !policy.replicate && (isInHsm || (mayBeSplit && policy.signing));
  const isRefused = isNoBetter && !isLost && step.kind !== 'retire';
  return {
    facts,
    isLost,
    leavesHsm: !isInHsm,
    step: isRefused ? skip('noBetter', { command: formatReplicateCommand(policy) }) : step,
  };
}

/** The command that adds replication to the current choice. */
function formatReplicateCommand(policy: KeyStoragePolicy): string {
  const kinds = HSM_KEY_KINDS.filter((kind) => policy[kind]).join(',');
  const algorithm = policy.openpgp ? ` --openpgp-algorithm ${policy.openpgp}` : '';
  return `sealgate hsm new-keys ${kinds}${algorithm} --replicate --reason TEXT`;
}

function chooseStep(context: PlanContext, facts: KeyDetails, isLost: boolean): ReplacementStep {
  const { models } = context;
  const { keyId, owner, technology, usage } = facts;
  if (owner.kind === 'person') {
    const user = models.users.findDomain(owner.address) && models.users.findEnrolled(owner.address);
    // An OpenPGP key is never just retired, because `retired` implies a successor that has all its secrets.
    if (technology === 'openpgp') return { kind: 'openpgp' };
    return user ? chooseSmimeStep(context, facts, isLost) : { kind: 'retire' };
  }
  if (technology === 'openpgp') return { kind: 'company-key' };
  if (usage === 'authority') return chooseCaStep(context, facts);
  for (const [domain, keySets] of models.dkim.all())
    if (keySets.some(({ keys }) => keys.some((key) => key.keyId === keyId))) return { kind: 'dkim', domain };
  for (const [domain, publication] of models.domainPublications.byId)
    if (publication?.signers[0]?.keyId === keyId)
      return isLost ? skip('restoreToken') : skip('statementKey', { domain });
  return skip(isLost ? 'restoreToken' : 'notReplaceable');
}

function chooseSmimeStep(
  { models, nowMs }: PlanContext,
  facts: KeyDetails,
  isLost: boolean,
): ReplacementStep {
  const address = ownerName(facts);
  const certificates = listCertifiedKeys(models, address).flatMap(({ key, certificate }) =>
    key.facts.keyId === facts.keyId ? certificate : [],
  );
  if (certificates.length === 0) return isLost ? { kind: 'retire' } : skip('certificateRequested');
  const isInUse = [
    models.users.findEnrolled(address)?.smime,
    selectCurrentSmimeKeys(models, address, nowMs, 0),
  ]
    .flatMap((smime) => (smime ? listSmimeKeys(smime) : []))
    .some(({ keyId }) => keyId === facts.keyId);
  if (!isInUse) return { kind: 'retire' };
  if (certificates.every(({ origin }) => origin === 'own-ca')) return { kind: 'certificate' };
  return isLost ? { kind: 'external-certificate' } : skip('externalCertificate', { address });
}

function chooseCaStep({ models, terms, isRootReplaceable }: PlanContext, facts: KeyDetails): ReplacementStep {
  const ca = findCa(models, ownerName(facts));
  const root = findCa(models, ROOT_CA_ID);
  if (!ca || !root) return skip('notReplaceable');
  const { purpose } = ca.facts;
  if (purpose === undefined) {
    if (!isRootReplaceable) return skip('rootBesideExternal');
    const isRootNamed = terms.some((term) => isNamed(facts, term.toLowerCase()));
    return isRootNamed ? { kind: 'root' } : skip('rootNotNamed', { name: ROOT_CA_ID });
  }
  return toCertificate(ca).isSignedBy(toCertificate(root))
    ? { kind: 'issuing-ca', purpose, ca }
    : skip('externalRoot');
}

const findCa = ({ cas }: ReadModels, id: string): ActiveCa | undefined =>
  [...cas.listActive()].find(({ facts }) => facts.authorityId === id);

const toCertificate = ({ facts }: ActiveCa) => readCertificateCached(fromBase64Url(facts.der));

/** Skips the keys whose successor would need the signature of a lost key that is not replaced before. */
function skipBlocked(
  models: ReadModels,
  replacements: readonly Replacement[],
  lostKeyIds: readonly string[],
): Replacement[] {
  const stillLost = new Set(lostKeyIds);
  const keyOfCa = (id: string) => models.ownKeys.get(findCa(models, id)?.facts.keyId ?? '');
  const companyKey = models.ownKeys.companyKey();
  const issuers = new Map([
    ['issuing-ca', keyOfCa(ROOT_CA_ID)],
    ['certificate', keyOfCa(models.cas.issuing.people)],
    ['external-certificate', keyOfCa(models.cas.issuing.people)],
    ['openpgp', companyKey?.status === 'active' ? companyKey : null],
  ]);
  return replacements.map((replacement) => {
    const { facts, step } = replacement;
    const issuer = issuers.get(step.kind)?.facts;
    if (issuer && stillLost.has(issuer.keyId))
      return { ...replacement, step: skip('issuerLost', { name: ownerName(issuer) }) };
    if (step.kind === 'root') issuers.clear(); // It replaces them all.
    if (step.kind !== 'skip') stillLost.delete(facts.keyId);
    return replacement;
  });
}
