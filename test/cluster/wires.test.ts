/**
 * Simulated network links between processes. A cut link is silent in one or both directions, and buffered data arrives
 * once it heals.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { createServer, type Server, type Socket } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { Wires } from '#test/support/cluster/wires.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';

const SERVER_FOLDER = '/folder/of/the/server';
const DIALER_FOLDER = '/folder/of/the/dialer';
const WAIT_MS = 30_000;
const SILENT_MS = 500; // How long to watch a cut link. The same bytes pass before and after the cut.

const wires = new Wires();
const children: ChildProcess[] = [];
let port = 0;
let server: Server;
/** What the server received, by connection. */
const received: { socket: Socket; text: string }[] = [];

interface Dialer {
  send(text: string): void;
  readOutput(): string;
}

async function startDialer(folder: string): Promise<Dialer> {
  const child = spawn(process.execPath, ['test/cluster/child-dialer.ts', String(port), folder]);
  children.push(child);
  let output = '';
  child.stdout.on('data', (piece: Buffer) => {
    output += piece.toString('utf8');
  });
  const isConnected = (): boolean => output.includes('connected');
  await until(isConnected, WAIT_MS, () => 'not connected');
  return { send: (text) => void child.stdin.write(text), readOutput: () => output };
}

const waitForText = (text: () => string | undefined, wanted: string): Promise<void> =>
  until(
    () => text()?.endsWith(wanted) ?? false,
    WAIT_MS,
    () => `${wanted} does not arrive: ${text()}`,
  );

before(async () => {
  server = createServer((socket) => {
    const connection = { socket, text: '' };
    received.push(connection);
    socket.on('data', (piece) => {
      connection.text += piece.toString('utf8');
    });
  });
  port = await freePort();
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.2', resolve));
  await wires.listen({ folder: SERVER_FOLDER, host: '127.0.0.2', port });
  await wires.listen({ folder: DIALER_FOLDER, host: '127.0.0.2', port: await freePort() });
});
after(() => {
  for (const child of children) child.kill('SIGKILL');
  wires.close();
  server.close();
});

describe('links between gateways', () => {
  it('hold back data in the direction that is cut until they heal, and still carry it in the other', async () => {
    const { send, readOutput } = await startDialer(DIALER_FOLDER);
    send('one');
    await waitForText(() => received[0]?.text, 'one');
    wires.cut(DIALER_FOLDER, SERVER_FOLDER);
    send('two');
    received[0]!.socket.write('answer');
    await waitForText(readOutput, 'answer');
    await waitOutSilence();
    assert.equal(received[0]!.text, 'one');
    wires.heal();
    await waitForText(() => received[0]?.text, 'onetwo');
  });

  it('allow no new connection while cut, except from a process that belongs to no gateway', async () => {
    wires.isolate(SERVER_FOLDER);
    const { send } = await startDialer(DIALER_FOLDER);
    send('late');
    const outsider = await startDialer('/folder/of/nobody');
    outsider.send('free');
    await waitForText(() => received.at(-1)?.text, 'free');
    await waitOutSilence();
    assert.ok(received.every(({ text }) => !text.includes('late')));
    wires.heal();
    await waitForText(() => received.at(-1)?.text, 'late');
  });
});

const waitOutSilence = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, SILENT_MS));
