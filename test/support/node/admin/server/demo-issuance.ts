/** In-memory profiles and bulk reissue, for admin API tests. */

import type {
  IssuanceService,
  ProfileRow,
  ReissueProgress,
} from '#node/admin/features/pki/authorities/issuance-service.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export function demoIssuance(perform: (name: string, by: Actor) => void): IssuanceService {
  let profiles: ProfileRow[] = [];
  let progress: ReissueProgress | null = null;
  const becomes = (name: string, by: Actor, change: Partial<ReissueProgress>): void => {
    perform(name, by);
    if (progress) progress = { ...progress, ...change };
  };
  return {
    profiles: async () => profiles,
    async setProfile(row, by) {
      perform(`profile ${row.domain}`, by);
      profiles = [...profiles.filter(({ domain }) => domain !== row.domain), row];
    },
    async removeProfile({ domain }, by) {
      perform(`no profile ${domain}`, by);
      profiles = profiles.filter((row) => row.domain !== domain);
    },
    reissue: async () => progress,
    countReissue: async () => 412,
    async beginReissue(plan, by) {
      perform('reissue', by);
      progress = {
        state: 'running',
        plan,
        people: 412,
        done: 150,
        begunAtMs: Date.now(),
        endedAtMs: null,
        afterFirst: false,
        cancelled: false,
        failed: [],
      };
    },
    pauseReissue: async (by) => becomes('pause', by, { state: 'paused' }),
    resumeReissue: async (_, by) => becomes('resume', by, { state: 'running' }),
    cancelReissue: async (by) =>
      becomes('cancel', by, { state: 'ended', cancelled: true, endedAtMs: Date.now() }),
  };
}
