/** The public root store: its list and history, its settings, updates, and decisions about single roots. */
import { createHash } from 'node:crypto';
import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  CCADB_URL,
  changesTo,
  concernsAbout,
  type ListChanges,
  type ListConcern,
  type ListedRoot,
  type ListOrigin,
  PUBLIC_ROOTS_STREAM,
  type PublicRootSettings,
  type PublicRootsCommand,
  type PublicRootsEvent,
  publicRootsDecider,
  type RootList,
} from '#domain/pki/certificates/public-roots.ts';
import { trustCertificate } from '#node/admin/features/pki/certificates/trust-certificate.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  perform,
  type ServiceDeps,
  throwRefusal,
  type Undated,
} from '#node/admin/server/api/service-deps.ts';
import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import { distrustedKeys } from '#node/pki/validation/public-trust.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import { countLosingTrust } from './lost-trust.ts';
import { downloadList, readRoots, shippedList } from './root-lists.ts';

export interface PublicRootRow {
  /** `smime/<sha256 hex>` of its certificate. */
  readonly id: string;
  readonly subject: string;
  readonly notAfterMs: number;
  /** Certificates whose validity begins after this time are not trusted. */
  readonly distrustAfterMs: number | null;
  /** `pending`: awaits approval. `off`: the store is turned off. */
  readonly state: 'trusted' | 'pending' | 'distrusted' | 'expired' | 'off';
}

export interface PublicRootStore extends PublicRootSettings {
  /** False until an operator or the first start has turned the store on. `roots` is then the list on offer. */
  readonly isSetUp: boolean;
  /** The URL of the CCADB's report. */
  readonly defaultUrl: string;
  readonly origin: RootListOrigin;
  readonly roots: readonly PublicRootRow[];
}

export interface RootListOrigin {
  readonly kind: ListOrigin['kind'];
  /** The NSS version, the URL or the file name. */
  readonly name: string;
  readonly asOfMs: number;
}

export interface RootChange {
  /** `pending`: added, but not trusted until approved. `distrust-date`: its distrust date changed. */
  readonly change: 'added' | 'pending' | 'removed' | 'distrust-date';
  readonly id: string;
  readonly subject: string;
  readonly distrustAfterMs: number | null;
}

export interface RootListUpdate {
  readonly origin: RootListOrigin;
  readonly changes: readonly RootChange[];
  /** If there are any, the list is applied only with `force`. */
  readonly concerns: readonly ListConcern[];
  /** How many stored certificates of external users are trusted only through the removed roots. */
  readonly losingTrust: number;
  /** Identifies the list's content. Pass it as `expected` to apply exactly the list that was previewed. */
  readonly digest: string;
  readonly applied: boolean;
}

export interface PastRootListUpdate {
  readonly position: string;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
  readonly origin: RootListOrigin;
  readonly changes: readonly RootChange[];
}

