/** Real gateways: a redaction shows in the audit log and in past views, leaves etcd, and reaches a gateway that joins later. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { it } from 'node:test';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { filesContaining, META, pseudonymise } from '#test/support/consensus/redactions.ts';
import { until } from '#test/support/gateway/until.ts';

const WITHIN_MS = 240_000;

async function waitUntilErased(folder: string): Promise<void> {
  let found: string[] = [];
  const isClear = async (): Promise<boolean> => {
    found = await filesContaining(folder, 'quixberg');
    return found.length === 0;
  };
  await until(isClear, WITHIN_MS, () => found.join());
}

it('redacts an event on every gateway of a cluster', async (t) => {
  const cluster = await ScratchCluster.start({ settings: { cluster: { log: { trimEveryMs: '1s' } } } });
  const { first } = cluster;
  const ledger = createLedgerClient(first.layout.ledgerSocket);
  t.after(async () => {
    ledger.close();
    await cluster.remove();
  });
  await cluster.init();
  await addDomain(first, 'quixberg.example');
  const positionBefore = String((await ledger.head()).position);
  const listPastDomains = async (): Promise<string> =>
    (await succeeds(cli(first.settingsFile, 'domains', '--at', positionBefore))).out;
  assert.match(await listPastDomains(), /quixberg/);

  await ledger.redact(pseudonymise(await ledger.read(1n, 10_000), 'quixberg', 'erased'), META);
  assert.match(await listPastDomains(), /erased\.example/);
  await cluster.waitForDomain(first, 'erased.example');
  await waitUntilErased(first.layout.ledger);
  await waitUntilErased(first.layout.etcd);

  const second = await cluster.join();
  await cluster.waitForDomain(second, 'erased.example');
  const { rows } = await second.admin.query<{ rows: AuditRow[] }>('audit.events', {
    search: 'erased.example',
  });
  assert.ok(rows.length > 0);
  assert.ok(rows.every(({ redactedBy }) => redactedBy !== null));
  const file = join(cluster.folder, 'export.jsonl');
  await succeeds(cli(second.settingsFile, 'audit', 'export', file));
  const { out } = await succeeds(cli(second.settingsFile, 'audit', 'verify', file));
  assert.match(out, /except for recorded erasures[\s\S]* redacted, most recently/);
  assert.deepEqual(await filesContaining(second.layout.ledger, 'quixberg'), []);
});
