/** MTA-STS with the test's own policy server, mail server and DNS. */
import assert from 'node:assert/strict';
import { createServer, request, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { after, afterEach, before, describe, it } from 'node:test';
import type { SecureContext } from 'node:tls';
import pino from 'pino';
import { createDial, type Dial } from '#node/mail/send/connections/dial.ts';
import { createStsPolicies, type StsPolicies } from '#node/mail/send/tls/sts-policies.ts';
import { isAllowedMx, parseStsId, parseStsPolicy } from '#node/mail/smtp-client/tls/sts-policy.ts';
import type { FetchResult } from '#node/platform/fetch/port.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { formatUtcDay, readTlsResults } from '#node/storage/queue/tls-results.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  type RunningSend,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';
import { type TestCa, testCa } from '#test/support/node/mail/send/test-ca.ts';

const LOOPBACK = '127.0.0.1';
const HOUR_MS = 3_600_000;

describe('a policy (RFC 8461 §3)', () => {
  it('is announced by exactly one record', () => {
    assert.equal(parseStsId([['v=STSv1; id=2026', '1218T1;']]), '20261218T1');
    assert.equal(parseStsId([['v=spf1 -all'], ['v=STSv1;id=a']]), 'a');
    for (const texts of [['v=STSv1; id=a;', 'v=STSv1; id=b;'], ['v=STSv1;'], ['v=STSv2; id=a;'], []]) {
      assert.equal(parseStsId(texts.map((text) => [text])), null, texts.join());
    }
  });

  it('is read with either line ending, and a malformed one is ignored', () => {
    const text =
      'version: STSv1\r\nmode: enforce\r\nmx: MX1.o.example\r\nmx: *.o.example\r\nmax_age: 604800\r\n';
    const policy = { mode: 'enforce', maxAgeS: 604_800, mx: ['mx1.o.example', '*.o.example'] };
    assert.deepEqual(parseStsPolicy(text), policy);
    assert.deepEqual(parseStsPolicy(`${text.replaceAll('\r', '')}mode: none\nnew_field: x`), policy);
    for (const requiredField of [/version.*\r\n/, /mode.*\r\n/, /max_age.*\r\n/, /mx: .*\r\nmx: .*\r\n/]) {
      assert.equal(parseStsPolicy(text.replace(requiredField, '')), null, String(requiredField));
    }
    assert.equal(parseStsPolicy('<html>not found</html>'), null);
  });

  it('allows the listed hosts, and its wildcard matches exactly one label', () => {
    const policy = { mx: ['mx1.o.example', '*.mail.example'] };
    const allowed = ['mx1.o.example', 'MX1.o.example.', 'a.mail.example'];
    const others = ['mx2.o.example', 'mail.example', 'a.b.mail.example', 'amail.example', 'x.mx1.o.example'];
    for (const host of allowed) assert.ok(isAllowedMx(policy, host), host);
    for (const host of others) assert.ok(!isAllowedMx(policy, host), host);
  });
});

describe('mail to a domain with a policy', () => {
  let ca: TestCa;
  let mxCertificate: SecureContext;
  let policyServer: Server;
  let hop: NextHop;
  let send: RunningSend;
  let requestCount = 0;
  let isSilent = false;
  let policies: StsPolicies | null = null;
  /** What the domain publishes; null if its DNS record and policy are unavailable. */
  let published: { id: string; mode: string } | null;

  before(async () => {
    ca = testCa();
    mxCertificate = ca.server('DNS:mx.o.example');
    const certificate = ca.server('DNS:mta-sts.o.example');
    policyServer = createServer(
      { SNICallback: (_name, done) => done(null, certificate) },
      (request, response) => {
        requestCount += 1;
        if (isSilent) return;
        const isPolicy =
          request.headers.host === 'mta-sts.o.example' && request.url === '/.well-known/mta-sts.txt';
        response.writeHead(isPolicy && published ? 200 : 404, { 'content-type': 'text/plain' });
        response.end(`version: STSv1\nmode: ${published?.mode}\nmx: mx.o.example\nmax_age: 86400\n`);
      },
    );
    await new Promise<void>((resolve) => policyServer.listen(0, LOOPBACK, resolve));
  });
  after(() => {
    policyServer.close();
    policyServer.closeAllConnections();
    ca.remove();
  });
  afterEach(async () => {
    await hop.close();
    await send.stop();
    send.remove();
  });

  /** Goes to the test's policy server whatever the name, verified as it would be on the Internet. */
  function fetchPolicy(url: string): Promise<FetchResult> {
    const { hostname, pathname } = new URL(url);
    const { port } = policyServer.address() as AddressInfo;
    return new Promise((resolve) => {
      const outgoing = request(
        {
          host: LOOPBACK,
          port,
          path: pathname,
          servername: hostname,
          headers: { host: hostname },
          ca: ca.pem,
          agent: false,
        },
        (response) => {
          response.on('data', (bytes: Buffer) => {
            const mediaType = response.headers['content-type'] ?? '';
            resolve(
              response.statusCode === 200
                ? { kind: 'ok', bytes, mediaType }
                : { kind: 'failed', detail: `status ${response.statusCode}` },
            );
          });
        },
      );
      outgoing.on('error', (error) => resolve({ kind: 'failed', detail: error.message }));
      outgoing.end();
    });
  }

  const records: Record<string, unknown[]> = {
    'MX o.example': [{ exchange: 'mx.o.example', priority: 10 }],
    'A mx.o.example': [LOOPBACK],
  };

  async function sendUnderPolicy(script: HopScript, mode: string): Promise<void> {
    published = { id: 'first', mode };
    hop = await nextHop(script);
    send = await runningSend([], { tlsCaFile: ca.caFile }, (folder, now) => {
      policies = createStsPolicies({
        txt: async () => (published ? [[`v=STSv1; id=${published.id};`]] : []),
        get: fetchPolicy,
        path: `${folder.root}/mta-sts.json`,
        now,
        log: pino({ level: 'silent' }),
      });
      const resolveRecords = async (name: string, type: string): Promise<unknown[]> => {
        const found = records[`${type} ${name}`];
        if (found) return found;
        throw Object.assign(new Error('no such record'), { code: 'ENOTFOUND' });
      };
      const dial: Dial = createDial({ resolveRecords, blockLocalAddresses: false, policies, dns: null });
      return (spec, options) => dial({ ...spec, port: hop.port }, options);
    });
    await send.queue({ recipients: ['bob@o.example'] });
  }

  async function waitUntilDeferred(reason: RegExp): Promise<void> {
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    assert.match(listQueue(send.layout).deferred[0]?.lastAnswer ?? '', reason);
    assert.equal(hop.mails.length, 0);
  }

  it('is sent over TLS to a server with a valid certificate', async () => {
    await sendUnderPolicy({ tls: mxCertificate }, 'enforce');
    await waitUntilEmpty(send);
    await send.stop();
    assert.match(send.trace()[0]?.tls ?? '', /^TLSv1\.[23]/);
  });

  it('is never sent unencrypted or to another certificate if the policy is enforced', async () => {
    const scripts: HopScript[] = [
      {},
      { tls: ca.server('DNS:other.example') },
      { handshake: 'drop' },
      { ehlo: ['STARTTLS'], on: (line) => (line === 'STARTTLS' ? '454 4.7.0 not now' : undefined) },
    ];
    for (const [n, script] of scripts.entries()) {
      await sendUnderPolicy(script, 'enforce');
      await waitUntilDeferred(/TLS|454/);
      if (n === scripts.length - 1) break;
      await hop.close();
      await send.stop();
      send.remove();
    }
  });

  it('reuses a connection only until the domain enforces a policy that it does not meet', async () => {
    await sendUnderPolicy({}, 'testing');
    await waitUntilEmpty(send);
    await send.queue({ recipients: ['bob@o.example'] });
    await waitUntilEmpty(send);
    assert.equal(hop.mails.splice(0).length, 2);
    assert.equal(hop.sessions, 1);
    published = { id: 'second', mode: 'enforce' };
    send.clock.nowMs += HOUR_MS;
    await send.queue({ recipients: ['bob@o.example'] });
    await waitUntilDeferred(/offers no TLS .*MTA-STS/);
  });

  it('is sent as usual in testing mode, and what would have stopped it is counted', async () => {
    await sendUnderPolicy({}, 'testing');
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 1);
    const { port } = hop;
    await hop.close();
    hop = await nextHop({ tls: ca.server('DNS:other.example') }, port);
    await send.queue({ recipients: ['bob@o.example'] });
    await waitUntilEmpty(send);
    await send.stop();
    const [results] = readTlsResults(send.layout, formatUtcDay(send.clock.nowMs))['o.example'] ?? [];
    assert.deepEqual(results?.lines, [
      'version: STSv1',
      'mode: testing',
      'mx: mx.o.example',
      'max_age: 86400',
    ]);
    const types = results?.faults.map(({ type }) => type);
    assert.deepEqual(types, ['starttls-not-supported', 'certificate-host-mismatch']);
  });

  it('has its policy refreshed while no mail is sent, so that it does not expire', async () => {
    await sendUnderPolicy({ tls: mxCertificate }, 'enforce');
    await waitUntilEmpty(send);
    for (let n = 0; n < 3; n++) {
      send.clock.nowMs += 13 * HOUR_MS;
      await policies?.renew();
    }
    published = null;
    const { port } = hop;
    await hop.close();
    hop = await nextHop({}, port);
    await send.queue({ recipients: ['bob@o.example'] });
    await waitUntilDeferred(/MTA-STS/);
  });

  it('does not wait for a silent policy server once a policy is cached', async () => {
    await sendUnderPolicy({ tls: mxCertificate }, 'enforce');
    await waitUntilEmpty(send);
    isSilent = true;
    send.clock.nowMs += 13 * HOUR_MS;
    await send.queue({ recipients: ['bob@o.example'] });
    await waitUntilEmpty(send);
    isSilent = false;
    assert.equal(hop.mails.length, 2);
  });

  it('follows the cached policy until it expires when DNS and the policy server are unavailable, even after a restart', async () => {
    await sendUnderPolicy({ tls: mxCertificate }, 'enforce');
    await waitUntilEmpty(send);
    published = null;
    hop.script = {};
    await send.stop();
    await send.start();
    send.clock.nowMs += 2 * HOUR_MS;
    await send.queue({ recipients: ['bob@o.example'] });
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    assert.equal(hop.mails.length, 1);
    send.clock.nowMs += 24 * HOUR_MS; // The policy has expired, and there is no new one.
    await waitUntilEmpty(send);
    assert.equal(hop.mails.length, 2);
  });

  it('follows a new policy, and fetches the policy again only when its ID changes', async () => {
    requestCount = 0;
    await sendUnderPolicy({}, 'enforce');
    await waitUntilDeferred(/MTA-STS/);
    send.clock.nowMs += HOUR_MS;
    await waitUntil(() => listQueue(send.layout).deferred[0]?.attempts === 2, 'tried again');
    assert.equal(requestCount, 1);
    published = { id: 'second', mode: 'none' };
    send.clock.nowMs += HOUR_MS;
    await waitUntilEmpty(send);
    assert.equal(requestCount, 2);
  });
});
