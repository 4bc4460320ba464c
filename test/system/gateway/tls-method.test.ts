/**
 * The rules' `tls` method, with a running gateway, Unbound and Postfix.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse, stringify } from 'yaml';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { publishRules } from '#test/support/gateway/dkim-stage.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import { type Cli, cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { dnsRecord, tlsaFor } from '#test/support/node/mail/send/dns-records.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type Postfix, postfix } from '#test/support/node/mail/send/real-servers.ts';
import { type TestCa, testCa } from '#test/support/node/mail/send/test-ca.ts';

const ALICE = 'alice@example.org';
const SECRET = 'the diagnosis is 4711';
const DOMAINS = ['right.signed.example', 'wrong.signed.example'];

let ca: TestCa;
let resolver: Resolver;
let gateway: Gateway;
let run: Cli;
let server: Postfix;
let insideHop: NextHop;
let listedHop: NextHop;

before(async () => {
  ca = testCa();
  const serverIdentity = ca.issue('DNS:mx-right.signed.example');
  writeFileSync(`${ca.caFile}.chain`, serverIdentity.key + serverIdentity.cert);
  server = await postfix([
    'smtpd_tls_security_level = may',
    `smtpd_tls_chain_files = ${ca.caFile}.chain`,
    `virtual_mailbox_domains = ${DOMAINS.join(' ')}`,
  ]);
  insideHop = await nextHop({});
  listedHop = await nextHop({ tls: ca.server('DNS:other.example') });
  const recordsFor = (name: string, cert: string) => [
    dnsRecord(name, 'MX', { preference: 1, exchange: `mx-${name}.signed.example` }),
    dnsRecord(`mx-${name}`, 'A', '127.0.0.1'),
    tlsaFor(`mx-${name}`, '3 1 1', cert),
  ];
  const records = [...recordsFor('right', serverIdentity.cert), ...recordsFor('wrong', ca.pem)];
  resolver = await startResolver([{ zone: 'signed.example', signed: true, records }]);
  const send = { resolver: resolver.server, tlsCaFile: ca.caFile };
  gateway = await runGateway({ send }, undefined, (_folder, file) => {
    const settings = parse(readFileSync(file, 'utf8')) as { send: { routes: object[] } };
    settings.send.routes = [
      // Only servers named in the routes may be on this machine.
      ...DOMAINS.map((name) => ({ domain: name, host: `mx:${name}`, port: server.port })),
      { domain: 'listed.example', host: '127.0.0.1', port: listedHop.port, tls: 'verified', tlsMethod: true },
      { domain: 'only.example', host: '127.0.0.1', port: listedHop.port, tls: 'verified', tlsMethod: true },
      { domain: '*', host: '127.0.0.1', port: insideHop.port, tls: 'none' },
    ];
    writeFileSync(file, stringify(settings));
  });
  run = cli('--config', gateway.settingsFile);
  await addOurDomain(gateway, 'example.org');
  const archive = { deliverTo: 'archive@example.org', actions: [{ do: 'nothing' }] };
  const encrypt = (otherwise: string, ...methods: string[]) => ({ do: 'encrypt', methods, otherwise });
  await publishRules(gateway, [
    {
      name: 'listed',
      when: { recipient: 'listed.example' },
      passes: [archive, { actions: [encrypt('hold', 'smime', 'tls', 'pdf'), { do: 'acknowledge' }] }],
    },
    {
      name: 'only',
      when: { recipient: 'only.example' },
      passes: [archive, { actions: [encrypt('hold', 'tls'), { do: 'acknowledge' }] }],
    },
    {
      name: 'next method',
      when: { recipient: 'kim@wrong.signed.example' },
      passes: [{ actions: [encrypt('hold', 'tls', 'pdf')] }],
    },
    {
      name: 'rest',
      when: { always: true },
      passes: [{ actions: [{ do: 'sign' }, encrypt('clear', 'tls')] }],
    },
  ] as RuleSet['rules']);
});
after(async () => {
  await gateway?.remove();
  await Promise.all([resolver?.stop(), server?.stop(), insideHop?.close(), listedHop?.close()]);
  ca.remove();
});

const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, 60_000, () => gateway.output());

const sendTo = (to: string[], more = ''): Promise<string> =>
  submit(gateway.insidePort, {
    from: ALICE,
    to,
    mail: `From: ${ALICE}\r\nTo: ${to[0]}\r\nSubject: hello\r\n${more}\r\n${SECRET}\r\n`,
  });

const listTextsTo = (address: string): string[] =>
  insideHop.mails
    .filter(({ to }) => to.join().includes(address))
    .map(({ raw }) => raw.toString().replace(/=\r\n/g, '').replace(/\s+/g, ' '));

/** The trace on the command line, once it has this line. */
async function waitForTrace(recipient: string, line: RegExp): Promise<string> {
  let out = '';
  await until(
    async () => {
      const { rows } = await gateway.admin.query<{ rows: { spoolId: string }[] }>('mails.list', {
        search: recipient,
      });
      out = rows[0] ? (await run('trace', rows[0].spoolId)).out : '';
      return line.test(out);
    },
    60_000,
    () => out,
  );
  return out;
}

