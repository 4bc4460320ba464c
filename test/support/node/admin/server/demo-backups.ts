/** In-memory backups for admin API tests. None is scheduled at first, and each one that is started passes its test. */

import type { BackupService } from '#node/admin/features/system/backup/backup-service.ts';
import type { BackupPlanRow } from '#node/admin/features/system/backup/backup-types.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { NamedRun } from '#projections/backups.ts';

const DAY_MS = 86_400_000;

export function demoBackups(nowMs: number, done: (name: string, by: Actor) => void): BackupService {
  let plan: BackupPlanRow | null = null;
  const runs: NamedRun[] = [];
  const sizeBytes = 48_200_000;
  const add = (begunAt: number, end: NamedRun['end']): string => {
    const name = `sealgate-gateway-1-5f3a09c2-2030010${runs.length + 1}T020000Z.tar.gz.age`;
    runs.unshift({
      name,
      gateway: 'gateway-1',
      keys: [],
      place: '/mnt/backup',
      begunAt,
      end,
      endedAt: begunAt,
    });
    return name;
  };
  return {
    state: async () => ({
      ...{ gateway: 'gateway-1', signer: '5d3c'.repeat(8), plan, running: null, isOld: false, runs },
      nextAtMs: plan && nowMs + DAY_MS,
      lastTested: runs.find(({ end }) => end?.outcome === 'tested') ?? null,
      failed: runs[0]?.end?.outcome === 'failed' ? runs[0] : null,
    }),
    stored: async () =>
      runs
        .filter(({ end }) => end?.outcome === 'tested')
        .map(({ name, begunAt }) => ({ name, node: 'gateway-1-5f3a09c2', madeAtMs: begunAt, sizeBytes })),
    async set(change, by) {
      plan = change;
      add(nowMs - DAY_MS, { outcome: 'failed', problem: 'The S3 store cannot be reached (ECONNREFUSED).' });
      done('set backup plan', by);
    },
    async start(by) {
      done('start backup', by);
      return { name: add(nowMs, { outcome: 'tested', sizeBytes, position: '812', mails: 3, key: 'used' }) };
    },
    supportBundle: async () => ({
      fileName: 'sealgate-support.zip',
      mediaType: 'application/zip',
      base64: 'UEs=',
    }),
  };
}
