/**
 * `sealgate tls check` reports how mail to a domain is protected, using a running gateway and a validating resolver.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { createSecureContext, type SecureContext } from 'node:tls';
import { parse, stringify } from 'yaml';
import { publishRules } from '#test/support/gateway/dkim-stage.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import { type Cli, cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { dnsRecord, tlsaFor } from '#test/support/node/mail/send/dns-records.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type TestCa, testCa } from '#test/support/node/mail/send/test-ca.ts';

let ca: TestCa;
let resolver: Resolver;
let gateway: Gateway;
let run: Cli;
let hop: NextHop;
let wrongTlsContext: SecureContext;

before(async () => {
  ca = testCa();
  const matchingIdentity = ca.issue('DNS:whatever.example');
  wrongTlsContext = createSecureContext(ca.issue('DNS:mx-near.signed.example'));
  hop = await nextHop({ tls: createSecureContext(matchingIdentity) });
  const recordsFor = (zone: string) => [
    dnsRecord('partner', 'MX', { preference: 1, exchange: `mx.${zone}` }),
    dnsRecord('mx', 'A', '192.0.2.1'),
    tlsaFor('mx', '3 1 1', ca.pem),
    dnsRecord('sure', 'MX', { preference: 1, exchange: `mx.${zone}` }),
    dnsRecord('near', 'MX', { preference: 1, exchange: `mx-near.${zone}` }),
    dnsRecord('mx-near', 'A', '127.0.0.1'),
    tlsaFor('mx-near', '3 1 1', matchingIdentity.cert),
  ];
  resolver = await startResolver([
    { zone: 'signed.example', signed: true, records: recordsFor('signed.example') },
    { zone: 'plain.example', signed: false, records: recordsFor('plain.example') },
    { zone: 'bogus.example', signed: 'wrongly', records: recordsFor('bogus.example') },
  ]);
  gateway = await runGateway({ send: { resolver: resolver.server } }, undefined, (_folder, file) => {
    const settings = parse(readFileSync(file, 'utf8')) as { send: { routes: object[] } };
    const [catchAll] = settings.send.routes;
    settings.send.routes = [
      { ...catchAll, domain: 'table.example' },
      { domain: 'sure.plain.example', host: 'mx:*', tls: 'verified' },
      // Servers named in the routes may be on this machine. All other domains are routed by DNS.
      { domain: 'near.signed.example', host: 'mx:near.signed.example', port: hop.port },
    ];
    writeFileSync(file, stringify(settings));
  });
  run = cli('--config', gateway.settingsFile);
  await addOurDomain(gateway, 'example.org');
  await publishRules(gateway, [
    { name: 'all', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
  ]);
});
after(async () => {
  await gateway?.remove();
  await resolver?.stop();
  await hop?.close();
  ca.remove();
});

describe('sealgate tls check', () => {
  it('reports that only the verified server gets the mail, and how it is verified', async () => {
    const out = await expectSuccess(run('tls', 'check', 'bob@partner.signed.example'));
    assert.match(
      out,
      /^Mail to partner\.signed\.example is sent encrypted, and only to the verified server\.$/m,
    );
    assert.match(out, /^mx\.signed\.example +encrypted, and only to the verified server +DANE$/m);
  });

  it('reports that an unsigned domain is not protected, regardless of its TLSA records', async () => {
    const out = await expectSuccess(run('tls', 'check', 'partner.plain.example'));
    assert.match(out, /is sent encrypted if the server offers it, otherwise in clear text\./);
    assert.match(out, /^DANE +not possible: the resolver finds no DNSSEC signatures$/m);
  });

  it('does not report a server as verified if its name could have been spoofed in DNS', async () => {
    const out = await expectSuccess(run('tls', 'check', 'sure.plain.example'));
    assert.match(
      out,
      /is sent encrypted, with a valid certificate; the DNS records that name the server are not signed\./,
    );
  });

  it('reports that mail to a domain with invalid DNSSEC signatures is deferred', async () => {
    const { code, out } = await run('tls', 'check', 'partner.bogus.example');
    assert.equal(code, 1);
    assert.match(out, /the DNSSEC signatures of partner\.bogus\.example are not valid/);
  });

  it('reports the route and TLS setting of a domain in the mailer table', async () => {
    const out = await expectSuccess(run('tls', 'check', 'table.example'));
    assert.match(out, /is sent in clear text\.\nThe mailer table sends it to 127\.0\.0\.1:\d+, tls: none\./);
  });

  it('rejects an invalid domain', async () => {
    assert.match((await run('tls', 'check', 'a b')).err, /not a domain name/);
  });
});

describe('a message to a domain with TLSA records', () => {
  const from = 'alice@example.org';
  const to = 'bob@near.signed.example';
  const send = (): Promise<string> =>
    submit(gateway.insidePort, {
      from,
      to: [to],
      mail: `From: ${from}\r\nTo: ${to}\r\nSubject: hello\r\nMessage-ID: <${Math.random()}@example.org>\r\n\r\nhello\r\n`,
    });

  it('is delivered to the verified server, and its trace shows DANE', async () => {
    await send();
    await until(
      () => hop.mails.length === 1,
      30_000,
      () => gateway.output(),
    );
    const { rows } = await gateway.admin.query<{ rows: { spoolId: string }[] }>('mails.list', { search: to });
    await until(
      async () => {
        const mail = await gateway.admin.query('mails.get', { spoolId: rows[0]?.spoolId });
        return /TLSv1\.3 \w+ \(DANE\)/.test(JSON.stringify(mail));
      },
      10_000,
      () => 'the message trace does not show TLS with DANE',
    );
  });

  it('is deferred if the server has a different certificate, and the queue shows why', async () => {
    const { port } = hop;
    await hop.close();
    hop = await nextHop({ tls: wrongTlsContext }, port);
    await send();
    await until(
      async () => /certificate does not match the TLSA records/.test((await run('queue')).out),
      30_000,
      () => gateway.output(),
    );
  });
});

describe('sealgate tls results', () => {
  it('lists the failed validation for the domain, even after a restart', async () => {
    await gateway.stop();
    await gateway.start();
    const { code, out } = await run('tls', 'results');
    assert.equal(code, 1);
    assert.match(out, /^near\.signed\.example +\d+ +\d+ +validation-failure \(mx-near\.signed\.example\)$/m);
  });
});
