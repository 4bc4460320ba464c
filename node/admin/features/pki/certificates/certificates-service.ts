/** Keys and certificates: search, import, export, trust, revocation and creation. */

import { cloudKey } from '#domain/admin/system/shared-certificates.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { certificateStream } from '#domain/pki/certificates/certificate.ts';
import { exportStream } from '#domain/pki/keys/key-export.ts';
import { keyStream } from '#domain/pki/keys/key-record.ts';
import { partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import type { KeyHolds, WithdrawnKey } from '#node/admin/features/mail/queue/key-holds.ts';
import { findActiveOrder } from '#node/admin/features/system/server-certificates/renew-by-acme.ts';
import { SERVERS } from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import type { Actor, Page, PageRequest } from '#node/admin/server/api/admin-request.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  awaitReadModels,
  effectiveNowMs,
  matchesSearch,
  paginate,
  refusal,
  type ServiceDeps,
  throwRefusal,
} from '#node/admin/server/api/service-deps.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { type ExpiryRow, isAutoRenewed, isRoutineCrlExpiry, listExpiries } from '#node/pki/ca/expiries.ts';
import { readIssuingCas } from '#node/pki/ca/own-ca.ts';
import { SHARED_CERTIFICATE_SERVERS } from '#node/pki/tls/shared-certificate-file.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import { listUndecidedKeys } from '#projections/pending-keys.ts';
import { exportFile, exportMany } from './certificate-export.ts';
import { type ImportRequest, importFile, previewFile } from './certificate-import.ts';
import { type CertificateListRequest, listCertificates, listConflicts } from './certificate-list.ts';
import {
  buildIssuerChain,
  certificateKind,
  type RowDeps,
  readSerialAndSubject,
  toCertificateRow,
  toOwnKeyRow,
  toPartnerKeyRow,
} from './certificate-rows.ts';
import type {
  CertificateDetail,
  CertificateRow,
  RecoverableKey,
  RevocationReason,
} from './certificates-types.ts';
import { createKeys, renewOwnKey } from './create-keys.ts';
import { listFirstUseKeys, listFirstUseSettings, setFirstUse } from './first-use.ts';
import { assignKey, getKeyAssignments, setSubaddressSeparator } from './key-assignments.ts';
import { findRecoverableKeys, recoverKeys } from './key-recovery.ts';
import { findCertificate, fingerprintFromId, isTrustedCa, listOwnCas } from './known-certificates.ts';
import { listOwnerKeys } from './owner-keys.ts';
import { checkProfile, chooseProfile, listPartnerCapabilities } from './partner-profiles.ts';
import { exportPrivateKey, isHsmKey } from './private-export.ts';
import { exportRevocation, revokeOpenPgp } from './revoke-openpgp.ts';
import { trustCertificate, trustPartnerKey } from './trust-certificate.ts';

const LIST_TIMEOUT_MS = 400; // The operator is typing: slower results arrive with the next request.

export interface CertificatesDeps extends ServiceDeps {
  readonly validator: CertificateValidator;
  readonly ca: CertificateAuthority;
  readonly holdForKey?: (key: WithdrawnKey, actor: Actor) => Promise<KeyHolds>;
}

type ExpiryRequest = PageRequest & {
  days: number;
  whose: 'all' | 'ours' | 'partners';
  routine: boolean;
  renewal?: 'all' | 'manual' | 'automatic';
};

export type CertificatesService = ReturnType<typeof certificatesService>;