describe('the tls method', () => {
  it('is predicted by `tls check` and `policy explain` before any message is sent', async () => {
    assert.match(
      await expectSuccess(run('tls', 'check', 'right.signed.example')),
      /tls method of a rule is possible, by DANE/,
    );
    const explain = (to: string) =>
      expectSuccess(run('policy', 'explain', '--sender', ALICE, '--recipient', to));
    assert.match(await explain('bob@right.signed.example'), /only over TLS that is verified by DANE/);
    assert.match(
      await explain('bob@relayed.example'),
      /leaves through 127\.0\.0\.1, so the gateway cannot verify/,
    );
  });

  it('delivers to the verified server, and bounces for a Bcc recipient whose server fails, despite TLS-Required: No', async () => {
    await sendTo(['bob@right.signed.example', 'pat@wrong.signed.example'], 'TLS-Required: No\r\n');
    await waitUntil(() => server.delivered().length === 1 && listTextsTo(ALICE).length === 1);
    assert.match(
      listTextsTo(ALICE)[0]!,
      /pat@wrong\.signed\.example.*no secure connection.*Status: 5\.7\.10/,
    );
    const trace = await waitForTrace('bob@right.signed.example', /pat@wrong\.signed\.example: bounced/);
    assert.match(trace, /Delivered over verified TLS, as required by the rule "rest"/);
    assert.match(
      trace,
      /mx-right\.signed\.example\[127\.0\.0\.1\].*over TLSv1\.3 \w+ \(DANE\); certificate .*; TLSA 3 1 1 /,
    );
    assert.match(trace, /verified TLS failed: .*does not match the TLSA records/);
    assert.equal(server.delivered().length, 1);
  });

  it('falls back to the next method if the certificate is wrong, and repeats no other copy', async () => {
    await sendTo(['bob@listed.example']);
    const trace = await waitForTrace('bob@listed.example', /bob@listed\.example: deferred/);
    assert.match(trace, /→ archive@example\.org: untouched.*→ bob@listed\.example: pdf/s);
    await waitUntil(() => listTextsTo(ALICE).length === 3);
    assert.match(listTextsTo(ALICE).join('\n'), /Will be sent only over an encrypted connection/);
    assert.match(listTextsTo(ALICE).join('\n'), /Password: /);
    const { port } = listedHop;
    await listedHop.close();
    listedHop = await nextHop({ tls: ca.server('IP:127.0.0.1') }, port);
    await expectSuccess(run('queue', 'retry', '--domain', 'listed.example', '--reason', 'test'));
    await waitUntil(() => listedHop.mails.length === 1);
    assert.match(listedHop.mails[0]!.raw.toString(), /application\/pdf/);
    assert.ok(!listedHop.mails[0]!.raw.includes(SECRET));
    assert.equal(listTextsTo('archive@').length, 1);
  });

  it('is counted separately in the report, and its stored originals are removed after delivery', async () => {
    await waitUntil(async () => {
      const { rows } = JSON.parse((await run('report', '--json')).out) as { rows: Record<string, unknown>[] };
      const counts = rows.map(
        ({ domain, verifiedTls, pdf, encrypted }) =>
          `${domain} tls=${verifiedTls} pdf=${pdf} encrypted=${encrypted}`,
      );
      return (
        counts.sort().join() ===
        'listed.example tls=0 pdf=1 encrypted=1,right.signed.example tls=1 pdf=0 encrypted=1'
      );
    });
    await waitUntil(() => readdirSync(gateway.layout.spoolTls).length === 0);
  });

  const replaceListedHop = async (script: HopScript): Promise<void> => {
    await listedHop.close();
    listedHop = await nextHop(script, listedHop.port);
  };
  const listQuarantined = () => gateway.admin.query<QuarantineRow[]>('queue.held');

  it('quarantines if no method is left, tries TLS again at each release, and tells the sender each time', async () => {
    const listNotices = () => listTextsTo(ALICE).filter((text) => text.includes('eve@only.example'));
    async function releaseAfter(noticeCount: number, script: HopScript): Promise<void> {
      await waitUntil(
        async () => listNotices().length === noticeCount && (await listQuarantined()).length === 1,
      );
      await replaceListedHop(script);
      await expectSuccess(
        run('quarantine', 'release', (await listQuarantined())[0]!.holdId, '--reason', 'test'),
      );
    }
    await replaceListedHop({});
    await sendTo(['eve@only.example'], 'TLS-Required: No\r\n');
    await releaseAfter(2, {});
    await releaseAfter(4, { tls: ca.server('IP:127.0.0.1') });
    await waitUntil(() => listedHop.mails.length === 1 && listNotices().length === 5);
    assert.doesNotMatch(listedHop.mails[0]!.raw.toString(), /TLS-Required/);
    assert.equal(new Set(listNotices().map((text) => /Message-ID: (\S+)/.exec(text)?.[1])).size, 5);
    assert.equal(listTextsTo('archive@').length, 2);
    await waitForTrace('eve@only.example', /Delivered over verified TLS/);
  });

  it('sends the next method’s email to a server that fails DANE only if the operator allows it', async () => {
    await sendTo(['kim@wrong.signed.example'], 'TLS-Required: No\r\n');
    await waitForTrace('kim@wrong.signed.example', /: pdf.*deferred: .*does not match the TLSA records/s);
    assert.equal(server.delivered().length, 1);
    await expectSuccess(run('config', 'set', 'send.tlsFallbackIgnoresPolicy', 'true', '--reason', 'test'));
    await sendTo(['kim@wrong.signed.example']);
    await waitUntil(() => server.delivered().length === 2);
  });

  it('quarantines a message as damaged if the original that its fallback needs is missing', async () => {
    await replaceListedHop({ greeting: () => '421 4.3.2 busy\r\n' });
    await sendTo(['pat@only.example']);
    await waitForTrace('pat@only.example', /pat@only\.example: deferred/);
    const { spoolTls } = gateway.layout;
    for (const name of readdirSync(spoolTls)) rmSync(join(spoolTls, name), { force: true });
    await replaceListedHop({});
    await expectSuccess(run('queue', 'retry', '--domain', 'only.example', '--reason', 'test'));
    await waitUntil(async () => /damaged/.test(JSON.stringify(await listQuarantined())));
  });
});
