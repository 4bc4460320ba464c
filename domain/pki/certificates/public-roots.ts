/**
 * A public root store: a maintained list of root CAs that are trusted for one purpose, and the operators' decisions
 * about them. These roots are not trust anchors in the sense of trust-anchor.ts, so nothing else relies on them.
 *
 * Each purpose has a stream. An update is recorded as its difference from the previous list.
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import {
  accept,
  type Decider,
  type Decision,
  type Instant,
  refuse,
  type Timed,
} from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';

export const ROOT_PURPOSES = ['smime', 'tls'] as const;
export type RootPurpose = (typeof ROOT_PURPOSES)[number];

export const ROOT_STREAMS = { smime: 'policy/public-roots', tls: 'policy/tls-roots' } as const;

/** Mozilla's roots with the email trust bit, as reported by the Common CA Database. */
export const CCADB_URL =
  'https://ccadb.my.salesforce-sites.com/mozilla/IncludedRootsDistrustSMIMEPEMCSV?TrustBitsInclude=Email';

/** Those with the websites trust bit. */
export const CCADB_TLS_URL =
  'https://ccadb.my.salesforce-sites.com/mozilla/IncludedRootsDistrustTLSSSLPEMCSV?TrustBitsInclude=Websites';

export interface RootName {
  readonly sha256: string;
  readonly subject: string;
}

export interface PublicRoot extends RootName {
  readonly publicKeySha256: string;
  readonly der: Base64Url;
  readonly notBefore: Instant;
  readonly notAfter: Instant;
  /** Certificates whose validity begins after this time are not trusted. */
  readonly distrustAfter: Instant | null;
}

export interface ListOrigin {
  readonly kind: 'snapshot' | 'download' | 'file';
  /** The NSS version, the URL or the file name. */
  readonly name: string;
  /** When the list was current. */
  readonly asOf: Instant;
}

export interface RootList {
  readonly origin: ListOrigin;
  readonly roots: readonly PublicRoot[];
  /** The fingerprints of roots that must not be added without approval. */
  readonly needApproval?: readonly string[];
}

export interface PublicRootSettings {
  readonly enabled: boolean;
  /** `approved`: a new root is trusted only after an operator has approved it. */
  readonly additions: 'automatic' | 'approved';
  /** Where updates are downloaded from. Null turns downloads off. */
  readonly url: string | null;
}

export interface ListedRoot extends PublicRoot {
  readonly needsApproval: boolean;
}

export interface ListChanges {
  readonly added: readonly ListedRoot[];
  readonly removed: readonly RootName[];
  readonly changed: readonly (RootName & {
    readonly before: Instant | null;
    readonly distrustAfter: Instant | null;
  })[];
}

/** Why a list is applied only if an operator forces it. */
export type ListConcern = 'much-shorter' | 'older';

export interface PublicRoots {
  readonly settings: PublicRootSettings;
  /** When the store was last turned on. */
  readonly enabledAt: Instant | null;
  readonly origin: ListOrigin | null;
  /** The date of the newest list so far. It is later than `origin.asOf` if an operator has gone back to an older one. */
  readonly newestAsOf: Instant;
  readonly roots: readonly ListedRoot[];
  /** The roots that updates have removed, oldest first. */
  readonly removed: readonly (ListedRoot & { readonly removedAt: Instant })[];
  /** The fingerprints of roots that an operator has approved. */
  readonly approved: readonly string[];
  /** By public key, so that the decision also covers cross-certificates and reissued roots. */
  readonly distrustedKeys: readonly string[];
  /** Version of the stream. */
  readonly version: number;
}

export type PublicRootsCommand = Timed<
  | ({ type: 'ConfigurePublicRoots' } & Partial<PublicRootSettings>)
  | ({ type: 'UpdatePublicRoots'; force: boolean } & RootList)
  | { type: 'TrustPublicRoot' | 'DistrustPublicRoot'; sha256: string }
>;

export type PublicRootsEvent = Timed<
  | ({ type: 'PublicRootsConfigured' } & PublicRootSettings)
  | ({ type: 'PublicRootsUpdated'; origin: ListOrigin } & ListChanges)
  | ({ type: 'PublicRootTrusted' | 'PublicRootDistrusted'; publicKeySha256: string } & RootName)
>;

type Refusal = 'unknown' | 'malformed' | 'doubtful-root-list';