interface UpdateRequest {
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

export type PublicRootsService = ReturnType<typeof publicRootsService>;

export function publicRootsService(deps: PublicRootsDeps) {
  const { models, nowMs } = deps;
  const execute = (command: Undated<PublicRootsCommand>, by: Actor) =>
    perform(deps, publicRootsDecider, PUBLIC_ROOTS_STREAM, command, by);

  async function listFor({ file }: UpdateRequest): Promise<RootList> {
    const { enabled, url } = models.publicRoots.store.settings;
    if (!enabled) throw new AdminRefusal('not-allowed', 'Public roots are turned off. Turn them on first.');
    if (file) {
      const asOf = Math.min(Math.floor(file.modifiedAtMs ?? Infinity), nowMs());
      const roots = readRoots(Buffer.from(file.base64, 'base64'));
      return { origin: { kind: 'file', name: file.name, asOf }, roots };
    }
    if (url === null) throw new AdminRefusal('not-allowed', 'Downloads are turned off. Update from a file.');
    return downloadList(deps.fetch, url, nowMs()).catch(throwRefusal);
  }

  return {
    async list(): Promise<PublicRootStore> {
      const { store } = models.publicRoots;
      const { origin, roots } = store.origin ? { ...store, origin: store.origin } : (await shippedList())!;
      const distrusted = distrustedKeys(models);
      const stateOf = (root: Partial<ListedRoot> & RootList['roots'][number]): PublicRootRow['state'] => {
        if (distrusted.has(root.publicKeySha256)) return 'distrusted';
        if (!store.settings.enabled) return 'off';
        return root.notAfter < nowMs() ? 'expired' : root.needsApproval ? 'pending' : 'trusted';
      };
      const rows = roots.map((root) => ({
        id: `smime/${root.sha256}`,
        subject: root.subject,
        notAfterMs: root.notAfter,
        distrustAfterMs: root.distrustAfter,
        state: stateOf(root),
      }));
      return {
        ...store.settings,
        isSetUp: store.origin !== null,
        defaultUrl: CCADB_URL,
        origin: originRow(origin),
        roots: rows,
      };
    },

    /** Newest first. */
    async history(): Promise<readonly PastRootListUpdate[]> {
      const stored = await deps.ledger.readStream(PUBLIC_ROOTS_STREAM);
      return stored.toReversed().flatMap((item) => {
        const event = decodeEvent<PublicRootsEvent>(publicRootsDecider, item);
        if (event.type !== 'PublicRootsUpdated') return [];
        const { position, atMs, actor, reason } = item;
        const update = { origin: originRow(event.origin), changes: changeRows(event) };
        return [{ position: String(position), atMs, actor, reason, ...update }];
      });
    },

    /** Absent fields are unchanged. Turning the store on also installs the shipped list, if that is newer. */
    async configure({ enabled, additions, url }: SettingsChange, by: Actor): Promise<void> {
      const { store } = models.publicRoots;
      const shipped = enabled ? await shippedList(store.newestAsOf) : null;
      if (shipped)
        await execute({ type: 'UpdatePublicRoots', ...shipped, force: true }, metaForStep(by, 'snapshot'));
      const settings = {
        ...(enabled !== undefined && { enabled }),
        ...(additions !== undefined && { additions }),
        ...(url !== undefined && { url }),
      };
      await execute({ type: 'ConfigurePublicRoots', ...settings }, by);
    },

    /** Replaces the list. A list with concerns is returned, but not applied, unless `force` is set. */
    async update(request: UpdateRequest, by: Actor): Promise<RootListUpdate> {
      const list = await listFor(request);
      const { store } = models.publicRoots;
      const content = list.roots.map(({ sha256, distrustAfter }) => `${sha256} ${distrustAfter}`).sort();
      const digest = createHash('sha256').update(content.join()).digest('hex');
      if ((request.expected ?? digest) !== digest)
        throw new AdminRefusal('conflict', 'The list has changed since the preview. Preview it again.');
      const concerns = concernsAbout(store, list);
      const losingTrust = countLosingTrust(models, list, nowMs());
      const applied = !request.dryRun && (request.force || concerns.length === 0);
      if (applied) await execute({ type: 'UpdatePublicRoots', ...list, force: request.force }, by);
      const changes = changeRows(changesTo(store, list));
      return { origin: originRow(list.origin), changes, concerns, losingTrust, digest, applied };
    },

    /** Approves, distrusts or re-admits a root. `id` may be a prefix. */
    async decide({ id, trust }: { id: string; trust: 'trusted' | 'distrusted' }, by: Actor): Promise<void> {
      const { roots } = models.publicRoots.store;
      const candidates = roots.map((root) => ({ id: `smime/${root.sha256}`, recipients: [], root }));
      const { sha256, publicKeySha256 } = resolveShortId(
        id,
        candidates,
        'There is no such public root.',
      ).root;
      const imported = models.certificates
        .authorities()
        .filter(({ facts }) => facts.publicKeySha256 === publicKeySha256);
      if (trust === 'trusted') {
        const refused = imported.find((item) => item.trust === 'distrusted' || item.status === 'revoked');
        if (refused) {
          const text = `This CA is distrusted or revoked in the certificate list, as smime/${refused.facts.sha256.slice(0, 16)}.`;
          throw new AdminRefusal('not-allowed', text);
        }
        await execute({ type: 'TrustPublicRoot', sha256 }, by);
        return;
      }
      await execute({ type: 'DistrustPublicRoot', sha256 }, by);
      // The same CA must not stay trusted as a private one.
      for (const known of imported) {
        if (models.authorities.anchor(known.facts.sha256)?.status === 'trusted')
          await trustCertificate(deps, known, trust, { ...by, ...metaForStep(by, known.facts.sha256) });
      }
    },
  };
}

const originRow = ({ kind, name, asOf }: ListOrigin): RootListOrigin => ({ kind, name, asOfMs: asOf });

function changeRows({ added, removed, changed }: ListChanges): RootChange[] {
  const row = (
    change: RootChange['change'],
    root: { sha256: string; subject: string; distrustAfter?: number | null },
  ): RootChange => ({
    change,
    id: `smime/${root.sha256}`,
    subject: root.subject,
    distrustAfterMs: root.distrustAfter ?? null,
  });
  return [
    ...added.map((root) => row(root.needsApproval ? 'pending' : 'added', root)),
    ...changed.map((root) => row('distrust-date', root)),
    ...removed.map((root) => row('removed', root)),
  ];
}
