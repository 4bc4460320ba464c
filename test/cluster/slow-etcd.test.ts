/** An etcd that responds too slowly is reported as unavailable. Mail keeps flowing, and changes resume when it is fast again. */

import assert from 'node:assert/strict';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { after, before, it } from 'node:test';
import { addDomain, ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { OperatorsEtcd } from './consensus/etcd/operators-etcd.ts';

const PREFIX = '/sealgate/slow/';
const SLOW_MS = 8_000; // One way; longer than the timeout of any single call.
const TO = 'someone@known.example';
const WAIT_MS = 60_000;
let etcd: OperatorsEtcd;
let proxy: DelayingProxy;
let cluster: ScratchCluster;

/** Forwards bytes in order, with the delay that is set when they arrive. */
class DelayingProxy {
  delayMs = 0;
  readonly #sockets = new Set<Socket>();
  readonly #server: Server;

  constructor(targetPort: number, port: number) {
    this.#server = createServer((near) => {
      const far = connect(targetPort, '127.0.0.1');
      for (const [source, destination] of [
        [near, far],
        [far, near],
      ] as const) {
        this.#sockets.add(source);
        source.on('data', (bytes) => setTimeout(() => destination.write(bytes), this.delayMs));
        source.on('close', () => destination.destroy());
        source.on('error', () => destination.destroy());
      }
    });
    this.#server.listen(port, '127.0.0.1');
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}

before(async () => {
  etcd = await OperatorsEtcd.start();
  const port = await freePort();
  proxy = new DelayingProxy(Number(etcd.members.addresses[0]!.split(':')[1]), port);
  const settings = etcd.settings(await etcd.user('sealgate', PREFIX), PREFIX);
  const external = { ...settings, endpoints: [`localhost:${port}`] };
  cluster = await ScratchCluster.start({ settings: { cluster: { external } } });
  await cluster.init();
  await addDomain(cluster.first, 'known.example');
});
after(async () => {
  await cluster?.remove();
  proxy?.close();
  await etcd?.remove();
});

async function send(body: string): Promise<void> {
  const mail = `From: a@b.example\r\nTo: ${TO}\r\nSubject: test\r\n\r\n${body}\r\n`;
  await submit(cluster.first.outsidePort, { from: 'a@b.example', to: [TO], mail });
  await cluster.first.arrival(TO, ({ text }) => text.includes(body));
}

it('reports the problem, rejects changes, delivers mail, and recovers when etcd is fast again', async () => {
  const { first } = cluster;
  const isDomainAccepted = (): Promise<boolean> =>
    send('before').then(
      () => true,
      () => false,
    );
  await until(isDomainAccepted, WAIT_MS, () => cluster.output());
  proxy.delayMs = SLOW_MS;
  const { condition, reason } = await cluster.waitForStatus(first, ({ writable }) => !writable);
  assert.equal(condition, 'no-majority');
  assert.match(reason, /^no quorum: /);
  await send('while it is slow');
  await assert.rejects(addDomain(first, 'while-slow.example'));
  proxy.delayMs = 0;
  await cluster.waitForStatus(first, ({ writable }) => writable);
  await addDomain(first, 'quick-again.example');
  await cluster.waitForDomain(first, 'quick-again.example');
  const domains = await first.admin.query<{ domain: string }[]>('people.domains');
  const recordedCount = domains.filter(({ domain }) => domain === 'while-slow.example').length;
  assert.ok(recordedCount <= 1, 'a change with an unknown outcome is recorded at most once');
});
