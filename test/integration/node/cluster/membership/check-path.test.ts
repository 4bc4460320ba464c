/** The member and the joining gateway are two addresses on loopback. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { tryToConnect } from '#node/cluster/membership/gateway-ports.ts';
import { type ConnectBack, checkPath } from '#node/cluster/membership/join/check-path.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { freePort } from '#test/support/free-port.ts';

const HOST = '127.0.0.1';
const connectBack: ConnectBack = (endpoints) => Promise.all(endpoints.map(tryToConnect));

async function setUpGateways(t: TestContext) {
  const memberPort = await freePort();
  const port = await freePort();
  const clientPort = await freePort();
  const peerPort = await freePort();
  const linkPort = await freePort();
  const server = createServer((socket) => socket.destroy()).listen(memberPort, HOST);
  await once(server, 'listening');
  t.after(() => server.close());
  const settings = settingsSchema.parse({
    node: 'gateway-2',
    cluster: { peer: { port }, etcd: { clientPort, peerPort } },
    webmail: { builtIn: true, linkPort },
  });
  const member = { name: 'gateway-1', ports: [{ purpose: 'peer' as const, host: HOST, port: memberPort }] };
  return { settings, member, ports: [port, clientPort, peerPort, linkPort] };
}

describe('the check of the path between two gateways', () => {
  it('opens the ports of the cluster link, etcd and the webmail link only while the member connects', async (t) => {
    const { settings, member, ports } = await setUpGateways(t);
    const probed: number[] = [];
    const findings = await checkPath(settings, member, (endpoints) => {
      probed.push(...endpoints.map(({ port }) => port));
      return connectBack(endpoints);
    });
    assert.deepEqual(findings, []);
    assert.deepEqual(probed, ports);
    const afterwards = await connectBack(ports.map((port) => ({ host: HOST, port })));
    assert.deepEqual(new Set(afterwards), new Set(['ECONNREFUSED']));
  });

  it('only warns about a closed port that is needed just for the failover drill', async (t) => {
    const { settings, member } = await setUpGateways(t);
    const port = await freePort();
    const ports = [{ purpose: 'admin-ui' as const, host: HOST, port }];
    const [finding] = await checkPath(settings, { ...member, ports }, connectBack);
    assert.equal(finding.isBlocking, false);
    assert.ok(finding.text.endsWith(`Allow TCP port ${port} from gateway-2 to gateway-1.`), finding.text);
  });

  it('reports only once that the member cannot resolve the name of the joining gateway', async (t) => {
    const { settings, member } = await setUpGateways(t);
    assert.deepEqual(
      await checkPath(settings, member, async (endpoints) => endpoints.map(() => 'ENOTFOUND')),
      [{ isBlocking: true, text: 'gateway-1 cannot resolve 127.0.0.1. Add it to DNS.' }],
    );
  });

  it("blocks the join if the member's connection has reached another machine", async (t) => {
    const { settings, member } = await setUpGateways(t);
    const [finding] = await checkPath(settings, member, async (endpoints) => endpoints.map(() => null));
    assert.equal(finding.isBlocking, true);
    assert.match(finding.text, /leads to another machine than gateway-2/);
  });
});
