/**
 * Authentication and authorisation: TLS on both ports, and users and permissions as etcd 3.4.23 enforces them.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { connect as connectPlain } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { connect } from 'node:tls';
import type { ClientCredentials } from '#consensus/etcd/endpoint.ts';
import type { EtcdQuorum } from '#consensus/etcd/etcd-quorum.ts';
import {
  enableAuthentication,
  gatewayPermissions,
  grantGatewayAccess,
  revokeGatewayAccess,
} from '#consensus/etcd/gateway-access.ts';
import { QuorumError } from '#consensus/key-value-quorum.ts';
import { EtcdMembers, PREFIX } from '#test/support/consensus/etcd/etcd-members.ts';
import { EtcdTestCa } from '#test/support/consensus/etcd/test-ca.ts';
import { until } from '#test/support/gateway/until.ts';

const value = Buffer.from('v');
const putKey = (quorum: EtcdQuorum, key: string) =>
  quorum.txn({ compare: [], success: [{ type: 'put', key, value }] });
const denied = { name: 'QuorumError', code: 'denied' };

describe('authentication', () => {
  let etcd: EtcdMembers;
  before(async () => {
    etcd = await EtcdMembers.start({ count: 1 });
  });
  after(() => etcd.remove());
  const getPort = (url: string): number => Number(new URL(url).port);
  const clientPort = (): number => getPort(etcd.members[0]!.start.clientUrl);
  const peerPort = (): number => getPort(etcd.members[0]!.start.self.peerUrl);

  /** Resolves with the response. TLS 1.3 reports a rejected client certificate on the first read. */
  const requestVersion = (
    targetPort: number,
    credentials: { ca: string; certificate?: string; key?: string },
  ) =>
    new Promise<string>((resolve, reject) => {
      const { ca, certificate: cert, key } = credentials;
      const socket = connect({ host: 'localhost', port: targetPort, ca, cert, key }, () => {
        socket.write('GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
      });
      let response = '';
      socket.on('data', (chunk) => {
        response += chunk;
      });
      socket.on('error', reject);
      socket.on('close', () => resolve(response));
    });

  it('rejects connections without TLS on both ports', async () => {
    for (const targetPort of [clientPort(), peerPort()]) {
      const response = await new Promise<string>((resolve) => {
        let received = '';
        const socket = connectPlain(targetPort, '127.0.0.1', () =>
          socket.write('GET /version HTTP/1.1\r\n\r\n'),
        );
        socket.on('data', (chunk) => {
          received += chunk;
        });
        socket.on('error', () => resolve(received));
        socket.on('close', () => resolve(received));
      });
      assert.doesNotMatch(response, /etcdserver|200 OK/);
    }
  });

  it('rejects a client from another CA', async () => {
    const other = new EtcdTestCa(etcd.folder, 'others');
    const quorum = etcd.quorum({ credentials: other.credentials('root', etcd.clients) });
    await assert.rejects(quorum.range({ key: 'a' }, { timeoutMs: 2_000 }), { code: 'unavailable' });
  });

  it('rejects a server from another CA', async () => {
    const other = new EtcdTestCa(etcd.folder, 'elsewhere');
    const credentials = { ...etcd.root, ca: readFileSync(other.certificate, 'utf8') };
    const quorum = etcd.quorum({ credentials });
    const isCertificateError = (error: unknown): boolean =>
      error instanceof QuorumError && error.code === 'unavailable' && /certificate/.test(error.message);
    await assert.rejects(putKey(quorum, 'a'), isCertificateError);
  });

  it('rejects a client without a certificate', async () => {
    await assert.rejects(requestVersion(clientPort(), { ca: etcd.root.ca }));
    assert.match(await requestVersion(clientPort(), etcd.root), /etcdserver/);
  });

  it('rejects a client on the peer port, and a member on the client port', async () => {
    const peerCa = readFileSync(etcd.peers.certificate, 'utf8');
    await assert.rejects(requestVersion(peerPort(), { ...etcd.root, ca: peerCa }));
    const peer: ClientCredentials = etcd.peers.credentials('peer', etcd.clients);
    await assert.rejects(requestVersion(clientPort(), peer));
    assert.match(await requestVersion(peerPort(), { ...peer, ca: peerCa }), /etcdserver/);
  });

  it('serves nothing through the JSON gateway', async () => {
    const { ca, certificate: cert, key } = etcd.root;
    const options = {
      host: 'localhost',
      port: clientPort(),
      path: '/v3/kv/range',
      method: 'POST',
      ca,
      cert,
      key,
    };
    const status = await new Promise<number | undefined>((resolve, reject) => {
      const call = request(options, (response) => resolve(response.resume().statusCode)).on('error', reject);
      call.end('{"key":"YQ=="}');
    });
    assert.equal(status, 404);
  });

  it('accepts a connection to a member by its IP address as well as by its name', async () => {
    const quorum = etcd.quorum();
    await putKey(quorum, 'by-name');
    const { EtcdQuorum } = await import('#consensus/etcd/etcd-quorum.ts');
    const byAddress = new EtcdQuorum({
      endpoints: [`127.0.0.1:${clientPort()}`],
      credentials: etcd.root,
      prefix: PREFIX,
    });
    assert.equal((await byAddress.range({ key: 'by-name' })).values.length, 1);
    byAddress.close();
  });
});

