/**
 * Routes, a partner's TLS policy and first certificates change in a running gateway. No process restarts, and an SMTP
 * session that is open during a change completes afterwards.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { promisify } from 'node:util';
import { parse, stringify } from 'yaml';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import { createSupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import { SHARED_CERTIFICATE_SERVERS } from '#node/pki/tls/shared-certificate-file.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { killAll } from '#test/support/cluster/kill-gateway.ts';
import { freePort } from '#test/support/free-port.ts';
import { publishRules } from '#test/support/gateway/dkim-stage.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Cli, cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type Postfix, postfix } from '#test/support/node/mail/send/real-servers.ts';
import { type TestCa, testCa } from '#test/support/node/mail/send/test-ca.ts';

const ALICE = 'alice@example.org';
const LOOPBACK = '127.0.0.1';
const WAIT_MS = 120_000;

let ca: TestCa;
let gateway: Gateway;
let run: Cli;
let partner: Postfix;
let hopWithoutTls: NextHop;
let ports: Record<'portal' | 'publish' | 'webmail' | 'web' | 'receive', number>;
let initialRoutes: object[];
let initialPids: ReturnType<typeof listPids>;
let changeCount = 0;

const listPids = () =>
  Object.fromEntries(PROCESS_NAMES.map((name) => [name, readLockHolder(gateway.layout.root, name)?.pid]));
const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, WAIT_MS, gateway.output);
const readSettings = () => parse(readFileSync(gateway.settingsFile, 'utf8'));

before(async () => {
  ca = testCa();
  const { key, cert } = ca.issue(`IP:${LOOPBACK}`);
  writeFileSync(`${ca.caFile}.chain`, key + cert);
  partner = await postfix(['smtpd_tls_security_level = may', `smtpd_tls_chain_files = ${ca.caFile}.chain`]);
  hopWithoutTls = await nextHop();
  const [portal, publish, webmail, linkPort] = await Promise.all([
    freePort(),
    freePort(),
    freePort(),
    freePort(),
  ]);
  gateway = await runGateway({
    send: { tlsCaFile: ca.caFile },
    receive: { tls: 'none' },
    portal: { port: portal },
    publish: { port: publish },
    webmail: { builtIn: true, port: webmail, linkPort },
  });
  ports = {
    portal,
    publish,
    webmail,
    web: Number(new URL(gateway.webUrl).port),
    receive: gateway.insidePort,
  };
  run = cli('--config', gateway.settingsFile);
  await addOurDomain(gateway, 'example.org');
  await publishRules(gateway, [
    {
      name: 'confidential',
      when: { recipient: 'doctor@postfix.example' },
      passes: [{ actions: [{ do: 'encrypt', methods: ['tls'], otherwise: 'hold' }] }],
    },
    { name: 'rest', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
  ] as RuleSet['rules']);
  initialRoutes = readSettings().send.routes;
  initialPids = listPids();
  for (const name of ['send', 'protect', ...SHARED_CERTIFICATE_SERVERS]) assert.ok(initialPids[name], name);
});
after(async () => {
  await gateway?.remove();
  await Promise.all([partner?.stop(), hopWithoutTls?.close()]);
  ca.remove();
});

/** Makes a change while a client is in the middle of a message. */
async function duringSmtpSession(change: () => Promise<unknown>): Promise<void> {
  const recipient = `witness${++changeCount}@elsewhere.example`;
  const smtp = await RawSmtpClient.connectAndGreet(gateway.insidePort);
  try {
    await smtp.envelope(ALICE, recipient);
    smtp.raw(`From: ${ALICE}\r\nSubject: open\r\n\r\nbefore the change\r\n`);
    await change();
    await smtp.expectReply('after the change\r\n.', 250);
    await smtp.expectReply('QUIT', 221);
  } finally {
    smtp.close();
  }
  await gateway.arrival(recipient);
  assert.deepEqual(listPids(), initialPids);
}