const CONFIRM_MS = 30 * DAY_MS; // An unchanged download is recorded this often, to show that the list is still current.
const REMOVED_SHARE_MAX = 0.2; // The large clean-up in NSS 3.123 removed a seventh.
const NEW_ROOT_AGE_MAX_MS = 10 * 365 * DAY_MS; // Roots are a few years old when Mozilla admits them.

/** The listed roots, and the removed ones that an operator still distrusts, so that the decision can be seen and reversed. */
export function managedRoots({ roots, removed, distrustedKeys }: PublicRoots): ListedRoot[] {
  const distrusted = removed.filter(({ publicKeySha256 }) => distrustedKeys.includes(publicKeySha256));
  const unlisted = new Map(distrusted.map((root) => [root.sha256, root]));
  for (const { sha256 } of roots) unlisted.delete(sha256);
  return [...roots, ...unlisted.values()];
}

export const publicRootsDecider: Decider<PublicRootsCommand, PublicRootsEvent, PublicRoots, Refusal> = {
  initialState: {
    settings: { enabled: false, additions: 'automatic', url: CCADB_URL },
    enabledAt: null,
    origin: null,
    newestAsOf: 0,
    roots: [],
    removed: [],
    approved: [],
    distrustedKeys: [],
    version: 0,
  },
  schemas: { PublicRootsConfigured: 1, PublicRootsUpdated: 1, PublicRootTrusted: 1, PublicRootDistrusted: 1 },

  decide(command, store) {
    switch (command.type) {
      case 'ConfigurePublicRoots':
        return decideConfigure(command, store);
      case 'UpdatePublicRoots':
        return decideUpdate(command, store);
      case 'TrustPublicRoot':
      case 'DistrustPublicRoot':
        return decideTrust(command, store);
    }
  },

  evolve(state, event) {
    const store = { ...state, version: state.version + 1 };
    switch (event.type) {
      case 'PublicRootsConfigured': {
        const { enabled, additions, url, at } = event;
        const enabledAt = enabled ? (store.enabledAt ?? at) : null;
        return { ...store, settings: { enabled, additions, url }, enabledAt };
      }
      case 'PublicRootsUpdated':
        return applyUpdate(store, event);
      case 'PublicRootTrusted':
        return applyTrust(store, event);
      case 'PublicRootDistrusted':
        return { ...store, distrustedKeys: [...store.distrustedKeys, event.publicKeySha256] };
    }
  },
};

function applyUpdate(
  store: PublicRoots,
  event: PublicRootsEvent & { type: 'PublicRootsUpdated' },
): PublicRoots {
  const { origin, at } = event;
  const removedIds = new Set(event.removed.map(({ sha256 }) => sha256));
  const dates = new Map(event.changed.map(({ sha256, distrustAfter }) => [sha256, { distrustAfter }]));
  const remaining = store.roots.filter(({ sha256 }) => !removedIds.has(sha256));
  const removed = store.roots.filter(({ sha256 }) => removedIds.has(sha256));
  return {
    ...store,
    origin,
    newestAsOf: Math.max(store.newestAsOf, origin.asOf),
    roots: [...remaining.map((root) => ({ ...root, ...dates.get(root.sha256) })), ...event.added],
    removed: [...store.removed, ...removed.map((root) => ({ ...root, removedAt: at }))],
  };
}

function applyTrust(
  store: PublicRoots,
  { sha256, publicKeySha256 }: Pick<PublicRoot, 'sha256' | 'publicKeySha256'>,
): PublicRoots {
  const isApproval = store.roots.some((root) => root.sha256 === sha256 && root.needsApproval);
  return {
    ...store,
    roots: store.roots.map((root) => (root.sha256 === sha256 ? { ...root, needsApproval: false } : root)),
    approved: isApproval ? [...store.approved, sha256] : store.approved,
    distrustedKeys: store.distrustedKeys.filter((key) => key !== publicKeySha256),
  };
}

