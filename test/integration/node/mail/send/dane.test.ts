/**
 * DANE with zones that the test signs, Unbound as the validating resolver, and mail servers with matching or wrong
 * certificates.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, afterEach, before, describe, it } from 'node:test';
import { createSecureContext, type SecureContext } from 'node:tls';
import { createDial } from '#node/mail/send/connections/dial.ts';
import type { StsPolicy } from '#node/mail/smtp-client/tls/sts-policy.ts';
import { createSecureDns, type SecureDns } from '#node/platform/fetch/secure-dns.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import { dnsRecord, tlsaFor } from '#test/support/node/mail/send/dns-records.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type Postfix, postfix } from '#test/support/node/mail/send/real-servers.ts';
import {
  type RunningSend,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';
import { type TestCa, testCa } from '#test/support/node/mail/send/test-ca.ts';

const LOOPBACK = '127.0.0.1';
const ZONE = 'signed.example';
/** A busy Postfix process keeps its old certificate for a while. */
const POSTFIX_RELOAD_TIMEOUT_MS = 60_000;
const HOUR_MS = 3_600_000;
const NEVER_MS = 1000 * 24 * HOUR_MS;

let ca: TestCa;
let otherCa: TestCa;
let currentCertificate: { key: string; cert: string };
let nextCertificate: { key: string; cert: string };
let resolver: Resolver;
let hop: NextHop | null = null;
let send: RunningSend;
/** Stands for a zone whose TLSA records are not published yet. */
let hidesTlsa = false;

/** A domain in the zone with one mail server of its own. */
const domainRecords = (name: string) => [
  dnsRecord(name, 'MX', { preference: 10, exchange: `mx-${name}.${ZONE}` }),
  dnsRecord(`mx-${name}`, 'A', LOOPBACK),
];

before(async () => {
  ca = testCa();
  otherCa = testCa();
  currentCertificate = otherCa.issue('DNS:whatever.example');
  nextCertificate = otherCa.issue('DNS:whatever.example');
  const records = [
    ...domainRecords('own'),
    tlsaFor('mx-own', '3 1 1', currentCertificate.cert),
    ...domainRecords('rolling'),
    tlsaFor('mx-rolling', '3 0 2', currentCertificate.cert),
    tlsaFor('mx-rolling', '3 1 1', nextCertificate.cert),
    ...domainRecords('authority'),
    dnsRecord('*._tcp.mx-authority', 'CNAME', `*._tcp.shared.${ZONE}`),
    tlsaFor('shared', '2 0 1', ca.pem),
    ...domainRecords('whole'),
    tlsaFor('mx-whole', '2 0 0', ca.pem),
    ...domainRecords('unusable'),
    tlsaFor('mx-unusable', '1 1 1', currentCertificate.cert),
    ...domainRecords('none'),
    // Mail servers that are aliases: one within the zone, and one into an unsigned zone.
    dnsRecord('alias', 'MX', { preference: 10, exchange: `mx-alias.${ZONE}` }),
    dnsRecord('mx-alias', 'CNAME', `mx-own.${ZONE}`),
    dnsRecord('away', 'MX', { preference: 10, exchange: `mx-away.${ZONE}` }),
    dnsRecord('mx-away', 'CNAME', 'mx-own.plain.example'),
    tlsaFor('mx-away', '3 1 1', currentCertificate.cert),
    dnsRecord('implicit', 'A', LOOPBACK),
    tlsaFor('implicit', '3 1 1', currentCertificate.cert),
  ];
  resolver = await startResolver([
    { zone: ZONE, signed: true, records },
    {
      zone: 'plain.example',
      signed: false,
      records: [...domainRecords('own'), tlsaFor('mx-own', '3 1 1', nextCertificate.cert)],
    },
    { zone: 'bogus.example', signed: 'wrongly', records: domainRecords('own') },
    {
      zone: 'postfix.example',
      signed: true,
      records: [
        { ...dnsRecord('', 'MX', { preference: 0, exchange: 'mx.postfix.example' }), name: '@' },
        dnsRecord('mx', 'A', LOOPBACK),
        tlsaFor('mx', '3 1 1', currentCertificate.cert),
      ],
    },
  ]);
});
after(async () => {
  await resolver?.stop();
  ca.remove();
  otherCa.remove();
});
afterEach(async () => {
  await send.stop();
  send.remove();
  await hop?.close();
  hop = null;
  hidesTlsa = false;
});

