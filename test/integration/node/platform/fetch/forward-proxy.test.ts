/** Outgoing HTTP through a real Squid, from a gateway whose own resolver knows few names. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { type AddressInfo, connect, createServer as createTcpServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { setTimeout as wait } from 'node:timers/promises';
import { createServer as createTlsServer } from 'node:tls';
import { decode, encode } from 'dns-packet';
import { createS3Store } from '#node/admin/backup/stores/s3-store.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import type { ProxySettings } from '#node/platform/config/proxy-settings.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedExchange, guardedGet } from '#node/platform/fetch/guarded-request.ts';
import { type HttpSettings, sendHttp } from '#node/platform/fetch/http-client.ts';
import type { FetchResult } from '#node/platform/fetch/port.ts';
import { freePort } from '#test/support/free-port.ts';
import { privateCa } from '#test/support/node/platform/fetch/private-ca.ts';
import { type Squid, squid } from '#test/support/node/platform/fetch/squid.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-proxy-'));
const tls = privateCa(folder);
const loopback = parseAllowedRanges(['127.0.0.1']);
const limits = { timeoutMs: 60_000, bytesMax: 1000 };
const requests: IncomingMessage[] = [];
const servers: Server[] = [];
let proxy: Squid;
let httpPort: number;
let httpsPort: number;
let crlNumber = 0;

function dnsResponse(query: Buffer): Buffer {
  const SERVFAIL = 2;
  const NXDOMAIN = 3;
  const { questions = [] } = decode(query);
  const { name = '', type } = questions[0] ?? {};
  const data = { 'www.good.test': '127.0.0.1', 'www.hidden.test': '127.0.0.2' }[name];
  const flags = data ? 0 : name === 'www.broken.test' ? SERVFAIL : NXDOMAIN;
  return encode({
    type: 'response',
    flags,
    questions,
    answers: data && type === 'A' ? [{ name, type, data }] : [],
  });
}

const handleRequest: RequestListener = async (request, response) => {
  requests.push(request);
  const { pathname, searchParams } = new URL(request.url ?? '', 'http://server');
  if (searchParams.has('to')) response.writeHead(302, { location: searchParams.get('to') ?? '' }).end();
  else if (pathname === '/dns-query') response.end(dnsResponse(await buffer(request)));
  else if (pathname === '/bucket') response.end('<ListBucketResult></ListBucketResult>');
  else if (pathname === '/large') response.end(Buffer.alloc(1_000_000));
  else if (pathname === '/crl')
    response.writeHead(200, { 'cache-control': 'max-age=9999' }).end(`${++crlNumber}`);
  else response.end(`${request.method} ${await text(request)}`.trim());
};

async function listen(server: Server): Promise<number> {
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Squid behind a TLS terminator. */
function startTlsProxy(): Promise<number> {
  return listen(
    createTlsServer(tls.server, (client) => {
      const upstream = connect(Number(new URL(proxy.proxy.url).port), '127.0.0.1');
      client
        .on('error', () => upstream.destroy())
        .pipe(upstream.on('error', () => client.destroy()))
        .pipe(client);
    }),
  );
}

before(async () => {
  httpPort = await listen(createServer(handleRequest));
  httpsPort = await listen(createSecureServer(tls.server, handleRequest));
  proxy = await squid([httpsPort]);
});
after(async () => {
  await proxy?.stop();
  for (const server of servers) server.close();
  rmSync(folder, { recursive: true });
});

/** `known`: what the gateway's own resolver has, by name. */
function proxySettings(
  change: Partial<ProxySettings> = {},
  known: Record<string, string[]> = {},
): HttpSettings {
  const find = async (name: string): Promise<string[]> =>
    known[name] ?? Promise.reject(Object.assign(new Error(name), { code: 'ENOTFOUND' }));
  const nameResolver = { resolveAddresses: find, resolveNameServers: find };
  return { proxy: { ...proxy.proxy, except: [], ...change }, tlsCaFile: tls.caFile, nameResolver };
}

const get = (url: string, settings = proxySettings()): Promise<FetchResult> =>
  guardedGet({ ...limits, url }, loopback, settings);
const formatResult = (result: FetchResult): string =>
  result.kind === 'ok' ? Buffer.from(result.bytes).toString() : `${result.kind}: ${result.detail}`;
const httpAndHttpsUrls = (host: string): string[] => [
  `http://${host}:${httpPort}/`,
  `https://${host}:${httpsPort}/`,
];

