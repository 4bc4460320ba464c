/** A protected conversation outlives the gateway on which it began. Uses real gateways and a real etcd. */

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import { generateAgeKey } from '#node/admin/backup/format/age-file.ts';
import { conversationCatchUpAlerts } from '#node/admin/features/policy/rules/conversation-alerts.ts';
import { catchingUpFlagPath, searchFiles, takeoverFlagPath } from '#node/storage/conversations/mark-files.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { stopEtcdMembers } from '#test/support/cluster/process-watchdog.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { listChildren } from '#test/support/fault/process-tree.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { pdfStage } from '#test/support/gateway/pdf-stage.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { ALICE, handoverPair, readableText } from './handover-pair.ts';

const PATIENT = 'patient@client.example';

async function send(gateway: Gateway, subject: string, headers = ''): Promise<{ id: string; text: string }> {
  const stage = pdfStage(gateway);
  const id = await stage.send({ to: [PATIENT], subject, headers });
  return { id, text: (await stage.waitForPdfMessage(PATIENT, id)).text };
}

it('encrypts replies on a gateway that joined later and has lost its majority', async (t) => {
  const cluster = await ScratchCluster.start();
  t.after(() => cluster.remove());
  const { first } = cluster;
  await addDomain(first, 'example.org');
  const { version } = await first.admin.query<{ version: number }>('policy.state');
  await first.admin.mutate('policy.saveDraft', { book: ruleSetTemplate('where-possible'), version });
  await first.admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
  const early = await send(first, '[secure] Before the cluster');
  await cluster.init();
  const second = await cluster.join('gateway');
  await cluster.waitUntilHealthy(first);
  await cluster.waitForDomain(second, 'example.org');
  const late = await send(first, '[secure] In the cluster');
  const ids = [early.id, late.id];
  const areCopied = async (): Promise<boolean> =>
    (await searchFiles(second.layout.conversations, ids)).every(Boolean);
  await until(areCopied, 60_000, () => cluster.output());
  await killWithEtcd(first);

  for (const id of ids)
    assert.match((await send(second, 'Re: Test', `In-Reply-To: ${id}\r\n`)).text, /application\/pdf/);
  assert.match((await send(second, 'Lunch')).text, /The secret text/);
});

it('encrypts the reply to a decrypted message on a gateway that has no record of that message', async (t) => {
  const pair = await handoverPair();
  const partner = opensslPartner(PATIENT);
  t.after(async () => {
    await pair.remove();
    partner.remove();
  });
  const [first, second] = pair.cluster.gateways as [Gateway, Gateway];
  const template = await pair.template('where-possible');
  const sign = { name: 'Sign', when: { subjectContains: 'Hello' }, passes: [{ actions: [{ do: 'sign' }] }] };
  await pair.publish({ ...template, rules: [sign, ...template.rules] });
  await pair.synchronise();
  await pair.send(first, [PATIENT], { subject: 'Hello' });
  await pair.eventually(() => pair.mails(PATIENT).length > 0, 'no signed message');
  const signer = partner.file('alice.pem');
  partner.run(['cms', '-verify', '-noverify', '-signer', signer], pair.mails(PATIENT)[0]!.raw);
  await second.stop();

  const fields = `From: ${PATIENT}\r\nTo: ${ALICE}\r\nSubject: Results\r\nMessage-ID: <results@client.example>\r\n`;
  const encrypted = partner.run(
    ['cms', '-encrypt', '-aes256', signer],
    'Content-Type: text/plain\r\n\r\nPositive\r\n',
  );
  const mail = fields + encrypted.toString().replace(/\r?\n/g, '\r\n');
  await submit(first.outsidePort, { from: PATIENT, to: [ALICE], mail });
  const findDecrypted = () => pair.mails(ALICE).find(({ text }) => text.includes('Positive'));
  await pair.eventually(() => findDecrypted() !== undefined, 'not decrypted');
  await killWithEtcd(first);
  await second.start();
  assert.deepEqual(await searchFiles(second.layout.conversations, ['<results@client.example>']), [0]);

  const references = /^References: (.+)\r$/m.exec(findDecrypted()!.text)![1];
  const headers = `In-Reply-To: <results@client.example>\r\nReferences: ${references} <results@client.example>\r\n`;
  const colleague = 'colleague@client.example';
  const reply = await pair.send(second, [colleague], { subject: 'Re: Results', headers });
  await pair.eventually(() => pair.mails(colleague).length > 0, 'the reply was not sent');
  assert.match(pair.mails(colleague)[0]!.text, /application\/pdf/);
  assert.ok(!readableText(pair.mails(colleague)[0]!).includes(reply.secret));

  const thunderbirdForwardFields =
    'References: <results@client.example>\r\nX-Forwarded-Message-Id: <results@client.example>\r\n';
  await pair.send(second, ['forward@client.example'], {
    subject: 'Fwd: Results',
    headers: thunderbirdForwardFields,
  });
  const other = await pair.send(second, ['lunch@client.example'], {
    subject: 'Re: Lunch',
    headers: 'In-Reply-To: <lunch@client.example>\r\n',
  });
  const findSentTo = (name: string) => pair.mails(`${name}@client.example`)[0];
  await pair.eventually(() => Boolean(findSentTo('forward') && findSentTo('lunch')), 'not sent');
  assert.match(findSentTo('forward')!.text, /application\/pdf/);
  assert.ok(readableText(findSentTo('lunch')!).includes(other.secret), 'other replies are not affected');
});

