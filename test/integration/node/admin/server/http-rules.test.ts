/** Rules for every request and response of the admin API, as stated in docs/security/asvs.tsv. */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { PASSWORD, type RunningWeb, runningWeb } from '#test/support/node/admin/server/running-web.ts';
import { type WebClient, webClient } from '#test/support/node/admin/server/web-client.ts';

const PROXIED = {
  'x-sealgate-request': 'test',
  'x-forwarded-for': '192.0.2.7',
  'x-forwarded-proto': 'https',
};
let web: RunningWeb;
let anna: WebClient;

before(async () => {
  web = await runningWeb();
  await web.addOperator('anna', ['user-operator']);
  anna = webClient(web.url);
  await anna.signIn('anna', PASSWORD);
});
after(() => web.dispose());

/** For requests that `fetch` refuses to send. */
function sendRaw(lines: string): Promise<string> {
  const { hostname, port } = new URL(web.url);
  const socket = connect(Number(port), hostname);
  socket.write(lines.replace('\n', '\nHost: x\nConnection: close\n').replaceAll('\n', '\r\n'));
  return text(socket);
}

const lastLogLine = (server: RunningWeb, msg: string) =>
  server.lines.findLast((line) => line.msg === msg) ?? {};

describe('every response', () => {
  it('has a content type and the security headers, and is not a redirect', async () => {
    const confidentialPaths = [
      '/trpc/people.domains',
      '/trpc/no.such',
      '/api/v1/people/list',
      '/log-export/none',
    ];
    for (const path of [...confidentialPaths, '/healthz', '/readyz', '/metrics', '/nothing.js']) {
      const { headers } = await fetch(web.url + path, {
        headers: { cookie: anna.cookie },
        redirect: 'error',
      });
      assert.match(headers.get('content-type') ?? '', /^(application\/(problem\+)?json|text\/plain)/, path);
      assert.equal(headers.get('x-content-type-options'), 'nosniff', path);
      assert.equal(headers.get('referrer-policy'), 'no-referrer', path);
      assert.match(
        headers.get('content-security-policy') ?? '',
        /^default-src 'none'.*frame-ancestors 'none'/,
        path,
      );
      if (confidentialPaths.includes(path)) assert.equal(headers.get('cache-control'), 'no-store', path);
    }
  });

  it('carries an RFC 6750 challenge if the token is missing or wrong', async () => {
    const challenge = async (headers: Record<string, string>) =>
      (await fetch(`${web.url}/api/v1/people/list`, { method: 'POST', headers })).headers.get(
        'www-authenticate',
      );
    assert.equal(await challenge({}), 'Bearer realm="sealgate"');
    assert.equal(
      await challenge({ authorization: 'Bearer x' }),
      'Bearer realm="sealgate", error="invalid_token"',
    );
  });
});

