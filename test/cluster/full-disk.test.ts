/** One voter's disk fills up. The others keep handling mail and changes, and it recovers automatically once there is space. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { findEtcdPid } from '#node/cluster/membership/etcd/etcd-process.ts';
import { etcdFolder } from '#node/cluster/membership/etcd/local-etcd.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { stopEtcdMembers } from '#test/support/cluster/process-watchdog.ts';
import { addDomain, ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import { type SmallDisk, smallDisk } from '#test/support/fault/small-disk.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const DISK_MB = 500; // Two etcd log files take 128 MB. The rest is for the event log and each process's code cache.
const WAIT_MS = 120_000;
const TO = 'someone@known.example';
let cluster: ScratchCluster;
let third: Gateway | undefined;
let folder: string;
let disk: SmallDisk | undefined;

before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'sealgate-full-'));
  cluster = await ScratchCluster.start();
  await cluster.init();
  await cluster.join();
  third = await cluster.join('auto', cluster.first, {}, (data) => {
    disk = smallDisk(folder, DISK_MB, data);
  });
  await cluster.voting(3);
  await addDomain(cluster.first, 'known.example');
});
after(async () => {
  await third?.stop();
  if (third) await stopEtcdMembers(third.layout);
  disk?.remove();
  await cluster?.remove();
  rmSync(folder, { recursive: true, force: true });
});

const submitForReply = (by: Gateway, body: string): Promise<string> => {
  const mail = `From: a@b.example\r\nTo: ${TO}\r\nSubject: test\r\n\r\n${body}\r\n`;
  return submit(by.outsidePort, { from: 'a@b.example', to: [TO], mail }).catch(
    (error: { response?: string }) => error.response ?? 'closed',
  );
};
const waitForReplyCode = (by: Gateway, body: string, code: string): Promise<void> =>
  until(
    async () => (await submitForReply(by, body)).startsWith(code),
    WAIT_MS,
    () => `${code}\n${cluster.output()}`,
  );

it('keeps working while the disk of one gateway is full, and that gateway catches up once there is space', async () => {
  const full = third!;
  for (const gateway of cluster.gateways) await waitForReplyCode(gateway, 'before', '250');
  const etcdPath = etcdFolder(full.layout, 1);
  const originalPid = findEtcdPid(etcdPath);
  disk!.fill();
  await waitForReplyCode(full, 'refused', '421 4.3.1');
  // Changes fill the remaining space in etcd's preallocated files.
  let changes = 0;
  const hasEtcdFailed = async (): Promise<boolean> => {
    changes += 1;
    await addDomain(cluster.first, `full-${changes}.example`);
    return findEtcdPid(etcdPath) !== originalPid || (await isBehind(full));
  };
  await until(
    hasEtcdFailed,
    WAIT_MS,
    () => `the gateway with the full disk still stores every change\n${cluster.output()}`,
  );
  await waitForReplyCode(cluster.first, 'without the full one', '250');
  await cluster.first.arrival(TO, ({ text }) => text.includes('without the full one'));
  disk!.empty();
  await cluster.voting(3);
  await cluster.waitUntilHealthy(full);
  await addDomain(full, 'room-again.example');
  await cluster.waitForDomain(cluster.first, `room-again.example`);
  await waitForReplyCode(full, 'after', '250');
  const areHeadsEqual = async (): Promise<boolean> =>
    new Set(await Promise.all(cluster.gateways.map(readHead))).size === 1;
  await until(areHeadsEqual, WAIT_MS, () => `heads differ\n${cluster.output()}`);
  await until(
    () => findEtcdPid(etcdPath) !== null,
    WAIT_MS,
    () => `its etcd does not come back\n${cluster.output()}`,
  );
});

async function readHead({ layout }: Gateway): Promise<string> {
  const ledger = createLedgerClient(layout.ledgerSocket);
  try {
    const { position, hash } = await ledger.head();
    return `${position} ${Buffer.from(hash).toString('hex')}`;
  } finally {
    ledger.close();
  }
}

async function isBehind(full: Gateway): Promise<boolean> {
  const [fullHead, firstHead] = await Promise.all([full, cluster.first].map(readHead));
  return Number(fullHead!.split(' ')[0]) < Number(firstHead!.split(' ')[0]);
}
