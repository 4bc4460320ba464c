/** What a join says about a wrong address or name. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, it } from 'node:test';
import { chooseHostname } from '#node/cluster/membership/join/plan-join.ts';
import { requestCheck } from '#node/cluster/membership/join/request-join.ts';
import type { CheckRequest } from '#node/cluster/membership/join-protocol.ts';

const webServer = createServer();
let address: string;
before(async () => {
  await once(webServer.listen(0, '127.0.0.1'), 'listening');
  address = `127.0.0.1:${(webServer.address() as AddressInfo).port}`;
});
after(() => webServer.close());

// Neither the token nor the request is sent.
const checkJoin = (target: string) =>
  requestCheck(target, { caSha256: '', id: '', secret: '' }, {} as CheckRequest);

it('rejects a URL or an invalid port as the address to join', async () => {
  for (const target of [`https://${address}`, `${address}/`, '127.0.0.1:99999'])
    await assert.rejects(checkJoin(target), /is not HOST:PORT\. .*not a URL/, target);
});

it('says that the port of a web server is not the cluster port', async () => {
  await assert.rejects(
    checkJoin(address),
    /is not a cluster port: another service answers there\.\n.*normally 2528/,
  );
});

it('rejects a --hostname that belongs to a member or to the shared service', async () => {
  const chooseName = (hostname: string) =>
    chooseHostname(hostname, 'new.example.org', { member: 'GW1.example.org', service: 'mail.example.org' });
  await assert.rejects(chooseName('gw1.example.org'), /--hostname gw1\.example\.org is the name of a member/);
  await assert.rejects(chooseName('mail.example.org'), /is the name that the gateways share/);
  assert.equal(await chooseName('gw2.example.org'), 'gw2.example.org');
});
