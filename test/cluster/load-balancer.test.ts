/**
 * A pair behind HAProxy and Postfix, both configured with what the CLI prints.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { promisify } from 'node:util';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { type RunningHaproxy, runHaproxy } from '#test/support/haproxy.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type Postfix, postconfLines, postfix } from '#test/support/node/mail/send/real-servers.ts';

const WITHIN_MS = 60_000;
const FRONTEND = '127.0.33.1';
const BALANCER = '127.0.33.2';
const CLIENT = '127.0.33.3';
const proxyProtocol = [BALANCER];
const NO_SERVER = /^$/;
const MAIL = 'From: a@ours.example\r\nSubject: test\r\n\r\ntext\r\n';

let cluster: ScratchCluster;
let first: Gateway;
let second: Gateway;
let haproxy: RunningHaproxy | undefined;
let mailServer: Postfix | undefined;
let printed: string;
let webPort: number;

/** Every service, on free ports. */
async function buildSettings(hostname: string) {
  const inside = await freePort();
  const outside = await freePort();
  const port = await freePort();
  const tlsPort = await freePort();
  const httpPort = await freePort();
  const ldapPort = await freePort();
  const ldapsPort = await freePort();
  const listeners = [
    { name: 'inside', zone: 'inside', port: inside, peers: ['127.0.0.0/8'], proxyProtocol },
    { name: 'outside', zone: 'outside', port: outside, proxyProtocol },
  ];
  return {
    hostname,
    receive: { listeners, submission: { address: '127.0.0.1', port, tlsPort, proxyProtocol } },
    web: { proxyProtocol, crl: { port: await freePort(), proxyProtocol } },
    portal: { port: await freePort(), proxyProtocol },
    publish: { port: await freePort(), httpPort, ldapPort, ldapsPort, tls: 'own-ca', proxyProtocol },
    webmail: { port: await freePort(), linkPort: await freePort(), proxyProtocol },
    health: { port: await freePort() },
    spool: { shadow: 'require' },
  };
}

before(async () => {
  cluster = await ScratchCluster.start({ settings: await buildSettings('gw1.example.org') });
  await cluster.init();
  await addDomain(cluster.first, 'ours.example');
  await cluster.join('auto', cluster.first, await buildSettings('gw2.example.org'));
  [first, second] = cluster.gateways as [Gateway, Gateway];
  await cluster.waitUntilHealthy(second);
  webPort = Number(new URL(first.webUrl).port);
});
after(async () => {
  await haproxy?.stop();
  await mailServer?.stop();
  await cluster?.remove();
});

const runClusterCommand = async (on: Gateway, ...args: string[]) =>
  succeeds(cli(on.settingsFile, 'cluster', ...args));
const setRunLevel = (on: Gateway, level: string) =>
  succeeds(cli(on.settingsFile, 'system', 'run-level', level, '--reason', 'test'));

/** Waits until HAProxy's checks have passed for all servers but those that match. */
async function waitUntilAllUpExcept(down: RegExp): Promise<void> {
  let servers: [string, string][] = [];
  const matches = async (): Promise<boolean> => {
    servers = Object.entries(await haproxy!.servers());
    return servers.every(([name, state]) => (down.test(name) ? /^DOWN / : /^UP L7OK/).test(state));
  };
  await until(matches, WITHIN_MS, () => `${servers.join('\n')}\n${cluster.output()}`);
  assert.equal(servers.length, 2 * 12); // Two gateways with twelve services each.
}

async function sendThroughHaproxy(to: string, by: Gateway[]): Promise<void> {
  const smtp = await RawSmtpClient.to(25, FRONTEND, CLIENT);
  await smtp.expect(220);
  await smtp.expectReply('EHLO client.example', 250);
  await smtp.envelope('a@partner.example', to);
  await smtp.expectReply('From: a@partner.example\r\nSubject: test\r\n\r\ntext\r\n.', 250);
  smtp.close();
  const { text } = await Promise.any(by.map((gateway) => gateway.arrival(to)));
  assert.ok(text.includes(`from client.example ([${CLIENT}])`), text);
}

it('prints a configuration with which HAProxy reaches every service of both gateways', async () => {
  const { out, error } = await runClusterCommand(first, 'haproxy', '--bind', FRONTEND);
  assert.equal(error, '');
  printed = out;
  // On one machine, the balancer needs a source address of its own.
  haproxy = await runHaproxy(printed.replace('default-server ', `default-server source ${BALANCER} `));
  await waitUntilAllUpExcept(NO_SERVER);
  await sendThroughHaproxy('one@ours.example', [first, second]);
  assert.equal((await fetch(`http://${FRONTEND}:${webPort}/healthz`)).status, 200);
  assert.equal((await fetch(`http://${FRONTEND}:${webPort}/metrics`)).status, 403);
  const ldaps = /listen ldaps\n +bind (\S+)/.exec(printed)?.[1];
  const env = { ...process.env, LDAPTLS_REQCERT: 'never' };
  await promisify(execFile)('ldapsearch', ['-x', '-H', `ldaps://${ldaps}`, '-s', 'base', '-b', ''], { env });
  assert.doesNotMatch(cluster.output(), /PROXY header/);
});

it('makes HAProxy and Postfix skip a gateway that greets with 421, while its admin UI stays available', async () => {
  const { out } = await runClusterCommand(second, 'mail-settings', '--for', 'postfix');
  mailServer = await postfix(...postconfLines(out));
  await setRunLevel(first, 'draining');
  await waitUntilAllUpExcept(/^(smtp|submission).*gw-1$/);
  await sendThroughHaproxy('two@ours.example', [second]);
  mailServer.sendmail('a@ours.example', 'three@ours.example', MAIL);
  await second.arrival('three@ours.example');
  assert.equal(mailServer.deferred(), 0);
  await setRunLevel(first, 'running');
  await waitUntilAllUpExcept(NO_SERVER);
});

it('still lists a gateway that is down, and HAProxy skips SMTP on the other because it cannot replicate mail', async () => {
  const file = join(second.layout.web, 'endpoints.json');
  await until(
    () => existsSync(file) && readFileSync(file, 'utf8').includes('listeners'),
    WITHIN_MS,
    () => file,
  );
  await killWithEtcd(first);
  await waitUntilAllUpExcept(/gw-1$|^(smtp|submission)/);
  assert.equal((await fetch(`http://${FRONTEND}:${webPort}/healthz`)).status, 200);
  assert.equal((await runClusterCommand(second, 'haproxy', '--bind', FRONTEND)).out, printed);
  const { out } = await runClusterCommand(second, 'mail-settings');
  assert.match(out, /ours.example. IN MX 10 gw1.example.org.\n +ours.example. IN MX 10 gw2.example.org./);
});
