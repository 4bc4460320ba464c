/**
 * External users without keys read their mail in webmail, from the rule to the page, with typical office content and
 * with files that are too large for email.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import type { MessageTrace } from '#node/history/traces/model/trace-model.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { extractPdf, extractText, pdfPartner } from '#test/support/gateway/pdf-partner.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  alice,
  extractMessageLink,
  extractWebmailPassword,
  messagePath,
  type Visitor,
  type WebmailStage,
  webmailStage,
} from '#test/support/gateway/webmail-stage.ts';

const mia = 'mia@client.example';
const lea = 'lea@files.example';
const tom = 'tom@pdf.example';
const CHOSEN_PASSWORD = 'green piano over seven hills';
const plan = randomBytes(200_000);
const picture = randomBytes(2_000).toString('base64');
const part = (fields: string, body: string): string => `${fields}\r\n\r\n${body}\r\n`;

const LINE = `${Buffer.from('a large drawing, line by line, fifty-seven octets ......\n').toString('base64')}\r\n`;

const buildMessageWithFile = (id: string, lines: number): string =>
  [
    `From: Alice Example <${alice}>\r\nTo: ${lea}, ${tom}\r\nSubject: The plans\r\nMessage-ID: ${id}\r\nMIME-Version: 1.0`,
    'Content-Type: multipart/mixed; boundary=m\r\n\r\n--m\r\nContent-Type: multipart/alternative; boundary=a\r\n',
    '--a\r\nContent-Type: text/plain\r\n\r\nHere are the plans.\r\n--a\r\nContent-Type: text/html\r\n',
    '<p>Here are the <b>plans</b>.</p>\r\n--a--\r\n--m\r\nContent-Type: application/pdf; name=plans.pdf',
    'Content-Disposition: attachment; filename=plans.pdf\r\nContent-Transfer-Encoding: base64\r\n',
    `${LINE.repeat(lines)}--m--\r\n`,
  ].join('\r\n');

let stage: WebmailStage;
before(async () => {
  stage = await webmailStage();
  const encrypt = { do: 'encrypt', methods: ['smime', 'webmail'], otherwise: 'back-to-sender' };
  const pdf = { do: 'encrypt', methods: ['pdf'], otherwise: 'back-to-sender' };
  const link = { do: 'linkFiles', above: 1 };
  await stage.publish([
    { name: 'pdf', when: { recipient: 'pdf.example' }, passes: [{ actions: [pdf, link] }] },
    { name: 'files', when: { recipient: 'files.example' }, passes: [{ actions: [link] }] },
    { name: 'all', when: { direction: 'outgoing' }, passes: [{ actions: [encrypt] }] },
  ] as never);
});
after(() => stage?.gateway.remove());

/** Sets the user's own password, as the first sign-in requires. */
async function choosePassword(visitor: Visitor): Promise<void> {
  const token = await visitor.token('/password');
  const changed = await visitor.post('/password', {
    token,
    password: CHOSEN_PASSWORD,
    again: CHOSEN_PASSWORD,
  });
  assert.equal(changed.status, 303, await changed.text());
}

describe('a message with HTML, images and files', () => {
  let visitor: Visitor;
  let path = '';
  let password = '';
  const readPage = async (url: string): Promise<string> => (await visitor.get(url)).text();
  before(async () => {
    const body = [
      '--x\r\n',
      part(
        'Content-Type: text/html; charset=utf-8',
        '<p>Dear Mia, see <b>clause seven</b>.</p><img src="cid:logo"><script>alert(1)</script>',
      ),
      '--x\r\n',
      part('Content-Type: image/png\r\nContent-ID: <logo>\r\nContent-Transfer-Encoding: base64', picture),
      '--x\r\n',
      part(
        'Content-Type: application/pdf\r\nContent-Disposition: attachment; filename="Floor plan.pdf"\r\nContent-Transfer-Encoding: base64',
        plan.toString('base64').replace(/.{76}/g, '$&\r\n'),
      ),
      '--x--',
    ].join('');
    const headers = 'MIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=x\r\n';
    const id = await stage.send({ to: [mia], subject: 'The contract', headers, body });
    password = extractWebmailPassword(await stage.waitForNotice(id));
  });

  it('is announced, opens with the password that its sender was given, and requires a password change first', async () => {
    const notification = await stage.gateway.arrival(mia);
    assert.doesNotMatch(notification.text, /contract|clause/i);
    visitor = stage.visitor();
    assert.equal((await visitor.signIn(mia, 'not the password')).status, 403);
    const signedIn = await visitor.signIn(mia, password);
    assert.equal(signedIn.status, 303, await signedIn.text());
    path = (await messagePath(visitor, extractMessageLink(notification))).slice(1);
    assert.equal((await visitor.get(`/${path}`)).headers.get('location'), '../password');
    await choosePassword(visitor);
    assert.ok((await readPage('/inbox')).includes('The contract'));
  });

  it('opens later with the chosen password', async () => {
    const later = stage.visitor();
    assert.equal((await later.signIn(mia, CHOSEN_PASSWORD)).status, 303);
    assert.ok((await (await later.get('/inbox')).text()).includes('The contract'));
  });

  it('is found by a search for the name of its attachment', async () => {
    assert.ok((await readPage('/inbox?q=floor+alice')).includes('The contract'));
    assert.ok(!(await readPage('/inbox?q=invoice')).includes('The contract'));
  });

  it('is shown in a sandboxed frame, with its images and without its scripts', async () => {
    assert.match(await readPage(`/${path}`), /<iframe[^>]*sandbox/);
    const text = await readPage(`/${path}/text/0`);
    assert.ok(text.includes('<b>clause seven</b>'), text);
    assert.ok(text.includes('src="data:image/png;base64,'), text);
    assert.ok(!text.includes('<script'), text);
  });

  it('returns its file byte for byte', async () => {
    const number = /files\/(\d+)" download aria-label="Save: Floor plan\.pdf/.exec(
      await readPage(`/${path}`),
    )?.[1];
    const file = await visitor.get(`/${path}/files/${number}`);
    assert.match(file.headers.get('content-disposition') ?? '', /^attachment; filename="Floor plan\.pdf"/);
    assert.ok(Buffer.from(await file.arrayBuffer()).equals(plan));
  });

  it('asks a visitor who is not signed in for a password, at each of its URLs', async () => {
    for (const url of [`/${path}`, `/${path}/files/0`, `/${path}/message.eml`, `/${path}/text/0`])
      assert.ok((await (await stage.visitor().get(url)).text()).includes('name="password"'), url);
  });
});

