/** A gateway behind a real Squid, with a time stamp server and a webhook whose certificates are from the company's CA. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import {
  opensslTsa,
  serveTsa,
  type TestTsa,
  type TsaServer,
} from '#test/support/node/formats/crypto/time-stamp/openssl-tsa.ts';
import { type PrivateCa, privateCa } from '#test/support/node/platform/fetch/private-ca.ts';
import { type Squid, squid } from '#test/support/node/platform/fetch/squid.ts';
import { PROGRAM } from '#test/support/program.ts';

let gateway: Gateway;
let proxy: Squid;
let tsa: TestTsa;
let tsaServer: TsaServer;
let tls: PrivateCa;
let webhook: Server;
let webhookHost: string;
const webhookRequests: string[] = [];

before(async () => {
  tsa = opensslTsa();
  tls = privateCa(tsa.folder);
  tsaServer = await serveTsa(tsa, tls.server);
  webhook = createServer(tls.server, ({ method, url }, response) => {
    webhookRequests.push(`${method} ${url}`);
    if (url === '/old') response.writeHead(308, { location: '/new' });
    if (url === '/busy') response.writeHead(429, { 'retry-after': '3000' });
    response.end();
  });
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  const { port } = webhook.address() as AddressInfo;
  webhookHost = `127.0.0.1:${port}`;
  proxy = await squid([port, Number(new URL(tsaServer.url).port)]);
  gateway = await runGateway({ fetch: { allowPrivate: ['127.0.0.1'], proxy: proxy.proxy } });
});
after(async () => {
  await gateway?.remove();
  await proxy?.stop();
  await tsaServer?.close();
  webhook?.close();
  tsa?.remove();
});

/** Returns the exit code, a space and all output, so that one pattern can match both. */
const sealgate = (...args: string[]): Promise<string> =>
  new Promise((resolve) => {
    execFile(process.execPath, [PROGRAM, ...args, '--config', gateway.settingsFile], (error, out, err) =>
      resolve(`${error?.code ?? 0} ${out}${err}`),
    );
  });

it('gets a time stamp once the server’s CA is trusted', async () => {
  const setTrust = async (pem: string): Promise<void> => {
    const file = join(tsa.folder, 'trust.pem');
    writeFileSync(file, pem);
    assert.match(
      await sealgate('timestamps', 'set', tsaServer.url, '--trust', file, '--reason', 'contracts'),
      /^0 /,
    );
  };
  await setTrust(tsa.root.toString());
  assert.match(
    await sealgate('timestamps', 'try', tsaServer.url),
    /^1 .*local issuer certificate; add the CA .*--trust/,
  );
  await setTrust(tsa.root + tls.ca);
  assert.match(await sealgate('timestamps', 'try', tsaServer.url), /^0 .*by .*Clock/);
  await proxy.waitForLogLine(`CONNECT ${new URL(tsaServer.url).host} 200 sealgate`);
});

it('delivers to a webhook once its CA is trusted, and follows a redirect', async () => {
  const setWebhook = [
    'alarms',
    'set',
    'chat',
    '--webhook',
    `https://${webhookHost}/old`,
    '--reason',
    'on call',
  ];
  await sealgate(...setWebhook);
  assert.match(
    await sealgate('alarms', 'test', 'chat'),
    /^1 .*first certificate; .*name that CA \(--trust\)/,
  );
  const bundle = join(tsa.folder, 'bundle.pem');
  writeFileSync(bundle, tsa.root.toString().repeat(6) + tls.ca);
  assert.match(await sealgate(...setWebhook, '--trust', bundle), /^0 /);
  // A change that names neither the address nor the CA keeps both.
  const secret = 'a secret of more than 24 characters';
  await gateway.admin.mutate('alarms.setChannel', { name: 'chat', kind: 'webhook', secret, reason: 'sign' });
  assert.match(await sealgate('alarms', 'test', 'chat'), /^0 /);
  assert.deepEqual(webhookRequests.slice(-2), ['POST /old', 'POST /new']);
  await proxy.waitForLogLine(`CONNECT ${webhookHost} 200 sealgate`);
});

it('does not retry a busy webhook before its Retry-After', async () => {
  await sealgate(
    'alarms',
    'set',
    'busy',
    '--webhook',
    `https://${webhookHost}/busy`,
    '--trust',
    tls.caFile,
    '--reason',
    'on call',
  );
  assert.match(await sealgate('alarms', 'test', 'busy'), /^1 .*status 429/);
  assert.match(await sealgate('alarms', 'test', 'busy'), /^1 .*asked to wait \d+ s more/);
  assert.equal(webhookRequests.filter((request) => request === 'POST /busy').length, 1);
});

it('keeps the proxy password out of the log, and refuses to change the proxy URL through the admin API', async () => {
  const value = JSON.stringify({ ...proxy.proxy, url: `http://${webhookHost}` });
  await assert.rejects(
    gateway.admin.mutate('settings.preview', { entries: [{ name: 'fetch.proxy', value }] }),
    /can be changed only on the host/,
  );
  assert.doesNotMatch(gateway.output(), /canary/); // Part of the password that squid() sets.
});