function decideConfigure(
  command: PublicRootsCommand & { type: 'ConfigurePublicRoots' },
  store: PublicRoots,
): Decision<PublicRootsEvent, Refusal> {
  const current = store.settings;
  const { enabled = current.enabled, additions = current.additions, url = current.url, at } = command;
  if (url !== null && !/^https:\/\/[^\s/?#@]+(?:[/?#]\S*)?$/.test(url)) return refuse('malformed');
  if (enabled === current.enabled && additions === current.additions && url === current.url) return accept();
  return accept({ type: 'PublicRootsConfigured', enabled, additions, url, at });
}

function decideUpdate(
  command: PublicRootsCommand & { type: 'UpdatePublicRoots' },
  store: PublicRoots,
): Decision<PublicRootsEvent, Refusal> {
  const { origin, roots, force, at } = command;
  if (roots.length === 0) return refuse('malformed');
  const changes = diffRootList(store, command);
  if (!hasChanges(changes)) {
    const newerByMs = origin.asOf - (store.origin?.asOf ?? 0);
    if (newerByMs <= (origin.kind === 'download' ? CONFIRM_MS : 0)) return accept();
  } else if (!force && findListConcerns(store, command).length > 0) return refuse('doubtful-root-list');
  return accept({ type: 'PublicRootsUpdated', origin, ...changes, at });
}

function decideTrust(
  command: PublicRootsCommand & { type: 'TrustPublicRoot' | 'DistrustPublicRoot' },
  store: PublicRoots,
): Decision<PublicRootsEvent, Refusal> {
  const root = managedRoots(store).find(({ sha256 }) => sha256 === command.sha256);
  if (!root) return refuse('unknown');
  const { sha256, subject, publicKeySha256 } = root;
  const isDistrusted = store.distrustedKeys.includes(publicKeySha256);
  const isTrustCommand = command.type === 'TrustPublicRoot';
  const isTrusted = !isDistrusted && !root.needsApproval;
  if (isTrustCommand ? isTrusted : isDistrusted) return accept();
  const type = isTrustCommand ? 'PublicRootTrusted' : 'PublicRootDistrusted';
  return accept({ type, sha256, subject, publicKeySha256, at: command.at });
}

/** Whether the list has a root with this key, and an operator has distrusted it. */
export const isDistrustedRoot = ({ distrustedKeys, roots }: PublicRoots, key: string): boolean =>
  distrustedKeys.includes(key) && roots.some(({ publicKeySha256 }) => publicKeySha256 === key);

const hasChanges = ({ added, removed, changed }: ListChanges): boolean =>
  added.length + removed.length + changed.length > 0;

/** The CCADB gives only the day, and NSS a time within it. */
const toDayNumber = (time: Instant | null): number => (time === null ? Infinity : Math.floor(time / DAY_MS));

/**
 * The first list needs no approval. Later, a root that is old or was removed before always does, because it may come
 * from an outdated list.
 */
export function diffRootList(store: PublicRoots, { roots, needApproval = [] }: RootList): ListChanges {
  const current = new Map(store.roots.map((root) => [root.sha256, root]));
  const listed = new Set(roots.map(({ sha256 }) => sha256));
  const needsApproval = ({ sha256, notBefore }: PublicRoot): boolean =>
    store.origin !== null &&
    (store.settings.additions === 'approved' ||
      needApproval.includes(sha256) ||
      store.removed.some((root) => root.sha256 === sha256) ||
      notBefore < store.origin.asOf - NEW_ROOT_AGE_MAX_MS);
  return {
    added: roots
      .filter(({ sha256 }) => !current.has(sha256))
      .map((root) => ({ ...root, needsApproval: needsApproval(root) })),
    removed: store.roots
      .filter(({ sha256 }) => !listed.has(sha256))
      .map(({ sha256, subject }) => ({ sha256, subject })),
    changed: roots.flatMap(({ sha256, subject, distrustAfter }) => {
      const before = current.get(sha256)?.distrustAfter;
      if (before === undefined || toDayNumber(before) === toDayNumber(distrustAfter)) return [];
      return [{ sha256, subject, before, distrustAfter }];
    }),
  };
}

/** Neither list format has a date or an end marker, so age and truncation are also inferred from the content. */
export function findListConcerns(store: PublicRoots, list: RootList): ListConcern[] {
  const changes = diffRootList(store, list);
  if (store.origin === null || !hasChanges(changes)) return [];
  const newest = (roots: readonly PublicRoot[]): Instant => Math.max(...roots.map((root) => root.notBefore));
  const isOlder =
    list.origin.asOf < store.origin.asOf ||
    newest(list.roots) < newest(store.roots) ||
    changes.changed.some(({ before, distrustAfter }) => toDayNumber(distrustAfter) > toDayNumber(before));
  const isMuchShorter = changes.removed.length > store.roots.length * REMOVED_SHARE_MAX;
  return [...(isMuchShorter ? (['much-shorter'] as const) : []), ...(isOlder ? (['older'] as const) : [])];
}
