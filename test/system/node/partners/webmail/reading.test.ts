/**
 * A mailbox as its owner uses it: lists, messages, files, and hostile content in them.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { until } from '#test/support/gateway/until.ts';
import { type MailboxStage, mailboxStage } from '#test/support/node/partners/webmail/mailbox-stage.ts';

const buildMessage = (subject: string, rest: string): string =>
  `From: "Anna Berg" <anna@example.org>\nTo: mia@client.example\nSubject: ${subject}\nMIME-Version: 1.0\n${rest}`;
const buildFilePart = (name: string, text = 'x', type = 'application/pdf'): string =>
  `--x\nContent-Type: ${type}\nContent-Disposition: attachment; ${name}\n\n${text}\n`;

describe('a mailbox', () => {
  let stage: MailboxStage;
  const getText = async (path: string): Promise<string> => (await stage.visitor.get(path)).text();
  before(async () => {
    stage = await mailboxStage();
  });
  after(() => stage.close());

  it('says that the inbox and the sent folder are empty', async () => {
    assert.match(await getText('/inbox'), /There are no messages here/);
    assert.match(await getText('/sent'), /You have not sent anything yet/);
  });

  it('shows a message as unread until it is opened, and can mark it unread again', async () => {
    const name = await stage.put(buildMessage('The contract', 'Content-Type: text/plain\n\nClause seven.\n'));
    const headers = { 'sec-purpose': 'prefetch' };
    assert.equal((await stage.visitor.get(`/letters/${name}`, { headers })).status, 503);
    assert.match(await getText('/inbox'), /class="new"/);
    assert.match(await getText(`/letters/${name}`), /Clause seven\./);
    assert.doesNotMatch(await getText('/inbox'), /class="new"/);
    const token = await stage.visitor.token('/inbox');
    assert.equal((await stage.visitor.post(`/letters/${name}/unread`, { token })).status, 303);
    assert.match(await getText('/inbox'), /class="new"/);
  });

  it('addresses a reply to Reply-To instead of From', async () => {
    const body = 'Reply-To: Office <office@example.org>\nContent-Type: text/plain\n\nTo the office.\n';
    const name = await stage.put(buildMessage('For all of us', body));
    const page = await getText(`/write?kind=answer&about=${name}`);
    assert.match(page, /name="to" value="office@example\.org" checked/);
    assert.doesNotMatch(page, /name="to" value="anna@example\.org" checked/);
  });

  it('quotes the readable text of an HTML message in every kind of reply', async () => {
    const html = 'Content-Type: text/html\n\n<style>p{margin:0}</style><p>Please <b>sign</b>.</p>\n';
    const both = `Content-Type: multipart/alternative; boundary=x\n\n--x\n\nPlease sign.\n--x\n${html}--x--\n`;
    for (const body of [html, both]) {
      const name = await stage.put(buildMessage('Lease', body));
      for (const kind of ['answer', 'all', 'forward']) {
        const quote = /<pre class="quoted">(.*?)<\/pre>/s.exec(
          await getText(`/write?kind=${kind}&about=${name}`),
        )?.[1];
        assert.match(
          quote ?? '',
          kind === 'forward' ? /Subject: Lease\n\nPlease sign\.$/ : /wrote:\n[^ ]+ Please sign\.$/,
        );
      }
    }
  });

  it('quotes the text before and after a file that Apple Mail has put between them', async () => {
    const html = (text: string): string => `--m\nContent-Type: text/html\n\n<p>${text}</p>\n`;
    const pdf = '--m\nContent-Type: application/pdf\nContent-Disposition: inline; filename=a.pdf\n\n%PDF\n';
    const mixed = `Content-Type: multipart/mixed; boundary=m\n\n${html('Before')}${pdf}${html('After')}--m--\n`;
    const body = `Content-Type: multipart/alternative; boundary=x\n\n--x\n\nBefore\n--x\n${mixed}--x--\n`;
    const page = await getText(`/write?kind=forward&about=${await stage.put(buildMessage('Lease', body))}`);
    assert.match(page, /Subject: Lease\n\nBefore\n\nAfter<\/pre>/);
    assert.match(page, /a\.pdf/);
  });

  it('lists and forwards inline images, and shows those that browsers can', async () => {
    const image = (id: string, type: string, content: string): string =>
      `--x\nContent-Type: image/${type}\nContent-ID: <${id}>\nContent-Disposition: inline; filename=${id}\n\n${content}\n`;
    const images = [
      image('a.heic', 'heic', 'photo'),
      image('b.jpg', 'jpeg', '....ftypheic'),
      image('c.jpg', 'jpeg', 'shown'),
    ];
    const html =
      '<img src="cid:a.heic"><img src="cid:b.jpg"><img src="cid:c.jpg"><img src="data:image/png;base64,AAAA">';
    const body = `Content-Type: multipart/related; boundary=x\n\n--x\nContent-Type: text/html\n\n${html}\n${images.join('')}--x--\n`;
    const name = await stage.put(buildMessage('Photos', body));
    const names = (page: string): string[] => [...new Set(page.match(/\b[abc]\.(?:heic|jpg)|\w+ 1\.png/g))];
    assert.deepEqual(names(await getText(`/letters/${name}`)), ['a.heic', 'b.jpg', 'c.jpg']);
    assert.equal(await getText(`/letters/${name}/files/0`), 'photo');
    assert.equal((await getText(`/letters/${name}/text/0`)).match(/<img/g)?.length, 2);
    assert.deepEqual(names(await getText(`/write?kind=forward&about=${name}`)), [
      'a.heic',
      'b.jpg',
      'c.jpg',
      'Image 1.png',
    ]);
  });

  it('lists inline files that the text does not show as attachments, even with a repeated Content-ID', async () => {
    const part = (name: string): string =>
      `--x\nContent-Type: image/heic; name=${name}\nContent-ID: <1>\n\nphoto\n`;
    const html = '--x\nContent-Type: text/html\n\n<img src="cid:1">\n';
    const body = `Content-Type: multipart/related; boundary=x\n\n${html}${part('a.heic')}${part('b.heic')}--x--\n`;
    const page = await getText(`/letters/${await stage.put(buildMessage('Damage', body))}`);
    for (const text of ['2 attachments', '>a.heic<', '>b.heic<']) assert.ok(page.includes(text), text);
    assert.doesNotMatch(page, /Reply all/, 'the mailbox owner is the only recipient');
  });

  it('shows HTML in a frame that runs and fetches nothing', async () => {
    const html = '<p>Hello</p><script>alert(1)</script><img src="https://example.com/a.png">';
    const name = await stage.put(buildMessage('HTML', `Content-Type: text/html\n\n${html}\n`));
    const page = await getText(`/letters/${name}`);
    assert.match(page, /<iframe[^>]* sandbox="allow-same-origin allow-popups/);
    assert.match(page, /Show images/);
    const frame = await stage.visitor.get(`/letters/${name}/text/0`);
    const policy = frame.headers.get('content-security-policy') ?? '';
    assert.match(policy, /default-src 'none'; img-src data:;.*; sandbox (?!.*allow-scripts)/);
    assert.equal(frame.headers.get('x-frame-options'), 'SAMEORIGIN');
    const text = await frame.text();
    assert.ok(text.includes('<p>Hello</p>'), text);
    assert.ok(!text.includes('script'), text);
    const response = await stage.visitor.get(`/letters/${name}/text/0?pictures=1`);
    assert.match(response.headers.get('content-security-policy') ?? '', /img-src data: https:;/);
    assert.match(await response.text(), /src="https:\/\/example\.com\/a\.png"/);
  });

  it('gives files safe names, individually and in a ZIP', async () => {
    const names = [
      'filename="../../etc/passwd"',
      "filename*=utf-8''invoice%E2%80%AEfdp.exe",
      'filename="a.pdf"',
    ];
    const files = [...names, 'filename="a.pdf"', `filename="${'n'.repeat(300)}.pdf"`, ''].map((name) =>
      buildFilePart(name),
    );
    const name = await stage.put(
      buildMessage('Files', `Content-Type: multipart/mixed; boundary=x\n\n${files.join('')}--x--\n`),
    );
    const page = await getText(`/letters/${name}`);
    for (const expected of ['etc_passwd', 'invoicefdp.exe', '>a.pdf<', '>a (2).pdf<'])
      assert.ok(page.includes(expected), expected);
    const first = await stage.visitor.get(`/letters/${name}/files/0`);
    assert.match(first.headers.get('content-disposition') ?? '', /^attachment; filename="[^/"]+"/);
    assert.equal(first.headers.get('x-content-type-options'), 'nosniff');
    assert.equal((await stage.visitor.get(`/letters/${name}/files/99`)).status, 404);
    const zip = Buffer.from(await (await stage.visitor.get(`/letters/${name}/files.zip`)).arrayBuffer());
    assert.equal(zip.readUInt32BE(0), 0x504b0304, 'starts with the ZIP signature');
    assert.ok(zip.includes('a (2).pdf'));
    assert.ok(!zip.includes('../'));
  });

  it('offers the original message, and an encrypted PDF once its password is confirmed', async () => {
    const mail = buildMessage('Whole', 'Content-Type: text/plain\n\nAll of it.\n');
    const name = await stage.put(mail);
    assert.equal(await getText(`/letters/${name}/message.eml`), mail.replaceAll('\n', '\r\n'));
    const token = await stage.visitor.token(`/letters/${name}/pdf`);
    const password = 'seven green pianos';
    const mismatch = await stage.visitor.post(`/letters/${name}/pdf`, { token, password, again: 'other' });
    assert.equal(mismatch.status, 422);
    const response = await stage.visitor.post(`/letters/${name}/pdf`, { token, password, again: password });
    const pdf = Buffer.from(await response.arrayBuffer());
    assert.ok(pdf.subarray(0, 5).equals(Buffer.from('%PDF-')));
    assert.ok(pdf.includes('/Encrypt'));
  });

  it('deletes a message only after confirmation, and only with a form token', async () => {
    const name = await stage.put(buildMessage('To be deleted', 'Content-Type: text/plain\n\nx\n'));
    assert.match(await getText(`/letters/${name}/delete`), /cannot be restored/);
    assert.equal((await stage.visitor.post('/delete', { letter: name, sure: '1' })).status, 403);
    const token = await stage.visitor.token('/inbox');
    assert.match(
      await (await stage.visitor.post('/delete', { token, letter: name })).text(),
      /To be deleted/,
    );
    assert.match(await getText('/inbox'), /To be deleted/);
    assert.equal((await stage.visitor.post('/delete', { token, letter: name, sure: '1' })).status, 303);
    assert.doesNotMatch(await getText('/inbox'), /To be deleted/);
    assert.equal((await stage.visitor.get(`/letters/${name}`)).status, 404);
  });

  it('responds with 404 to unknown and malformed message names', async () => {
    for (const name of ['m.999', 'x.1', '..%2f..%2fsettings.json', '%00'])
      assert.equal((await stage.visitor.get(`/letters/${name}`)).status, 404, name);
  });

  it('responds to an unknown path with a page that links to the inbox', async () => {
    const response = await stage.visitor.get('/inbo');
    assert.equal(response.status, 404);
    assert.match(await response.text(), /<a href="\.\/">Go to your other messages/);
  });

  it('finds messages by file name and sender, with paging', async () => {
    const rest = `Content-Type: multipart/mixed; boundary=x\n\n${buildFilePart('filename="Grundriss.pdf"')}--x--\n`;
    for (let i = 0; i < 51; i += 1) await stage.put(buildMessage(`Plan ${i}`, rest));
    assert.match(await getText('/inbox?q=GRUNDRISS+berg'), /Found: 51[\s\S]*1 \/ 2/);
    assert.match(await getText('/inbox?q=nowhere'), /No message contains all of these words/);
  });

  it('keeps the search index for the next session, without deleted messages', async () => {
    const text = 'Content-Type: text/plain\n\nx\n';
    await Promise.all(Array.from({ length: 200 }, (_, i) => stage.put(buildMessage(`Letter ${i}`, text))));
    assert.match(await getText('/inbox?q=letter+199'), /Found: 1\b/);
    const listCatalogues = async (): Promise<string[]> =>
      (await stage.store.listItems(stage.mailbox))
        .map(({ name }) => name)
        .filter((name) => name.startsWith('c.'));
    await until(
      async () => (await listCatalogues()).length === 1,
      20_000,
      () => 'no catalogue',
    );
    const laterSession = await stage.signIn();
    const found = await (await laterSession.get('/inbox?q=letter+199')).text();
    const [, messageName = ''] = /name="letter" value="([^"]+)"/.exec(found) ?? [];
    await laterSession.post('/delete', {
      token: await laterSession.token('/inbox'),
      letter: messageName,
      sure: '1',
    });
    assert.deepEqual(await listCatalogues(), []);
    assert.match(await (await laterSession.get('/inbox?q=letter+199')).text(), /Found: 0/);
  });

  it('explains what to do about a damaged message, leaves it unread, and shows all others', async () => {
    const mail = buildMessage('Damaged', `Content-Type: text/plain\n\n${'All of it.\n'.repeat(10_000)}`);
    const offsets = [8, -20]; // One byte in the encrypted key at the start, and one in the text at the end.
    for (const offset of offsets) {
      const name = await stage.put(mail);
      const row = (await stage.store.getItem(stage.mailbox, name)) ?? assert.fail();
      const path = stage.store.filePath(stage.mailbox, row);
      const bytes = readFileSync(path);
      const index = (bytes.length + offset) % bytes.length;
      bytes.writeUInt8(bytes.readUInt8(index) ^ 1, index);
      writeFileSync(path, bytes);
      const page = await getText(`/letters/${name}`);
      assert.match(page, /This message is damaged[\s\S]*ask the sender to send it again/, String(offset));
      assert.equal((await stage.store.getItem(stage.mailbox, name))?.readAtMs, undefined);
      assert.equal((await stage.visitor.get('/inbox')).status, 200);
    }
  });

  it('opens broken, huge and unterminated messages', async () => {
    const manyFiles = Array.from({ length: 500 }, (_, i) => buildFilePart(`filename="${i}.txt"`)).join('');
    const deepNesting = Array.from(
      { length: 60 },
      (_, i) => `Content-Type: multipart/mixed; boundary=b${i}\n\n--b${i}\n`,
    );
    const unusualMessages = {
      'no structure': 'Content-Type: multipart/mixed\n\nwords\n',
      'odd charset': 'Content-Type: text/plain; charset=x-none\n\ncaf\u00e9\n',
      'a text of ten megabytes': `Content-Type: text/plain\n\n${'many words '.repeat(950_000)}\n`,
      '500 files': `Content-Type: multipart/mixed; boundary=x\n\n${manyFiles}--x--\n`,
      'too deep': deepNesting.join(''),
    };
    for (const [subject, rest] of Object.entries(unusualMessages)) {
      const name = await stage.put(buildMessage(subject, rest));
      const response = await stage.visitor.get(`/letters/${name}`);
      const page = await response.text();
      assert.equal(response.status, 200, subject);
      const expected = subject === 'too deep' ? 'cannot be displayed here' : subject;
      assert.ok(page.includes(expected) && page.length < 1_000_000, `${subject}: ${page.length}`);
    }
  });
});
