/** The public root stores: their lists and history, the settings, updates, and decisions about single roots. */
import { createHash } from 'node:crypto';
import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  CCADB_TLS_URL,
  CCADB_URL,
  diffRootList,
  findListConcerns,
  type ListedRoot,
  managedRoots,
  type PublicRootSettings,
  type PublicRootsCommand,
  type PublicRootsEvent,
  publicRootsDecider,
  ROOT_PURPOSES,
  ROOT_STREAMS,
  type RootList,
  type RootPurpose,
} from '#domain/pki/certificates/public-roots.ts';
import { trustCertificate } from '#node/admin/features/pki/certificates/trust-certificate.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps, type WithOptionalTime } from '#node/admin/server/api/service-deps.ts';
import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import { countLosingTrust } from './lost-trust.ts';
import {
  type PastRootListUpdate,
  type PublicRootRow,
  type PublicRootStatus,
  type PublicRootStore,
  type RootListUpdate,
  toChangeRows,
  toOriginRow,
} from './public-root-rows.ts';
import { createTlsRootsPublisher } from './publish-tls-roots.ts';
import { downloadList, readRoots } from './root-lists.ts';
import {
  findShippedUpdate,
  getDistrustedKeys,
  getRecordedStore,
  loadEffectiveStore,
  markForApproval,
} from './root-stores.ts';

interface TrustRequest {
  /** May be a prefix. */
  readonly id: string;
  readonly trust: 'trusted' | 'distrusted';
  /** Leaves the same CA in the other list unchanged. */
  readonly only?: boolean | undefined;
}

interface UpdateRequest {
  readonly purpose?: RootPurpose | undefined;
  /** Absent for a download. */
  readonly file?:
    | { readonly name: string; readonly base64: string; readonly modifiedAtMs?: number | undefined }
    | undefined;
  readonly dryRun: boolean;
  readonly force: boolean;
  readonly expected?: string | undefined;
}

type SettingsChange = { readonly [Key in keyof PublicRootSettings]?: PublicRootSettings[Key] | undefined };

export interface PublicRootsDeps extends ServiceDeps {
  readonly fetch: Pick<FetchPort, 'get'>;
}