describe('authorisation', () => {
  let etcd: EtcdMembers;
  let root: EtcdQuorum;
  let gatewayClient: EtcdQuorum;
  before(async () => {
    etcd = await EtcdMembers.start({ count: 1 });
    root = etcd.quorum();
    await putKey(root, 'floor');
    await grantGatewayAccess(etcd.administration, PREFIX, 'gw-1');
    await grantGatewayAccess(etcd.administration, PREFIX, 'gw-1'); // Idempotent.
    await enableAuthentication(etcd.administration);
    await enableAuthentication(etcd.administration);
    gatewayClient = etcd.quorum({ credentials: etcd.clients.credentials('gw-1') });
    const acceptsClient = () => putKey(gatewayClient, 'head').then(Boolean, () => false);
    await until(acceptsClient, 10_000, () => 'etcd rejects the gateway');
  });
  after(() => etcd.remove());

  it('a gateway may only read the prefix and write its own folders and keys', () => {
    const written = gatewayPermissions('/p/', 'gw').filter(({ access }) => access !== 'read');
    assert.deepEqual(gatewayPermissions('/p/', 'gw')[0], { access: 'read', key: '/p/', end: '/p0' });
    assert.deepEqual(
      written.map(({ key, end }) => (end ? `${key} ${end}` : key)),
      [
        '/p/head',
        ...['events', 'blob', 'checkpoint', 'vault', 'spool', 'lock', 'token'].map(
          (f) => `/p/${f}/ /p/${f}0`,
        ),
        '/p/ack/gw',
        '/p/node/gw',
        '/p/alive/gw',
      ],
    );
  });

  it('a gateway can write the log and its own keys', async () => {
    for (const key of [
      'head',
      'events/1',
      'blob/x',
      'vault/v',
      'spool/gw-2',
      'lock/crl',
      'ack/gw-1',
      'node/gw-1',
    ])
      await putKey(gatewayClient, key);
    const lease = await gatewayClient.grant(60_000);
    const alive = { type: 'put', key: 'alive/gw-1', value, lease: lease.id } as const;
    await gatewayClient.txn({ compare: [{ key: 'alive/gw-1', createRevision: 0n }], success: [alive] });
    assert.ok((await gatewayClient.keepAlive(lease.id)) > 0);
  });

  it('a gateway cannot write the keys of other gateways or of the supervisor', async () => {
    for (const key of ['ack/gw-2', 'node/gw-2', 'alive/gw-2', 'floor', 'meta', 'ack/gw-11', 'else'])
      await assert.rejects(putKey(gatewayClient, key), denied, key);
    await assert.rejects(
      gatewayClient.txn({ compare: [], success: [{ type: 'delete', key: 'floor' }] }),
      denied,
    );
  });

  it('a gateway can read and watch the whole cluster, and nothing outside it', async () => {
    assert.equal((await gatewayClient.range({ key: 'floor' })).values.length, 1);
    const firstChange = Promise.withResolvers<string>();
    const watch = gatewayClient.watch({ key: 'm', end: 'n', from: 1n }, ([change]) =>
      firstChange.resolve(change!.value.key),
    );
    await putKey(root, 'meta');
    assert.equal(await firstChange.promise, 'meta');
    watch.stop();
    const otherPrefix = etcd.quorum({
      credentials: etcd.clients.credentials('gw-1'),
      prefix: '/sealgate/other/',
    });
    await assert.rejects(otherPrefix.range({ key: 'head' }), denied);
    await assert.rejects(otherPrefix.watch({ key: 'head' }, () => {}).done, denied);
  });

  it('an unknown user has no access, and neither has a removed gateway', async () => {
    const stranger = etcd.quorum({ credentials: etcd.clients.credentials('stranger') });
    await assert.rejects(stranger.range({ key: 'head' }), denied);
    await revokeGatewayAccess(etcd.administration, 'gw-1');
    await revokeGatewayAccess(etcd.administration, 'gw-1'); // Idempotent.
    await assert.rejects(gatewayClient.range({ key: 'head' }), denied);
    await assert.rejects(putKey(gatewayClient, 'head'), denied);
  });
});
