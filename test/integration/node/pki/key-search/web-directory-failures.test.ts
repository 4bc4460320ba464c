/**
 * Which results mean that a domain has no Web Key Directory, and which that it is unavailable. The real HTTP client talks
 * to a local HTTPS server; only the names are mapped to it, since a test cannot have port 443 of a domain.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { queryWkd } from '#node/pki/key-search/query-wkd.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedExchange } from '#node/platform/fetch/guarded-request.ts';
import type { ExchangeRequest, ExchangeResult, FetchPort } from '#node/platform/fetch/port.ts';
import { freePort } from '#test/support/free-port.ts';
import { privateCa } from '#test/support/node/platform/fetch/private-ca.ts';

const opensslArgs =
  'req -x509 -newkey ed25519 -nodes -days 2 -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout -';
const pem = execFileSync('openssl', opensslArgs.split(' '), { stdio: 'pipe' }).toString();
const hostNotFound: ExchangeResult = {
  kind: 'failed',
  detail: 'getaddrinfo ENOTFOUND',
  isHostNotFound: true,
};
const closedPort = await freePort();
const folder = mkdtempSync(join(tmpdir(), 'sealgate-wkd-'));
const firewallCa = privateCa(folder);
let server: Server;
let respond: RequestListener;

before(async () => {
  server = createServer({ key: pem, cert: pem }, (...call) => respond(...call));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
after(() => {
  server.closeAllConnections();
  server.close();
  rmSync(folder, { recursive: true });
});

interface Site {
  readonly respond?: RequestListener;
  readonly tls?: { readonly cert: string; readonly key: string };
  readonly host?: string;
  readonly port?: number;
  readonly request?: Partial<ExchangeRequest>;
  /** The result for `openpgpkey.<domain>`. */
  readonly subdomain?: ExchangeResult;
}

async function lookUpAt(site: Site): Promise<string> {
  respond = site.respond ?? withStatus(404);
  server.setSecureContext(site.tls ?? { key: pem, cert: pem });
  const {
    host = '127.0.0.1',
    port = (server.address() as AddressInfo).port,
    subdomain = hostNotFound,
  } = site;
  const exchange = async (exchangeRequest: ExchangeRequest): Promise<ExchangeResult> => {
    if (exchangeRequest.url.startsWith('https://openpgpkey')) return subdomain;
    const url = exchangeRequest.url.replace('example.org', `${host}:${port}`);
    return guardedExchange(
      { ...exchangeRequest, url, trust: pem, ...site.request },
      parseAllowedRanges(['127.0.0.0/8']),
    );
  };
  const result = await queryWkd({
    fetch: { exchange } as FetchPort,
    address: 'joe@example.org',
    timeoutMs: 20_000,
  });
  if (result.kind !== 'success') return 'failure';
  return result.found.openPgp.length > 0 ? 'key' : 'no key';
}

const withStatus =
  (code: number, body = '', headers = {}): RequestListener =>
  (_, response) =>
    void response.writeHead(code, headers).end(body);
const redirect = (location: string): RequestListener => withStatus(302, '', { location });
const byPath =
  (path: string, atPath: RequestListener, elsewhere: RequestListener): RequestListener =>
  (incoming, response) =>
    (incoming.url === path ? atPath : elsewhere)(incoming, response);
const servfail: ExchangeResult = { kind: 'failed', detail: 'getaddrinfo EAI_AGAIN', code: 'EAI_AGAIN' };

const KEY = '-----BEGIN PGP PUBLIC KEY BLOCK-----';

const SITES: Record<string, Record<string, Site>> = {
  key: {
    'a key behind a redirect': { respond: byPath('/key', withStatus(200, KEY), redirect('/key')) },
    'a key at the domain while DNS fails for the subdomain': {
      respond: withStatus(200, KEY),
      subdomain: servfail,
    },
  },
  'no key': {
    'status 404': {},
    'a closed port': { port: closedPort },
    'a self-signed certificate': { request: { trust: undefined } },
    'a certificate without its chain': { tls: firewallCa.server, request: { trust: undefined } },
    'a certificate for another name': { host: 'localhost' },
    'a web page': { respond: withStatus(200, '\ufeff\n<!DOCTYPE html><p>For sale') },
    'a redirect to an unencrypted home page': { respond: redirect(`http://127.0.0.1:${closedPort}/`) },
    'status 403 for this path only': { respond: byPath('/', withStatus(200), withStatus(403)) },
  },
  failure: {
    'status 403 from a firewall': { respond: withStatus(403, '<html>Blocked') },
    'a chain to the CA of a firewall that inspects TLS': {
      tls: { ...firewallCa.server, cert: firewallCa.server.cert + firewallCa.ca },
    },
    'a certificate without its chain behind a proxy': {
      subdomain: { kind: 'failed', detail: '', code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE', isProxied: true },
    },
    'a challenge from a firewall': { respond: withStatus(202) },
    'a CAPTCHA from a firewall': { respond: withStatus(405) },
    'status 406 from a firewall': { respond: withStatus(406) },
    'status 429': { respond: withStatus(429) },
    'status 503': { respond: withStatus(503) },
    'a timeout': { respond: () => {}, request: { timeoutMs: 100 } },
    'a dropped connection': { respond: ({ socket }) => void socket.destroy() },
    'a redirect loop': { respond: redirect('/again') },
    'a redirect to a closed port': { respond: redirect(`https://127.0.0.1:${closedPort}/key`) },
    'a redirect to HTTP': { respond: redirect(`http://127.0.0.1:${closedPort}/key`) },
    'a DNS failure for the subdomain': { subdomain: servfail },
  },
};

for (const [result, sites] of Object.entries(SITES))
  describe(`a Web Key Directory lookup gives "${result}"`, () => {
    for (const [name, site] of Object.entries(sites))
      it(`for ${name}`, async () => assert.equal(await lookUpAt(site), result));
  });
