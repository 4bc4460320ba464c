/** The mailbox process captures outgoing mail, keeps the newest, and serves it over its socket. Only its keys are on disk. */

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import MailComposer from 'nodemailer/lib/mail-composer/index.js';
import type { MessageFile } from '#node/mail/demo/message-content.ts';
import { createMessageStore, type StoredMessage } from '#node/mail/demo/message-store.ts';
import type { MailboxPort } from '#node/mail/demo/port.ts';
import { start } from '#node/mail/demo/start.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { freePort } from '#test/support/free-port.ts';
import { submit } from '#test/support/gateway/submit.ts';

const MESSAGE = 'From: a@example.org\r\nSubject: folded\r\n subject\r\n\r\nhello\r\n';

describe('the mailbox', () => {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-mailbox-'));
  const layout = dataLayout(root);
  let port = 0;
  let running: RunningProcess;
  let ipc: ReturnType<typeof createIpcClient>;

  before(async () => {
    port = await freePort();
    const settings = settingsSchema.parse({ tryOut: true, mailboxPort: port });
    running = await start({ settings, layout, log: createProcessLog('mailbox') });
    ipc = createIpcClient<MailboxPort>(layout.mailboxSocket);
  });
  after(async () => {
    ipc?.close();
    await running?.stop();
    rmSync(root, { recursive: true, force: true });
  });

  it('lists messages newest first, and returns them byte for byte', async () => {
    await submit(port, { from: 'a@example.org', to: ['b@elsewhere.example'], mail: MESSAGE });
    await submit(port, { from: '', to: ['c@elsewhere.example'], mail: MESSAGE.replace('folded', 'second') });
    const [second, first] = await ipc.call<StoredMessage[]>('list', {});
    assert.equal(first?.sender, 'a@example.org');
    assert.deepEqual(first?.recipients, ['b@elsewhere.example']);
    assert.equal(first?.subject, 'folded subject');
    assert.equal(second?.sender, null);
    const { raw } = await ipc.call<{ raw: Uint8Array }>('get', { id: first?.id });
    assert.equal(Buffer.from(raw).toString(), MESSAGE);
    const emptyTrustStore = { caCertificates: [], openPgpKeys: [] };
    const content = await ipc.call<{ text: string }>('open', { id: first?.id, trustStore: emptyTrustStore });
    assert.equal(content.text, 'hello\n');
  });

  it('sanitises HTML, inlines its images, and lists only real attachments', async () => {
    const message = await new MailComposer({
      html: '<p onclick="x()">Hi</p><script>x()</script><img src="cid:logo"><img src="https://tracker.example/a">',
      attachments: [
        { cid: 'logo', filename: 'logo.png', content: 'logo' },
        { filename: '../report.html', content: 'report' },
      ],
    })
      .compile()
      .build();
    await submit(port, { from: 'a@example.org', to: ['b@elsewhere.example'], mail: message.toString() });
    const [newest] = await ipc.call<StoredMessage[]>('list', {});
    const request = { id: newest?.id, trustStore: { caCertificates: [], openPgpKeys: [] } };
    const { hasHtml, attachments } = await ipc.call('open', request);
    assert.ok(hasHtml);
    assert.equal(attachments.length, 1);
    assert.match(attachments[0]?.name ?? '', /^[^/]*report\.html$/);
    assert.equal(attachments[0]?.isViewable, false);
    const html = Buffer.from((await ipc.call<{ html: Uint8Array }>('document', request)).html).toString();
    assert.match(html, /<p>Hi<\/p><img src="data:image\/png;base64,bG9nbw==/);
    assert.doesNotMatch(html, /x\(\)|tracker/);
    const file = await ipc.call<MessageFile>('attachment', { ...request, index: 0 });
    assert.equal(Buffer.from(file.content).toString(), 'report');
  });

  it('does not label a readable message as encrypted because of its attachment', async () => {
    const attachments = [{ filename: 'message.pdf', content: '%PDF-1.7 /Encrypt' }];
    const message = await new MailComposer({ text: 'Readable', html: 'Readable', attachments })
      .compile()
      .build();
    await submit(port, { from: 'a@example.org', to: ['b@elsewhere.example'], mail: message.toString() });
    const [newest] = await ipc.call<StoredMessage[]>('list', {});
    assert.equal(newest?.protection, 'clear');
    assert.equal(newest?.kind, 'message');
  });

  it('keeps no message on disk', () => {
    assert.deepEqual(readdirSync(layout.mailbox).sort(), [
      'bob+pgp@partner.example.pgp',
      'bob@partner.example.cer',
      'openpgp-private.pgp',
      'smime-private.pem',
    ]);
  });

  it('can be cleared, and then reports that a message is gone', async () => {
    await ipc.call('clear', {});
    assert.deepEqual(await ipc.call('list', {}), []);
    await assert.rejects(ipc.call('get', { id: 'gone' }), { code: 'no-such-mail' });
  });
});

describe('stored messages', () => {
  it('are limited to two hundred, and the oldest are dropped first', () => {
    const store = createMessageStore();
    for (let i = 0; i < 205; i += 1) {
      store.add({ atMs: i, sender: null, recipients: [], raw: Buffer.from(`Subject: ${i}\r\n\r\n`) });
    }
    const list = store.list();
    assert.equal(list.length, 200);
    assert.equal(list[0]?.subject, '204');
    assert.equal(list.at(-1)?.subject, '5');
  });

  it('are limited in total size: only two of four 100 MB messages are kept', () => {
    const store = createMessageStore();
    const raw = Buffer.alloc(100 * 1024 * 1024);
    for (let i = 0; i < 4; i += 1) store.add({ atMs: i, sender: null, recipients: [], raw });
    assert.equal(store.list().length, 2);
  });
});