export function certificatesService(deps: CertificatesDeps) {
  const { models } = deps;
  const createRowDeps = (): RowDeps => {
    const nowMs = effectiveNowMs(deps);
    const undecidedIds = new Set(listUndecidedKeys(models, nowMs).map(({ id }) => id));
    const isListedInDirectory = ({ facts }: KnownCertificate): boolean =>
      facts.addresses.some((address) =>
        models.clientCertificates.listByAddress(address, models.directory).includes(facts.sha256),
      );
    return {
      validator: deps.validator,
      nowMs,
      isTrustedCa: (authority) => isTrustedCa(models, authority),
      isListedInDirectory,
      isPinned: (stored) => models.partners.hasPinned(stored),
      undecidedIds,
      isHistorical: deps.pastView !== undefined,
    };
  };
  return {
    list: (request: CertificateListRequest) =>
      listCertificates(deps, request, { ...createRowDeps(), timeoutMs: LIST_TIMEOUT_MS }),
    listByOwner: ({ owner }: { owner: string }): Promise<readonly CertificateRow[]> =>
      listOwnerKeys(deps, owner, { ...createRowDeps(), timeoutMs: LIST_TIMEOUT_MS }),
    get: (id: string) => loadDetail(deps, id, createRowDeps()),
    /** Previews an import without recording anything, so that fingerprints can be compared first. */
    preview: (request: ImportRequest) => previewFile(deps, request, effectiveNowMs(deps)),
    /**
     * Imports the file (PEM, DER, P7B, PKCS#12, armoured or binary OpenPGP), detecting the format by content. A
     * rejected entry does not stop the others. Rejects with `wrong-password` if the password is missing or wrong, and
     * with `malformed` if nothing could be read. `fileName` is used only in messages.
     */
    import: importFile.bind(null, deps),
    export: exportFile.bind(null, deps),
    /** Exports the usable certificates and public keys whose address contains the search text, such as a domain. */
    exportMany: (request: { search: string; kind: 'own' | 'partner' }) =>
      exportMany(deps, request, effectiveNowMs(deps)),
    /** Exports a private key in its technology's format. The export is recorded and may require four-eyes approval. */
    exportPrivate: exportPrivateKey.bind(null, deps),
    conflicts: (request: PageRequest) =>
      listConflicts(deps, request, { ...createRowDeps(), timeoutMs: LIST_TIMEOUT_MS }),
    /**
     * Items that expire within `days` or expired recently, earliest first. `routine` includes CRLs that are not overdue.
     * `renewal` selects those that need an operator, or those that the gateway renews. `whose` filters by owner.
     */
    async listExpiring({
      days,
      whose,
      routine,
      renewal = 'all',
      search,
      ...request
    }: ExpiryRequest): Promise<Page<ExpiryRow>> {
      const nowMs = effectiveNowMs(deps);
      const untilMs = nowMs + days * DAY_MS;
      const matchesOwner = (kind: ExpiryRow['what']): boolean =>
        whose === 'all' || kind.startsWith('partner-') === (whose === 'partners');
      const rows = listExpiries(deps, nowMs, untilMs).filter(
        ({ what, name, endsAtMs }) =>
          endsAtMs <= untilMs &&
          (routine || !isRoutineCrlExpiry({ what, endsAtMs }, nowMs)) &&
          !(deps.pastView && what === 'server-file') && // Files on disk have no history.
          matchesOwner(what) &&
          matchesSearch(search, name),
      );
      const isAutomatic = (row: ExpiryRow): boolean => isAutoRenewed(row, nowMs, isOrderedByAcme(deps, row));
      return paginate(
        renewal === 'all' ? rows : rows.filter((row) => isAutomatic(row) === (renewal === 'automatic')),
        request,
      );
    },
    /** All keys that have ever been able to decrypt an address's mail, its own first. */
    async recoverable({ address }: { address: string }): Promise<readonly RecoverableKey[]> {
      return (await findRecoverableKeys(deps, parseAddressInput(address))).map(({ row }) => row);
    },
    /** Like `exportPrivate`, for several keys in one file. */
    recover: recoverKeys.bind(null, deps),
    /** With `publicly`, the company's certification of a trusted OpenPGP key is exportable; otherwise it is local. */
    async setTrust(
      { id, trust, publicly = false }: { id: string; trust: 'trusted' | 'distrusted'; publicly?: boolean },
      actor: Actor,
    ): Promise<KeyHolds | null> {
      const stored = models.certificates.getWithContents(fingerprintFromId(id));
      const key = models.partnerKeys.getWithContents(fingerprintFromId(id));
      if (stored) await trustCertificate(deps, stored, trust, actor);
      else if (key) await trustPartnerKey(deps, key, { trust, publicly }, actor);
      else throw new AdminRefusal('unknown', 'certificates.notFound');
      return trust === 'distrusted' ? holdQueued(deps, fingerprintFromId(id), actor) : null;
    },
    async revoke(
      { id, reason }: { id: string; reason: RevocationReason },
      actor: Actor,
    ): Promise<KeyHolds | null> {
      if (models.certificates.getWithContents(fingerprintFromId(id))) {
        await requireNotIssuing(deps, fingerprintFromId(id));
        const result = await deps.ca.revoke(fingerprintFromId(id), reason, actor).catch(throwRefusal);
        if (result.kind === 'refused') throw refusal(result.refusal);
        await awaitReadModels(deps);
      } else await revokeOpenPgp(deps, fingerprintFromId(id), reason, actor);
      return reason === 'superseded' ? null : holdQueued(deps, fingerprintFromId(id), actor);
    },
    /**
     * Adds a new encryption subkey to one of our OpenPGP keys, and two more years if the gateway generated it. The
     * fingerprint is unchanged.
     */
    renewKey: ({ id }: { id: string }, actor: Actor) => renewOwnKey(deps, fingerprintFromId(id), actor),
    /** Exports a revocation certificate for one of our OpenPGP keys, without revoking the key. */
    exportRevocation: ({ id }: { id: string }, actor: Actor) =>
      exportRevocation(deps, fingerprintFromId(id), actor),
    /** Chooses the algorithms for a recipient: those announced, or a fixed profile that overrides them. */
    chooseProfile: chooseProfile.bind(null, deps),
    checkProfile: checkProfile.bind(null, deps),
    /** `to` is an address or a domain, which the certificate or key need not contain. */
    assign: (request: { id: string; to: string }, actor: Actor) =>
      assignKey(deps, { ...request, type: 'AssignKey' }, actor),
    unassign: (request: { id: string; to: string }, actor: Actor) =>
      assignKey(deps, { ...request, type: 'UnassignKey' }, actor),
    /** Sets whether `name+tag@domain` uses the keys of `name@domain`. */
    chooseTagMark: setSubaddressSeparator.bind(null, deps),
    /** The domains whose users' first keys are trusted for encryption. */
    firstUse: async () => listFirstUseSettings(deps),
    /** Null removes a domain's own setting. Keys that were already accepted stay in use. */
    setTrustOnFirstUse: setFirstUse.bind(null, deps),
    firstUseKeys: (request: PageRequest) =>
      listFirstUseKeys(deps, request, { ...createRowDeps(), timeoutMs: LIST_TIMEOUT_MS }),
    /** Creates a user's keys now rather than on first use. Returns the new IDs. */
    createKeys: createKeys.bind(null, deps),
  };
}