describe('a request', () => {
  it('changes nothing with GET, and is rejected if it uses TRACE or has two lengths', async () => {
    assert.equal((await anna.query('people.enroll', { address: 'eve@example.org', name: '' })).status, 405);
    assert.match(await sendRaw('TRACE / HTTP/1.1\n\n'), /^HTTP\/1.1 40[45]/);
    const withTwoLengths =
      'POST /trpc/session.signOut HTTP/1.1\nContent-Length: 5\nTransfer-Encoding: chunked\n\n0\n\n';
    assert.match(await sendRaw(withTwoLengths), /^HTTP\/1.1 400/);
  });

  it('is rejected if it has an unknown field or one of the wrong type, and cannot pollute the object prototype', async () => {
    const eve = { address: 'eve@example.org', name: '' };
    const prototype = JSON.parse('{"__proto__":{"isPolluted":true}}');
    for (const invalidFields of [{ roles: ['administrator'] }, { name: ['x'] }, { name: 1 }])
      assert.equal((await anna.mutate('people.enroll', { ...eve, ...invalidFields })).status, 400);
    assert.ok(!web.deps.models.users.findEnrolled(eve.address));
    await anna.mutate('people.enroll', { ...eve, ...prototype });
    assert.ok(!('isPolluted' in {}));
  });

  it('by POST takes its input from the body, not the URL, and decodes it only once', async () => {
    const input = (address: string) => JSON.stringify({ address, name: '%41&amp;\\u0041' });
    await fetch(`${web.url}/trpc/people.enroll?input=${encodeURIComponent(input('url@example.org'))}`, {
      method: 'POST',
      headers: { cookie: anna.cookie, 'x-sealgate-request': 'test', 'content-type': 'application/json' },
      body: input('body@example.org'),
    });
    assert.equal(web.deps.models.users.findEnrolled('body@example.org')?.name, '%41&amp;\\u0041');
    assert.ok(!web.deps.models.users.findEnrolled('url@example.org'));
  });

  it('can be a query by POST, which needs the x-sealgate-request header like a change', async () => {
    assert.equal((await anna.mutate('people.list', { search: 'eve' })).status, 200);
    assert.equal((await anna.mutate('people.list', { search: 'eve' }, {})).status, 403);
  });

  it('is logged if it is invalid or from another site, but only 30 times a minute', async (t) => {
    const server = await runningWeb();
    t.after(() => server.dispose());
    server.stopClock();
    await webClient(server.url).mutate('session.signIn', { password: ['a secret'] });
    assert.equal(lastLogLine(server, 'invalid input').procedure, 'session.signIn');
    assert.doesNotMatch(JSON.stringify(server.lines), /a secret/);
    const crossSite = () =>
      fetch(`${server.url}/trpc/session.ways`, { headers: { 'sec-fetch-site': 'cross-site' } });
    for (let n = 0; n < 35; n++) await crossSite();
    assert.equal(server.lines.filter(({ error }) => error === 'request from another site').length, 30);
    server.advance(60_000);
    await crossSite();
    assert.equal(lastLogLine(server, 'request rejected').omitted, 5);
  });

  it('is logged when rejected, with the caller, action, source and time', async () => {
    await anna.query('operators.list');
    const { actor, procedure, address, time } = lastLogLine(web, 'call refused');
    assert.equal(actor, 'operator/anna');
    assert.equal(procedure, 'operators.list');
    assert.ok(address && time);
    await webClient(web.url).signIn('typed in the wrong field', 'wrong');
    assert.ok(lastLogLine(web, 'sign-in failed').address);
    assert.equal(lastLogLine(web, 'signed in').method, 'password');
    assert.doesNotMatch(JSON.stringify(web.lines), new RegExp(`wrong field|${PASSWORD}`));
  });
});

describe("a browser's session cookie", () => {
  it('is accepted only with the key from local storage, which other servers on the host never see', async () => {
    const page = { 'x-sealgate-request': 'page', 'x-sealgate-browser-key': 'kept in local storage' };
    const signedIn = await webClient(web.url).mutate(
      'session.signIn',
      { name: 'anna', password: PASSWORD },
      page,
    );
    const [cookie] = signedIn.headers.get('set-cookie').split(';');
    const status = async (headers) => (await fetch(`${web.url}/trpc/people.domains`, { headers })).status;
    assert.equal(await status({ ...page, cookie }), 200);
    assert.equal(await status({ cookie }), 401);
    assert.equal(await status({ cookie, 'x-sealgate-browser-key': 'a guess' }), 401);
    assert.equal(await status({ cookie: cookie.replace('encrypted.', '') }), 401);
    assert.equal(await status({ ...page, cookie: 'sealgate=encrypted.AA' }), 401);
  });
});

describe('a proxy', () => {
  const signIn = async (server: RunningWeb) => {
    const input = { name: 'anna', password: PASSWORD };
    const { headers } = await webClient(server.url).mutate('session.signIn', input, PROXIED);
    return { cookie: headers.get('set-cookie') ?? '', address: lastLogLine(server, 'signed in').address };
  };

  it('is not trusted unless it is configured', async () => {
    const { cookie, address } = await signIn(web);
    assert.match(cookie, /^sealgate=/);
    assert.match(String(address), /127\.0\.0\.1|::1/);
  });

  it('that terminates TLS gets a cookie that is never sent unencrypted', async (t) => {
    const proxied = await runningWeb({ settings: { web: { trustedProxies: ['loopback'] } } });
    t.after(() => proxied.dispose());
    await proxied.addOperator('anna', ['auditor']);
    const { cookie, address } = await signIn(proxied);
    assert.match(cookie, /^__Host-sealgate=.*; Secure/);
    assert.equal(address, '192.0.2.7');
    const headers = { ...PROXIED, cookie: cookie.split(';')[0]! };
    assert.equal((await fetch(`${proxied.url}/trpc/status.overview`, { headers })).status, 200);
  });
});
