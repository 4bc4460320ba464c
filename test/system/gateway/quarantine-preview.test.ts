/**
 * Reviewing quarantined messages on a real gateway: documents, encrypted and signed mail, four-eyes approval, and no copy on disk.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { MessagePreview } from '#domain/mail/quarantine/message-preview.ts';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { type WebClient, webClient } from '#test/support/node/admin/server/web-client.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const SECRET = 'Radiusfraktur';
const PASSWORD = 'an unusually long passphrase 7391';
const partner = opensslPartner(bob);
let gateway: Gateway;

const change = <T>(name: string, input: object) =>
  gateway.admin.mutate<T>(name, { ...input, reason: 'test' });
const run = (...args: string[]) => cli('--data', gateway.layout.root)(...args);
const preview = (holdId: string) => change<MessagePreview>('queue.preview', { holdId });
const runCmsOnSecret = (args: string[]): string =>
  partner
    .run(['cms', ...args], `Content-Type: text/plain\r\n\r\n${SECRET}\r\n`)
    .toString('latin1')
    .replace(/\r?\n/g, '\r\n');

async function sendToQuarantine(from: string, to: string, rest: string): Promise<QuarantineRow> {
  const listQuarantined = () => gateway.admin.query<QuarantineRow[]>('queue.held');
  const earlier = (await listQuarantined()).map(({ holdId }) => holdId);
  const findNewRow = async () => (await listQuarantined()).find(({ holdId }) => !earlier.includes(holdId));
  const port = from === alice ? gateway.insidePort : gateway.outsidePort;
  await submit(port, { from, to: [to], mail: `From: ${from}\r\nTo: ${to}\r\n${rest}` });
  await until(async () => (await findNewRow()) !== undefined, 60_000, gateway.output);
  return (await findNewRow())!;
}

async function signInNewOperator(id: string, role: string): Promise<WebClient> {
  const { password } = await change<{ password: string }>('operators.create', {
    id,
    name: id,
    roles: [],
    ownRoles: [role],
  });
  const client = webClient(gateway.webUrl);
  await client.signIn(id, password);
  await client.mutate('session.changePassword', { current: password, next: PASSWORD });
  await client.signIn(id, PASSWORD);
  return client;
}

before(async () => {
  gateway = await runGateway();
  await allowPasswordOnly(gateway.admin);
  await change('people.addDomain', { domain: 'example.org' });
  const { version } = await gateway.admin.query<{ version: number }>('policy.state');
  const passes = [{ actions: [{ do: 'hold' }] }];
  const content = { words: ['Diagnose'], in: ['attachments'], unreadable: 'no-match' };
  const rules = [
    { name: 'Health', when: { content }, passes },
    { name: 'Review', when: { always: true }, passes },
  ];
  await change('policy.saveDraft', { book: { version: 1, rules }, version });
  await change('policy.publish', { version: version + 1 });
});
after(async () => {
  await gateway?.remove();
  partner.remove();
});

describe('the preview of a quarantined message', () => {
  let messageRow: QuarantineRow;

  it('shows the text of a message and its files on the command line, once previews are on', async () => {
    const file = gzipSync(`Diagnose: ${SECRET}`).toString('base64');
    messageRow = await sendToQuarantine(
      alice,
      bob,
      'Subject: Letter {pdf-password=hunter2hunter2}\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n' +
        '--b\r\n\r\nHello\u001b[2J\r\n!  forged\r\n--b\r\nContent-Type: application/octet-stream; name=letter.gz\r\n' +
        `Content-Transfer-Encoding: base64\r\n\r\n${file}\r\n--b--\r\n`,
    );
    const show = () => run('quarantine', 'preview', messageRow.spoolId, '--reason', 'case 7');
    assert.match((await show()).err, /previews are turned off/);
    await expectSuccess(run('quarantine', 'previews', 'on', '--reason', 'agreed'));
    const out = await expectSuccess(show());
    assert.match(out, /^Subject: Letter$/m);
    assert.match(out, /^\| Hello\ufffd\[2J\n\| ! {2}forged$/m);
    assert.match(out, new RegExp(`^Attachment: letter\\.gz .*\\n\\| Diagnose: ${SECRET}$`, 'm'));
    assert.match(await expectSuccess(run('audit', '--search', 'HeldMailPreviewed')), /case 7/);
  });

  it('is not needed to see what the rule found', async () => {
    assert.match(
      await expectSuccess(run('quarantine', 'list', '--search', 'listed')),
      /listed words × 1 \(rule 'Health'\)/,
    );
  });

  it("decrypts incoming mail with its recipient's key only, and never outgoing mail", async () => {
    await change('people.enroll', { address: alice, name: 'Alice' });
    await change('certificates.createKeys', { address: alice, technology: 'smime' });
    const keys = await gateway.admin.query<{ id: string; usage: string[] }[]>('certificates.of', {
      owner: alice,
    });
    const id = keys.find(({ usage }) => usage.includes('encrypt'))?.id;
    const { base64 } = await gateway.admin.query<{ base64: string }>('certificates.export', {
      id,
      format: 'pem',
    });
    partner.file('alice.pem', Buffer.from(base64, 'base64'));
    const encrypted = runCmsOnSecret(['-encrypt', '-aes256', 'alice.pem']);
    const signed = runCmsOnSecret(['-sign', '-nodetach', '-signer', 'cert.pem', '-inkey', 'key.pem']);
    const quarantineAndPreview = async (from: string, to: string, mail: string) => {
      const { isDecrypted, parts } = await preview((await sendToQuarantine(from, to, mail)).holdId);
      return {
        isDecrypted,
        texts: parts.map(({ text }) => text),
        unreadable: parts.flatMap(({ unreadable }) => unreadable),
      };
    };
    assert.deepEqual(await quarantineAndPreview(bob, alice, encrypted), {
      isDecrypted: true,
      texts: [SECRET],
      unreadable: [],
    });
    assert.deepEqual(await quarantineAndPreview(bob, 'carl@example.org', encrypted), {
      isDecrypted: false,
      texts: [''],
      unreadable: ['encrypted'],
    });
    assert.deepEqual(await quarantineAndPreview(alice, alice, encrypted), {
      isDecrypted: false,
      texts: [''],
      unreadable: ['encrypted'],
    });
    assert.deepEqual(await quarantineAndPreview(alice, bob, signed), {
      isDecrypted: false,
      texts: [SECRET],
      unreadable: [],
    });
  });

  it('shows the source of a message whose structure exceeds the limits', async () => {
    const mail = `Content-Type: multipart/mixed; boundary=b\r\n\r\n${'--b\r\n\r\npart\r\n'.repeat(1100)}--b--\r\n`;
    const { parts } = await preview((await sendToQuarantine(alice, bob, mail)).holdId);
    assert.deepEqual(parts[0]?.unreadable, ['damaged']);
    assert.match(parts[0].text, /^From: alice@example\.org$/m);
  });

  it('can need an approval, which is valid once and for one message', async () => {
    const other = await sendToQuarantine(alice, bob, 'Subject: Other\r\n\r\nHello\r\n');
    await change('roles.set', { name: 'reviewer', permissions: ['see-quarantined-content'] });
    const rita = await signInNewOperator('rita', 'reviewer');
    const otto = await signInNewOperator('otto', 'reviewer');
    await change('approvals.setPolicy', { acts: ['preview-message'] });
    const requestPreview = ({ holdId }: QuarantineRow) =>
      rita.mutate('queue.preview', { holdId, reason: 'case 8' });
    const id = /request (\w{8})/.exec((await requestPreview(messageRow)).error?.message ?? '')?.[1];
    assert.match(
      JSON.stringify((await otto.query('approvals.list')).data),
      /alice@example\.org.*bob@partner/,
    );
    assert.equal(
      (await otto.mutate('approvals.decide', { id, decision: 'approve', reason: 'agreed' })).error,
      null,
    );
    assert.equal((await requestPreview(other)).error?.data.refusal, 'needs-consent');
    assert.match(JSON.stringify((await requestPreview(messageRow)).data), new RegExp(SECRET));
    assert.equal((await requestPreview(messageRow)).error?.data.refusal, 'needs-consent');
  });

  it('leaves no content in a file or a log', () => {
    const files = readdirSync(gateway.layout.root, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name));
    assert.ok(files.length > 10);
    assert.deepEqual(
      files.filter((path) => readFileSync(path).includes(SECRET)),
      [],
    );
    assert.ok(!gateway.output().includes(SECRET));
  });
});