describe('a request through the proxy', () => {
  it('uses the absolute form for HTTP and a tunnel for HTTPS; the server sees no proxy password', async () => {
    for (const url of httpAndHttpsUrls('www.partner.test')) {
      const request = { ...limits, url, method: 'POST', headers: {}, body: Buffer.from('ocsp') } as const;
      const result = await guardedExchange(request, loopback, proxySettings());
      assert.equal(result.kind === 'ok' ? Buffer.from(result.bytes).toString() : result.detail, 'POST ocsp');
      const { headers } = requests.at(-1) ?? assert.fail();
      assert.equal(headers.host, new URL(url).host);
      assert.equal(headers['proxy-authorization'], undefined);
      assert.match(headers['user-agent'] ?? '', /^Sealgate\//);
    }
    await proxy.waitForLogLine(`POST http://www.partner.test:${httpPort}/ 200 sealgate`);
    await proxy.waitForLogLine(`CONNECT www.partner.test:${httpsPort} 200 sealgate`);
  });

  it('can be a PUT with an API key, as a revocation at DigiCert is', async () => {
    const url = `https://www.partner.test:${httpsPort}/revoke`;
    const headers = { 'x-dc-devkey': 'KEY' };
    const request = { ...limits, url, method: 'PUT', headers, body: Buffer.from('{}') } as const;
    const result = await guardedExchange(request, loopback, proxySettings());
    assert.equal(result.kind === 'ok' ? Buffer.from(result.bytes).toString() : result.detail, 'PUT {}');
    assert.equal(requests.at(-1)?.headers['x-dc-devkey'], 'KEY');
  });

  it('checks the certificate of the server inside the tunnel', async () => {
    const untrusted = await get(`https://www.partner.test:${httpsPort}/`, {
      ...proxySettings(),
      tlsCaFile: undefined,
    });
    assert.deepEqual(untrusted, {
      kind: 'failed',
      detail: 'unable to verify the first certificate',
      code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
      isProxied: true,
    });
    assert.match(
      formatResult(await get(`https://www.other.test:${httpsPort}/`)),
      /^failed: Hostname.* does not match/,
    );
  });

  it('gets no stale copy from the cache', async () => {
    const url = `http://www.partner.test:${httpPort}/crl`;
    assert.equal(formatResult(await get(url)), '1');
    assert.equal(formatResult(await get(url)), '2');
  });

  it('reaches a proxy that uses TLS', async () => {
    const port = await startTlsProxy();
    for (const url of httpAndHttpsUrls('www.partner.test'))
      assert.equal(formatResult(await get(url, proxySettings({ url: `https://127.0.0.1:${port}` }))), 'GET');
  });

  it('delivers a whole download to a slow reader through a proxy that uses TLS', async () => {
    const request = {
      url: new URL(`https://www.partner.test:${httpsPort}/large`),
      method: 'GET',
      headers: {},
      redirects: 'none',
      idleTimeoutMs: 60_000,
      signal: AbortSignal.timeout(60_000),
    } as const;
    const settings = proxySettings({ url: `https://127.0.0.1:${await startTlsProxy()}` });
    let size = 0;
    for await (const chunk of await sendHttp(request, { ...settings, isAllowed: () => true })) {
      size += chunk.length;
      await wait(10);
    }
    assert.equal(size, 1_000_000);
  });

  it('lists an S3 store', async () => {
    const access = { region: 'r', accessKeyId: 'a', secretKey: 's', allowPrivate: [], ...proxySettings() };
    const url = `http://www.store.test:${httpPort}/bucket`;
    assert.deepEqual(await createS3Store({ ...access, url }, new AbortController().signal).list(), []);
    await proxy.waitForLogLine(`GET ${url}?`);
  });

  it('bypasses the proxy for the configured exceptions, by domain and by range', async () => {
    const deadProxy = `http://127.0.0.1:${await freePort()}`;
    const known = { localhost: ['127.0.0.1'] };
    for (const { host, except } of [
      { host: 'localhost', except: '*.localhost' },
      { host: 'localhost', except: '127.0.0.0/8' },
      { host: '127.0.0.1', except: '127.0.0.1' },
    ])
      assert.equal(
        formatResult(
          await get(
            `http://${host}:${httpPort}/`,
            proxySettings({ url: deadProxy, except: [except] }, known),
          ),
        ),
        'GET',
        `${host} with the exception ${except}`,
      );
    const other = await get(
      `http://localhost:${httpPort}/`,
      proxySettings({ url: deadProxy, except: ['host'] }, known),
    );
    assert.match(formatResult(other), /^failed: the proxy 127.0.0.1:\d+ cannot be reached \(ECONNREFUSED\)/);
  });
});

describe('the address guard with a proxy', () => {
  it('rejects private addresses, names that resolve to one, and internal names, also after a redirect', async () => {
    const settings = proxySettings({}, { 'www.inside.test': ['127.0.0.1', '127.0.0.2'] });
    for (const host of ['127.0.0.2', 'www.inside.test', 'www.ad.corp', 'www.ad.local.', 'intranet']) {
      for (const url of httpAndHttpsUrls(host)) {
        assert.equal((await get(url, settings)).kind, 'refused', url);
        assert.equal(
          (await get(`http://www.partner.test:${httpPort}/?to=${url}`, settings)).kind,
          'refused',
          url,
        );
      }
      assert.ok(!proxy.log().includes(host));
    }
  });

  it('checks names with DNS over HTTPS if the machine cannot resolve them', async () => {
    const settings = proxySettings({ dnsOverHttps: `https://www.partner.test:${httpsPort}/dns-query` });
    const fetchFromHost = (host: string): Promise<FetchResult> =>
      get(`http://${host}:${httpPort}/`, settings);
    assert.equal(formatResult(await fetchFromHost('www.good.test')), 'GET');
    assert.equal(
      formatResult(await fetchFromHost('www.hidden.test')),
      'refused: www.hidden.test resolves to a private address',
    );
    assert.deepEqual(await fetchFromHost('www.none.test'), {
      kind: 'failed',
      detail: 'there is no host www.none.test',
      code: 'ENOTFOUND',
      isHostNotFound: true,
    });
    assert.deepEqual(await fetchFromHost('www.broken.test'), {
      kind: 'failed',
      detail: 'fetch.proxy.dnsOverHttps gives no answer for www.broken.test: SERVFAIL',
    });
  });

  it('also applies to hosts that bypass the proxy', async () => {
    const request = { ...limits, url: `http://localhost:${httpPort}/` };
    assert.equal((await guardedGet(request, null, proxySettings({ except: ['localhost'] }))).kind, 'refused');
  });
});

describe('a response from the proxy itself', () => {
  it("is never mistaken for the server's response", async () => {
    const passwordFile = join(folder, 'wrong');
    writeFileSync(passwordFile, 'wrong');
    const fetchOutcome = async (url: string, settings: HttpSettings): Promise<string> => {
      const result = await guardedExchange(
        { ...limits, url, method: 'GET', headers: {} },
        loopback,
        settings,
      );
      return result.kind === 'failed' && !result.isHostNotFound ? result.detail : JSON.stringify(result);
    };
    for (const url of httpAndHttpsUrls('www.partner.test')) {
      assert.match(
        await fetchOutcome(url, proxySettings({ passwordFile })),
        /^the proxy requires a valid user and password/,
      );
      assert.match(
        await fetchOutcome(url, proxySettings({ passwordFile: `${passwordFile}2` })),
        /^fetch.proxy.passwordFile/,
      );
    }
    for (const url of httpAndHttpsUrls('www.denied.test'))
      assert.match(await fetchOutcome(url, proxySettings()), /^the proxy denies access/);
    for (const url of httpAndHttpsUrls('down.partner.test'))
      assert.match(await fetchOutcome(url, proxySettings()), /^the proxy cannot reach/);
  });

  it('means that a name does not exist only if a resolver that sees the Internet agrees', async () => {
    for (const url of httpAndHttpsUrls('openpgpkey.partner.test')) {
      const withoutInternetDns = await get(url);
      const withInternetDns = await get(url, proxySettings({}, { test: ['ns.test'] }));
      assert.ok(
        withoutInternetDns.kind === 'failed' &&
          !withoutInternetDns.isHostNotFound &&
          withoutInternetDns.code === 'EUNRESOLVED',
        url,
      );
      assert.ok(withInternetDns.kind === 'failed' && withInternetDns.isHostNotFound, url);
    }
  });

  it('times out if it never comes', async () => {
    const url = `http://127.0.0.1:${await listen(createTcpServer((client) => client.resume()))}`;
    for (const target of httpAndHttpsUrls('www.partner.test')) {
      const result = await guardedGet(
        { ...limits, url: target, idleTimeoutMs: 300 },
        loopback,
        proxySettings({ url }),
      );
      assert.equal(formatResult(result), 'timeout: no data for 300 ms');
    }
  });
});

it('rejects a password in the address of the proxy without repeating it', () => {
  const file = join(folder, 'sealgate.yaml');
  for (const proxyText of [
    'http://us:canary@proxy.test:3128',
    '{ url: "http://us:canary@proxy.test:3128" }',
  ]) {
    writeFileSync(file, `fetch:\n  proxy: ${proxyText}\n`);
    assert.throws(
      () => loadSettings(file, undefined),
      ({ message }: Error) => message.includes('fetch.proxy') && !message.includes('canary'),
    );
  }
});
