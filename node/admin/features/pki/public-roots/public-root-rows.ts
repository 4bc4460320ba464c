/** The public root stores, their lists and their changes, as the admin API shows them. */

import type {
  ListChanges,
  ListConcern,
  ListOrigin,
  PublicRootSettings,
  RootPurpose,
} from '#domain/pki/certificates/public-roots.ts';

export interface PublicRootRow {
  /** `smime/<sha256 hex>` or `tls/<sha256 hex>` of its certificate. */
  readonly id: string;
  readonly subject: string;
  readonly notAfterMs: number;
  /** Certificates whose validity begins after this time are not trusted. */
  readonly distrustAfterMs: number | null;
  /** `pending`: awaits approval. `off`: the store is turned off. */
  readonly state: 'trusted' | 'pending' | 'distrusted' | 'expired' | 'off';
}

export interface PublicRootStatus extends PublicRootSettings {
  /** False until a list has been recorded. The store then shows the list that ships with this release. */
  readonly isSetUp: boolean;
}

export interface PublicRootStore extends PublicRootStatus {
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

export const toOriginRow = ({ kind, name, asOf }: ListOrigin): RootListOrigin => ({
  kind,
  name,
  asOfMs: asOf,
});

export function toChangeRows(purpose: RootPurpose, { added, removed, changed }: ListChanges): RootChange[] {
  const toRow = (
    change: RootChange['change'],
    root: { sha256: string; subject: string; distrustAfter?: number | null },
  ): RootChange => ({
    change,
    id: `${purpose}/${root.sha256}`,
    subject: root.subject,
    distrustAfterMs: root.distrustAfter ?? null,
  });
  return [
    ...added.map((root) => toRow(root.needsApproval ? 'pending' : 'added', root)),
    ...changed.map((root) => toRow('distrust-date', root)),
    ...removed.map((root) => toRow('removed', root)),
  ];
}