/** Resolves to null unless the key is an external recipient's. */
async function holdQueued(
  { models, holdForKey }: CertificatesDeps,
  fingerprint: string,
  actor: Actor,
): Promise<KeyHolds | null> {
  const certificate = models.certificates.getWithContents(fingerprint);
  const key = certificate ?? models.partnerKeys.getWithContents(fingerprint);
  if (!holdForKey || !key || (certificate && certificateKind(certificate) !== 'partner')) return null;
  const id = `${certificate ? 'smime' : 'openpgp'}/${fingerprint}`;
  return holdForKey(
    { id, owners: [...key.facts.addresses, ...models.keyAssignments.listTargets(id)] },
    actor,
  );
}

function isOrderedByAcme(deps: CertificatesDeps, { what, name }: ExpiryRow): boolean {
  if (what === 'cloud-certificate') return deps.models.sharedCertificates.get(cloudKey(name)).order !== null;
  if (what !== 'server-file') return false;
  const shared = SHARED_CERTIFICATE_SERVERS.find((server) => name === `${server}/shared`);
  if (shared) return Boolean(deps.models.sharedCertificates.get(shared).order);
  if (deps.models.sharedCertificates.hosts().some(({ key, order }) => key === name && order)) return true;
  const local = SERVERS.find((server) => name === `${server}.tlsCertificate`);
  return local !== undefined && findActiveOrder(deps, local) !== null;
}

/** The current issuing CA cannot be revoked, because nobody would trust what it issues afterwards. */
async function requireNotIssuing({ models, ledger }: CertificatesDeps, sha256: string): Promise<void> {
  const authority = [...models.cas.listActive()].find(({ facts }) => facts.sha256 === sha256);
  if (!authority) return;
  const { people: usersCa, servers: serversCa } = (await readIssuingCas({ ledger })).state;
  if (![usersCa, serversCa].includes(authority.facts.authorityId)) return;
  throw new AdminRefusal('not-allowed', 'ca.currentIssuer');
}

