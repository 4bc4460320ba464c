/** An HTTP response that is cut short is never taken as complete. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { it, type TestContext } from 'node:test';
import { sendHttp } from '#node/platform/fetch/http-client.ts';

/** The server sends `reply` and then neither reads nor closes. */
async function post(t: TestContext, reply: string, body?: Buffer) {
  const server = createServer((socket) => {
    t.after(() => socket.destroy());
    socket.on('error', () => {}).once('data', () => socket.pause().write(reply));
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const accepted = once(server, 'connection');
  const deadline = new AbortController();
  const request = {
    url: new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`),
    method: 'POST',
    headers: {},
    body,
    redirects: 'none',
    idleTimeoutMs: 60_000,
    signal: deadline.signal,
  } as const;
  const response = await sendHttp(request, { isAllowed: () => true });
  const [peer] = await accepted;
  return { response, peer, deadline };
}

const WITHOUT_LENGTH = 'HTTP/1.0 200 OK\r\n\r\nstart';

it('accepts a body of unknown length when the server closes the connection', async (t) => {
  const { response, peer } = await post(t, WITHOUT_LENGTH);
  peer.end(' and end');
  assert.equal(await text(response), 'start and end');
});

it('rejects a body of unknown length after a reset', async (t) => {
  const { response, peer } = await post(t, WITHOUT_LENGTH);
  peer.resetAndDestroy();
  await assert.rejects(text(response), { code: 'ECONNRESET' });
});

it('rejects a body of unknown length at the deadline', async (t) => {
  const { response, deadline } = await post(t, WITHOUT_LENGTH);
  deadline.abort();
  await assert.rejects(text(response), { name: 'AbortError' });
});

it('abandons the upload after an early response', async (t) => {
  const { response } = await post(
    t,
    'HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n',
    Buffer.alloc(50_000_000),
  );
  await once(response.resume(), 'close');
  assert.equal(response.socket.destroyed, true);
});
