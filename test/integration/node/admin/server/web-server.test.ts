/** What the web process serves without a sign-in: the admin UI, its headers, health checks, metrics and the local socket. */

import assert from 'node:assert/strict';
import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { get, request as httpRequest } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { degraded, summariseCluster } from '#test/support/node/admin/server/fake-cluster/cluster-states.ts';
import { type RunningWeb, runningWeb } from '#test/support/node/admin/server/running-web.ts';
import { overrideStatus } from '#test/support/node/admin/server/sample-status.ts';

describe('the web process', () => {
  let web: RunningWeb;
  let folder: string;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sealgate-built-'));
    const uiRoot = join(folder, 'ui');
    mkdirSync(join(uiRoot, 'assets'), { recursive: true });
    const html = '<!doctype html><meta name="style-nonce" content="__STYLE_NONCE__"><p>start page';
    writeFileSync(join(uiRoot, 'index.html'), html);
    writeFileSync(join(uiRoot, 'assets', 'app-1a2b.js'), 'export {};');
    writeFileSync(join(folder, 'beside.txt'), 'not for you');
    web = await runningWeb({ uiRoot });
  });
  after(async () => {
    await web.dispose();
    await rm(folder, { recursive: true, force: true });
  });

  it('sends the start page with a policy that blocks third-party and inline code', async () => {
    const [first, second] = await Promise.all([fetch(`${web.url}/`), fetch(`${web.url}/certificates`)]);
    const policy = first.headers.get('content-security-policy') ?? '';
    assert.match(policy, /default-src 'none'/);
    assert.match(policy, /script-src 'self';/);
    assert.match(policy, /frame-ancestors 'none'/);
    assert.doesNotMatch(policy, /unsafe/);
    const nonce = /'nonce-([\w-]+)'/.exec(policy)?.[1];
    assert.ok(nonce && (await first.text()).includes(`content="${nonce}"`));
    assert.ok(!(await second.text()).includes(nonce), 'each response has a new nonce');
    assert.equal(first.headers.get('x-content-type-options'), 'nosniff');
    assert.equal(first.headers.get('referrer-policy'), 'no-referrer');
    assert.equal(first.headers.get('cache-control'), 'no-store');
  });

  it('serves the page of an address or a domain, although its path ends like a file name', async () => {
    for (const path of [
      '/people/anna@example.org',
      '/external-users/jo%40partner.de',
      '/domains/example.org',
    ])
      assert.equal((await fetch(`${web.url}${path}`)).status, 200, path);
    assert.equal((await fetch(`${web.url}/assets/missing.js`)).status, 404);
  });

  it('serves the files of the admin UI and no others', async () => {
    const asset = await fetch(`${web.url}/assets/app-1a2b.js`);
    assert.equal(asset.status, 200);
    assert.match(asset.headers.get('cache-control') ?? '', /immutable/);
    assert.doesNotMatch((await getRawPath(web.url, '/assets/')).body, /app-1a2b/, 'no directory listing');
    for (const path of [
      '/assets/../../beside.txt',
      '/..%2fbeside.txt',
      '/assets/%2e%2e/%2e%2e/beside.txt',
      '/index.html',
    ]) {
      const { status, body } = await getRawPath(web.url, path);
      assert.ok(status === 404 || !body.includes('not for you'), path);
      assert.ok(!body.includes('__STYLE_NONCE__'), path);
    }
  });

  it('is healthy while it runs, and ready while mail is accepted and processed', async (t) => {
    assert.equal((await fetch(`${web.url}/healthz`)).status, 200);
    assert.equal((await fetch(`${web.url}/readyz`)).status, 200);
    const healthy = await web.services.status.status();
    const withKeysDown = healthy.processes.map((p) =>
      p.name === 'keys' ? { ...p, state: 'down' as const } : p,
    );
    const restore = overrideStatus(t, web, { processes: withKeysDown });
    const notReady = await fetch(`${web.url}/readyz`);
    assert.equal(notReady.status, 503);
    assert.deepEqual(await notReady.json(), { ready: false, mode: 'single', alarms: ['process-down'] });
    restore();
    overrideStatus(t, web, { log: { ...healthy.log!, damagedAt: '17' } });
    assert.equal((await fetch(`${web.url}/readyz`)).status, 503);
  });

  it('serves metrics only to this machine, and they contain no addresses', async () => {
    const metrics = await (await fetch(`${web.url}/metrics`)).text();
    assert.match(metrics, /sealgate_ready 1/);
    assert.match(metrics, /sealgate_process_up\{process="keys"\} 1/);
    assert.doesNotMatch(metrics, /@/);
    const proxied = await fetch(`${web.url}/metrics`, { headers: { 'x-forwarded-for': '192.0.2.1' } });
    assert.equal(proxied.status, 403);
  });

  it('reports the cluster state to monitoring', async (t) => {
    const restore = overrideStatus(t, web, { cluster: summariseCluster(degraded['one-copy']) });
    const ready = await fetch(`${web.url}/readyz`);
    assert.equal(ready.status, 200);
    assert.deepEqual(await ready.json(), { ready: true, mode: 'one-copy', alarms: ['one-copy'] });
    const metrics = await (await fetch(`${web.url}/metrics`)).text();
    assert.match(metrics, /sealgate_cluster_condition\{condition="one-copy"\} 1/);
    assert.match(metrics, /sealgate_cluster_condition\{condition="well"\} 0/);
    assert.match(metrics, /sealgate_cluster_member_up\{member="gw-2",role="voter"\} 0/);
    assert.match(metrics, /sealgate_cluster_member_behind_events\{member="gw-2"\} 3/);
    restore();
    const standaloneMetrics = await (await fetch(`${web.url}/metrics`)).text();
    assert.doesNotMatch(standaloneMetrics, /sealgate_cluster_member_up\{/);
  });

  it('guards each route however its path is spelt, and accepts no large body without authentication', async () => {
    const send = (path: string, headers: Record<string, string>, bytes = 2): Promise<Response> =>
      fetch(`${web.url}${path}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', ...headers },
        body: `{${' '.repeat(bytes - 2)}}`,
      });
    const ownHeaders = { 'x-sealgate-request': 'test' };
    for (const path of ['/trpc/session.signOut', '/%74rpc/session.signOut', '/trp%63/session%2EsignOut']) {
      const forged = await send(path, {});
      assert.equal(forged.status, 403, path);
      assert.equal(forged.headers.get('cache-control'), 'no-store', path);
      assert.equal((await send(path, { ...ownHeaders, 'sec-fetch-site': 'cross-site' })).status, 403, path);
      assert.equal((await send(path, ownHeaders, 20_000)).status, 413, path);
      assert.equal((await send(path, ownHeaders)).status, 200, path);
    }
    for (const path of ['/', '/trpc', '/%74rpc', '/nothing', '/crl/internal.crl'])
      assert.ok([404, 413].includes((await send(path, ownHeaders, 20_000)).status), path);
    assert.equal((await send('/nothing', ownHeaders, 20_000)).status, 413);
  });

  it('serves the command line over a socket that only its own user can open', async () => {
    assert.equal(statSync(web.layout.webSocket).mode & 0o777, 0o600);
    const response = await postOverSocket(web.layout.webSocket, 'people.addDomain', {
      domain: 'socket.example',
    });
    assert.equal(response.status, 200, response.body);
    assert.equal((await web.changes('cli')).filter(({ kind }) => kind === 'MailDomainAdded').length, 2);
  });
});

function getRawPath(url: string, path: string): Promise<{ status: number; body: string }> {
  const { hostname, port } = new URL(url);
  return new Promise((resolve, reject) => {
    get({ hostname, port, path }, (response) => {
      let body = '';
      response.on('data', (chunk) => {
        body += chunk;
      });
      response.on('end', () => resolve({ status: response.statusCode ?? 0, body }));
    }).on('error', reject);
  });
}

function postOverSocket(
  socketPath: string,
  procedure: string,
  input: object,
): Promise<{ status: number; body: string }> {
  return new Promise((resolve, reject) => {
    const body = JSON.stringify(input);
    const headers = {
      'content-type': 'application/json',
      'content-length': body.length,
      'x-sealgate-request': 'cli',
    };
    const request = httpRequest(
      { socketPath, path: `/trpc/${procedure}`, method: 'POST', headers },
      (response) => {
        let text = '';
        response.on('data', (chunk) => {
          text += chunk;
        });
        response.on('end', () => resolve({ status: response.statusCode ?? 0, body: text }));
      },
    );
    request.on('error', reject);
    request.end(body);
  });
}
