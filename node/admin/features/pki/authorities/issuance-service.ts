/** Certificate profiles and bulk reissue for the admin server. */

import {
  ALL_DOMAINS,
  type CertificateProfile,
  certificateProfileDecider,
  profileStream,
} from '#domain/pki/certificates/certificate-profile.ts';
import {
  REISSUE_STREAM,
  type Reissue,
  type ReissuePlan,
  reissueDecider,
} from '#domain/pki/certificates/reissue.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import {
  effectiveNowMs,
  perform,
  type ServiceDeps,
  type WithOptionalTime,
} from '#node/admin/server/api/service-deps.ts';
import { isOrganizationIdentifier } from '#node/formats/crypto/x509/subject-profile.ts';
import { listUsersWithOldCertificates } from '#node/pki/ca/certified-keys.ts';
import { readIssuingCas } from '#node/pki/ca/own-ca.ts';
import { loadState } from '#node/storage/ledger/execute.ts';

export interface ProfileRow {
  /** `*` for all domains without their own profile. */
  readonly domain: string;
  readonly profile: CertificateProfile;
}

export interface ReissueProgress {
  readonly state: Exclude<Reissue['status'], 'none'>;
  readonly plan: ReissuePlan;
  /** Number of users in scope. */
  readonly people: number;
  /** Number of users whose certificates have been reissued. */
  readonly done: number;
  readonly begunAtMs: number;
  readonly endedAtMs: number | null;
  /** Whether it is paused after the first stage for review. */
  readonly afterFirst: boolean;
  readonly cancelled: boolean;
  /** The users that failed, with the reason in `why`. Filled in when the reissue ends. */
  readonly failed: readonly { readonly address: string; readonly why: string }[];
}

export function issuanceService(deps: ServiceDeps) {
  const { ledger, models } = deps;
  const loadReissue = (): Promise<Reissue> => loadState(ledger, reissueDecider, REISSUE_STREAM);
  const countRemaining = (scope: ReissuePlan['scope'], issuedBeforeMs: number): number =>
    listUsersWithOldCertificates(models, scope, issuedBeforeMs, effectiveNowMs(deps)).length;
  const runCommand = async (
    command: WithOptionalTime<Parameters<typeof reissueDecider.decide>[0]>,
    actor: Actor,
  ) => {
    await perform(deps, reissueDecider, REISSUE_STREAM, command, actor);
  };

  return {
    async profiles(): Promise<readonly ProfileRow[]> {
      const domains = [ALL_DOMAINS, ...[...models.users.domains()].map(({ domain }) => domain)];
      const rows = await Promise.all(
        domains.map(async (domain): Promise<ProfileRow[]> => {
          const profile = await loadState(ledger, certificateProfileDecider, profileStream(domain));
          return profile ? [{ domain, profile }] : [];
        }),
      );
      return rows.flat();
    },
    async setProfile({ domain, profile }: ProfileRow, actor: Actor) {
      if (domain !== ALL_DOMAINS && !models.users.findDomain(`x@${domain}`)) throw refusal('not-ours');
      const { organization } = profile;
      if (organization && !isOrganizationIdentifier(organization.identifier)) {
        throw new AdminRefusal('malformed', 'ca.invalidRegistrationNumber');
      }
      const command = { type: 'SetCertificateProfile', domain, profile } as const;
      await perform(deps, certificateProfileDecider, profileStream(domain), command, actor);
    },
    async removeProfile({ domain }: { domain: string }, actor: Actor) {
      const command = { type: 'RemoveCertificateProfile' } as const;
      await perform(deps, certificateProfileDecider, profileStream(domain), command, actor);
    },
    /** The running or most recent reissue; null if there has been none. */
    async reissue(): Promise<ReissueProgress | null> {
      const state = await loadReissue();
      return state.status === 'none' ? null : toProgress(state, countRemaining);
    },
    /** Number of users that a reissue would affect. */
    countReissue: async ({ scope }: Pick<ReissuePlan, 'scope'>) =>
      countRemaining(scope, Number.POSITIVE_INFINITY),
    /** May require four-eyes approval. */
    async beginReissue(plan: ReissuePlan, actor: Actor) {
      const { scope } = plan;
      const { people: issuingCa } = (await readIssuingCas({ ledger })).state;
      if (scope.kind === 'authority' && scope.authorityId === issuingCa) {
        throw new AdminRefusal('not-allowed', 'ca.sameIssuer');
      }
      const userCount = countRemaining(scope, actor.atMs);
      if (userCount === 0) throw refusal('nobody-to-do');
      const about = { scope: scopeLabel(scope), people: String(userCount) };
      await withApproval(deps, { kind: 'reissue-certificates', about, boundInput: plan }, actor, () =>
        runCommand({ type: 'BeginReissue', plan, people: userCount }, actor),
      );
    },
    pauseReissue: (actor: Actor) => runCommand({ type: 'PauseReissue', after: 'operator' }, actor),
    resumeReissue: ({ perMinute }: { perMinute: number | null }, actor: Actor) =>
      runCommand({ type: 'ResumeReissue', perMinute }, actor),
    /** Certificates already issued are kept; nothing further is revoked. */
    async cancelReissue(actor: Actor) {
      const state = await loadReissue();
      const done = state.status === 'none' ? 0 : toProgress(state, countRemaining).done;
      await runCommand({ type: 'EndReissue', done, failed: [], cancelled: true }, actor);
    },
  };
}

function toProgress(
  state: Exclude<Reissue, { status: 'none' }>,
  countRemaining: (scope: ReissuePlan['scope'], issuedBeforeMs: number) => number,
): ReissueProgress {
  const { status, plan, people, begunAt } = state;
  const hasEnded = status === 'ended';
  return {
    state: status,
    plan,
    people,
    done: hasEnded ? state.done : Math.max(0, people - countRemaining(plan.scope, begunAt)),
    begunAtMs: begunAt,
    endedAtMs: hasEnded ? state.endedAt : null,
    afterFirst: status === 'paused' && state.after === 'first-stage',
    cancelled: hasEnded && state.cancelled,
    failed: hasEnded ? state.failed : [],
  };
}

function scopeLabel(scope: ReissuePlan['scope']): string {
  if (scope.kind === 'all') return '*';
  return scope.kind === 'domain' ? scope.domain : scope.authorityId;
}