async function loadDetail(
  deps: CertificatesDeps,
  id: string,
  rowDeps: RowDeps,
): Promise<CertificateDetail | null> {
  const { models } = deps;
  const stored = findCertificate(models, fingerprintFromId(id));
  if (stored) {
    const row = await toCertificateRow(stored, rowDeps);
    const keyIds = stored.facts.keyId === null ? [] : [stored.facts.keyId];
    const history = await loadHistory(deps, [certificateStream(stored.facts.sha256), ...keyStreams(keyIds)]);
    return {
      ...row,
      ...readSerialAndSubject(stored),
      chain: buildIssuerChain(stored, [...listOwnCas(models), ...models.certificates.listCas()]),
      problems: listProblems(row, rowDeps),
      revokedAtMs: stored.revocation?.at ?? null,
      revocationReason: stored.revocation?.reason ?? '',
      ...(stored.revocation && getCaRevocationStatus(models, stored.facts.sha256)),
      importedAtMs: history.at(-1)?.atMs ?? null,
      importedBy: stored.importedBy,
      exports:
        row.kind === 'own' && keyIds.some((keyId) => !isHsmKey(models, keyId))
          ? ['pem', 'der', 'p7b', 'p12']
          : ['pem', 'der', 'p7b'],
      abilities: listPartnerCapabilities(models, stored),
      reach: getKeyAssignments(models, row.id, row.addresses),
      history,
    };
  }
  const partnerKey = models.partnerKeys.getWithContents(fingerprintFromId(id));
  const ownKey = models.ownKeys.findByFingerprint(fingerprintFromId(id));
  let row: CertificateRow;
  if (partnerKey) row = await toPartnerKeyRow(partnerKey, rowDeps);
  else if (ownKey) row = await toOwnKeyRow(ownKey, rowDeps);
  else return null;
  const keyIds = models.ownKeys.listByFingerprint(fingerprintFromId(id)).map(({ facts }) => facts.keyId);
  const streams = partnerKey ? [partnerKeyStream(partnerKey.fingerprint)] : keyStreams(keyIds);
  return {
    ...row,
    serial: '',
    subject: row.name,
    chain: [],
    problems: listProblems(row, rowDeps),
    revokedAtMs: null,
    revocationReason: '',
    importedAtMs: partnerKey?.importedAtMs ?? ownKey?.since ?? null,
    importedBy: partnerKey?.importedBy ?? '',
    exports: [
      'openpgp-armored',
      'openpgp-binary',
      ...(ownKey && !ownKey.facts.resident ? (['openpgp-secret'] as const) : []),
      ...(ownKey ? (['openpgp-revocation'] as const) : []),
    ],
    abilities: [],
    reach: getKeyAssignments(models, row.id, row.addresses),
    history: await loadHistory(deps, streams),
  };
}

function listProblems(row: CertificateRow, { nowMs, undecidedIds }: RowDeps): string[] {
  if (row.usable) return [];
  if (row.revoked) return ['revoked'];
  if (row.notAfterMs !== null && nowMs > row.notAfterMs) return ['expired'];
  if (nowMs < row.notBeforeMs) return ['not-yet-valid'];
  if (row.isRetired) return [];
  if (undecidedIds.has(row.id) && row.technology === 'smime') return ['another-in-use'];
  return [row.trust === 'distrusted' ? 'distrusted' : 'not-trusted'];
}

/** The streams that record private keys' life cycle and exports. */
const keyStreams = (keyIds: readonly string[]): string[] =>
  keyIds.flatMap((keyId) => [keyStream(keyId), exportStream(keyId)]);

async function loadHistory(
  deps: ServiceDeps,
  streams: readonly string[],
): Promise<CertificateDetail['history']> {
  const events = (await Promise.all(streams.map((stream) => deps.ledger.readStream(stream)))).flat();
  return events
    .sort((a, b) => Number(a.position - b.position))
    .map(({ position, kind, atMs, actor, reason }) => ({
      position: position.toString(),
      kind,
      atMs,
      actor,
      reason,
    }))
    .reverse();
}

function getCaRevocationStatus(
  { externalIssuing }: CertificatesDeps['models'],
  sha256: string,
): Pick<CertificateDetail, 'revocationAtCa'> {
  const ordered = externalIssuing.listOrderedCertificates().find((order) => order.sha256 === sha256);
  if (!ordered) return {};
  if (externalIssuing.getRevocation(sha256).status === 'confirmed') return { revocationAtCa: 'confirmed' };
  return { revocationAtCa: ordered.autoRevoke ? 'outstanding' : 'not-requested' };
}
