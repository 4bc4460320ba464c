/**
 * Two separate webmail servers and one gateway. A message ends up on both even if one was down, and either can be lost.
 * An external user's reply arrives exactly once, whenever the gateway dies.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { copyFileSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { stringify } from 'yaml';
import { webmailPolicySchema } from '#domain/partners/webmail/webmail-policy.ts';
import { readWebmailState } from '#node/storage/queue/webmail-state.ts';
import { killAll } from '#test/support/cluster/kill-gateway.ts';
import { listChildren } from '#test/support/fault/process-tree.ts';
import { freePort } from '#test/support/free-port.ts';
import { filledForm } from '#test/support/gateway/compose-form.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { alice, type PdfStage, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { visitorAt } from '#test/support/gateway/webmail-stage.ts';
import { PROGRAM } from '#test/support/program.ts';

const WAIT_MS = 90_000;
const CHOSEN_PASSWORD = 'green piano over seven hills';
const mia = 'mia@client.example';

interface Machine {
  readonly url: string;
  readonly token: string;
  start(): Promise<void>;
  stop(): Promise<void>;
  remove(): Promise<void>;
}

/** Starts a server as an administrator would in the DMZ. */
async function startMachine(): Promise<Machine> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-dmz-'));
  const [port, linkPort] = await Promise.all([freePort(), freePort()]);
  const webmail = { port, linkPort, linkHost: '127.0.0.1', freeBytesMin: 0 };
  const file = join(folder, 'sealgate.yaml');
  writeFileSync(file, stringify({ hostname: 'mail.example.org', data: 'data', webmail }));
  let child: ChildProcess | null = null;
  let output = '';
  const start = async (): Promise<void> => {
    child = spawn(process.execPath, [PROGRAM, 'webmail', '--config', file], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (piece) => (output += String(piece)));
    const isListening = (): Promise<boolean> =>
      fetch(`http://127.0.0.1:${port}`).then(
        () => true,
        () => false,
      );
    await until(isListening, WAIT_MS, () => output);
  };
  const stop = async (): Promise<void> => {
    const running = child;
    child = null;
    if (!running || running.exitCode !== null) return;
    const exited = new Promise((resolve) => running.once('exit', resolve));
    running.kill('SIGKILL');
    await exited;
  };
  await start();
  await until(
    () => /SGW1\.\S+/.test(output),
    WAIT_MS,
    () => output,
  );
  return {
    url: `http://127.0.0.1:${port}`,
    token: /SGW1\.\S+/.exec(output)?.[0] ?? '',
    start,
    stop,
    async remove() {
      await stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

describe('two webmail servers of a gateway', () => {
  let gateway: Gateway;
  let stage: PdfStage;
  const machines: Machine[] = [];
  const readState = () => readWebmailState(gateway.layout);
  const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<void> =>
    until(condition, WAIT_MS, () => JSON.stringify(readState()) + gateway.output());
  const addServer = async (name: string): Promise<Machine> => {
    const created = await startMachine();
    machines.push(created);
    await gateway.admin.mutate('webmail.addServer', { name, token: created.token });
    await waitUntil(() =>
      readState().servers.some((server) => server.name === name && server.problem === null),
    );
    return created;
  };
  /** Mia's inbox on that server; empty while she cannot sign in. */
  const readInbox = async ({ url }: Machine, password = CHOSEN_PASSWORD): Promise<string> => {
    const visitor = visitorAt(url);
    if ((await visitor.signIn(mia, password)).status !== 303) return '';
    return (await visitor.get('/inbox')).text();
  };

  before(async () => {
    gateway = await runGateway();
    await addOurDomain(gateway, 'example.org');
    stage = pdfStage(gateway);
    const encrypt = { do: 'encrypt', methods: ['webmail'], otherwise: 'back-to-sender' };
    await stage.publish([
      { name: 'answers', when: { direction: 'incoming' }, passes: [{ actions: [{ do: 'decrypt' }] }] },
      { name: 'partners', when: { direction: 'outgoing' }, passes: [{ actions: [encrypt] }] },
    ] as never);
    const policy = webmailPolicySchema.parse({ url: 'https://mail.example.org/' });
    await gateway.admin.mutate('webmail.setPolicy', { policy, reason: 'test' });
  });
  after(async () => {
    await gateway?.remove();
    await Promise.all(machines.map((machine) => machine.remove()));
  });

  it('lose no message or password when one is down or destroyed', async () => {
    const first = await addServer('one');
    const second = await addServer('two');
    const id = await stage.send({ to: [mia], subject: 'The contract' });
    const notice = decodeQuotedPrintable((await stage.waitForNotice(id)).text);
    const password = /Password: (\d+)/.exec(notice)?.[1] ?? assert.fail(notice);
    const visitor = visitorAt(first.url);
    await waitUntil(async () => (await visitor.signIn(mia, password)).status === 303);
    const token = await visitor.token('/password');
    await visitor.post('/password', { token, password: CHOSEN_PASSWORD, again: CHOSEN_PASSWORD });
    await waitUntil(async () => (await readInbox(second)).includes('The contract'));

    await first.stop();
    await stage.send({ to: [mia], subject: 'The invoice' });
    await waitUntil(async () => (await readInbox(second)).includes('The invoice'));
    await first.start();
    await waitUntil(async () => (await readInbox(first)).includes('The invoice'));

    await first.remove();
    await gateway.admin.mutate('webmail.removeServer', { name: 'one', reason: 'burnt' });
    const third = await addServer('three');
    await waitUntil(async () => {
      const page = await readInbox(third);
      return page.includes('The contract') && page.includes('The invoice');
    });
  });

  it('deliver each reply exactly once, whenever the gateway dies', async () => {
    const { webmailSubmissions: folder, queueReady, spoolReady } = gateway.layout;
    const visitor = visitorAt(machines[1]?.url ?? '');
    await visitor.signIn(mia, CHOSEN_PASSWORD);
    const sendReply = async (subject: string): Promise<void> => {
      const { form, action } = await filledForm(visitor, '/write', { to: alice, subject, message: 'Yes.' });
      void visitor.post(action, form); // The request waits until a gateway has the reply.
    };
    const listSubmissions = (suffix: string): string[] =>
      readdirSync(folder).filter((name) => name.startsWith('a.') && name.endsWith(suffix));
    const signalProcess = (name: string, signalName: NodeJS.Signals): void => {
      const found = listChildren(gateway.process().pid as number).find((child) => child.name === name);
      process.kill(found?.pid ?? assert.fail(name), signalName);
    };
    const countArrived = (subject: string): number =>
      gateway.delivered.filter(({ text }) => text.includes(`Subject: ${subject}\r\n`)).length;

    signalProcess('protect', 'SIGSTOP');
    await sendReply('Fetched');
    await waitUntil(() => listSubmissions('.sgf').length === 1);
    const [fetched = ''] = listSubmissions('.sgf');
    const savedCopy = join(gateway.folder, fetched);
    copyFileSync(join(folder, fetched), savedCopy);
    await killAll(gateway);
    await gateway.start();
    await waitUntil(() => countArrived('Fetched') > 0 && listSubmissions('').length === 0);

    signalProcess('protect', 'SIGSTOP');
    await sendReply('Marked');
    await waitUntil(() => listSubmissions('.sgf').length === 1);
    signalProcess('send', 'SIGSTOP');
    signalProcess('protect', 'SIGCONT');
    await waitUntil(() => listSubmissions('.taken').length === 1 && readdirSync(queueReady).length > 0);
    await killAll(gateway);
    renameSync(savedCopy, join(folder, fetched)); // Simulates a crash before the gateway could mark the first reply.
    await gateway.start();
    const isDone = (): boolean =>
      listSubmissions('.sgf').length === 0 &&
      [spoolReady, queueReady].every((folder) => readdirSync(folder).length === 0);
    await waitUntil(() => countArrived('Marked') > 0 && isDone());
    assert.equal(countArrived('Fetched'), 1);
    assert.equal(countArrived('Marked'), 1);
  });
});