async function setRoute(route: object): Promise<void> {
  const routes = JSON.stringify([{ domain: 'postfix.example', host: LOOPBACK, ...route }, ...initialRoutes]);
  const output = await expectSuccess(run('config', 'set', 'send.routes', routes, '--reason', 'test'));
  assert.match(output, /the change is in effect/);
}

const sendTo = (to: string): Promise<string> =>
  submit(gateway.insidePort, { from: ALICE, to: [to], mail: `From: ${ALICE}\r\nSubject: hi\r\n\r\nHi\r\n` });

const countQuarantined = async (): Promise<number> =>
  (await gateway.admin.query<unknown[]>('queue.held')).length;

/** Whether OpenSSL completes a handshake. With `isVerified`, the certificate must be from the test's CA. */
async function offersTls(server: keyof typeof ports, { isVerified = true } = {}): Promise<boolean> {
  const verification = isVerified ? ['-CAfile', ca.caFile, '-verify_return_error'] : [];
  const protocol = server === 'receive' ? ['-starttls', 'smtp'] : [];
  const address = `${LOOPBACK}:${ports[server]}`;
  const client = promisify(execFile)('openssl', [
    's_client',
    '-connect',
    address,
    ...protocol,
    ...verification,
  ]);
  client.child.stdin?.end();
  return client.then(
    () => true,
    () => false,
  );
}

const speaksPlainHttp = (port: number): Promise<boolean> =>
  fetch(`http://${LOOPBACK}:${port}/healthz`).then(
    (response) => response.text().then(() => true),
    () => false,
  );

it('a new route applies to the next message', async () => {
  await duringSmtpSession(() => setRoute({ port: hopWithoutTls.port }));
  await sendTo('first@postfix.example');
  await waitUntil(() => hopWithoutTls.mails.length === 1);
});

it('a stricter TLS policy ends the use of an open connection', async () => {
  // The connection is busy during the change, so it cannot have timed out.
  const reply = Promise.withResolvers<string>();
  let hasArrived = false;
  hopWithoutTls.script = {
    body() {
      hasArrived = true;
      return reply.promise;
    },
  };
  await sendTo('second@postfix.example');
  await waitUntil(() => hasArrived);
  await duringSmtpSession(() => setRoute({ port: hopWithoutTls.port, tls: 'mandatory' }));
  reply.resolve('250 2.0.0 Ok');
  await waitUntil(() => hopWithoutTls.mails.length === 2);
  await sendTo('third@postfix.example');
  await waitUntil(() => listQueue(gateway.layout).deferred.length === 1);
  assert.match(listQueue(gateway.layout).deferred[0]?.lastAnswer ?? '', /offers no TLS/);
  assert.equal(hopWithoutTls.mails.length, 2);
});

it('a route edited in the file applies to the deferred message, and the edit is audited', async () => {
  await duringSmtpSession(async () => {
    const settings = readSettings();
    Object.assign(settings.send.routes[0], { port: partner.port, tls: 'verified' });
    writeFileSync(gateway.settingsFile, stringify(settings));
    assert.equal(await expectSuccess(run('config', 'reload')), 'done; the settings are in effect\n');
  });
  await expectSuccess(run('queue', 'retry', listQueue(gateway.layout).deferred[0]?.queueId ?? ''));
  await waitUntil(() => partner.delivered().length === 1);
  assert.match(
    await expectSuccess(run('routes', 'explain', 'x@postfix.example')),
    new RegExp(`${partner.port}`),
  );
  await waitUntil(async () => /send\.routes/.test((await run('audit', '--actor', 'host/')).out));
});

it('`config set` applies a value that is already in the file but not yet in effect', async () => {
  const route = { port: partner.port, tls: 'mandatory' };
  const settings = readSettings();
  settings.send.routes = [{ domain: 'postfix.example', host: LOOPBACK, ...route }, ...initialRoutes];
  writeFileSync(gateway.settingsFile, stringify(settings));
  await duringSmtpSession(() => setRoute(route));
  const again = run('config', 'set', 'send.routes', JSON.stringify(settings.send.routes), '--reason', 'test');
  assert.match(await expectSuccess(again), /already have these values/);
  await setRoute({ ...route, tls: 'verified' });
});

