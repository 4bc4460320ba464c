/** A process that dies and stays down is reported in the status, as an alert, and to monitoring systems. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { Alert } from '#node/admin/server/api/alert-source.ts';
import { PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import { freePort } from '#test/support/free-port.ts';
import { keepProcessDown } from '#test/support/gateway/keep-process-down.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { CHROMIUM } from '#test/support/node/formats/render/local-browser.ts';
import { SOFTHSM_MODULE } from '#test/support/node/pki/hsm/softhsm.ts';

const WAIT_MS = 60_000;
/** A load balancer's timeout, allowing for a busy machine. A request that waited for the ledger would take longer. */
const TIMEOUT_MS = 10_000;
let gateway: Gateway;

before(async () => {
  const portal = { port: await freePort() };
  const publish = { port: await freePort() };
  const webmail = { port: await freePort(), linkPort: await freePort() };
  const hsm = { module: SOFTHSM_MODULE, token: 'not there' };
  gateway = await runGateway({ portal, publish, webmail, hsm, render: { program: CHROMIUM } });
});
after(() => gateway?.remove());

interface Overview {
  readonly status: GatewayStatus;
  readonly alarms: readonly Alert[];
}

/** The processes reported as down, which must be the same everywhere. */
async function listProcessesDown(): Promise<string[]> {
  const overview = await gateway.admin.query<Overview>('status.overview').catch((error: Error) => error);
  if (overview instanceof Error) return ['web']; // It restarts along with the ledger.
  const { status, alarms } = overview;
  const down = status.processes.filter(({ state }) => state === 'down').map(({ name }) => name);
  const alerted = alarms.filter(({ code }) => code === 'process-down').map(({ facts }) => String(facts.name));
  assert.deepEqual(alerted.sort(), [...down].sort());
  return down;
}

describe('a process that stays down', () => {
  // `web` does the reporting; without it, the command line says that nothing responds.
  for (const name of PROCESS_NAMES.filter((candidate) => !['web', 'peer', 'mailbox'].includes(candidate))) {
    it(`is reported: ${name}`, async () => {
      await until(
        async () => (await listProcessesDown()).length === 0,
        WAIT_MS,
        () => gateway.output(),
      );
      const restoreProcess = keepProcessDown(gateway, name);
      try {
        await until(
          async () => (await listProcessesDown()).includes(name),
          WAIT_MS,
          () => gateway.output(),
        );
        const response = await fetch(`${gateway.webUrl}/readyz`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
        const health = (await response.json()) as { alarms: string[] };
        assert.ok(health.alarms.includes('process-down'));
        const metrics = await (await fetch(`${gateway.webUrl}/metrics`)).text();
        assert.match(metrics, new RegExp(`^sealgate_process_up\\{process="${name}"\\} 0$`, 'm'));
      } finally {
        restoreProcess();
      }
    });
  }
});
