/**
 * A day of connections, counted by the send process, becomes a report to each domain that requests one (RFC 8460). DNS
 * and the web server that receives reports are simulated, because the real ones belong to third parties.
 */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import pino from 'pino';
import { createSystemMailWriter } from '#node/mail/notices/system-mail.ts';
import { createDial } from '#node/mail/send/connections/dial.ts';
import type { StsPolicy } from '#node/mail/smtp-client/tls/sts-policy.ts';
import { parseReportUris, sendTlsReports } from '#node/mail/tls-reports/send-reports.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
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
const MIDNIGHT_MS = Date.UTC(2026, 11, 21);

let ca: TestCa;
let hop: NextHop;
let send: RunningSend;
let posted: { url: string; body: Uint8Array }[] = [];

const policy: StsPolicy = { mode: 'enforce', maxAgeS: 86_400, mx: ['mx.o.example'] };

async function startHopAndSend(script: HopScript): Promise<void> {
  hop = await nextHop(script);
  const dial = createDial({
    resolveRecords: async (name, type) => {
      if (type === 'MX') return [{ exchange: `mx.${name}`, priority: 1 }];
      if (type === 'A') return [LOOPBACK];
      throw Object.assign(new Error('none'), { code: 'ENODATA' });
    },
    blockLocalAddresses: false,
    dns: null,
    policies: { getPolicy: async () => policy },
  });
  send = await runningSend(
    [],
    { tlsCaFile: ca.caFile },
    () => (spec, options) => dial({ ...spec, port: hop.port }, options),
  );
  send.clock.nowMs = MIDNIGHT_MS - 2 * HOUR_MS;
  await send.stop();
  await send.start(); // On the day of the test's clock, not the machine's.
}

/** Advances some hours into the next day. `rua` is what the domain publishes. */
async function reportTo(rua: string, { acceptsPosts = true } = {}): Promise<void> {
  const settings = structuredClone(send.settings);
  settings.send.tlsReports = { contact: 'tls@inside.example', organisation: 'Inside Ltd' };
  send.clock.nowMs = MIDNIGHT_MS + 5 * HOUR_MS;
  const nowMs = (): number => send.clock.nowMs;
  const fetch: Pick<FetchPort, 'lookUpDns' | 'post'> = {
    lookUpDns: async ({ name }) => {
      const isPolicyName = name === '_smtp._tls.o.example';
      const text = Buffer.from(`v=TLSRPTv1; rua=${rua}`);
      return { kind: 'ok', validated: false, records: isPolicyName ? [text] : [] };
    },
    post: async ({ url, body }) => {
      posted.push({ url, body });
      return acceptsPosts
        ? { kind: 'ok', bytes: new Uint8Array(), mediaType: '' }
        : { kind: 'failed', detail: '503' };
    },
  };
  const write = createSystemMailWriter({ layout: send.layout, hostname: settings.hostname, nowMs });
  const ports = { settings, layout: send.layout, fetch, write, nowMs, log: pino({ level: 'silent' }) };
  await sendTlsReports(ports);
  await sendTlsReports(ports); // It is sent once.
}

interface Report {
  readonly policies: readonly {
    readonly policy: object;
    readonly summary: object;
    'failure-details'?: object[];
  }[];
}

const unpackReport = (bytes: Uint8Array): Report => JSON.parse(gunzipSync(bytes).toString()) as Report;

describe('the reporting policy of a domain', () => {
  it('is read only from a single TLSRPTv1 record, and yields its mailto and https addresses', () => {
    const uris = parseReportUris([
      'v=TLSRPTv1; rua=mailto:tls%2Bx@o.example?subject=x, https://o.example/r ;x=y',
      'other',
    ]);
    assert.deepEqual(uris, [
      { kind: 'mail', address: 'tls+x@o.example' },
      { kind: 'https', url: 'https://o.example/r' },
    ]);
    const record = 'v=TLSRPTv1;rua=mailto:a@o.example';
    for (const records of [
      [],
      [record, record],
      ['v=TLSRPTv2;rua=mailto:a@o.example'],
      ['v=TLSRPTv1;rua=http://o.example'],
    ]) {
      assert.deepEqual(parseReportUris(records), [], records.join());
    }
  });
});