it('encrypts follow-ups on a gateway that was down, until it has caught up', async (t) => {
  const pair = await handoverPair();
  t.after(() => pair.remove());
  const [first, second] = pair.cluster.gateways as [Gateway, Gateway];
  await pair.publish(await pair.template('where-possible'));
  await pair.synchronise();
  const ids = new Map<string, string>();
  async function isSentUnencrypted(gateway: Gateway, name: string, subject: string, parent: string) {
    const to = `${name}@client.example`;
    const { secret, messageId } = await pair.send(gateway, [to], {
      subject,
      headers: `References: ${parent}\r\n`,
    });
    ids.set(name, messageId);
    await pair.eventually(() => pair.mails(to).length > 0, `nothing was sent to ${to}`);
    return readableText(pair.mails(to)[0]!).includes(secret);
  }
  await second.stop();
  assert.equal(
    await isSentUnencrypted(first, 'original', '[secure] Results', '<results@example.org>'),
    false,
  );
  await pair.processed();
  await pair.eventually(() => readdirSync(first.layout.queueReady).length === 0, 'still queued');
  await killWithEtcd(first);
  await second.start();
  assert.equal(await isSentUnencrypted(second, 'follow-up', 'Re: Results', '<results@example.org>'), false);
  const afterAnswer = '<answer@client.example> <results@example.org>';
  assert.equal(await isSentUnencrypted(second, 'reply', 'Re: Results', afterAnswer), false);
  assert.equal(await isSentUnencrypted(second, 'early', 'Re: Lunch', '<lunch@example.org>'), false);
  const readAlerts = conversationCatchUpAlerts(second.layout);
  assert.equal((await readAlerts(Date.now() + HOUR_MS)).length, 1);

  await first.start();
  await pair.eventually(async () => (await readAlerts(Date.now() + HOUR_MS)).length === 0, 'still behind');
  assert.equal(await isSentUnencrypted(second, 'later', 'Re: Results', '<results@example.org>'), false);
  assert.equal(
    await isSentUnencrypted(second, 'lunch', 'Re: Lunch', `<lunch@example.org> ${ids.get('early')}`),
    true,
  );
  assert.equal(await isSentUnencrypted(second, 'forward', 'Fwd: Results', ids.get('follow-up')!), false);
});