it('the rules use the TLS method as soon as a route is approved, and not after the domain is excluded', async () => {
  await sendTo('doctor@postfix.example');
  await waitUntil(async () => (await countQuarantined()) === 1);
  await duringSmtpSession(() => setRoute({ port: partner.port, tls: 'verified', tlsMethod: true }));
  await sendTo('doctor@postfix.example');
  await waitUntil(() => partner.delivered().length === 2);

  const exclude = ['config', 'set', 'send.tlsExcludedDomains', '[postfix.example]', '--reason', 'test'];
  await duringSmtpSession(() => expectSuccess(run(...exclude)));
  await sendTo('doctor@postfix.example');
  await waitUntil(async () => (await countQuarantined()) === 2);
  assert.equal(partner.delivered().length, 2);
});

function issueCertificate(server: string): string {
  const { key, cert } = ca.issue('DNS:gateway.example.org');
  const file = join(gateway.folder, `${server}.pem`);
  writeFileSync(file, cert + ca.pem + key);
  return file;
}

it('a shared certificate turns TLS on for every server, and its removal turns it off', async () => {
  const system = (...args: string[]) => expectSuccess(run('system', ...args, '--shared', '--reason', 'test'));
  await duringSmtpSession(async () => {
    for (const server of SHARED_CERTIFICATE_SERVERS)
      await system('upload-certificate', server, issueCertificate(server));
    for (const server of SHARED_CERTIFICATE_SERVERS) await waitUntil(() => offersTls(server));
    for (const server of SHARED_CERTIFICATE_SERVERS) await system('remove-certificate', server);
    for (const server of SHARED_CERTIFICATE_SERVERS)
      await waitUntil(async () =>
        server === 'receive' ? !(await offersTls(server)) : speaksPlainHttp(ports[server]),
      );
  });
});

for (const server of SHARED_CERTIFICATE_SERVERS)
  it(`the first certificate turns TLS on for ${server}`, async () => {
    const file = issueCertificate(server);
    assert.equal(await offersTls(server, { isVerified: false }), false);
    await duringSmtpSession(async () => {
      const output = await expectSuccess(
        run('system', 'upload-certificate', server, file, '--reason', 'test'),
      );
      assert.doesNotMatch(output, /restart/);
      assert.ok(await offersTls(server));
    });
    if (server !== 'receive') assert.equal(await speaksPlainHttp(ports[server]), false);
  });

it("the built-in CA's certificate replaces an uploaded one", async () => {
  for (const server of ['web', 'publish', 'receive'] as const) {
    await duringSmtpSession(() =>
      gateway.admin.mutate('serverCertificates.useOwnAuthority', { server, reason: 'test' }),
    );
    assert.equal(await offersTls(server), false, server);
    assert.ok(await offersTls(server, { isVerified: false }), server);
  }
});

it('TLS is turned off for new sessions, while one that was offered STARTTLS can still use it', async () => {
  const offered = await RawSmtpClient.connectAndGreet(gateway.insidePort);
  await duringSmtpSession(() =>
    expectSuccess(run('config', 'set', 'receive.tls', 'none', '--reason', 'test')),
  );
  assert.equal(await offersTls('receive', { isVerified: false }), false);
  await offered.expectReply('STARTTLS', 220);
  await offered.startTls();
  await offered.expectReply('EHLO client.example', 250);
  offered.close();
});

it('a reload fails for as long as a server cannot use its certificate', async () => {
  const settings = readSettings();
  const previous = stringify(settings);
  const missing = join(gateway.folder, 'missing.pem');
  Object.assign(settings.webmail, { tlsCertificate: missing, tlsKey: missing });
  writeFileSync(gateway.settingsFile, stringify(settings));
  for (const attempt of ['first', 'second']) {
    const { code, err } = await run('config', 'reload');
    assert.equal(code, 1, attempt);
    assert.match(err, /webmail\.tlsCertificate: .*missing\.pem does not exist/);
  }
  assert.ok(await offersTls('webmail'));
  writeFileSync(gateway.settingsFile, previous);
  await duringSmtpSession(() => expectSuccess(run('config', 'reload')));
});