async function sendTo(address: string, port: number, policy: StsPolicy | null = null): Promise<void> {
  const [host = '', dnsPort] = resolver.server.split(':');
  const resolve = createSecureDns({ host, port: Number(dnsPort) });
  const dns: SecureDns = async (name, type) => {
    const response = await resolve(name, type);
    return hidesTlsa && type === 'TLSA' ? { ...response, records: [] } : response;
  };
  const dial = createDial({
    resolveRecords: async () => assert.fail('a query bypassed the validating resolver'),
    blockLocalAddresses: false,
    policies: policy && { getPolicy: async () => policy },
    dns,
  });
  // The clock runs ahead while a server changes its certificate, which must not cause a report to the sender.
  send = await runningSend(
    [],
    { lifetimeMs: NEVER_MS, delayNoticeAfterMs: NEVER_MS },
    () => (spec, options) => dial({ ...spec, port }, options),
  );
  await send.queue({ recipients: [address] });
}

async function sendToNewHop(address: string, script: HopScript, policy?: StsPolicy): Promise<NextHop> {
  hop = await nextHop(script);
  await sendTo(address, hop.port, policy);
  return hop;
}

async function waitUntilDeferred(reason: RegExp): Promise<void> {
  await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
  assert.match(listQueue(send.layout).deferred[0]?.lastAnswer ?? '', reason);
  assert.equal(hop?.mails.length ?? 0, 0);
}

async function waitForProof(): Promise<string | undefined> {
  await waitUntilEmpty(send);
  await send.stop();
  const delivered = send.trace().find(({ event }) => event === 'delivered');
  assert.match(delivered?.tls ?? '', /^TLSv1/);
  return delivered?.proof;
}

const tlsContext = ({ key, cert }: { key: string; cert: string }): SecureContext =>
  createSecureContext({ key, cert });

describe('mail to a domain whose servers have TLSA records in a signed zone', () => {
  it('is delivered to a server with the specified certificate, whatever its name and issuer', async () => {
    await sendToNewHop(`bob@own.${ZONE}`, { tls: tlsContext(currentCertificate) });
    assert.equal(await waitForProof(), 'dane');
  });

  it('waits with a reason while the server has another certificate, and is delivered once it matches again', async () => {
    const server = await sendToNewHop(`bob@own.${ZONE}`, { tls: tlsContext(nextCertificate) });
    await waitUntilDeferred(/certificate does not match the TLSA records .*DANE/);
    server.script = { tls: tlsContext(currentCertificate) };
    send.clock.nowMs += HOUR_MS;
    assert.equal(await waitForProof(), 'dane');
  });

  it('shares a connection while the records stay the same, in whatever order they come', async () => {
    const server = await sendToNewHop(`bob@rolling.${ZONE}`, { tls: tlsContext(currentCertificate) });
    for (let count = 0; count < 5; count++) {
      await waitUntilEmpty(send);
      await send.queue({ recipients: [`bob@rolling.${ZONE}`] });
    }
    await waitUntilEmpty(send);
    assert.equal(server.mails.length, 6);
    assert.equal(server.sessions, 1);
  });

  it('is not sent on a connection from before the records were published', async () => {
    hidesTlsa = true;
    const server = await sendToNewHop(`bob@own.${ZONE}`, { tls: tlsContext(nextCertificate) });
    await waitUntilEmpty(send);
    assert.equal(server.mails.splice(0).length, 1);
    hidesTlsa = false;
    await send.queue({ recipients: [`bob@own.${ZONE}`] });
    await waitUntilDeferred(/certificate does not match the TLSA records/);
  });

  it('is never sent unencrypted, whether or not the records can verify a certificate', async () => {
    await sendToNewHop(`bob@own.${ZONE}`, {});
    await waitUntilDeferred(/offers no TLS .*DANE/);
    await send.stop();
    send.remove();
    await hop?.close();
    await sendToNewHop(`bob@unusable.${ZONE}`, {});
    await waitUntilDeferred(/offers no TLS .*DANE/);
  });

  it('continues through a certificate rollover', async () => {
    const server = await sendToNewHop(`bob@rolling.${ZONE}`, { tls: tlsContext(currentCertificate) });
    await waitUntilEmpty(send);
    await server.close();
    await send.stop();
    send.remove();
    await sendToNewHop(`bob@rolling.${ZONE}`, { tls: tlsContext(nextCertificate) });
    assert.equal(await waitForProof(), 'dane');
  });

  it('accepts certificates from the specified CA only for this host or this domain', async () => {
    const withCa = (names: string): SecureContext => {
      const { key, cert } = ca.issue(names);
      return createSecureContext({ key, cert: cert + ca.pem });
    };
    for (const names of [`DNS:mx-authority.${ZONE}`, `DNS:authority.${ZONE}`]) {
      await sendToNewHop(`bob@authority.${ZONE}`, { tls: withCa(names) });
      assert.equal(await waitForProof(), 'dane', names);
      send.remove();
      await hop?.close();
    }
    await sendToNewHop(`bob@authority.${ZONE}`, { tls: withCa('DNS:evil.example') });
    await waitUntilDeferred(/does not match the TLSA records/);
    await send.stop();
    send.remove();
    await hop?.close();
    // The CA's certificate is sent along, but it did not issue the server's.
    await sendToNewHop(`bob@authority.${ZONE}`, {
      tls: createSecureContext({ key: currentCertificate.key, cert: currentCertificate.cert + ca.pem }),
    });
    await waitUntilDeferred(/does not match the TLSA records/);
  });

  it('takes the CA from the record if that contains the full certificate', async () => {
    await sendToNewHop(`bob@whole.${ZONE}`, { tls: tlsContext(ca.issue(`DNS:mx-whole.${ZONE}`)) });
    assert.equal(await waitForProof(), 'dane');
    assert.equal(hop?.sessions, 1);
  });

  it('is sent encrypted to any certificate if no record is usable', async () => {
    await sendToNewHop(`bob@unusable.${ZONE}`, { tls: tlsContext(nextCertificate) });
    assert.equal(await waitForProof(), undefined);
  });

  it("is verified by DANE if the mail server's name is an alias", async () => {
    for (const name of ['alias', 'away']) {
      await sendToNewHop(`bob@${name}.${ZONE}`, { tls: tlsContext(currentCertificate) });
      assert.equal(await waitForProof(), 'dane', name);
      send.remove();
      await hop?.close();
    }
    await sendToNewHop(`bob@away.${ZONE}`, { tls: tlsContext(nextCertificate) });
    await waitUntilDeferred(/does not match the TLSA records/);
  });

  it('waits for a matching certificate even if the domain has no MX records', async () => {
    await sendToNewHop(`bob@implicit.${ZONE}`, { tls: tlsContext(nextCertificate) });
    await waitUntilDeferred(/does not match the TLSA records/);
  });

  it('is verified by the TLSA records rather than by an MTA-STS policy', async () => {
    const policy: StsPolicy = { mode: 'enforce', maxAgeS: 1000, mx: ['elsewhere.example'] };
    await sendToNewHop(`bob@own.${ZONE}`, { tls: tlsContext(currentCertificate) }, policy);
    assert.equal(await waitForProof(), 'dane');
    send.remove();
    await hop?.close();
    await sendToNewHop(`bob@none.${ZONE}`, { tls: tlsContext(currentCertificate) }, policy);
    await waitUntilDeferred(/MTA-STS policy .* allows none/);
  });
});

