/** Two gateways and a witness with a new version available. */

import type { UpgradeRow, UpgradeService } from '#node/admin/features/system/upgrade/upgrade-service.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

const gateways = ['gw-2', 'gw-1'];
const witnesses = ['witness'];

export function fakeUpgrade(
  state: { upgrade: UpgradeRow | null },
  done: (name: string, by: Actor) => void,
): UpgradeService {
  const change = (to: Partial<UpgradeRow>): void => {
    state.upgrade &&= { ...state.upgrade, ...to };
  };
  return {
    status: async () => ({
      gateways: gateways.map((name) => ({ name, version: '0.1.0' })),
      witnesses,
      upgrade: state.upgrade,
      leftOut: [],
    }),
    plan: async ({ version = '0.2.0', withoutDrain }) => ({
      version,
      witnesses,
      offers: ['0.2.0'],
      turns: gateways.map((name) => ({
        name,
        runs: '0.1.0',
        byHand: name === 'gw-1',
        pausesChanges: false,
        drain: withoutDrain ? 'pause' : 'hand-over',
      })),
      obstacles: version === '0.2.0' ? [] : [`${version} is not available on gw-2`],
      obstacleCodes: version === '0.2.0' ? [] : [`${version} is not available on gw-2`],
    }),
    async begin({ version }, by) {
      const { actor, reason, atMs } = by;
      const turn = { done: 0, step: 'wait', byHand: false, detail: '' } as const;
      state.upgrade = {
        version,
        state: 'running',
        actor,
        reason,
        begunAtMs: atMs,
        changedAtMs: atMs,
        gateways,
        ...turn,
      };
      done(`upgrade to ${version}`, by);
    },
    async resume({ withoutDrain }, by) {
      change({ state: 'running', detail: '' });
      done(`upgrade goes on${withoutDrain ? ' without drain' : ''}`, by);
    },
    async cancel(by) {
      change({ state: 'called-off' });
      done('upgrade called off', by);
    },
  };
}