export function publicRootsService(deps: PublicRootsDeps) {
  const { models, nowMs } = deps;
  const publishTlsRoots = createTlsRootsPublisher(deps);

  async function installShippedList(purpose: RootPurpose, actor: Actor): Promise<void> {
    const shipped = await findShippedUpdate(models, purpose);
    if (!shipped) return;
    const command = { type: 'UpdatePublicRoots', ...shipped, force: true } as const;
    const meta = { ...metaForStep(actor, 'snapshot'), reason: 'list included with Sealgate' };
    await perform(deps, publicRootsDecider, ROOT_STREAMS[purpose], command, meta);
  }

  async function recordChange(
    purpose: RootPurpose,
    command: WithOptionalTime<PublicRootsCommand>,
    actor: Actor,
  ): Promise<void> {
    const needsList = command.type !== 'ConfigurePublicRoots';
    if (needsList && getRecordedStore(models, purpose).origin === null)
      await installShippedList(purpose, actor);
    await perform(deps, publicRootsDecider, ROOT_STREAMS[purpose], command, actor);
    if (purpose === 'tls') await publishTlsRoots();
  }

  /** The root with this ID, followed by the same CA in the other list if the decision applies there too. */
  async function findAffectedRoots({ id, trust, only }: TrustRequest) {
    const candidates = [];
    for (const purpose of ROOT_PURPOSES) {
      const store = await loadEffectiveStore(models, purpose);
      for (const root of managedRoots(store)) {
        candidates.push({ ...root, id: `${purpose}/${root.sha256}`, recipients: [], purpose });
      }
    }
    const root = resolveShortId(id, candidates, 'roots.notListed');
    const counterpart = candidates.find(
      ({ purpose, publicKeySha256 }) => purpose !== root.purpose && publicKeySha256 === root.publicKeySha256,
    );
    // Approving a root for one purpose does not approve it for the other.
    const isApproval = trust === 'trusted' && (root.needsApproval || counterpart?.needsApproval);
    return counterpart && !only && !isApproval ? [root, counterpart] : [root];
  }

  async function loadList({ file, purpose = 'smime' }: UpdateRequest): Promise<RootList> {
    const { enabled, url } = getRecordedStore(models, purpose).settings;
    if (!enabled) throw new AdminRefusal('not-allowed', 'roots.off');
    if (file) {
      const asOf = Math.min(Math.floor(file.modifiedAtMs ?? Infinity), nowMs());
      const roots = readRoots(Buffer.from(file.base64, 'base64'), purpose);
      return { origin: { kind: 'file', name: file.name, asOf }, roots };
    }
    if (url === null) throw new AdminRefusal('not-allowed', 'roots.downloadsOff');
    return downloadList(deps.fetch, url, purpose, nowMs()).catch(throwRefusal);
  }

  function getStatus(purpose: RootPurpose = 'smime'): PublicRootStatus {
    const { settings, origin } = getRecordedStore(models, purpose);
    return { ...settings, isSetUp: origin !== null };
  }

  return {
    status: getStatus,

    async list(purpose: RootPurpose = 'smime'): Promise<PublicRootStore> {
      const store = await loadEffectiveStore(models, purpose);
      const distrusted = getDistrustedKeys(models, purpose);
      const rootState = (root: ListedRoot): PublicRootRow['state'] => {
        if (distrusted.has(root.publicKeySha256)) return 'distrusted';
        if (!store.settings.enabled) return 'off';
        if (root.notAfter < nowMs()) return 'expired';
        return root.needsApproval ? 'pending' : 'trusted';
      };
      const rows = managedRoots(store).map((root) => ({
        id: `${purpose}/${root.sha256}`,
        subject: root.subject,
        notAfterMs: root.notAfter,
        distrustAfterMs: root.distrustAfter,
        state: rootState(root),
      }));
      return {
        ...getStatus(purpose),
        defaultUrl: purpose === 'tls' ? CCADB_TLS_URL : CCADB_URL,
        origin: toOriginRow(store.origin!),
        roots: rows,
      };
    },

    /** Newest first. */
    async history(purpose: RootPurpose = 'smime'): Promise<readonly PastRootListUpdate[]> {
      const stored = await deps.ledger.readStream(ROOT_STREAMS[purpose]);
      return stored.toReversed().flatMap((storedEvent) => {
        const event = decodeEvent<PublicRootsEvent>(publicRootsDecider, storedEvent);
        if (event.type !== 'PublicRootsUpdated') return [];
        const { position, atMs, actor, reason } = storedEvent;
        const update = { origin: toOriginRow(event.origin), changes: toChangeRows(purpose, event) };
        return [{ position: String(position), atMs, actor, reason, ...update }];
      });
    },

    /** Absent fields are unchanged. Turning the store on also installs the shipped list, if that is newer. */
    async configure({ enabled, additions, url }: SettingsChange, actor: Actor): Promise<void> {
      if (enabled) await installShippedList('smime', actor);
      const settings = {
        ...(enabled !== undefined && { enabled }),
        ...(additions !== undefined && { additions }),
        ...(url !== undefined && { url }),
      };
      await recordChange('smime', { type: 'ConfigurePublicRoots', ...settings }, actor);
    },

    /** Replaces the list. A list with concerns is returned, but not applied, unless `force` is set. */
    async update(request: UpdateRequest, actor: Actor): Promise<RootListUpdate> {
      const { purpose = 'smime' } = request;
      const list = await markForApproval(models, purpose, await loadList(request));
      const store = await loadEffectiveStore(models, purpose);
      const digest = digestRootList(list);
      if (request.expected !== undefined && request.expected !== digest)
        throw new AdminRefusal('conflict', 'roots.changedSincePreview');
      const concerns = findListConcerns(store, list);
      const losingTrust = purpose === 'smime' ? countLosingTrust(models, list, nowMs()) : 0;
      const applied = !request.dryRun && (request.force || concerns.length === 0);
      if (applied)
        await recordChange(purpose, { type: 'UpdatePublicRoots', ...list, force: request.force }, actor);
      const changes = toChangeRows(purpose, diffRootList(store, list));
      return { origin: toOriginRow(list.origin), changes, concerns, losingTrust, digest, applied };
    },

    /** Approves, distrusts or re-admits a root. */
    async decide(request: TrustRequest, actor: Actor): Promise<void> {
      const { trust } = request;
      const roots = await findAffectedRoots(request);
      const smimeKey = roots.find(({ purpose }) => purpose === 'smime')?.publicKeySha256;
      const imported = models.certificates
        .listCas()
        .filter(({ facts }) => facts.publicKeySha256 === smimeKey);
      if (trust === 'trusted') requireNotBlocked(imported);
      const type = trust === 'trusted' ? 'TrustPublicRoot' : 'DistrustPublicRoot';
      for (const { purpose, sha256 } of roots) {
        const stepActor = purpose === 'tls' ? { ...actor, ...metaForStep(actor, purpose) } : actor;
        await recordChange(purpose, { type, sha256 }, stepActor);
      }
      if (trust === 'distrusted') await distrustAnchors(deps, imported, actor);
    },
  };
}

function digestRootList({ roots }: RootList): string {
  const content = roots.map(({ sha256, distrustAfter }) => `${sha256} ${distrustAfter}`).sort();
  return createHash('sha256').update(content.join()).digest('hex');
}

/** A root cannot be trusted while an imported certificate with its key is distrusted or revoked. */
function requireNotBlocked(imported: readonly KnownCertificate[]): void {
  const blocked = imported.find(({ trust, status }) => trust === 'distrusted' || status === 'revoked');
  if (!blocked) return;
  throw new AdminRefusal('not-allowed', 'roots.distrustedInList', { id: blocked.facts.sha256.slice(0, 16) });
}

/** A distrusted public root must not stay trusted as a private CA. */
async function distrustAnchors(
  deps: ServiceDeps,
  imported: readonly KnownCertificate[],
  actor: Actor,
): Promise<void> {
  for (const certificate of imported) {
    const { sha256 } = certificate.facts;
    if (deps.models.cas.findAnchor(sha256)?.status === 'trusted')
      await trustCertificate(deps, certificate, 'distrusted', { ...actor, ...metaForStep(actor, sha256) });
  }
}
