/**
 * Changes to the TLS roots reach the processes of a running gateway, including the confined ones.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { hash, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext, rootCertificates } from 'node:tls';
import { listDataFiles } from '#node/admin/backup/data-files.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { type TlsCa, tlsCa } from '#test/support/node/mail/receive/tls-ca.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { ccadbReport, ccadbTlsReport } from '#test/support/node/pki/root-lists.ts';

let ca: TlsCa;
let gateway: Gateway;
let mirror: Server;
/** One for each step, so that no open connection is reused. */
let hops: NextHop[];

const run = (...args: string[]) => cli('--config', gateway.settingsFile)(...args);
const changeRoots = (...args: string[]): Promise<string> =>
  expectSuccess(run('roots', ...args, '--reason', 'test'));
const waitUntil = (condition: () => boolean | Promise<boolean>) => until(condition, 60_000, gateway.output);
const canDownload = async (): Promise<boolean> =>
  (await run('roots', 'update', '--tls', '--dry-run')).code === 0;
const rootId = (purpose: string): string => `${purpose}/${hash('sha256', new X509Certificate(ca.root).raw)}`;

before(async () => {
  ca = tlsCa('Stand-in');
  const { cert, key } = ca.issue(['localhost'], { use: 'serverAuth' });
  hops = await Promise.all([0, 1, 2].map(() => nextHop({ tls: createSecureContext({ cert, key }) })));
  mirror = createServer({ cert, key }, (_, response) =>
    response.end(ccadbTlsReport({ certificate: ca.root })),
  );
  await once(mirror.listen(0, '127.0.0.1'), 'listening');
  const routes = hops.map(({ port }, index) => ({
    domain: `hop${index}.example`,
    host: 'localhost',
    port,
    tls: 'verified',
  }));
  gateway = await runGateway({ send: { routes }, fetch: { allowPrivate: ['127.0.0.1/32'] } });
  for (const { domain } of routes) await addOurDomain(gateway, domain);
  await changeRoots('set', '--url', `https://localhost:${(mirror.address() as AddressInfo).port}/`);
});
after(async () => {
  await gateway?.remove();
  await Promise.all(hops.map((hop) => hop.close()));
  mirror.close();
  ca.remove();
});

async function sendTo(hop: number): Promise<void> {
  await sleep(300); // Each process caches the list for 250 ms, and nothing shows when the cache of `send` expires.
  const from = 'paul@partner.example';
  const to = `alice@hop${hop}.example`;
  await submit(gateway.outsidePort, { from, to: [to], mail: `From: ${from}\r\nTo: ${to}\r\n\r\nhello\r\n` });
}

const waitUntilDeferred = (error: RegExp): Promise<void> =>
  waitUntil(async () => error.test(await expectSuccess(run('queue', 'list', '--json'))));

async function replaceList(report: string, ...options: string[]): Promise<void> {
  const file = join(gateway.folder, 'roots.csv');
  writeFileSync(file, report);
  await changeRoots('update', file, '--force', ...options);
}

it('starts with the shipped list, and does not trust an S/MIME root for TLS', async () => {
  assert.match(await expectSuccess(run('roots')), /TLS list +NSS 3/);
  await replaceList(ccadbReport({ certificate: ca.root }));
  assert.equal(await canDownload(), false);
  await sendTo(0);
  await waitUntilDeferred(/issuer certificate/);
});

it('trusts a new root without a restart', async () => {
  await replaceList(ccadbTlsReport({ certificate: ca.root }), '--tls');
  await waitUntil(canDownload);
  await sendTo(1);
  await waitUntil(() => hops[1]!.mails.length === 1);
});

it('distrusts a root for both S/MIME and TLS, and can trust it again for TLS alone', async () => {
  assert.match(await changeRoots('distrust', rootId('smime')), /distrusted for S\/MIME and TLS/);
  await waitUntil(async () => !(await canDownload()));
  await sendTo(2);
  await waitUntilDeferred(/root CA is distrusted/);
  assert.equal(hops[2]!.mails.length, 0);
  await changeRoots('trust', rootId('tls'), '--only');
  await waitUntil(canDownload);
  assert.match(await expectSuccess(run('roots', 'list')), / distrusted /);
});

it('shows the distrust of a root that has left the list, and can lift it', async () => {
  await changeRoots('distrust', rootId('tls'));
  await replaceList(ccadbTlsReport({ certificate: `${rootCertificates[0]}\n` }), '--tls');
  assert.match(await expectSuccess(run('roots', 'list', '--tls')), / distrusted /);
  assert.doesNotMatch(await changeRoots('trust', rootId('tls'), '--only'), /trusted/);
  assert.doesNotMatch(await expectSuccess(run('roots', 'list', '--tls')), / distrusted /);
  await waitUntil(async () => !(await canDownload()));
});

it('repairs a damaged list, and includes it in backups', async () => {
  const { tlsRoots } = gateway.layout;
  const intact = readFileSync(tlsRoots, 'utf8');
  writeFileSync(tlsRoots, '');
  await waitUntil(() => readFileSync(tlsRoots, 'utf8') === intact);
  assert.ok([...listDataFiles(gateway.layout)].includes(tlsRoots));
});

it('explains how to stop trusting a root that Mozilla has removed', async () => {
  const buypassClass2 = 'tls/9a114025197c5bb9';
  await assert.rejects(changeRoots('distrust', buypassClass2), /delete it from your TLS CA files/);
});
