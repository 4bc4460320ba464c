/** HTTP requests on a TLS connection that is already open. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Agent, type RequestListener, request } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { after, it, type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { connect } from 'node:tls';
import { Worker } from 'node:worker_threads';
import { httpClientStream } from '#node/platform/http/client-stream.ts';
import { tlsCa } from '#test/support/node/mail/receive/tls-ca.ts';

const SERVER_SCRIPT = `
  const { parentPort, workerData: { cert, key, ticketsSent } } = require('node:worker_threads');
  const server = require('node:https').createServer({ cert, key }, (_, response) => response.end());
  server.on('secureConnection', () => setImmediate(() => {
    Atomics.store(ticketsSent, 0, 1);
    Atomics.notify(ticketsSent, 0);
  }));
  server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));`;

const ca = tlsCa('Test');
const { cert, key } = ca.issue(['localhost'], { use: 'serverAuth' });
after(() => ca.remove());

async function openConnection(t: TestContext, listener: RequestListener) {
  const server = createServer({ cert, key }, listener).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const socket = connect({ host: '127.0.0.1', port, servername: 'localhost', ca: ca.root });
  await once(socket, 'secureConnect');
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  agent.createConnection = () => httpClientStream(socket);
  return { server, socket, agent };
}

it('gets a response although session tickets are unread', async (t) => {
  const ticketsSent = new Int32Array(new SharedArrayBuffer(4));
  const server = new Worker(SERVER_SCRIPT, {
    eval: true,
    execArgv: [],
    workerData: { cert, key, ticketsSent },
  });
  t.after(() => server.terminate());
  const [port] = await once(server, 'message');
  const socket = connect({ host: '127.0.0.1', port, servername: 'localhost', ca: ca.root });
  t.after(() => socket.destroy());
  await once(socket, 'secureConnect');
  await setImmediate();
  Atomics.wait(ticketsSent, 0, 0, 30_000);
  const [response] = await once(
    request({ createConnection: () => httpClientStream(socket) }).end(),
    'response',
  );
  assert.equal(response.resume().statusCode, 200);
});

it('reuses the connection for large bodies, and drops it once the server closes it', async (t) => {
  const { server, agent } = await openConnection(t, (incoming, response) => incoming.pipe(response));
  const body = randomBytes(4_000_000);
  const streams = new Set();
  for (let count = 0; count < 3; count++) {
    const [response] = await once(request({ agent, method: 'POST' }).end(body), 'response');
    streams.add(response.socket);
    assert.ok(body.equals(await buffer(response)));
  }
  assert.equal(streams.size, 1);
  server.closeAllConnections();
  await once([...streams][0], 'close');
  assert.deepEqual(Object.keys(agent.freeSockets), []);
});

it('stops reading while the response is not consumed, and loses nothing at the end', async (t) => {
  const body = randomBytes(4_000_000);
  const { socket, agent } = await openConnection(t, (incoming) => {
    incoming.socket.write('HTTP/1.0 200 OK\r\n\r\n');
    incoming.socket.end(body);
  });
  const paused = once(socket, 'pause');
  const [response] = await once(request({ agent }).end(), 'response');
  await paused;
  assert.ok(socket.bytesRead < body.length);
  assert.ok(body.equals(await buffer(response)));
});

it('rejects a truncated response', async (t) => {
  const { server, agent } = await openConnection(t, (_, response) => response.write('start'));
  const [response] = await once(request({ agent }).end(), 'response');
  server.closeAllConnections();
  await assert.rejects(buffer(response), { code: 'ECONNRESET' });
});

it('reports a timeout, and closes the socket with the request', async (t) => {
  const { socket, agent } = await openConnection(t, () => {});
  const outgoing = request({ agent, timeout: 20 }).end();
  await once(outgoing, 'timeout');
  await once(outgoing.destroy(), 'error');
  assert.equal(socket.destroyed, true);
});

it("fails with the socket's error, even if that preceded the request", async (t) => {
  const { socket, agent } = await openConnection(t, () => socket.destroy(new Error('unplugged')));
  await assert.rejects(once(request({ agent }).end(), 'response'), /unplugged/);
  await assert.rejects(once(request({ agent }).end(), 'response'), /unplugged/);
});

it('does not mistake a stray response for the response to the next request', async (t) => {
  const { server, agent } = await openConnection(t, (_, response) => response.end());
  const received = once(server, 'request');
  const [response] = await once(request({ agent }).end(), 'response');
  await buffer(response);
  await setImmediate();
  const [incoming] = await received;
  incoming.socket.write('HTTP/1.1 204 No Content\r\n\r\n');
  await assert.rejects(once(request({ agent }).end(), 'response'), { code: 'ECONNRESET' });
});

it('reports the alert of a server that requires a client certificate', async (t) => {
  const server = createServer({ cert, key, requestCert: true }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const socket = connect({ host: '127.0.0.1', port, servername: 'localhost', ca: ca.root });
  await once(socket, 'connect');
  const outgoing = request({ createConnection: () => httpClientStream(socket) });
  await assert.rejects(once(outgoing, 'response'), /certificate required/);
});
