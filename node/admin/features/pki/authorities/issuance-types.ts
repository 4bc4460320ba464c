/** How certificates of people are issued: profiles of mail domains, and many certificates issued anew. */
import type { CertificateProfile } from '#domain/pki/certificates/certificate-profile.ts';
import type { Reissue, ReissuePlan } from '#domain/pki/certificates/reissue.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface ProfileRow {
  /** `*`: all domains without a profile of their own. */
  readonly domain: string;
  readonly profile: CertificateProfile;
}

export interface ReissueProgress {
  readonly state: Exclude<Reissue['status'], 'none'>;
  readonly plan: ReissuePlan;
  readonly people: number;
  readonly done: number;
  readonly begunAtMs: number;
  readonly endedAtMs: number | null;
  /** Paused after the first stage, to look at the result. */
  readonly afterFirst: boolean;
  readonly cancelled: boolean;
  /** Told at the end. */
  readonly failed: readonly { readonly address: string; readonly why: string }[];
}

export interface IssuanceService {
  profiles(): Promise<readonly ProfileRow[]>;
  setProfile(request: ProfileRow, by: Actor): Promise<void>;
  removeProfile(request: { domain: string }, by: Actor): Promise<void>;
  /** The one under way, or the last one; null: there was none. */
  reissue(): Promise<ReissueProgress | null>;
  /** How many people it would be for. */
  countReissue(request: Pick<ReissuePlan, 'scope'>): Promise<number>;
  /** Two persons may have to agree. */
  beginReissue(plan: ReissuePlan, by: Actor): Promise<void>;
  pauseReissue(by: Actor): Promise<void>;
  resumeReissue(request: { perMinute: number | null }, by: Actor): Promise<void>;
  /** What was issued stays; nothing more is revoked. */
  cancelReissue(by: Actor): Promise<void>;
}