describe('mail to a domain', () => {
  it('without DNSSEC is sent as usual, whatever its TLSA records say', async () => {
    await sendToNewHop('bob@own.plain.example', {});
    await waitUntilEmpty(send);
    assert.equal(hop?.mails.length, 1);
  });

  it('with invalid DNSSEC signatures waits, and says why', async () => {
    await sendToNewHop('bob@own.bogus.example', {});
    await waitUntilDeferred(/DNSSEC signatures of own\.bogus\.example are not valid/);
  });
});

describe('Postfix with a certificate that its zone specifies', () => {
  let server: Postfix;
  const pemPath = (name: string): string => `${send.root}/${name}.pem`;
  after(() => server?.stop());

  it('gets the message, which waits while Postfix has another certificate', async () => {
    server = await postfix(['smtpd_tls_security_level = may']);
    await sendTo('bob@postfix.example', server.port);
    await waitUntilDeferred(/454 .*DANE/);
    writeFileSync(pemPath('next'), nextCertificate.key + nextCertificate.cert);
    writeFileSync(pemPath('own'), currentCertificate.key + currentCertificate.cert);
    const countAttempts = (): number => listQueue(send.layout).deferred[0]?.attempts ?? 0;
    server.set(`smtpd_tls_chain_files=${pemPath('next')}`);
    await waitUntil(() => {
      send.clock.nowMs += HOUR_MS / 4;
      return /does not match/.test(listQueue(send.layout).deferred[0]?.lastAnswer ?? '');
    }, 'Postfix has another certificate');
    assert.ok(countAttempts() > 1);
    server.set(`smtpd_tls_chain_files=${pemPath('own')}`);
    const isSent = (): boolean => {
      send.clock.nowMs += HOUR_MS / 4;
      return send.queued().length === 0;
    };
    await until(
      isSent,
      POSTFIX_RELOAD_TIMEOUT_MS,
      () => listQueue(send.layout).deferred[0]?.lastAnswer ?? 'in progress',
    );
    assert.equal(await waitForProof(), 'dane');
    await waitUntil(() => server.delivered().length === 1, 'delivered by Postfix');
  });
});
