/** The go-live checklist, computed from a real event log and from what another gateway reports. */

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { it, type TestContext } from 'node:test';
import { BACKUP_PLAN_STREAM, backupPlanDecider } from '#domain/admin/backup/backup-plan.ts';
import { type BackupResult, backupDecider, backupStream } from '#domain/admin/backup/backup-run.ts';
import { SIGN_IN_STREAM, signInDecider } from '#domain/admin/operators/sign-in-settings.ts';
import { CHECKLIST_STREAM, type ChecklistItem } from '#domain/admin/setup/checklist.ts';
import type { DrillReport } from '#domain/admin/system/drill-report.ts';
import { LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { RULE_SET_STREAM, ruleSetDecider } from '#domain/policy/rules/rule-set-record.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { recipientCheckRule } from '#domain/policy/templates/recipient-check.ts';
import { createDkimService } from '#node/admin/features/mail/dkim/dkim-service.ts';
import { createAlertsService } from '#node/admin/features/monitoring/alerts/alerts-service.ts';
import {
  type GatewayFacts,
  serversWithoutHttps,
} from '#node/admin/features/monitoring/checklist/checklist-problems.ts';
import { createGoLiveChecklist } from '#node/admin/features/monitoring/checklist/checklist-service.ts';
import { publicRootsService } from '#node/admin/features/pki/public-roots/public-roots-service.ts';
import { testLocalRoutes } from '#node/admin/features/system/drill/route-check.ts';
import type { ServerRow } from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { awaitReadModels, perform } from '#node/admin/server/api/service-deps.ts';
import { createRouteTestHandler } from '#node/mail/send/route-test.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { realParts } from '#test/support/node/admin/server/real-parts.ts';

const NOTHING_WRONG: GatewayFacts = {
  withoutHttps: [],
  failingChannels: [],
  uncheckedListeners: [],
  failedRoutes: [],
};

const server = (
  name: ServerRow['server'],
  source: ServerRow['source'],
  notAfterMs = Infinity,
): ServerRow => ({
  server: name,
  source,
  mayUseOwnAuthority: true,
  acme: null,
  mayShare: false,
  shared: null,
  certificate: source === 'none' ? null : { names: [], issuer: '', notAfterMs, sha256: '', intermediates: 0 },
});

async function setUp(t: TestContext) {
  const gateway = await realParts();
  t.after(gateway.stop);
  const environment = {
    /** The other gateway's response; undefined if there is no other gateway. */
    peer: undefined as GatewayFacts | null | undefined,
    web: server('web', 'none'),
    drill: null as DrillReport | null,
  };
  const { service } = createGoLiveChecklist({
    ...gateway.parts,
    gateways: {
      queryAll: async (query) =>
        environment.peer === undefined ? [] : [{ node: 'n2', name: 'gw-2', response: await query('n2') }],
    },
    peerProxy: { adminRequest: async () => JSON.stringify(environment.peer) },
    alertMonitor: { health: () => ({ sentAtMs: null, failure: null }) },
    servers: async () => ({ hostname: '', serviceName: null, rows: [environment.web] }),
    latestDrill: async () => environment.drill,
  });
  async function readItemState(item: ChecklistItem): Promise<string> {
    const { state, problem } = (await service.list()).find((row) => row.item === item)!;
    return state === 'open' ? [problem?.code, ...(problem?.names ?? [])].join(' ') : state;
  }
  return {
    gateway,
    parts: gateway.parts,
    asActor: () => gateway.asActor('cli'),
    environment,
    service,
    readItemState,
  };
}

it('starts with every applicable item open, and records when one is dismissed or restored', async (t) => {
  const { gateway, parts, service, readItemState } = await setUp(t);
  const done = (await service.list()).filter(({ state }) => state !== 'open').map(({ item }) => item);
  // There are no rules, and there is only one organisation.
  assert.deepEqual(done, ['configuration', 'public-links', 'signatures', 'isolation']);
  assert.deepEqual(
    (await service.list()).flatMap(({ item, notNeeded }) => (notNeeded ? `${item} ${notNeeded}` : [])),
    ['public-links noLinks', 'signatures notSigned', 'isolation oneOrganisation'],
  );
  await service.dismiss({ item: 'failover' }, gateway.asActor('olga'));
  await service.dismiss({ item: 'failover' }, gateway.asActor('otto'));
  assert.equal(await readItemState('failover'), 'dismissed');
  await service.restore({ item: 'failover' }, gateway.asActor('otto'));
  assert.equal(await readItemState('failover'), 'singleGateway');
  assert.deepEqual(
    (await parts.ledger.readStream(CHECKLIST_STREAM)).map(({ kind, actor }) => `${kind} ${actor}`),
    ['ChecklistItemDismissed operator/olga', 'ChecklistItemRestored operator/otto'],
  );
});

it('ticks backups only while every gateway has a recent, tested one at the current target', async (t) => {
  const { gateway, parts, asActor, environment, readItemState } = await setUp(t);
  const setPlan = (everyHours: number, path = '/backup') => {
    const plan = {
      keys: [],
      target: { kind: 'folder', path },
      everyHours,
      atHourUtc: 2,
      keepDays: 7,
    } as const;
    return perform(parts, backupPlanDecider, BACKUP_PLAN_STREAM, { type: 'SetBackupPlan', plan }, asActor());
  };
  const { node } = parts.settings;
  async function backUp(name: string, end: BackupResult): Promise<void> {
    const begin = { type: 'BeginBackup', gateway: node, keys: [], place: '' } as const;
    await perform(parts, backupDecider, backupStream(name), begin, asActor());
    await perform(parts, backupDecider, backupStream(name), { type: 'EndBackup', end }, asActor());
    gateway.advance(1000);
  }
  const tested = { outcome: 'tested', sizeBytes: 1, position: '1', mails: 0, key: 'used' } as const;
  await setPlan(0);
  assert.equal(await readItemState('backup'), 'noBackupSchedule');
  await setPlan(24);
  assert.equal(await readItemState('backup'), `noRecentBackup ${node}`);
  await backUp('a', tested);
  assert.equal(await readItemState('backup'), 'done');
  await backUp('b', { outcome: 'failed', problem: 'disk full' });
  assert.equal(await readItemState('backup'), `backupFailed ${node}`);
  await backUp('c', tested);
  await setPlan(24, '/elsewhere');
  assert.equal(await readItemState('backup'), `noRecentBackup ${node}`);
  await backUp('d', tested);
  environment.peer = NOTHING_WRONG;
  assert.equal(await readItemState('backup'), 'noRecentBackup gw-2');
  gateway.advance(3 * DAY_MS);
  assert.match(await readItemState('backup'), new RegExp(node));
});

it('ticks DKIM only while every mail domain signs', async (t) => {
  const { parts, asActor, readItemState } = await setUp(t);
  const dkim = createDkimService({ ...parts, fetch: { resolveRecords: async () => assert.fail('no DNS') } });
  const { name } = await dkim.create({ domain: 'example.org' }, asActor());
  assert.equal(await readItemState('dkim'), 'unsigned example.org');
  await dkim.activate({ domain: 'example.org', name, unchecked: true }, asActor());
  assert.equal(await readItemState('dkim'), 'done');
  await usersService(parts).addDomain({ domain: 'clinic.example' }, asActor());
  assert.equal(await readItemState('dkim'), 'unsigned clinic.example');
  assert.equal(await readItemState('inbound-checks'), 'unchecked outside');
  await dkim.setChecks({ listeners: 'all', seals: false, sealer: null }, asActor());
  assert.equal(await readItemState('inbound-checks'), 'done');
});

it('ticks the trust store and 2FA by their settings, and does not count our own CA', async (t) => {
  const { parts, asActor, readItemState } = await setUp(t);
  await parts.ca.ensure(asActor());
  await awaitReadModels(parts);
  assert.equal([...parts.models.cas.anchors()].length, 1);
  assert.equal(await readItemState('trust-store'), 'noRoots');
  await publicRootsService({ ...parts, fetch: null as never }).configure({ enabled: true }, asActor());
  assert.equal(await readItemState('trust-store'), 'done');
  const policy = { secondFactor: true, confirmDangerous: false };
  await perform(parts, signInDecider, SIGN_IN_STREAM, { type: 'SetPolicy', policy }, asActor());
  assert.equal(await readItemState('2fa'), 'done');
});

it('ticks alerts, HTTPS and failover only if every gateway responds and meets their conditions', async (t) => {
  const { parts, asActor, environment, readItemState } = await setUp(t);
  const alerts = createAlertsService({ ...parts, alertMonitor: null as never });
  await alerts.setChannel(
    { name: 'team', kind: 'mail', target: 'it@example.org', least: 'amber' },
    asActor(),
  );
  environment.web = server('web', 'uploaded');
  const readStates = async () => ({
    alerts: await readItemState('alerts'),
    https: await readItemState('https'),
  });
  assert.deepEqual(await readStates(), { alerts: 'done', https: 'done' });
  environment.peer = { ...NOTHING_WRONG, withoutHttps: ['web'], failingChannels: ['team'] };
  assert.deepEqual(await readStates(), { alerts: 'channelFailing team', https: 'noHttps web' });
  environment.peer = null;
  assert.deepEqual(await readStates(), { alerts: 'unreachable gw-2', https: 'unreachable gw-2' });
  const drill = { id: '', startedAtMs: 0, rounds: [], problems: [], untested: [] };
  environment.drill = { ...drill, state: 'passed', gateways: [parts.settings.node, 'gw-old'] };
  assert.equal(await readItemState('failover'), 'notDrilled gw-2');
  environment.drill = { ...drill, state: 'failed', gateways: [parts.settings.node, 'gw-2'] };
  assert.equal(await readItemState('failover'), 'drillFailed');
  environment.drill = { ...environment.drill, state: 'passed' };
  assert.equal(await readItemState('failover'), 'unreachable gw-2');
  environment.peer = { ...NOTHING_WRONG, failedRoutes: ['* (relay.example:587)'] };
  assert.equal(await readItemState('failover'), 'routesFailed gw-2: * (relay.example:587)');
  environment.peer = NOTHING_WRONG;
  assert.equal(await readItemState('failover'), `routesUntested ${parts.settings.node}`);
  const testing = testLocalRoutes(parts);
  const { queueCommands } = parts.layout;
  readdirSync(queueCommands).forEach(
    createRouteTestHandler(queueCommands, { listRoutes: () => [], listMailServers: () => [] } as never),
  );
  await testing;
  assert.equal(await readItemState('failover'), 'done');
  parts.settings.send.routes.push({ domain: '*', host: 'relay.example', port: 25, tls: 'verified' } as never);
  assert.equal(await readItemState('failover'), `routesUntested ${parts.settings.node}`);
});

it('lists a server as lacking HTTPS if its certificate has expired, or is from the built-in CA and not for the admin UI', () => {
  const settings = settingsSchema.parse({ data: '/nowhere' });
  const rows = [
    server('web', 'own-ca'),
    server('portal', 'own-ca'),
    server('publish', 'acme', 5),
    server('receive', 'none'),
  ];
  assert.deepEqual(serversWithoutHttps(rows, settings, 9), ['portal', 'publish']);
});

it('offers recipient checks from log format 6, and ticks them only while a rule enforces them', async (t) => {
  const { parts, asActor, service, readItemState } = await setUp(t);
  async function publish(...added: Rule[]): Promise<string> {
    const book = { ...DEFAULT_RULE_SET, rules: [...DEFAULT_RULE_SET.rules, ...added] };
    await perform(parts, ruleSetDecider, RULE_SET_STREAM, { type: 'SaveRuleSetDraft', book }, asActor());
    await perform(parts, ruleSetDecider, RULE_SET_STREAM, { type: 'PublishRuleSetDraft' }, asActor());
    return readItemState('recipient-checks');
  }
  assert.ok((await service.list()).every(({ item }) => item !== 'recipient-checks'));
  await perform(parts, logFormatDecider, LOG_FORMAT_STREAM, { type: 'RaiseLogFormat', format: 6 }, asActor());
  const check = recipientCheckRule('look-alike');
  assert.equal(await publish(), 'recipientsUnchecked');
  assert.equal(await publish({ ...check, monitor: true }), 'recipientsMonitored');
  assert.equal(await publish(check), 'done');
  assert.equal(await publish({ ...check, disabled: true }), 'recipientsUnchecked');
  await service.dismiss({ item: 'recipient-checks' }, asActor());
  assert.equal(await readItemState('recipient-checks'), 'dismissed');
});
