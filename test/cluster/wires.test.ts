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

const HERE = '/folder/of/the/server';
const THERE = '/folder/of/the/dialer';
const ANSWER_MS = 30_000;
const SILENT_MS = 500; // How long to watch a cut link. The same bytes pass before and after the cut.

const wires = new Wires();
const children: ChildProcess[] = [];
let port = 0;
let server: Server;
/** What the server received, by connection. */
const received: { socket: Socket; text: string }[] = [];

interface Dialer {
  say(text: string): void;
  heard(): string;
}

async function dialer(folder: string): Promise<Dialer> {
  const child = spawn(process.execPath, ['test/cluster/child-dialer.ts', String(port), folder]);
  children.push(child);
  let received = '';
  child.stdout.on('data', (piece: Buffer) => {
    received += piece.toString('utf8');
  });
  const isConnected = (): boolean => received.includes('connected');
  await until(isConnected, ANSWER_MS, () => 'not connected');
  return { say: (text) => void child.stdin.write(text), heard: () => received };
}

const waitForText = (text: () => string | undefined, wanted: string): Promise<void> =>
  until(
    () => text()?.endsWith(wanted) ?? false,
    ANSWER_MS,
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
  await wires.listen({ folder: HERE, host: '127.0.0.2', port });
  await wires.listen({ folder: THERE, host: '127.0.0.2', port: await freePort() });
});
after(() => {
  for (const child of children) child.kill('SIGKILL');
  wires.close();
  server.close();
});

describe('links between gateways', () => {
  it('carry data both ways, and only the other way when cut in one direction', async () => {
    const { say, heard } = await dialer(THERE);
    say('one');
    await waitForText(() => received[0]?.text, 'one');
    wires.cut(THERE, HERE);
    say('two');
    received[0]!.socket.write('answer');
    await waitForText(heard, 'answer');
    await waitOutSilence();
    assert.equal(received[0]!.text, 'one');
    wires.heal();
    await waitForText(() => received[0]?.text, 'onetwo');
  });

  it('allow no new connection while cut, except from a process that belongs to no gateway', async () => {
    wires.isolate(HERE);
    const { say } = await dialer(THERE);
    say('late');
    const nobody = await dialer('/folder/of/nobody');
    nobody.say('free');
    await waitForText(() => received.at(-1)?.text, 'free');
    await waitOutSilence();
    assert.ok(received.every(({ text }) => !text.includes('late')));
    wires.heal();
    await waitForText(() => received.at(-1)?.text, 'late');
  });
});

const waitOutSilence = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, SILENT_MS));
