/** Asserts that a gateway reports its cluster's condition everywhere: `/readyz`, metrics, the cluster status and the CLI. */
import assert from 'node:assert/strict';
import type { ClusterCondition } from '#node/admin/features/system/cluster/cluster-condition.ts';
import { cli, type ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';

const WITHIN_MS = 120_000;

interface Readiness {
  readonly ready: boolean;
  readonly mode: string;
  readonly alarms: readonly string[];
}

/** Waits for the condition, and expects `sentence` in the output of `sealgate status`. Returns the `/readyz` response. */
export async function assertReportsCondition(
  cluster: ScratchCluster,
  gateway: Gateway,
  condition: ClusterCondition,
  sentence: RegExp | null,
): Promise<Readiness> {
  let last: Readiness | null = null;
  const isConditionMet = async (): Promise<boolean> => {
    last = (await (await fetch(`${gateway.webUrl}/readyz`)).json()) as Readiness;
    return last.mode === condition && (condition === 'well') === (last.alarms.length === 0);
  };
  await until(isConditionMet, WITHIN_MS, () => `${JSON.stringify(last)}\n${cluster.output()}`);
  const metrics = await (await fetch(`${gateway.webUrl}/metrics`)).text();
  assert.match(metrics, new RegExp(`^sealgate_cluster_condition\\{condition="${condition}"\\} 1$`, 'm'));
  assert.equal((await cluster.status(gateway)).condition, condition);
  const { code, out } = await cli(gateway.settingsFile, 'status');
  assert.equal(code, condition === 'well' ? 0 : 1, out);
  if (sentence !== null) assert.match(out, sentence);
  return last as unknown as Readiness;
}
