/** What `cluster init` does around the ledger's commit: when a step fails, when it is repeated, and in a dry run. */

import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import {
  SHARED_SETTINGS_STREAM,
  type SharedValue,
  sharedSettingsDecider,
} from '#domain/admin/setup/shared-settings.ts';
import { FAILOVER_DEFAULTS } from '#domain/cluster/failover-defaults.ts';
import {
  failoverAlerts,
  loadUnrecordedDefaults,
} from '#node/admin/features/system/settings/failover-settings.ts';
import { SharedFollower } from '#node/admin/features/system/settings/follow-shared.ts';
import { createClusterInit } from '#node/admin/features/system/settings/init-cluster.ts';
import { createSettingsSharing } from '#node/admin/features/system/settings/share-settings.ts';
import type { FoundingSettings } from '#node/cluster/administration/port.ts';
import { type SettingsDraft, writeSettings } from '#node/platform/config/edit-settings.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { formatSharedFile } from '#node/platform/config/shared-file.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { execute, loadState } from '#node/storage/ledger/execute.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';
import { memoryLedger } from '#test/support/node/pki/keys/running-keys.ts';

const root = mkdtempSync(join(tmpdir(), 'sealgate-init-'));
after(() => rmSync(root, { recursive: true }));

const ROUTES = 'send: { routes: [{ domain: "*", host: relay.example }] }\n';
const TAKEOVER = 'cluster.takeoverAfterMs';
const OFFLINE = 'cluster.offlineLimitMs';

/** A gateway's admin services over a ledger in memory. */
function createGateway(text = ROUTES) {
  const file = join(mkdtempSync(join(root, 'gateway-')), 'sealgate.yaml');
  writeFileSync(file, text);
  const settings = loadSettings(file, undefined);
  const layout = dataLayout(settings.data);
  const ledger = { ...memoryLedger(), head: async () => ({ position: 1n }) };
  const state = {
    members: [{ role: 'voter' }],
    isDiskFull: false,
    startProblem: '',
    reloads: 0,
    requests: 0,
  };
  const nextActor = () => ({ actor: 'admin', reason: 'test', requestId: `${state.requests++}`, atMs: 1 });
  const loadShared = () => loadState(ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM);
  const applier = {
    isBusy: () => false,
    runExclusive: (work: () => unknown) => work(),
    async writeFile(draft: SettingsDraft) {
      if (state.isDiskFull) throw new Error('No space left.');
      writeSettings(draft);
      return { kind: 'in-force', problem: '' };
    },
  };
  const deps = {
    settings,
    layout,
    ledger,
    log: { error() {} },
    cluster: { view: async () => ({ mode: 'voter', quorum: true, members: state.members }) },
    feed: { waitForPosition() {} },
    models: {
      signIn: { logFormat: 5 },
      get position() {
        return state.requests++;
      },
    },
  };
  const supervisor = {
    lastRestart: async () => null,
    async reload() {
      state.reloads++;
      return state.startProblem
        ? { kind: 'refused', problem: state.startProblem }
        : { kind: 'done', failed: [] };
    },
  };
  const follower = new SharedFollower({
    ...deps,
    applier,
    supervisor,
    queryPeers: async () => [],
  } as never);
  const sharing = createSettingsSharing(deps as never, applier as never, { follower } as never);
  const initCluster = createClusterInit(deps as never, applier as never, { follower } as never, sharing);

  async function record(values: readonly SharedValue[], setAsDefault = false): Promise<void> {
    const { revision } = await loadShared();
    const fields = { gateway: settings.node, revision, values, setAsDefault, at: 1 };
    const command = { type: 'ChangeSharedSettings', ...fields } as const;
    await execute(ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM, command, nextActor());
  }

  async function formCluster({ moved, defaults }: FoundingSettings): Promise<void> {
    if (moved) await record(moved, true);
    await record(defaults);
    writeDurable(layout.clusterFile, '{}');
  }

  return {
    state,
    layout,
    follower,
    loadShared,
    record,
    formCluster,
    init: (keepSettings = false, form = formCluster) => initCluster({ keepSettings }, nextActor(), form),
    hasRoutesInFile: () => readFileSync(file, 'utf8').includes('relay.example'),
    listSharedNames: async () => (await loadShared()).values.map(({ name }) => name),
    alerts: async () =>
      failoverAlerts(settings, (await loadShared()).values, await loadUnrecordedDefaults(ledger)),
    async rollBack(): Promise<void> {
      const { revision } = await loadShared();
      const command = { type: 'RollBackSharedSettings', revision, problem: 'slow', at: 2 } as const;
      await execute(ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM, command, nextActor());
    },
  };
}

