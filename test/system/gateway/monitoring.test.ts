/**
 * Monitoring a gateway: a real rsyslog receives its log lines and alerts, promtool checks its metrics, and an alert
 * reaches three channels.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, it } from 'node:test';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import type { AlertMessage } from '#node/admin/features/monitoring/alerts/alert-messages.ts';
import type { MailFlow } from '#node/history/traces/queries/cluster-traces.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Rsyslog, rsyslog } from '#test/support/gateway/rsyslog.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';

const WAIT_MS = 120_000;
const KEY = Buffer.from('canary key of the webhook');
const SECRET = `whsec_${KEY.toString('base64')}`;
const ANNA = 'anna@example.org';
const BOB = 'bob@partner.example';
const TEAM = 'it@example.org';

let gateway: Gateway;
let logs: Rsyslog;
let spoolId = '';
const signedAlerts: AlertMessage[] = [];
const webhook = createServer(async (request, response) => {
  const body = await text(request);
  const { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': signature } = request.headers;
  if (signature === `v1,${createHmac('sha256', KEY).update(`${id}.${time}.${body}`).digest('base64')}`)
    signedAlerts.push(...JSON.parse(body).alarms);
  response.end();
});

const sealgate = async (...args: string[]): Promise<string> =>
  (await promisify(execFile)(process.execPath, [PROGRAM, ...args, '--config', gateway.settingsFile])).stdout;
const fetchMetrics = async (): Promise<string> => (await fetch(`${gateway.webUrl}/metrics`)).text();
const listWebhookCalls = (event: string) =>
  signedAlerts.filter((call) => call.event === event && call.code === 'syslog-away');

function promtool(args: readonly string[], input = ''): void {
  const { status, stdout, stderr } = spawnSync('promtool', args, { input, encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
}

before(async () => {
  logs = await rsyslog();
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  process.env.SEALGATE_TEST_LOG_LEVEL = 'info';
  gateway = await runGateway({
    logs: { syslog: logs.addresses.tls, tlsCaFile: logs.caFile },
    alarms: { raiseAfterMs: 1_000, endAfterMs: 1_000, pageUrl: 'https://admin.example.org' },
    fetch: { allowPrivate: ['127.0.0.1/32'] },
  });
});
after(async () => {
  webhook.close();
  await logs?.remove();
  await gateway?.remove();
});

it('reports that it has no mail domain at first, and relays mail while its log server is down', async () => {
  const { status } = await gateway.admin.query<{ status: { hasMailDomain: boolean } }>('status.overview');
  assert.equal(status.hasMailDomain, false);
  await addOurDomain(gateway, 'example.org');
  const mail = `From: ${BOB}\r\nTo: ${ANNA}\r\nSubject: canary subject\r\n\r\ncanary body\r\n`;
  const reply = await submit(gateway.outsidePort, { from: BOB, to: [ANNA], mail });
  spoolId = /test-gateway\.\d+\.\w{26}/.exec(reply)?.[0] ?? reply;
  await gateway.arrival(ANNA);
});

it('sends the alert about the log server by email and by a signed webhook', async () => {
  const file = join(gateway.folder, 'secret');
  writeFileSync(file, `${SECRET}\n`);
  const url = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}/canary-path`;
  await sealgate('alarms', 'set', 'pager', '--webhook', url, '--secret-file', file, '--reason', 'on call');
  await gateway.admin.mutate('alarms.setChannel', {
    name: 'team',
    kind: 'mail',
    target: TEAM,
    reason: 'on call',
  });
  const mail = await gateway.arrival(TEAM, (message) => message.text.includes('syslog-away'));
  assert.match(mail.text, /Subject: \[Sealgate test-gateway\] Warning: [A-Z]\w+ \w+ /);
  await until(() => listWebhookCalls('raised').length > 0, WAIT_MS, gateway.output);
  assert.equal(listWebhookCalls('raised')[0]?.link, 'https://admin.example.org/system/alarms');
  assert.match(await fetchMetrics(), /^sealgate_alarms\{code="syslog-away",severity="amber"\} 1$/m);
});

it('sends the buffered log lines with correlating IDs, and reports that the alert has cleared', async () => {
  await logs.start();
  for (const step of ['received', 'decided', 'delivered'])
    assert.equal((await logs.message(spoolId, `"mail ${step}"`)).priority, 'mail.info');
  assert.ok((await gateway.admin.query<{ mail: unknown }>('mails.get', { spoolId })).mail);
  await logs.message('"process":"receive"'); // The lines of a sandboxed process are forwarded too.
  const { requestId } = JSON.parse((await logs.message('people.addDomain')).text);
  const { rows } = await gateway.admin.query<{ rows: { kind: string }[] }>('audit.events', {
    search: requestId,
  });
  assert.deepEqual(
    rows.map(({ kind }) => kind),
    ['MailDomainAdded'],
  );
  await until(() => listWebhookCalls('ended').length > 0, WAIT_MS, gateway.output);
  assert.equal(listWebhookCalls('raised').length, 1);
  assert.match(await sealgate('alarms'), /warning +Logs cannot be sent to the syslog server/);
});

it('sends a test alert to a syslog channel', async () => {
  await gateway.admin.mutate('alarms.setChannel', {
    name: 'siem',
    kind: 'syslog',
    target: logs.addresses.tls,
    reason: 'office',
  });
  assert.match(await sealgate('alarms', 'test', 'siem'), /^sent/);
  const { id, priority } = await logs.message('"event":"test"');
  assert.equal(id, 'alarm');
  assert.equal(priority, 'mail.notice');
});

it('counts the message in metrics that promtool accepts, and in the charts', async () => {
  const exposition = await fetchMetrics();
  promtool(['check', 'metrics'], exposition);
  assert.match(
    exposition,
    /^sealgate_mails_total\{direction="incoming",protection="clear",outcome="passed"\} 1$/m,
  );
  assert.match(exposition, /^sealgate_mail_transit_seconds_bucket\{le="3600"\} 1$/m);
  assert.match(exposition, /^sealgate_web_nodejs_active_handles_total \d/m, 'a released metric name');
  assert.doesNotMatch(exposition, /@|example/);
  const { rows } = await gateway.admin.query<MailFlow>('mails.flow', { range: '7d' });
  assert.equal(
    rows.reduce((sum, row) => sum + row.fromOutside + row.incoming.clear, 0),
    2,
    'the message counts once as received from outside, and once as unencrypted',
  );
  assert.ok(rows.some(({ queueAgeMs }) => queueAgeMs === 0));
});

it('has every metric that the dashboard and the alert rules use, and their queries parse', async () => {
  const rulesFile = 'docs/examples/prometheus-alerts.yaml';
  const dashboard = JSON.parse(readFileSync('docs/examples/grafana-board.json', 'utf8')) as {
    panels: { targets: { expr: string }[] }[];
  };
  const queries = dashboard.panels.flatMap(({ targets }) =>
    targets.map(({ expr }) => expr.replaceAll('$__rate_interval', '5m')),
  );
  const dashboardRulesFile = join(gateway.folder, 'board.yaml');
  const rules = queries.map((expr, index) => ({ record: `query${index}`, expr }));
  writeFileSync(dashboardRulesFile, JSON.stringify({ groups: [{ name: 'board', rules }] }));
  promtool(['check', 'rules', rulesFile, dashboardRulesFile]);
  const alerts = parse(readFileSync(rulesFile, 'utf8')).groups[0].rules as { expr: string }[];
  const names = [...queries, ...alerts.map(({ expr }) => expr)].flatMap(
    (expr) => expr.match(/sealgate_\w+/g) ?? [],
  );
  assert.ok(names.length > 20);
  const exposition = await fetchMetrics();
  assert.deepEqual(
    names.filter((name) => !new RegExp(`^(# TYPE )?${name}[ {]`, 'm').test(exposition)),
    [],
  );
});

it('logs no secrets, and does not store the webhook secret in plain text', () => {
  const secrets = new RegExp(`canary|${SECRET.slice(6, 26)}`);
  const password = /password (\S+) \(shown/.exec(gateway.output())?.[1];
  const logged = JSON.stringify(logs.heard());
  assert.ok(password);
  assert.ok(!logged.includes(password));
  assert.doesNotMatch(logged + gateway.output(), secrets);
  const files = globSync('{web,trace,ledger}/**', { cwd: gateway.layout.root, withFileTypes: true }).filter(
    (entry) => entry.isFile(),
  );
  assert.ok(files.some(({ name }) => name === 'alarms.json'));
  for (const { parentPath, name } of files)
    assert.ok(!secrets.test(readFileSync(join(parentPath, name), 'latin1')), name);
});