describe('a message with large files', () => {
  const send = async (id: string, lines: number) => {
    await submit(stage.gateway.insidePort, { from: alice, to: [lea], mail: buildMessageWithFile(id, lines) });
    return stage.gateway.arrival(lea, (mail) => mail.text.includes(`Message-ID: ${id}`));
  };

  it('keeps a file attached if it is below the limit', async () => {
    const { text } = await send('<small@example.org>', 10);
    assert.ok(text.includes('plans.pdf'), text);
    assert.ok(!text.includes('mail.example.org'), text);
  });

  it('arrives with a webmail link in place of a file above the limit', async () => {
    const id = '<large@example.org>';
    const { text } = await send(id, 40_000);
    assert.ok(text.length < 10_000, `${text.length}`);
    const plain = decodeQuotedPrintable(text);
    assert.match(plain, /plans\.pdf.* \(2[.,]3 MB\)/);
    assert.ok(plain.includes('Here are the plans.'), plain);
    assert.ok(plain.includes('<b>plans</b>'), plain);
    const visitor = stage.visitor();
    assert.equal((await visitor.signIn(lea, await stage.passwordFor(id))).status, 303);
    await choosePassword(visitor);
    const path = await messagePath(visitor, extractMessageLink({ text }));
    const messagePage = await (await visitor.get(path)).text();
    assert.ok(messagePage.includes('plans.pdf'), messagePage);
    const file = await (await visitor.get(`${path}/files/0`)).text();
    assert.equal(file.length, 40_000 * 57);
  });

  it('gives each recipient their own link, also in a PDF, and the trace shows both deliveries', async () => {
    const id = '<both@example.org>';
    const mail = buildMessageWithFile(id, 40_000);
    const reply = await submit(stage.gateway.insidePort, { from: alice, to: [lea, tom], mail });
    const hasMessageId = (message: { text: string }): boolean => message.text.includes(`Message-ID: ${id}`);
    const forLea = await stage.gateway.arrival(lea, hasMessageId);
    const notice = await stage.waitForNotice(id);
    const [, pdfPassword = ''] = /encrypted PDF file\. Password: (\d+)/.exec(extractText(notice)) ?? [];
    const reader = pdfPartner();
    const pdfText = reader.text(extractPdf(await stage.gateway.arrival(tom, hasMessageId)), pdfPassword);
    reader.remove();
    const extractLinkToken = (text: string): string =>
      /org\/[mp]\/(\w{20})/.exec(text.replace(/=?\r?\n/g, ''))?.[1] ?? '';
    assert.ok(extractLinkToken(pdfText) !== '', pdfText);
    assert.ok(extractLinkToken(forLea.text) !== '', pdfText);
    assert.notEqual(extractLinkToken(pdfText), extractLinkToken(forLea.text));
    const [spoolId = ''] = /[\w-]+\.\d+\.[0-9A-Z]{26}/.exec(reply) ?? assert.fail(reply);
    const listProtections = async (): Promise<string[][]> => {
      const { mail: traced } = await stage.gateway.admin.query<{ mail: MessageTrace | null }>('mails.get', {
        spoolId,
      });
      return (
        traced?.decision?.recipients.map(({ copies }) => copies.map(({ protection }) => protection)) ?? []
      );
    };
    await until(
      async () => (await listProtections()).length > 0,
      60_000,
      () => stage.gateway.output(),
    );
    assert.deepEqual(await listProtections(), [
      ['clear', 'webmail'],
      ['pdf', 'webmail'],
    ]);
  });
});
