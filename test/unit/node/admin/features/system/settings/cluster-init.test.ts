/** What `cluster init` says about the settings: beforehand, and when one of its steps fails. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { SHARED_SETTINGS_STREAM, sharedSettingsDecider } from '#domain/admin/setup/shared-settings.ts';
import { createSettingsSharing } from '#node/admin/features/system/settings/share-settings.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { writeSettings } from '#node/platform/config/edit-settings.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';
import { memoryLedger } from '#test/support/node/pki/keys/running-keys.ts';

const root = mkdtempSync(join(tmpdir(), 'sealgate-init-'));
after(() => rmSync(root, { recursive: true }));

type Step = 'sharing' | 'defaults' | 'write' | 'reload';

/** Returns the error message, and the names of the values that reached the event log. */
async function initFailingAt(step: Step, keepSettings = false): Promise<[string, string[]]> {
  const file = join(mkdtempSync(join(root, 'gateway-')), 'sealgate.yaml');
  writeFileSync(file, 'send: { routes: [{ domain: "*", host: relay.example }] }\n');
  const memory = memoryLedger();
  const append: typeof memory.append = (...request) => {
    const isFirst = memory.events.size === 0;
    if (step === (isFirst && !keepSettings ? 'sharing' : 'defaults'))
      throw new AdminRefusal('not-writable', quotedText('No majority.'));
    return memory.append(...request);
  };
  const ledger = { ...memory, append, head: async () => ({ position: 1n }) };
  const current = () => loadState(ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM);
  const cluster = { view: async () => ({ mode: 'cluster', quorum: true, members: [{ role: 'voter' }] }) };
  const applier: Partial<Parameters<typeof createSettingsSharing>[1]> = {
    runExclusive: (work) => work(),
    async writeFile(draft) {
      if (step === 'reload') writeSettings(draft);
      throw new Error('No space left.');
    },
  };
  const sharing = createSettingsSharing(
    { settings: loadSettings(file, undefined), ledger, cluster, feed: { waitForPosition() {} } } as never,
    applier as never,
    { follower: { current, save() {} } } as never,
  );
  const by = { actor: 'admin', reason: 'test', requestId: 'request', atMs: 1 };
  const message = await sharing.initCluster({ keepSettings }, by).then(
    () => 'no error',
    (error: Error) => error.message,
  );
  return [message, (await current()).values.map(({ name }) => name)];
}

it('says that the settings are shared if only the file could not be rewritten or reloaded', async () => {
  const [message, names] = await initFailingAt('write');
  assert.match(
    message,
    /^The cluster is created. The settings are shared, but .* could not be rewritten.*No space left.\nThen run: sealgate config share$/,
  );
  assert.ok(names.includes('send.routes') && names.includes('cluster.takeoverAfterMs'), names.join());
  assert.match((await initFailingAt('reload'))[0], /is rewritten, but the gateway did not reload it/);
});

it('names what is missing if the event log refuses a step', async () => {
  const [message, names] = await initFailingAt('sharing');
  assert.match(message, /its settings are not shared. No majority.\n.*config share; config set/);
  assert.deepEqual(names, []);
  assert.match(
    (await initFailingAt('defaults'))[0],
    /settings are shared, but .* defaults are not set.*\n.*config share; config set/,
  );
  assert.match(
    (await initFailingAt('defaults', true))[0],
    /created, but its failover defaults are not set.*\n.*commands: config set/,
  );
});

it('says in a dry run that the file is edited, and that older gateways cannot join', async () => {
  const rows = [{ name: 'send.routes', action: 'shared', scope: 'cluster', value: '' }];
  const dryRun = async (isWritable: boolean, ...flags: string[]): Promise<string> => {
    const answer = (procedure: string) =>
      procedure === 'cluster.plan' ? [] : { file: '/etc/sealgate.yaml', isWritable, rows };
    return (await runWith(answer, 'cluster', 'init', '--dry-run', ...flags)).text;
  };
  assert.match(
    await dryRun(true),
    /This edits \/etc\/sealgate.yaml.*--keep-settings.\n.*older release can then no longer join/,
  );
  for (const text of [await dryRun(true, '--keep-settings'), await dryRun(false)]) {
    assert.doesNotMatch(text, /This edits/);
    assert.match(text, /older release can then no longer join/);
  }
});