it('defers a follow-up until the undecided messages of a failed gateway have been taken over', async (t) => {
  const pair = await handoverPair();
  t.after(() => pair.remove());
  const [voter, standby] = pair.cluster.gateways as [Gateway, Gateway];
  const { conversations } = voter.layout;
  await pair.publish(await pair.template('where-possible'));
  await pair.synchronise();
  await pair.eventually(() => !existsSync(catchingUpFlagPath(conversations)), 'still behind');
  process.kill(listChildren(standby.process().pid!).find(({ name }) => name === 'protect')!.pid, 'SIGSTOP');
  const original = await pair.send(standby, [PATIENT], { subject: '[secure] Results' });
  await killWithEtcd(standby);
  const isNoticed = () => existsSync(takeoverFlagPath(conversations)) || pair.mails(PATIENT).length > 0;
  await pair.eventually(isNoticed, 'the failure was not noticed');

  const colleague = 'colleague@client.example';
  const friend = 'friend@client.example';
  await pair.send(voter, [colleague], { headers: `In-Reply-To: ${original.messageId}\r\n` });
  const lunch = await pair.send(voter, [friend], { headers: 'In-Reply-To: <lunch@example.org>\r\n' });
  const areSent = () => [colleague, friend].every((address) => pair.mails(address).length > 0);
  await pair.eventually(areSent, 'not sent');
  assert.match(pair.mails(colleague)[0]!.text, /application\/pdf/);
  assert.ok(readableText(pair.mails(friend)[0]!).includes(lunch.secret));
});

it('keeps subjects hidden after the gateway that hid them has been removed, and after a restore', async (t) => {
  const pair = await handoverPair();
  t.after(() => pair.remove());
  const { cluster } = pair;
  const [first, second] = cluster.gateways as [Gateway, Gateway];
  const sealgate = (...args: string[]) => succeeds(cli(first.settingsFile, ...args));
  const encrypt = { do: 'encrypt', methods: ['pdf'], otherwise: 'back-to-sender', headers: 'hidden' };
  const when = { all: [{ direction: 'outgoing' }, { command: 'secure' }] };
  const template = await pair.template('where-possible');
  await pair.publish({
    ...template,
    rules: [{ name: 'Hide', when, passes: [{ actions: [encrypt] }] }, ...template.rules],
  });
  await pair.synchronise();
  const subjects = ['Jane Wombat HIV clinic', 'Biopsy result'];
  for (const subject of subjects) await pair.send(second, [PATIENT], { subject: `[secure] ${subject}` });
  await pair.eventually(() => pair.mails(PATIENT).length === subjects.length, 'not sent');

  async function sendAndReceive(subject: string): Promise<string> {
    const to = 'lab@client.example';
    const { messageId } = await pair.send(first, [to], { subject });
    const find = () => pair.mails(to).find(({ text }) => text.includes(messageId));
    await pair.eventually(() => find() !== undefined, `"${subject}" was not sent`);
    return readableText(find()!);
  }
  async function assertHidden(): Promise<void> {
    for (const subject of subjects)
      assert.doesNotMatch(await sendAndReceive(`About ${subject}`), /Wombat|Biopsy/);
    assert.match(await sendAndReceive('About lunch'), /About lunch/);
  }
  await sealgate('cluster', 'remove', 'gw-2', '--reason', 'test');
  await cluster.waitUntilSoleMember(first);
  await assertHidden();

  const target = join(cluster.folder, 'backups');
  const keyFile = join(cluster.folder, 'backup.key');
  const { privateKey, publicKey } = await generateAgeKey();
  mkdirSync(target);
  writeFileSync(keyFile, privateKey);
  await sealgate(
    'backup',
    'set',
    '--keys',
    publicKey,
    '--to',
    target,
    '--every-hours',
    '0',
    '--reason',
    'test',
  );
  await sealgate('backup', 'now', '--reason', 'test');
  await first.stop();
  await stopEtcdMembers(first.layout);
  rmSync(first.layout.root, { recursive: true });
  await sealgate('restore', target, '--key', keyFile);
  await first.start();
  await assertHidden();
});