it('a certificate that cannot be read is rolled back, and the previous one stays', async () => {
  const originalSettings = readFileSync(gateway.settingsFile, 'utf8');
  const settings = readSettings();
  const missing = join(gateway.folder, 'missing.pem');
  Object.assign(settings.web, { tlsCertificate: missing, tlsKey: missing });
  await duringSmtpSession(async () => {
    writeFileSync(gateway.settingsFile, stringify(settings));
    const result = await createSupervisorClient(gateway.layout).reload({
      path: gateway.settingsFile,
      text: originalSettings,
    });
    assert.ok(result.kind === 'done' && result.undone, JSON.stringify(result));
    assert.match(result.failed[0]?.problem ?? '', /missing\.pem does not exist/);
  });
  assert.ok(await offersTls('web', { isVerified: false }));
});

it('a route with a new password file restarts only the send process, which needs permission to read that file', async () => {
  const settings = readSettings();
  const passwordFile = join(gateway.folder, 'relay.password');
  writeFileSync(passwordFile, 'secret\n');
  settings.send.routes.unshift({ domain: 'relayed.example', host: LOOPBACK, user: 'gateway', passwordFile });
  writeFileSync(gateway.settingsFile, stringify(settings));
  assert.match(await expectSuccess(run('config', 'reload')), /^restarted: send$/m);
});

it('a reload waits for the restarts that other settings need', async () => {
  const settings = readSettings();
  writeFileSync(gateway.settingsFile, stringify({ ...settings, hostname: 'renamed.example.org' }));
  assert.match(await expectSuccess(run('config', 'reload')), /^restarted: .*\bweb\b/m);
  const { pending } = await gateway.admin.query<{ pending: string[] }>('settings.state');
  assert.deepEqual(pending, []);
});

/** Settings in which the outside listener has a port that is in use. */
function buildSettingsWithBusyPort() {
  const settings = readSettings();
  settings.receive.listeners[1].port = hopWithoutTls.port;
  return settings;
}

it('a reload with a port that is in use leaves the gateway running on its previous settings', async () => {
  const previous = readFileSync(gateway.settingsFile, 'utf8');
  writeFileSync(gateway.settingsFile, stringify(buildSettingsWithBusyPort()));
  for (const attempt of ['first', 'second']) {
    const { code, out } = await run('config', 'reload');
    assert.equal(code, 1, attempt);
    assert.match(out, /^receive: .*is in use by another program.*\nThe gateway keeps its previous settings/);
    await sendTo(`${attempt}@after-reload.example`);
    await gateway.arrival(`${attempt}@after-reload.example`);
  }
  writeFileSync(gateway.settingsFile, previous);
  assert.equal(await expectSuccess(run('config', 'reload')), 'done; the settings are in effect\n');
});

it('a failing change is rolled back even if the gateway is killed during it', async () => {
  const previous = readFileSync(gateway.settingsFile, 'utf8');
  const listeners = JSON.stringify(buildSettingsWithBusyPort().receive.listeners);
  // A stopped `receive` holds up the change until the kill.
  process.kill(readLockHolder(gateway.layout.root, 'receive')!.pid, 'SIGSTOP');
  const changing = run('config', 'set', 'receive.listeners', listeners, '--reason', 'test');
  await waitUntil(() => existsSync(gateway.layout.pendingRollback));
  await killAll(gateway);
  assert.equal((await changing).code, 1);
  assert.notEqual(readFileSync(gateway.settingsFile, 'utf8'), previous);
  await gateway.start();
  assert.equal(readFileSync(gateway.settingsFile, 'utf8'), previous);
  await sendTo('after-kill@after-reload.example');
  await gateway.arrival('after-kill@after-reload.example');
});
