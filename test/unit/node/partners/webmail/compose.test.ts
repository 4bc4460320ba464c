/**
 * Composing in webmail: the allowed recipients, quoting, and the same form or draft submitted from two places.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { pino } from 'pino';
import { UNSET_SENDING_LIMITS } from '#domain/partners/contact/sending-limits.ts';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import {
  createInitialForm,
  readDraft,
  readForm,
  serialiseDraft,
} from '#node/partners/webmail/compose/compose-form.ts';
import {
  findAuthorContact,
  internalCoRecipients,
  knownContacts,
  unreachableRecipients,
} from '#node/partners/webmail/compose/contacts.ts';
import { htmlToText } from '#node/partners/webmail/compose/html-to-text.ts';
import { formatForwardQuote, formatReplyQuote } from '#node/partners/webmail/compose/original-message.ts';
import { checkOwnKey } from '#node/partners/webmail/compose/own-key.ts';
import { createSubmissionReceiver } from '#node/partners/webmail/compose/submissions.ts';
import { MailboxStore } from '#node/partners/webmail/store/mailbox-store.ts';
import { type Outbox, openOutbox } from '#node/partners/webmail/store/outbox.ts';

const domains = ['example.org', 'law.example'];
const owner = { address: 'mia@client.example', domains };
const header: MessageHeader = {
  v: 1,
  from: 'Alice Example <alice@example.org>',
  to: 'mia@client.example, Bob <bob@example.org>, carol@other.example',
  cc: 'Dora <Dora@law.example>, alice@example.org',
  subject: 'The contract',
  atMs: 1_770_000_000_000,
  sizeBytes: 1000,
  files: 0,
  writer: 'alice@example.org',
  messageId: '<1@example.org>',
};

describe('the recipients available to an external user', () => {
  it("are the organisation's users who have written to them, by name, each once", () => {
    const headers = [
      { ...header, from: 'alice@example.org' },
      header,
      { ...header, from: 'Eve <eve@elsewhere.example>', writer: 'eve@elsewhere.example' },
      { ...header, from: 'Somebody else <chief@example.org>', writer: 'bob@example.org' },
    ];
    assert.deepEqual(knownContacts(headers, domains), [
      { address: 'alice@example.org', name: 'Alice Example' },
      { address: 'bob@example.org', name: '' },
    ]);
  });

  it("are, for reply all, the organisation's other recipients", () => {
    assert.deepEqual(internalCoRecipients(header, owner), ['bob@example.org', 'Dora@law.example']);
    const form = createInitialForm('all', 'm.1', header, owner);
    assert.deepEqual(form.to, ['alice@example.org']);
    assert.deepEqual(form.cc, ['bob@example.org', 'Dora@law.example']);
    assert.deepEqual(createInitialForm('answer', 'm.1', header, owner).cc, []);
    assert.equal(form.subject, 'Re: The contract');
    assert.deepEqual(createInitialForm('forward', 'm.1', header, owner).to, []);
  });

  it('are those in Reply-To, if they belong to the organisation', () => {
    const replyTo = ['Bob@example.org', 'eve@elsewhere.example'];
    const replyAll = createInitialForm('all', 'm.1', header, owner, replyTo);
    assert.deepEqual(replyAll.to, ['Bob@example.org']);
    assert.deepEqual(replyAll.cc, ['Dora@law.example']);
    assert.deepEqual(createInitialForm('answer', 'm.1', header, owner, replyTo.slice(1)).to, [
      'alice@example.org',
    ]);
  });

  it('exclude people outside the organisation, who are listed as unreachable', () => {
    const original = {
      header,
      replyTo: ['agent@elsewhere.example', 'Carol@other.example', 'bob@example.org'],
    };
    const unreachable = (kind: 'answer' | 'all'): string[] =>
      unreachableRecipients(kind, original, owner).map(({ address }) => address);
    assert.deepEqual(unreachable('all'), ['agent@elsewhere.example', 'carol@other.example']);
    assert.deepEqual(unreachable('answer'), ['agent@elsewhere.example', 'Carol@other.example']);
  });

  it('are not taken from a name that looks like an address, or from a truncated list', () => {
    const to = 'chief@example.org <carol@other.example>, Reed, Tom <tom@example.org>, bob@example.org …';
    assert.deepEqual(internalCoRecipients({ ...header, to, cc: '' }, owner), ['tom@example.org']);
  });

  it('are read from the form without duplicates, and are the same in its saved draft', () => {
    const fields = new URLSearchParams([
      ['kind', 'answer'],
      ['about', 'm.1'],
      ['to', 'a@example.org'],
      ['to', 'b@example.org'],
      ['cc', 'b@example.org'],
      ['subject', 'Re: x'],
      ['message', 'Grüße'],
    ]);
    const form = readForm(fields) ?? assert.fail();
    assert.deepEqual(form.to, ['a@example.org', 'b@example.org']);
    assert.deepEqual(form.cc, []);
    assert.deepEqual(readDraft(serialiseDraft(form)), form);
  });

  it('are not read from a form that refers to an invalid message name', () => {
    assert.equal(readForm(new URLSearchParams({ about: '../../etc/passwd' })), null);
  });
});

describe('the author of a reply', () => {
  it("has the name and spelling from the organisation's messages", () => {
    const outlook = { ...header, to: "'mia@client.example' <mia@client.example>" };
    const named = { ...header, to: 'Leo <leo@client.example>', cc: 'Lopez, Mia <Mia@client.example>' };
    const typed = 'MIA@client.example';
    assert.deepEqual(findAuthorContact([outlook, named], typed), {
      address: 'Mia@client.example',
      name: 'Lopez, Mia',
    });
    assert.deepEqual(findAuthorContact([outlook], typed), { address: 'mia@client.example', name: '' });
    assert.deepEqual(findAuthorContact([], typed), { address: 'mia@client.example', name: '' });
  });
});

describe('quoted text', () => {
  const original = { from: 'Alice', to: 'Mia', subject: 'S', date: '3 May', text: 'One\r\n\r\n> old\r\n' };
  it('appears below a reply, as mail clients format it', () => {
    assert.equal(formatReplyQuote('en', original), '\n\nOn 3 May, Alice wrote:\n> One\n>\n>> old\n');
  });
  it('is included in full in a forwarded message', () => {
    assert.match(
      formatForwardQuote('de', original),
      /Weitergeleitete Nachricht[\s\S]*Von: Alice\nAn: Mia[\s\S]*One\n\n> old\n$/,
    );
  });
});

describe('HTML quoted as text', () => {
  it('has the lines that Outlook shows, without its markup', () => {
    const html = `<html xmlns:v="urn:v"><head><title>x</title><!--[if mso]><xml>y</xml><![endif]-->
      <style><!-- p.MsoNormal {margin:0cm} --></style></head><body><div class=WordSection1>
      <p class=MsoNormal>Dear Ms L&oacute;pez,<o:p></o:p></p><p class=MsoNormal><o:p>&nbsp;</o:p></p>
      <p class=MsoNormal>please
      <b>sign</b>. <span style='font-family:Wingdings'>J</span></p><p class=MsoNormal>Sarah</p></div></body></html>`;
    assert.match(htmlToText(html).text, /^Dear Ms López,\n\nplease sign\. [☺🙂]\ufe0f?\nSarah$/u);
  });
  it('keeps lists, rows, quote levels, link targets and deletions', () => {
    const cases = {
      '<div>a</div><div><br></div><div>b<br>c</div>': 'a\n\nb\nc',
      '<ol start=2><li><p>a</p></li><li>b</li></ol><ul><li>c</ul>': '2. a\n\n3. b\n* c',
      '<table><tr><th>Rent</th> <td>900</td></tr><tr><td>Fee<td>7</table>': 'Rent | 900\nFee | 7',
      'Yes<blockquote>Sure?<blockquote>No</blockquote></blockquote>Kim': 'Yes\n\n> Sure?\n>\n>> No\n\nKim',
      '<a href="https://x.example/a">here</a>, <a href="mailto:k@x.example">k@x.example</a>':
        'here <https://x.example/a>, k@x.example',
      'Pay <span style="text-decoration:line-through">900</span> 700': 'Pay ~~900~~ 700',
      '<pre>a  b\n c</pre>': 'a  b\n c',
      '<div style="display:none">teaser</div><script>x()</script><img src=cid:1 alt=Logo> 1 &lt; 2':
        '[Logo] 1 < 2',
    };
    for (const [html, text] of Object.entries(cases)) assert.equal(htmlToText(html).text, text);
  });
});

describe("an external user's certificate or key", () => {
  const pem = (label: string, der: Uint8Array): Buffer =>
    Buffer.from(`-----BEGIN ${label}-----\n${Buffer.from(der).toString('base64')}\n-----END ${label}-----\n`);
  const checkKeyFile = (bytes: Uint8Array) => checkOwnKey(bytes, owner.address, Date.now());

  it('is rejected if the file contains a private key, in any format', async () => {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const der = privateKey.export({ type: 'pkcs8', format: 'der' });
    const openPgp = Buffer.from([0xc5, 0x02, 0x04, 0x00]);
    const pfx = Buffer.from([0x30, 0x05, 0x02, 0x01, 0x03, 0x30, 0x00]);
    for (const file of [der, pem('PRIVATE KEY', der), openPgp, pfx])
      assert.equal(await checkKeyFile(file), 'private');
  });

  it('is reported as unknown if the file contains neither', async () => {
    for (const file of ['', 'plain text', '<html>', pem('CERTIFICATE', Buffer.from('no certificate'))])
      assert.equal(await checkKeyFile(Buffer.from(file)), 'unknown');
  });
});

describe('a message sealed by a session', () => {
  const mailbox = 'ab'.repeat(16);
  const id = '01JD8Z3V4YQ6T5N2K7M9P0R1S2';
  let root: string;
  let session: string;
  let store: MailboxStore;
  let outbox: Outbox;
  let limits = UNSET_SENDING_LIMITS;
  let calls: ReturnType<ReturnType<typeof createSubmissionReceiver>>;

  before(async () => {
    root = mkdtempSync(join(tmpdir(), 'sealgate-writing-'));
    session = join(root, 'session');
    for (const to of ['post', 'own']) mkdirSync(join(session, to, 'ready'), { recursive: true });
    store = await MailboxStore.open(join(root, 'store'), 0);
    outbox = openOutbox(join(root, 'posts'));
    const ports = {
      store,
      outbox,
      scratch: join(root, 'store', 'incoming'),
      freeBytesMin: 0,
      limits: () => limits,
      log: pino({ level: 'silent' }),
    };
    calls = createSubmissionReceiver(ports)({ mailbox, folder: session, retentionDays: 90, network: 'n' });
  });
  after(async () => {
    await store.close();
    rmSync(root, { recursive: true });
  });

  let uploads = 0;
  const writeUpload = (text: string, to: readonly string[] = ['post', 'own']): string => {
    uploads += 1;
    const upload = `01JD8Z3V4YQ6T5N2K7M9P0R${String(uploads).padStart(3, '0')}`;
    for (const name of to) writeFileSync(join(session, name, 'ready', `${upload}.sgf`), text);
    return upload;
  };

  it('is sent once, however often the form is submitted, and is kept until a gateway has it', async () => {
    const submissions = [
      calls.send({ id, upload: writeUpload('x') }),
      calls.send({ id, upload: writeUpload('x') }),
    ];
    while (outbox.list().length === 0) await new Promise((resolve) => setImmediate(resolve));
    assert.deepEqual(calls.listPending({}), [id]);
    for (const { name } of outbox.list()) outbox.markCollected(name);
    assert.deepEqual(await Promise.all(submissions), [null, null]);
    assert.deepEqual(calls.listPending({}), []);
    assert.equal((await store.listItems(mailbox)).length, 1);
    assert.equal(await calls.send({ id, upload: writeUpload('x') }), null);
    assert.deepEqual(outbox.list(), []);
    assert.deepEqual(readdirSync(join(session, 'post', 'ready')), []);
  });

  it('is saved as a draft only by a session that knew its last version', async () => {
    const name = `d.${id}`;
    const saveDraft = (baseVersion: number): Promise<number | null> =>
      calls.saveDraft({ name, baseVersion, upload: writeUpload('draft', ['own']) });
    assert.deepEqual(await Promise.all([saveDraft(0), saveDraft(0)]), [1, null]);
    assert.equal(await saveDraft(1), 2);
    const row = (await store.getItem(mailbox, name)) ?? assert.fail();
    await store.mergeItem(mailbox, { ...row, goneAtMs: 1 });
    assert.equal(await saveDraft(2), null, 'sent or removed meanwhile');
  });

  it('is refused beyond the hourly limit, even if the earlier ones were deleted, unless it was already sent', async () => {
    limits = { ...UNSET_SENDING_LIMITS, messagesPerHour: 1 };
    const sent = (await store.getItem(mailbox, `s.${id}`)) ?? assert.fail();
    await store.mergeItem(mailbox, { ...sent, goneAtMs: Date.now() });
    const refused = await calls.send({ id: id.replace('S2', 'S4'), upload: writeUpload('x') });
    assert.equal(refused?.limit, 'messages');
    assert.equal(await calls.send({ id, upload: writeUpload('x') }), null);
    assert.deepEqual(outbox.list(), []);
    assert.deepEqual(readdirSync(join(root, 'store', 'incoming')), []);
  });

  it('is neither sent nor saved as a new draft while the mailbox is full', async () => {
    limits = { ...UNSET_SENDING_LIMITS, storedMegabytes: 1 };
    const draft = (name: string, text: string) =>
      calls.saveDraft({ name, baseVersion: 0, upload: writeUpload(text, ['own']) });
    assert.equal(await draft('d.large', 'x'.repeat(1024 * 1024)), 1);
    await assert.rejects(draft('d.small', 'x'), /full/);
    const refused = await calls.send({ id: id.replace('S2', 'S5'), upload: writeUpload('x') });
    assert.deepEqual(refused, { limit: 'stored', waitMs: 0 });
    limits = UNSET_SENDING_LIMITS;
  });

  it("must be a file in the session's own folder", async () => {
    const link = '01JD8Z3V4YQ6T5N2K7M9P0RZZZ';
    writeFileSync(join(root, 'foreign'), "another user's file");
    for (const to of ['post', 'own'])
      symlinkSync(join(root, 'foreign'), join(session, to, 'ready', `${link}.sgf`));
    await assert.rejects(calls.send({ id: id.replace('S2', 'S3'), upload: link }), /not a file/);
    await assert.rejects(calls.send({ id, upload: '../../../foreign' }), /invalid upload name/);
    await assert.rejects(
      calls.saveDraft({ name: 'm.1', baseVersion: 0, upload: writeUpload('x', ['own']) }),
      /invalid draft name/,
    );
  });
});
