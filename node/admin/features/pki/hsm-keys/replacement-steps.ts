/** Gives an HSM key a successor, by the same means as the commands for each kind of key. Nothing is erased. */

import { ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { listIssuersForAddress } from '#domain/pki/certificates/external-issuers.ts';
import { type KeyDetails, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import { listSmimeKeys } from '#domain/users/user.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import type { createDkimService, DkimRecord } from '#node/admin/features/mail/dkim/dkim-service.ts';
import { keyNote, NO_NOTE, type Note } from '#node/admin/features/pki/certificates/import-notes.ts';
import { loadOpenPgpProvisioning } from '#node/admin/features/pki/certificates/lazy-openpgp.ts';
import type { AvailabilityDeps } from '#node/admin/features/pki/key-availability/key-availability.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { awaitReadModels, perform } from '#node/admin/server/api/service-deps.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { selectCurrentSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { readCaNames } from '#node/pki/ca/example-names.ts';
import { readCa } from '#node/pki/ca/own-ca.ts';
import { replaceRoot } from '#node/pki/ca/replace-root.ts';
import { errorCode, metaForStep } from '#node/storage/ledger/execute.ts';
import { ownerName } from '#projections/own-keys.ts';
import type { Replacement, ReplacementStep } from './replacement-plan.ts';

export interface StepDeps extends AvailabilityDeps {
  readonly ca: CertificateAuthority;
  readonly dkim: Pick<
    ReturnType<typeof createDkimService>,
    'state' | 'create' | 'checkRecords' | 'activate' | 'revoke'
  >;
}

export interface StepResult {
  readonly outcome: 'replaced' | 'retired' | 'pending' | 'skipped';
  /** What an operator still has to do or to know. */
  readonly note: Note;
  /** DNS records to publish. */
  readonly records?: readonly DkimRecord[];
}

const replaced = (note: Note = NO_NOTE): StepResult => ({ outcome: 'replaced', note });

/** `siblings` are all the keys of the same owner and step, which get their successors together. */
export async function performStep(
  deps: StepDeps,
  siblings: readonly [Replacement, ...Replacement[]],
  actor: Actor,
): Promise<StepResult> {
  const [{ facts, step, isLost }] = siblings;
  const keyIds = siblings.map((sibling) => sibling.facts.keyId);
  switch (step.kind) {
    case 'root':
      return replaceRootCa(deps, actor);
    case 'issuing-ca':
      return replaceIssuingCa(deps, step, isLost, actor);
    case 'company-key': {
      const { replaceCompanyKey } = await import('#node/pki/ca/company-key.ts');
      await replaceCompanyKey(deps, facts.keyId, actor);
      return replaced(keyNote('newCompanyKey'));
    }
    case 'dkim':
      return replaceDkimKeys(deps, step.domain, keyIds, actor);
    case 'certificate':
      return reissue(deps, ownerName(facts), keyIds, actor);
    case 'external-certificate':
      return replaceExternalCertificate(deps, ownerName(facts), keyIds, actor);
    case 'openpgp':
      return replaceOpenPgpKey(deps, facts, actor);
    case 'retire':
      await retire(deps, keyIds, actor);
      return { outcome: 'retired', note: NO_NOTE };
    case 'skip':
      return { outcome: 'skipped', note: step.note };
  }
}

async function retire(deps: StepDeps, keyIds: readonly string[], actor: Actor): Promise<void> {
  for (const keyId of keyIds)
    await perform(deps, keyRecordDecider, keyStream(keyId), { type: 'RetireKey' }, metaForStep(actor, keyId));
}

/** Every user needs a new certificate afterwards, so this needs the same approval as a bulk reissue. */
async function replaceRootCa(deps: StepDeps, actor: Actor): Promise<StepResult> {
  const { models, settings } = deps;
  const oldCas = [...models.cas.listActive()].flatMap(({ facts }) => (facts.purpose ? facts.sha256 : []));
  const userCount = [...models.users.listEnrolledUsers()].filter(({ smime }) => smime !== null).length;
  const about = { scope: '*', people: String(userCount) };
  const hasCompanyKey = models.ownKeys.companyKey()?.status === 'active';
  // The names are in the settings only on the gateway that ran the setup.
  const root = await readCa(deps);
  const names = root && readCaNames(root.certificate, root.facts.crlUrl);
  const listIssued = async (): Promise<string[]> => [...oldCas, ...(await listIssuedByRoot(deps))];
  await withApproval(deps, { kind: 'reissue-certificates', about, boundInput: { oldCas } }, actor, () =>
    replaceRoot(deps, { ...toCaSettings(settings), ...names }, listIssued, actor),
  );
  if (hasCompanyKey) {
    // It was retired with the root, and partners need both successors now.
    const { getCompanyCertifier } = await import('#node/pki/ca/company-key.ts');
    await getCompanyCertifier(deps, metaForStep(actor, 'successor'));
  }
  return replaced(keyNote('newRoot'));
}

/** The certificates that the root has issued directly. Revoking the issuing CAs does not invalidate them. */
async function listIssuedByRoot(deps: StepDeps): Promise<string[]> {
  await awaitReadModels(deps);
  return [...deps.models.certificates.all()]
    .filter(({ authorityId, facts }) => authorityId === ROOT_CA_ID && !facts.usages.includes('ca'))
    .map(({ facts }) => facts.sha256);
}

async function replaceIssuingCa(
  { ca: authority, models }: StepDeps,
  { purpose, ca }: Extract<ReplacementStep, { kind: 'issuing-ca' }>,
  isLost: boolean,
  actor: Actor,
): Promise<StepResult> {
  const { authorityId: name } = ca.facts;
  try {
    await authority.createIssuingCa(purpose, actor, { keepsIssuer: models.cas.issuing[purpose] !== name });
  } catch (error) {
    if (errorCode(error) !== 'no-such-key') throw error;
    return { outcome: 'skipped', note: keyNote('loadRootKey') };
  }
  if (!isLost) return replaced(keyNote('oldCaSignsCrl', { name }));
  return replaced(purpose === 'people' ? keyNote('oldCaLost', { name }) : NO_NOTE);
}

/** The old keys go on signing until DNS has the records of the new ones. */
async function replaceDkimKeys(
  { dkim, models }: StepDeps,
  domain: string,
  keyIds: readonly string[],
  actor: Actor,
): Promise<StepResult> {
  const affected = models.dkim
    .get(domain)
    .filter(({ keys }) => keys.some(({ keyId }) => keyIds.includes(keyId)));
  // Keys that have never signed are revoked, because a domain can have only one key set awaiting activation.
  const unused = affected.find(({ status }) => status === 'new');
  if (unused) await dkim.revoke({ domain, name: unused.name }, metaForStep(actor, 'revoke'));
  const keySets = (await dkim.state()).domains.find((entry) => entry.domain === domain)?.keys ?? [];
  const { name, records } =
    keySets.find(({ status }) => status === 'new') ??
    (await dkim.create({ domain }, metaForStep(actor, 'create')));
  if (!affected.some(({ status }) => status === 'signing'))
    return { ...replaced(keyNote('dkimUnused', { domain, name })), records };
  if ((await dkim.checkRecords({ domain, name })).some(({ found }) => found !== 'ours'))
    return { outcome: 'pending', note: keyNote('dkimUnpublished'), records };
  await dkim.activate({ domain, name }, metaForStep(actor, 'activate'));
  return replaced();
}

/** The user's other key, if the built-in CA has certified it, is certified again. */
async function reissue(
  { ca, models }: StepDeps,
  address: string,
  replacedKeyIds: readonly string[],
  actor: Actor,
): Promise<StepResult> {
  const { name = '', smime = null } = models.users.findEnrolled(address) ?? {};
  const keepKeys = (smime ? listSmimeKeys(smime) : []).every(
    ({ keyId, certificate }) =>
      replacedKeyIds.includes(keyId) ||
      (models.certificates.get(certificate)?.origin === 'own-ca' &&
        models.ownKeys.get(keyId)?.status === 'active'),
  );
  const options = { before: 0, keepKeys, keepExternalCertificate: true, replacedKeyIds };
  const result = await ca.enrol({ address, name, isOnDemand: true, reissue: options }, actor);
  if (result.kind === 'refused') throw refusal(result.refusal);
  return replaced(describeDomainKey(address));
}

/** Without its key, the user is treated like one whose certificate has expired. */
async function replaceExternalCertificate(
  deps: StepDeps,
  address: string,
  keyIds: readonly string[],
  actor: Actor,
): Promise<StepResult> {
  const { models, nowMs } = deps;
  await retire(deps, keyIds, actor);
  if (listIssuersForAddress(models.externalIssuing.issuers, address).length > 0)
    return { outcome: 'pending', note: keyNote('externalOrdered', { address }) };
  if (!selectCurrentSmimeKeys(models, address, nowMs(), 0)) await reissue(deps, address, keyIds, actor);
  return { outcome: 'pending', note: keyNote('externalLost', { address }) };
}

async function replaceOpenPgpKey(deps: StepDeps, facts: KeyDetails, actor: Actor): Promise<StepResult> {
  const address = ownerName(facts);
  const { name = '' } = deps.models.users.findEnrolled(address) ?? {};
  const language = deps.models.users.findDomain(address)?.settings.language ?? 'en';
  const { provisionOpenPgpKey } = await loadOpenPgpProvisioning();
  const request = { address, name, language, isOnDemand: true, replacedKeyId: facts.keyId };
  const result = await provisionOpenPgpKey(deps, request, actor);
  if (result.kind === 'refused') throw refusal(result.refusal);
  return replaced(
    parseDomainKeysAddress(address) === null ? keyNote('newFingerprint') : describeDomainKey(address),
  );
}

function describeDomainKey(address: string): Note {
  const domain = parseDomainKeysAddress(address);
  return domain === null ? NO_NOTE : keyNote('newDomainKey', { domain });
}
