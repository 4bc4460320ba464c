/** The generated configuration in the real HAProxy. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { it } from 'node:test';
import { pino } from 'pino';
import { generateHaproxyConfig } from '#node/admin/features/system/endpoints/haproxy-config.ts';
import { requireProxyProtocol } from '#node/platform/proxy-protocol/listener.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { runHaproxy } from '#test/support/haproxy.ts';
import { buildGateway } from '#test/support/node/admin/server/fake-cluster/fake-endpoints.ts';

const HOST = '127.0.0.1';
const REQUEST = 'GET / HTTP/1.1\r\nHost: a\r\n\r\n';

it("closes a browser's open connection to a gateway that has fallen silent", async (t) => {
  let isSilent = false;
  const server = createServer((_, response) => void (isSilent || response.end()));
  requireProxyProtocol(server, [HOST], pino({ level: 'silent' }));
  await once(server.listen(0, HOST), 'listening');
  t.after(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  const web = { address: HOST, port, proxyProtocol: [HOST] };
  const front = await freePort();
  const haproxy = await runHaproxy(
    generateHaproxyConfig([buildGateway(1, { web })], [HOST])
      .text.split('\n\n')
      .filter((block) => /^(global|defaults)/.test(block) || block.includes(`:${port}\n`))
      .join('\n\n')
      .replace(/^ +(user|group) .*\n/gm, '')
      .replace(`bind ${HOST}:${port}`, `bind ${HOST}:${front}`)
      .concat('\n'),
  );
  t.after(haproxy.stop);

  const browser = connect(front, HOST).on('error', () => {});
  t.after(() => browser.destroy());
  browser.write(REQUEST);
  assert.match(String(await once(browser, 'data')), /^HTTP\/1.1 200 /);
  isSilent = true;
  browser.write(REQUEST);
  await until(
    () => browser.closed,
    30_000,
    () => 'the request still waits',
  );
});
