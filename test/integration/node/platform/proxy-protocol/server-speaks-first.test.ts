/** A server that speaks first, behind a stand-in for AWS's Network Load Balancer in each of its configurations. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { it, type TestContext } from 'node:test';
import { pino } from 'pino';
import { requireProxyProtocol } from '#node/platform/proxy-protocol/listener.ts';
import { proxyV1 } from '#test/support/proxy-header.ts';

const BALANCER = '127.0.0.2';
const CLIENT = '127.0.0.3';

type Mode = 'on_first_ack_with_payload' | 'on_first_ack' | 'preserve_client_ip';

async function listen(t: TestContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** Connects a client that waits for the greeting, and returns what it received and what the server logged. */
async function connectThrough(t: TestContext, mode: Mode): Promise<{ greeting: string; problems: string[] }> {
  const problems: string[] = [];
  const log = pino({}, { write: (line) => void problems.push(JSON.parse(line).problem) });
  const server = createServer((socket) => socket.end(`220 ${socket.remoteAddress}`));
  requireProxyProtocol(server, mode === 'preserve_client_ip' ? undefined : [BALANCER], log);
  const port = await listen(t, server);
  const balancer = createServer((client: Socket) => {
    const localAddress = mode === 'preserve_client_ip' ? CLIENT : BALANCER;
    const target = connect({ host: '127.0.0.1', port, localAddress });
    if (mode === 'on_first_ack') target.write(proxyV1(CLIENT));
    if (mode === 'on_first_ack_with_payload') client.once('data', () => target.write(proxyV1(CLIENT)));
    client.pipe(target).pipe(client);
  });
  const client = connect({ host: '127.0.0.1', port: await listen(t, balancer), localAddress: CLIENT });
  return { greeting: await text(client), problems };
}

it('sends no greeting if the balancer delays the header until the client speaks, and logs the cause and remedies', async (t) => {
  const { greeting, problems } = await connectThrough(t, 'on_first_ack_with_payload');
  assert.equal(greeting, '');
  assert.equal(problems.length, 1);
  assert.match(
    problems[0] ?? '',
    /waits for the client to speak first.*preserve client IP addresses.*header_placement set to on_first_ack$/,
  );
});

for (const mode of ['on_first_ack', 'preserve_client_ip'] as const)
  it(`greets the client, and knows its address: ${mode}`, async (t) => {
    assert.deepEqual(await connectThrough(t, mode), { greeting: `220 ${CLIENT}`, problems: [] });
  });
