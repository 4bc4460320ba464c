/** Trust anchors, and our own CAs with their latest CRLs. */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import {
  type CertificateAuthority,
  caDecider,
  type RevokedList,
  type RevokedSerial,
  revokedEntries,
} from '#domain/pki/certificates/certificate-authority.ts';
import { ISSUING_STREAM, type IssuingCas, issuingDecider } from '#domain/pki/certificates/issuing.ts';
import { type TrustAnchor, trustAnchorDecider } from '#domain/pki/certificates/trust-anchor.ts';
import { CategoryProjection, evolve } from './folds.ts';
import type { Projection, RecordedEvent } from './recorded-event.ts';

export type ActiveCa = Extract<CertificateAuthority, { status: 'active' }>;
export type KnownAnchor = Exclude<TrustAnchor, { status: 'absent' }>;

/** Revocations are saved as an array, newest first, because a linked list of thousands is too deep to serialise. */
interface SavedAuthorities {
  readonly authorities: readonly {
    readonly id: string;
    readonly state: CertificateAuthority;
    readonly revoked: readonly RevokedSerial[];
  }[];
  readonly anchors: ReadonlyMap<string, TrustAnchor>;
  readonly issuing: IssuingCas;
  readonly revision: number;
}

export class CaProjection implements Projection<SavedAuthorities> {
  readonly #cas = new CategoryProjection('authority', caDecider);
  readonly #anchors = new CategoryProjection('anchor', trustAnchorDecider);
  /** Which CAs issue. */
  issuing: IssuingCas = issuingDecider.initialState;
  /** Increases with every change, to invalidate data derived from anchors and CRLs. */
  revision = 0;

  apply(event: RecordedEvent): void {
    if (event.stream === ISSUING_STREAM) this.issuing = evolve(issuingDecider, this.issuing, event);
    if (this.#anchors.apply(event) || this.#cas.apply(event)) this.revision += 1;
  }

  save(): SavedAuthorities {
    const authorities = [...this.#cas.byId].map(([id, state]) => {
      if (state.status === 'absent') return { id, state, revoked: [] };
      return { id, state: { ...state, revoked: null }, revoked: revokedEntries(state.revoked).reverse() };
    });
    return { authorities, anchors: this.#anchors.byId, issuing: this.issuing, revision: this.revision };
  }

  restore(saved: SavedAuthorities): void {
    const authorities = saved.authorities.map(({ id, state, revoked }): [string, CertificateAuthority] => [
      id,
      state.status === 'absent' ? state : { ...state, revoked: toLinkedList(revoked) },
    ]);
    this.#cas.restore(new Map(authorities));
    this.#anchors.restore(saved.anchors);
    this.issuing = saved.issuing;
    this.revision = saved.revision;
  }

  *listActive(): Iterable<ActiveCa> {
    for (const authority of this.#cas.byId.values()) if (authority.status === 'active') yield authority;
  }

  /** The active anchors: those that operators trust, and our own CAs. */
  *anchors(): Iterable<KnownAnchor> {
    for (const anchor of this.#anchors.byId.values()) if (anchor.status === 'trusted') yield anchor;
  }

  findAnchor(sha256: string): KnownAnchor | null {
    const anchor = this.#anchors.byId.get(sha256);
    return anchor && anchor.status !== 'absent' ? anchor : null;
  }
}

function toLinkedList(entries: readonly RevokedSerial[]): RevokedList {
  return entries.reduceRight<RevokedList>((previous, entry) => ({ entry, previous }), null);
}

const OFFLINE_CRL_WARNING_MS = 30 * DAY_MS; // Time to fetch the offline key.
const CRL_WARNING_MS = 2 * DAY_MS; // CRLs are renewed four days before expiry, so something is wrong.
const CA_WARNING_MS = 365 * DAY_MS; // By then, it has been issuing shortened certificates for a year.

export interface CaWarning {
  readonly code: 'authority-list-ending' | 'authority-list-incomplete' | 'authority-ending';
  readonly name: string;
  readonly untilMs: number;
}

/** Warns about a CRL that expires soon, a CRL that lacks revocations because the key is offline, and a CA that expires soon. */
export function listCaWarnings(
  cas: Pick<CaProjection, 'listActive' | 'issuing'>,
  nowMs: number,
): CaWarning[] {
  const unexpired = [...cas.listActive()].filter(({ facts }) => facts.notAfter > nowMs);
  const newestByPurpose = new Set(new Map(unexpired.map((ca) => [ca.facts.purpose, ca])).values());
  return unexpired.flatMap((ca) => [
    ...crlWarnings(ca, nowMs),
    // The newest CA may only sign proofs, beside one that issues under an external root.
    ...(newestByPurpose.has(ca) || ca.facts.authorityId === cas.issuing.people
      ? expiryWarnings(ca, nowMs)
      : []),
  ]);
}

function crlWarnings({ facts, crl, crlIsDue, isKeyOffline }: ActiveCa, nowMs: number): CaWarning[] {
  if (!crl) return [];
  const details = { name: facts.subject, untilMs: crl.nextUpdate };
  if (isKeyOffline && crlIsDue) return [{ code: 'authority-list-incomplete', ...details }];
  const warningMs = isKeyOffline ? OFFLINE_CRL_WARNING_MS : CRL_WARNING_MS;
  return crl.nextUpdate < nowMs + warningMs ? [{ code: 'authority-list-ending', ...details }] : [];
}

function expiryWarnings({ facts }: ActiveCa, nowMs: number): CaWarning[] {
  if (facts.notAfter >= nowMs + CA_WARNING_MS) return [];
  return [{ code: 'authority-ending', name: facts.subject, untilMs: facts.notAfter }];
}
