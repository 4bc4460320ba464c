/**
 * Operating a running gateway: restarts, settings changes, run levels and the log level.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { after, before, describe, it } from 'node:test';
import type { MachineRow } from '#node/admin/features/system/host/system-types.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { createSupervisorClient, type SupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { freePort } from '#test/support/free-port.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';

let gateway: Gateway;
let supervisor: SupervisorClient;
const getPid = (name: string): number | undefined => readLockHolder(gateway.layout.root, name)?.pid;

before(async () => {
  gateway = await runGateway();
  supervisor = createSupervisorClient(gateway.layout);
});
after(() => gateway.remove());

describe('the supervisor', () => {
  it('changes nothing while the settings are invalid', async () => {
    const text = readFileSync(gateway.settingsFile, 'utf8');
    const sendPid = getPid('send');
    writeFileSync(gateway.settingsFile, `${text}colour: blue\n`);
    const result = await supervisor.restart('send');
    writeFileSync(gateway.settingsFile, text);
    assert.match(result.kind === 'refused' ? result.problem : '', /sealgate\.yaml:\d+/);
    assert.equal(getPid('send'), sendPid);
  });

  it('restores the previous settings if a process cannot start with the new ones', async () => {
    const text = readFileSync(gateway.settingsFile, 'utf8');
    const ledgerPid = getPid('ledger');
    const webPid = getPid('web');
    const port = await freePort();
    const takenPort = new URL(gateway.webUrl).port;
    writeFileSync(
      gateway.settingsFile,
      `${text.replace(`${gateway.insidePort}`, takenPort)}portal: { port: ${port} }\n`,
    );
    const result = await supervisor.reload({ path: gateway.settingsFile, text });
    assert.ok(result.kind === 'done');
    assert.ok(result.undone);
    assert.ok(result.restarted.includes('portal'));
    assert.deepEqual(
      result.failed.map(({ name }) => name),
      ['receive'],
    );
    assert.match(result.failed[0]?.problem ?? '', /receive\.listeners\.0\.port: .* is in use/);
    assert.equal(readFileSync(gateway.settingsFile, 'utf8'), text);
    assert.ok(await isListening({ host: '127.0.0.1', port: gateway.insidePort }));
    assert.ok(!(await isListening({ host: '127.0.0.1', port })));
    assert.equal(getPid('ledger'), ledgerPid);
    assert.equal(getPid('web'), webPid);
  });
});

const WAIT_MS = 120_000;
const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, WAIT_MS, gateway.output);
const setLevel = (level: string) => gateway.admin.mutate('system.setRunLevel', { level, reason: 'new disk' });
const readMailCounts = async () =>
  (await gateway.admin.query<MachineRow[]>('system.machines'))[0]?.state?.mails;
const readReadinessStatus = async (): Promise<number> => (await fetch(`${gateway.webUrl}/readyz`)).status;

/** An SMTP session driven line by line. `say` sends text and waits for a matching reply. */
async function openSession(): Promise<{
  greeting: string;
  say(text: string, reply: RegExp): Promise<void>;
  end(): void;
}> {
  const socket = connect(gateway.outsidePort, '127.0.0.1').on('error', () => {});
  let received = '';
  socket.on('data', (piece) => {
    received += piece;
  });
  await waitUntil(() => received.endsWith('\n'));
  return {
    greeting: received,
    async say(text, reply) {
      received = '';
      socket.write(text);
      await until(
        () => reply.test(received),
        WAIT_MS,
        () => received,
      );
    },
    end: () => socket.destroy(),
  };
}

async function isRejectingConnections(): Promise<boolean> {
  const { greeting, end } = await openSession();
  end();
  return greeting.startsWith('421 4.3.2');
}

/** Sends half of a message; `finish` completes it and expects the 250. */
async function beginTransaction(recipient: string): Promise<{ finish(): Promise<void> }> {
  await waitUntil(async () => !(await isRejectingConnections()));
  const { say, end } = await openSession();
  await say('EHLO client.example\r\n', /^250 /m);
  await say(`MAIL FROM:<petra@partner.example>\r\nRCPT TO:<${recipient}>\r\nDATA\r\n`, /^354 /m);
  return {
    finish: () =>
      say('From: petra@partner.example\r\nSubject: late\r\n\r\nHello\r\n.\r\n', /^250 /m).then(end),
  };
}

describe('the run level', () => {
  it('"draining" accepts no new mail, but delivers a message that was being received', async () => {
    await addOurDomain(gateway, 'example.org');
    const mail = await beginTransaction('one@example.org');
    const idle = await openSession();
    await idle.say('EHLO client.example\r\n', /^250 /m);
    assert.equal(await readReadinessStatus(), 200);
    await setLevel('draining');
    await waitUntil(isRejectingConnections);
    await idle.say('MAIL FROM:<petra@partner.example>\r\n', /^421 4\.3\.2/);
    assert.equal(await readReadinessStatus(), 503);
    await mail.finish();
    await gateway.arrival('one@example.org');
    await setLevel('running');
  });

  it('"stopped" moves no mail, also after a restart, and loses none', async () => {
    const mail = await beginTransaction('two@example.org');
    await setLevel('stopped');
    await waitUntil(isRejectingConnections);
    const ledgerPid = getPid('ledger');
    const webPid = getPid('web');
    await gateway.admin.mutate('system.restart', { process: 'ledger', reason: 'try' });
    assert.notEqual(getPid('ledger'), ledgerPid);
    assert.equal(getPid('web'), webPid);
    await mail.finish();
    await gateway.stop();
    await gateway.start();
    assert.ok(await isRejectingConnections());
    assert.match(JSON.stringify(await gateway.admin.query('status.overview')), /gateway-stopped/);
    assert.equal((await readMailCounts())?.inLine, 1);
    // Freeze `send` while the pipeline is allowed to run, so that it sees only the stopped level.
    const send = getPid('send') ?? 0;
    process.kill(send, 'SIGSTOP');
    await setLevel('draining');
    await waitUntil(async () => (await readMailCounts())?.fresh === 1);
    await setLevel('stopped');
    process.kill(send, 'SIGCONT');
    await gateway.admin.mutate('system.restart', { process: 'send', reason: 'try' });
    await gateway.admin.mutate('system.setLogLevel', { level: 'info' });
    await waitUntil(() =>
      gateway
        .output()
        .split('\n')
        .some((line) => /"send".*log level changed/.test(line)),
    );
    assert.equal((await readMailCounts())?.fresh, 1);
    assert.equal(gateway.delivered.length, 1);
    await setLevel('running');
    await gateway.arrival('two@example.org');
    assert.equal(await readReadinessStatus(), 200);
    const { rows } = await gateway.admin.query<{ rows: unknown[] }>('audit.events', { search: 'new disk' });
    assert.equal(rows.length, 6, 'each change of the run level in these two tests is recorded');
  });
});
