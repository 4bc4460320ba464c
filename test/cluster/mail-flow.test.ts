/**
 * Mail flow settings made on one gateway apply on the other: DKIM keys, connection rules, devices and alert emails.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { DkimKeysRow } from '#node/admin/features/mail/dkim/dkim-service.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { waitForDiskIdle } from '#test/support/gateway/disk-changes.ts';
import { publishRules, selectorsIn } from '#test/support/gateway/dkim-stage.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';

const WITHIN_MS = 30_000;
const OWN_DOMAIN = 'ours.example';
const reason = 'test';
let cluster: ScratchCluster;
let first: Gateway;
let second: Gateway;

before(async () => {
  cluster = await ScratchCluster.start();
  await cluster.init();
  await cluster.join();
  [first, second] = cluster.gateways as [Gateway, Gateway];
  await cluster.waitForStatus(second, ({ members, writable }) => writable && members.every((m) => m.alive));
  await addDomain(first, OWN_DOMAIN);
  await publishRules(first, [
    { name: 'alone', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
  ]);
});
after(() => cluster?.remove());

let messageCount = 0;
async function readSelectors(on: Gateway): Promise<string[]> {
  const to = `m${++messageCount}@partner.example`;
  const mail = `From: a@${OWN_DOMAIN}\r\nSubject: x\r\n\r\nx\r\n`;
  await submit(on.insidePort, { from: `a@${OWN_DOMAIN}`, to: [to], mail });
  return selectorsIn((await on.arrival(to)).text);
}

describe('a cluster of two', () => {
  it('writes nothing while idle, although leases are renewed every second', async () => {
    await Promise.all([first, second].map(({ layout }) => waitForDiskIdle(layout, 2200)));
  });

  it('signs on both gateways with DKIM keys generated on one, and stops signing when the other revokes them', async () => {
    const { name } = await first.admin.mutate<DkimKeysRow>('dkim.make', { domain: OWN_DOMAIN, reason });
    await succeeds(
      cli(first.settingsFile, 'dkim', 'use', OWN_DOMAIN, name, '--unchecked', '--reason', reason),
    );
    const signsWithBothKeys = async (): Promise<boolean> =>
      (await readSelectors(second)).join() === `${name},${name}-ed`;
    await until(signsWithBothKeys, WITHIN_MS, () => `the other gateway does not sign\n${second.output()}`);
    await succeeds(cli(second.settingsFile, 'dkim', 'revoke', OWN_DOMAIN, name, '--reason', 'stolen'));
    const isStopped = async (): Promise<boolean> => (await readSelectors(first)).length === 0;
    await until(isStopped, WITHIN_MS, () => 'a revoked key signs on the other gateway');
  });

  it('enforces on one gateway a connection rule that was set on the other', async () => {
    const file = join(cluster.folder, 'door.yaml');
    writeFileSync(file, '- name: Blocked\n  senders: { refused: bad@partner.example }\n');
    await succeeds(cli(second.settingsFile, 'door', 'set', file, '--reason', reason));
    const isRejected = async (): Promise<boolean> => {
      const smtp = await RawSmtpClient.connectAndGreet(first.outsidePort);
      smtp.raw('MAIL FROM:<bad@partner.example>\r\n');
      const reply = await smtp.readReply();
      smtp.close();
      return reply?.code === 550;
    };
    await until(isRejected, WITHIN_MS, () => 'the rule is not in effect on the other gateway');
  });

  it('recognises on one gateway a device that was added on the other, and restricts it to its senders', async () => {
    const args = ['--senders', `scan@${OWN_DOMAIN}`, '--by-address', 'yes', '--peers', '127.0.0.1'];
    await succeeds(cli(first.settingsFile, 'devices', 'add', 'scanner', ...args));
    const isSenderRejected = async (): Promise<boolean> => {
      const smtp = await RawSmtpClient.connectAndGreet(second.insidePort);
      smtp.raw(`MAIL FROM:<a@${OWN_DOMAIN}>\r\n`);
      const reply = await smtp.readReply();
      smtp.close();
      return reply?.code === 550;
    };
    await until(isSenderRejected, WITHIN_MS, () => 'the device is not known on the other gateway');
  });

  it('emails the alerts of a stopped gateway from the other, and reports when both are stopped', async () => {
    const target = `it@${OWN_DOMAIN}`;
    await second.admin.mutate('alarms.setChannel', { name: 'team', kind: 'mail', target, reason });
    const sendTestAlert = async () =>
      (await second.admin.mutate<{ problem: string | null }>('alarms.test', { name: 'team' })).problem;
    await second.admin.mutate('system.setRunLevel', { level: 'stopped', reason });
    await until(
      async () => (await sendTestAlert()) === null,
      WITHIN_MS,
      () => cluster.output(),
    );
    await first.arrival(target, ({ text }) => text.includes('Alert test on gw-2'));
    await first.admin.mutate('system.setRunLevel', { level: 'stopped', reason });
    assert.equal(await sendTestAlert(), 'this gateway is stopped, and no other gateway can send the email');
  });
});