describe('a TLS report', () => {
  before(() => {
    ca = testCa();
  });
  after(() => ca.remove());
  afterEach(async () => {
    await send.stop();
    send.remove();
    await hop.close();
    posted = [];
  });

  it('describes the failed session, and is sent by email even though TLS to that domain fails', async () => {
    await startHopAndSend({ tls: ca.server('DNS:other.example') });
    await send.queue({ recipients: ['bob@o.example'] });
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    await send.stop();
    await send.start();
    await reportTo('mailto:tls-reports@o.example');
    await waitUntil(() => hop.mails.length === 1, 'the report has arrived');
    const [{ from, to, raw } = { from: '', to: [], raw: Buffer.alloc(0) }] = hop.mails;
    assert.equal(from, 'tls@inside.example');
    assert.deepEqual(to, ['tls-reports@o.example']);
    const text = raw.toString().replace(/\r\n[ \t]+/g, ' ');
    assert.match(
      text,
      /^Subject: Report Domain: o\.example Submitter: inside\.example Report-ID: <[^<>@\s]+@inside\.example>\r$/m,
    );
    assert.match(text, /^TLS-Report-Domain: o\.example\r$/m);
    assert.match(text, /^TLS-Report-Submitter: inside\.example\r$/m);
    assert.match(text, /^Content-Type: multipart\/report; report-type="tlsrpt"; boundary=/m);
    const [, packed = ''] = /application\/tlsrpt\+gzip[\s\S]*?\r\n\r\n([\s\S]*?)\r\n--/.exec(text) ?? [];
    const report = unpackReport(Buffer.from(packed, 'base64'));
    const [{ 'failure-details': failureDetails = [], ...rest } = { policy: {}, summary: {} }, ...others] =
      report.policies;
    assert.equal(others.length, 0);
    assert.deepEqual(rest, {
      policy: {
        'policy-type': 'sts',
        'policy-string': ['version: STSv1', 'mode: enforce', 'mx: mx.o.example', 'max_age: 86400'],
        'policy-domain': 'o.example',
        'mx-host': ['mx.o.example'],
      },
      summary: { 'total-successful-session-count': 0, 'total-failure-session-count': 1 },
    });
    assert.deepEqual(failureDetails, [
      {
        'result-type': 'certificate-host-mismatch',
        'sending-mta-ip': LOOPBACK,
        'receiving-mx-hostname': 'mx.o.example',
        'receiving-ip': LOOPBACK,
        'failed-session-count': 1,
        'failure-reason-code': 'ERR_TLS_CERT_ALTNAME_INVALID',
      },
    ]);
  });

  it('is sent over HTTPS, once, and then not by email', async () => {
    await startHopAndSend({ tls: ca.server('DNS:mx.o.example') });
    await send.queue({ recipients: ['bob@o.example'] });
    await waitUntilEmpty(send);
    await send.stop();
    await send.start();
    await reportTo('https://o.example/tls,mailto:tls-reports@o.example');
    assert.equal(posted.length, 1);
    const [first] = unpackReport(posted[0]?.body ?? Buffer.alloc(0)).policies;
    assert.deepEqual(first?.summary, {
      'total-successful-session-count': 1,
      'total-failure-session-count': 0,
    });
    await waitUntilEmpty(send);
    assert.deepEqual(
      hop.mails.map(({ to }) => to),
      [['bob@o.example']],
    );
  });

  it('is sent by email, once, if the HTTPS request fails', async () => {
    await startHopAndSend({ tls: ca.server('DNS:mx.o.example') });
    await send.queue({ recipients: ['bob@o.example'] });
    await waitUntilEmpty(send);
    await send.stop();
    await send.start();
    await reportTo('https://o.example/tls,mailto:tls-reports@o.example', { acceptsPosts: false });
    await waitUntilEmpty(send);
    assert.equal(posted.length, 1);
    assert.deepEqual(
      hop.mails.map(({ to }) => to),
      [['bob@o.example'], ['tls-reports@o.example']],
    );
  });
});
