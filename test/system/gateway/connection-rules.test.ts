/**
 * Connection rules on a running gateway: set by an administrator, applied to swaks and a real Postfix, and shown in the
 * list of rejections.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { stringify } from 'yaml';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type Postfix, postfix } from '#test/support/node/mail/send/real-servers.ts';
import { PROGRAM } from '#test/support/program.ts';

const WAIT_MS = 20_000;
const DNS_TYPE_A = 1;
const DNS_TYPE_PTR = 12;
const CLIENT_NAME_IN_WIRE_FORMAT = Buffer.from('\x02mx\x06sender\x07example\0', 'latin1');

describe('the connection rules of a gateway', () => {
  let gateway: Gateway;
  let relay: Postfix;
  let resolver: Resolver | null = null;
  const stopResolver = async (): Promise<void> => {
    const running = resolver;
    resolver = null;
    await running?.stop();
  };
  before(async () => {
    resolver = await startResolver([
      {
        zone: 'sender.example',
        signed: false,
        records: [{ name: 'mx', type: DNS_TYPE_A, data: Buffer.from([192, 0, 2, 7]) }],
      },
      {
        zone: '2.0.192.in-addr.arpa',
        signed: false,
        records: [{ name: '7', type: DNS_TYPE_PTR, data: CLIENT_NAME_IN_WIRE_FORMAT }],
      },
    ]);
    gateway = await runGateway({ fetch: { resolver: resolver.server } });
    await addOurDomain(gateway, 'example.org');
  });
  after(async () => {
    await relay?.stop();
    await gateway?.remove();
    await stopResolver();
  });

  interface CommandResult {
    readonly code: number;
    readonly text: string;
  }
  const run = (program: string, ...args: string[]): Promise<CommandResult> =>
    new Promise((resolve) => {
      execFile(program, args, { timeout: 60_000 }, (error, stdout, stderr) =>
        resolve({ code: Number(error?.code ?? 0), text: stdout + stderr }),
      );
    });
  const cli = (...args: string[]): Promise<CommandResult> =>
    run(process.execPath, PROGRAM, ...args, '--config', gateway.settingsFile);
  const setRules = (rules: readonly object[], ...more: string[]): Promise<CommandResult> => {
    const file = join(gateway.folder, 'door.yaml');
    writeFileSync(file, stringify(rules));
    return cli('door', 'set', file, '--reason', 'test', ...more);
  };
  const swaks = (port: number, ...more: string[]): Promise<CommandResult> =>
    run(
      'swaks',
      '--server',
      `127.0.0.1:${port}`,
      '--from',
      'a@sender.example',
      '--to',
      'bob@example.org',
      ...more,
    );

  it('accept swaks, then reject it after a change and record the rule with the rejection', async () => {
    assert.match((await swaks(gateway.outsidePort)).text, /250 2\.0\.0 Ok: queued/);
    const rules = [{ name: 'No strangers', listeners: 'outside', senders: { refused: 'sender.example' } }];
    const declined = await setRules(rules);
    assert.equal(declined.code, 1);
    assert.match(
      declined.text,
      /would have been rejected:\n +127\.0\.0\.1 on outside: 1 message, .*"No strangers".*550 5\.7\.1/,
    );
    assert.match(declined.text, /Nothing was changed/);
    assert.equal((await setRules(rules, '--anyway')).code, 0);
    await until(
      async () => (await swaks(gateway.outsidePort)).text.includes('550 5.7.1 Sender address rejected'),
      WAIT_MS,
      () => gateway.output(),
    );
    assert.match((await cli('door', 'refused')).text, /a@sender\.example.*550 5\.7\.1.*No strangers/);
  });

  it('explain the replies that a client would get, also for unsaved rules', async () => {
    const { text } = await cli('door', 'explain', '--peer', '192.0.2.1', '--from', 'x@sender.example');
    assert.match(text, /inside \(inside\): no rule matches/);
    assert.match(
      text,
      /outside \(outside\): the rule "No strangers" applies\n +connection: accepted\n +sender: rejected, 550/,
    );
    const file = join(gateway.folder, 'other.yaml');
    writeFileSync(file, '- { name: Away, peers: 192.0.2.0/24, connect: refuse }\n');
    assert.match(
      (await cli('door', 'explain', '--peer', '192.0.2.1', '--file', file)).text,
      /"Away".*\n.*554 5\.7\.1/,
    );
    writeFileSync(file, '- name: Away\n  peers: 192.0.2.0/99\n');
    const wrong = await cli('door', 'set', file, '--dry-run');
    assert.match(wrong.text, /other\.yaml:2: 0\.peers\.0: an IP address or a range/);
    assert.equal(wrong.code, 1);
  });

  it('accept XCLIENT from a client that a rule names as a proxy, and apply to the forwarded address', async () => {
    const rules = [
      { name: 'Blocked', peers: '203.0.113.0/24', connect: 'refuse' },
      { name: 'Proxy', peers: '127.0.0.1', listeners: 'outside', xclient: 'address' },
    ];
    assert.equal((await setRules(rules)).code, 0);
    const sendFromClient = (address: string): Promise<CommandResult> =>
      swaks(gateway.outsidePort, '--xclient-addr', address, '--xclient-name', 'mx.sender.example');
    await until(
      async () => (await sendFromClient('198.51.100.4')).text.includes('250 2.0.0 Ok: queued'),
      WAIT_MS,
      () => gateway.output(),
    );
    const { text } = await gateway.arrival('bob@example.org', (mail) => mail.text.includes('198.51.100.4'));
    assert.match(text, /Received: from \S+ \(mx\.sender\.example \[198\.51\.100\.4\]\)/);
    assert.match((await sendFromClient('203.0.113.4')).text, /554 5\.7\.1 Access denied/);
  });

  it('reject a client without valid reverse DNS, but not while the resolver is down', async () => {
    const rules = [
      { name: 'Proxy', peers: '127.0.0.1', listeners: 'outside', xclient: 'address' },
      { name: 'Named', peers: '192.0.2.0/24', dns: { peerName: 'refuse' } },
    ];
    assert.equal((await setRules(rules)).code, 0);
    const readReplyForClient = async (address: string): Promise<string> =>
      (await swaks(gateway.outsidePort, '--xclient-addr', address)).text;
    const rejection = '550 5.7.25 Client address has no valid reverse DNS name';
    await until(
      async () => (await readReplyForClient('192.0.2.9')).includes(rejection),
      WAIT_MS,
      () => gateway.output(),
    );
    assert.match(await readReplyForClient('192.0.2.7'), /250 2\.0\.0 Ok: queued/);
    await stopResolver();
    assert.match(await readReplyForClient('192.0.2.10'), /250 2\.0\.0 Ok: queued/);
  });

  it('defer a real Postfix, and accept its mail once the rule is removed', async () => {
    const readGreetingCode = async (): Promise<number | undefined> => {
      const smtp = await RawSmtpClient.to(gateway.insidePort);
      const reply = await smtp.readReply();
      smtp.close();
      return reply?.code;
    };
    const rule = { name: 'Not now', peers: '127.0.0.1', listeners: 'inside', connect: 'later' };
    assert.equal((await setRules([rule], '--anyway')).code, 0);
    await until(
      async () => (await readGreetingCode()) === 421,
      WAIT_MS,
      () => gateway.output(),
    );
    const quickRetries = [
      'minimal_backoff_time = 1s',
      'maximal_backoff_time = 1s',
      'transport_retry_time = 1s',
    ];
    relay = await postfix([`relayhost = [127.0.0.1]:${gateway.insidePort}`, ...quickRetries]);
    const mail = 'From: alice@example.org\r\nSubject: patient\r\n\r\nx\r\n';
    await submit(relay.port, { from: 'alice@example.org', to: ['bob@example.org'], mail });
    await until(
      () => relay.deferred() > 0,
      WAIT_MS,
      () => 'not deferred',
    );
    assert.equal((await setRules([])).code, 0);
    await until(
      async () => (await readGreetingCode()) === 220,
      WAIT_MS,
      () => gateway.output(),
    );
    relay.flush();
    await gateway.arrival('bob@example.org', ({ text }) => text.includes('Subject: patient'));
  });

  it('apply new limits at run time, and the status shows which one is in effect', async () => {
    const result = await cli(
      'door',
      'set-limits',
      '--recipients',
      '7',
      '--dns-recipient',
      'later',
      '--reason',
      'test',
    );
    assert.equal(result.code, 0, result.text);
    const readExtensions = async (): Promise<string> => {
      const smtp = await RawSmtpClient.to(gateway.insidePort);
      await smtp.expect(220);
      smtp.raw('EHLO client.example\r\n');
      const reply = await smtp.readReply();
      smtp.close();
      return reply?.lines.join('\n') ?? '';
    };
    await until(
      async () => (await readExtensions()).includes('RCPTMAX=7'),
      WAIT_MS,
      () => gateway.output(),
    );
    assert.match(
      (await cli('status')).text,
      /recipientsMax: 7, set in the event log \(sealgate\.yaml: 1000\)/,
    );
    assert.match((await cli('door', 'limits')).text, /recipientsMax +7 +event log +1000/);
    // A typo is not treated as "default".
    assert.equal((await cli('door', 'set-limits', '--recipients', 'seven', '--reason', 'test')).code, 2);
    assert.match((await cli('door', 'limits')).text, /recipientsMax +7 +event log +1000/);
    await cli('door', 'set-limits', '--recipients', 'default', '--reason', 'test');
    assert.match((await cli('door', 'limits')).text, /recipientsMax +1000 +sealgate\.yaml/);
  });
});