it('says that the cluster exists if the file cannot be rewritten, and rewrites it when repeated', async () => {
  const gateway = createGateway();
  gateway.state.isDiskFull = true;
  await assert.rejects(
    gateway.init(),
    /The cluster is created. The settings are shared, but .*No space left/,
  );
  assert.deepEqual(await gateway.listSharedNames(), ['send.routes', TAKEOVER, OFFLINE]);
  await gateway.follower.poll();
  gateway.state.isDiskFull = false;
  await gateway.init();
  assert.equal(gateway.hasRoutesInFile(), false);
});

it('keeps the file if an earlier request created the cluster without sharing', async () => {
  const gateway = createGateway();
  const formClusterAndFail = async (): Promise<void> => {
    await gateway.formCluster({ moved: null, defaults: FAILOVER_DEFAULTS });
    throw new Error('This gateway is a member of a cluster.');
  };
  assert.equal(await gateway.init(false, formClusterAndFail), null);
  await gateway.follower.poll();
  assert.equal(await gateway.init(), null, 'repeating the command does not share them either');
  assert.equal(gateway.hasRoutesInFile(), true);
  assert.deepEqual(await gateway.listSharedNames(), [TAKEOVER, OFFLINE]);
});

it('is refused once another member has joined', async () => {
  const gateway = createGateway();
  await gateway.init();
  gateway.state.members.push({ role: 'standby' });
  await assert.rejects(gateway.init(), /already a member/);
});

it('never rolls back the failover settings, and reports that they are not in effect', async () => {
  const gateway = createGateway();
  await gateway.init(true);
  gateway.state.startProblem = 'protect: it crashes';
  await gateway.follower.poll();
  await gateway.follower.poll();
  assert.deepEqual(await gateway.listSharedNames(), [TAKEOVER, OFFLINE]);
  assert.equal(gateway.follower.problem(), 'protect: it crashes');
});

it('asks for the restart again if the admin server was killed after saving the settings', async () => {
  const gateway = createGateway();
  await gateway.init(true);
  const { revision, values } = await gateway.loadShared();
  writeDurable(gateway.layout.sharedSettings, formatSharedFile({ revision, values, needsReload: true }));
  assert.equal((await gateway.follower.progress()).state, 'restarting');
  await gateway.follower.poll();
  await gateway.follower.poll();
  assert.equal(gateway.state.reloads, 1);
  assert.equal((await gateway.follower.progress()).state, 'applied');
});

it('does not call the settings applied if that restart fails', async () => {
  const gateway = createGateway();
  await gateway.init(true);
  const { revision, values } = await gateway.loadShared();
  writeDurable(gateway.layout.sharedSettings, formatSharedFile({ revision, values, needsReload: true }));
  gateway.state.startProblem = 'The port is in use.';
  await gateway.follower.poll();
  await gateway.follower.poll();
  const { state, problem } = await gateway.follower.progress();
  assert.deepEqual({ state, problem }, { state: 'restart-needed', problem: 'The port is in use.' });
});

it('raises alerts if release 1.0 rolled back the failover settings, until `cluster init` records them again', async () => {
  const gateway = createGateway();
  await gateway.formCluster({ moved: null, defaults: FAILOVER_DEFAULTS });
  await gateway.rollBack();
  const [takeover, offline] = (await gateway.alerts()).map(({ sentence }) => sentence);
  assert.match(takeover ?? '', /^Takeover .* sealgate config set cluster.takeoverAfterMs 2m --cluster/);
  assert.match(offline ?? '', /^Offline .* sealgate config set cluster.offlineLimitMs 72h --cluster/);
  await gateway.init();
  assert.deepEqual(await gateway.alerts(), []);
  assert.equal(gateway.hasRoutesInFile(), true);
});

it('keeps failover settings that an operator has turned off, and raises no alert for them', async () => {
  const inFile = createGateway('cluster: { takeoverAfterMs: never, offlineLimitMs: "off" }\n');
  assert.deepEqual(await inFile.alerts(), []);

  const gateway = createGateway();
  await gateway.init(true);
  const never = { scope: 'cluster', name: TAKEOVER, value: 'never' };
  await gateway.record([never, { scope: 'cluster', name: OFFLINE, value: '' }]);
  assert.deepEqual(await gateway.alerts(), []);
  await gateway.init(true);
  assert.deepEqual((await gateway.loadShared()).values, [never]);
});

it('says in a dry run that the file is edited, and that older gateways cannot join', async () => {
  const rows = [{ name: 'send.routes', action: 'shared', scope: 'cluster', value: '' }];
  const dryRun = async (isWritable: boolean, ...flags: string[]): Promise<string> => {
    const respond = (procedure: string) =>
      procedure === 'cluster.plan' ? [] : { file: '/etc/sealgate.yaml', isWritable, rows };
    return (await runWith(respond, 'cluster', 'init', '--dry-run', ...flags)).text;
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
