/**
 * Calls and streams between the processes of a gateway, over Unix sockets.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { type IpcServer, startIpcServer } from '#node/platform/ipc/server.ts';
import { SocketInUseError } from '#node/platform/ipc/unix-listener.ts';
import { until } from '#test/support/gateway/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-ipc-'));
const path = join(folder, 'x.sock');
let server: IpcServer;
const faults: string[] = [];

before(async () => {
  server = await startIpcServer(path, {
    calls: {
      echo: (params: unknown) => params,
      refuse: () => {
        throw Object.assign(new Error('not today'), { code: 'no-such-key', subcode: 'hsm-key-lost' });
      },
      crash: () => {
        throw new Error('the secret is 42');
      },
    },
    streams: {
      async count(params: { to: number }, push) {
        for (let n = 1; n <= params.to; n++) await push(n);
      },
    },
    onError: (error) => faults.push((error as Error).message),
  });
});
after(async () => {
  await server.close();
  rmSync(folder, { recursive: true });
});

describe('processes of one gateway', () => {
  it('exchange bytes and big integers unchanged', async () => {
    const client = createIpcClient(path);
    const value = {
      bytes: new Uint8Array([1, 2, 255]),
      big: 12345678901234567890n,
      list: [new Uint8Array(0)],
      text: 'ü',
    };
    const response = await client.call<typeof value>('echo', value);
    assert.deepEqual([...response.bytes], [1, 2, 255]);
    assert.equal(response.big, value.big);
    assert.equal(response.list[0]?.length, 0);
    assert.equal(response.text, 'ü');
    client.close();
  });

  it('get errors by code, and the text of an unexpected error is not passed on', async () => {
    const client = createIpcClient(path);
    await assert.rejects(client.call('refuse', {}), {
      code: 'no-such-key',
      subcode: 'hsm-key-lost',
      message: 'not today',
    });
    await assert.rejects(client.call('crash', {}), (error: Error & { code: string }) => {
      return error.code === 'internal' && !error.message.includes('42');
    });
    await assert.rejects(client.call('toString', {}), { code: 'no-such-method' });
    assert.deepEqual(faults, ['the secret is 42']);
    client.close();
  });

  it('stream in order, one item at a time', async () => {
    const client = createIpcClient(path);
    const received: number[] = [];
    let activeHandlers = 0;
    const stream = client.stream<number>('count', { to: 50 }, async (n) => {
      activeHandlers += 1;
      assert.equal(activeHandlers, 1);
      await new Promise((resolve) => setImmediate(resolve));
      received.push(n);
      activeHandlers -= 1;
    });
    await stream.done;
    assert.deepEqual(
      received,
      Array.from({ length: 50 }, (_, i) => i + 1),
    );
    client.close();
  });

  it('are disconnected if they announce a large message before presenting the token', async () => {
    const socket = connect(path);
    await once(socket, 'connect');
    const lengthPrefix = Buffer.alloc(4);
    lengthPrefix.writeUInt32BE(1_000_000);
    socket.write(lengthPrefix);
    await once(socket, 'close');
    assert.ok(faults.some((fault) => fault.includes('1000000 bytes')));
  });

  it('take over a stale socket, but never one that is in use', async () => {
    const service = { calls: { who: () => 'second' }, onError: () => {} };
    await assert.rejects(startIpcServer(path, service), SocketInUseError);
    const client = createIpcClient(path);
    assert.equal(await client.call('echo', 1), 1);
    client.close();
    const stalePath = join(folder, 'stale.sock');
    const crashScript = `require('net').createServer().listen(${JSON.stringify(stalePath)}, () => process.kill(process.pid, 'SIGKILL'))`;
    spawnSync(process.execPath, ['-e', crashScript]);
    assert.ok(existsSync(stalePath));
    const next = await startIpcServer(stalePath, service);
    const staleClient = createIpcClient(stalePath);
    assert.equal(await staleClient.call('who', {}), 'second');
    staleClient.close();
    await next.close();
    assert.ok(!existsSync(stalePath));
  });

  it("recreate their socket if it is lost, and leave another process's socket alone", async () => {
    const lostPath = join(folder, 'lost.sock');
    const service = { calls: { who: () => 'first' }, onError: () => {} };
    const first = await startIpcServer(lostPath, service);
    const connectedClient = createIpcClient(lostPath);
    assert.equal(await connectedClient.call('who', {}), 'first');
    // Like a program that takes the path without checking, and removes it on exit.
    rmSync(lostPath);
    const intruder = createServer().listen(lostPath);
    await once(intruder, 'listening');
    await new Promise((resolve) => intruder.close(resolve));
    assert.equal(await connectedClient.call('who', {}), 'first');
    const reachesNewServer = async (): Promise<boolean> => {
      const client = createIpcClient(lostPath);
      return client.call('who', {}).then(
        (who) => {
          client.close();
          return who === 'first';
        },
        () => false,
      );
    };
    await until(reachesNewServer, 30_000, () => 'the socket was not recreated');
    connectedClient.close();
    rmSync(lostPath);
    const other = createServer().listen(lostPath);
    await once(other, 'listening');
    await first.close();
    assert.ok(existsSync(lostPath));
    await new Promise((resolve) => other.close(resolve));
  });

  it('have no access without the token', async () => {
    const wrongTokenFile = join(folder, 'wrong');
    writeFileSync(wrongTokenFile, 'x'.repeat(43));
    const client = createIpcClient(path, wrongTokenFile);
    await assert.rejects(client.call('echo', 1), { code: 'disconnected' });
    const withoutToken = createIpcClient(path, join(folder, 'absent'));
    await assert.rejects(withoutToken.call('echo', 1), { code: 'disconnected' });
  });
});
