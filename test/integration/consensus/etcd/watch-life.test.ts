/**
 * A watch survives on a member that is up but has no changes, and is abandoned on a member that is completely silent.
 *
 * The member is simulated: from 3.4.38, 3.5.22 and 3.6.2 on, etcd ignores progress requests while a watch starts after
 * the newest change, and the Debian version that the other tests run is older.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Server, ServerCredentials, type ServerDuplexStream, type sendUnaryData } from '@grpc/grpc-js';
import { STATUS } from '#consensus/etcd/cluster-messages.ts';
import { EtcdQuorum } from '#consensus/etcd/etcd-quorum.ts';
import { encode, flag, message } from '#consensus/etcd/protobuf.ts';
import { WATCH } from '#consensus/etcd/watch-messages.ts';
import { EtcdTestCa } from '#test/support/consensus/etcd/test-ca.ts';
import { until } from '#test/support/gateway/until.ts';

const SILENCE_MS = 5000; // How long a watch tolerates silence.
const TIMEOUT_MS = 60_000;
const folder = mkdtempSync(join(tmpdir(), 'sealgate-watch-'));
const server = new Server();
const toBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes);
const call = {
  requestStream: false,
  responseStream: false,
  requestSerialize: toBuffer,
  requestDeserialize: toBuffer,
};
const definition = { ...call, responseSerialize: toBuffer, responseDeserialize: toBuffer };
const createdResponse = toBuffer(encode([message(1, []), flag(3, true)]));
let isResponding = true;
let callCount = 0;
let quorum: EtcdQuorum;

before(async () => {
  const stream = { ...definition, path: WATCH.path, requestStream: true, responseStream: true };
  server.addService(
    { watch: stream },
    {
      watch(stream: ServerDuplexStream<Buffer, Buffer>) {
        stream.once('data', () => stream.write(createdResponse)); // Nothing more is ever sent.
      },
    },
  );
  server.addService(
    { status: { ...definition, path: STATUS.path } },
    {
      status(_: unknown, respond: sendUnaryData<Buffer>) {
        callCount += 1;
        if (isResponding) respond(null, Buffer.alloc(0));
      },
    },
  );
  const ca = new EtcdTestCa(folder, 'ca');
  const { certificate, key } = ca.issueServer('member');
  const pair = { cert_chain: readFileSync(certificate), private_key: readFileSync(key) };
  const credentials = ServerCredentials.createSsl(readFileSync(ca.certificate), [pair], true);
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', credentials, (error, bound) => (error ? reject(error) : resolve(bound))),
  );
  quorum = new EtcdQuorum({
    endpoints: [`127.0.0.1:${port}`],
    credentials: ca.credentials('gateway'),
    prefix: '/test/',
  });
});
after(() => {
  quorum?.close();
  server.forceShutdown();
  rmSync(folder, { recursive: true, force: true });
});

describe('a watch without changes', () => {
  it('stays open while its member responds, and ends when the member falls silent', async () => {
    const watch = quorum.watch({ key: 'a', from: 100n }, () => {});
    let endReason: unknown = null;
    watch.done.catch((error: Error) => {
      endReason = error.message;
    });
    const startedMs = performance.now();
    await until(
      () => endReason !== null || (callCount > 3 && performance.now() - startedMs > 1.5 * SILENCE_MS),
      TIMEOUT_MS,
      () => 'the member received no status call',
    );
    assert.equal(endReason, null);
    isResponding = false;
    await until(
      () => endReason !== null,
      TIMEOUT_MS,
      () => 'the watch did not end when the member stopped responding',
    );
    assert.match(String(endReason), /silent/);
  });
});
