/**
 * A sender recalls messages, withdraws access and sets expiries: on the recall page, by email and from Outlook, with two
 * webmail servers.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { SMTPServer } from 'smtp-server';
import { testBrowser } from '#test/support/e2e/browser.ts';
import { accessible, fitsWidth, readableInDark } from '#test/support/e2e/page-checks.ts';
import { freePort } from '#test/support/free-port.ts';
import { type CapturedMail, decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type WebmailServer, webmailServer } from '#test/support/gateway/webmail-server.ts';
import { alice, type Visitor, type WebmailStage, webmailStage } from '#test/support/gateway/webmail-stage.ts';

const mia = 'mia@client.example';
const CHOSEN_PASSWORD = 'green piano over seven hills';
const GATEWAY_ADDRESS = 'MAILER-DAEMON@gateway.example.org';
const WAIT_MS = 60_000;
const DAY_MS = 86_400_000;

const getText = ({ text }: CapturedMail): string => decodeQuotedPrintable(text);
const extractRecallPath = (mail: CapturedMail): string =>
  /https:\/\/mail\.example\.org(\/recall\/[\w-]+)/.exec(getText(mail))?.[1] ?? assert.fail(mail.text);

describe('a sender', () => {
  let stage: WebmailStage;
  let secondServer: WebmailServer;
  let client: Visitor;
  const rejectingServer = new SMTPServer({
    authOptional: true,
    disabledCommands: ['STARTTLS'],
    onRcptTo: ({ address }, _session, done) =>
      done(
        Object.assign(new Error('no such user'), { responseCode: address.startsWith('later@') ? 450 : 550 }),
      ),
  });

  const readPage = async (visitor: Visitor, path: string): Promise<string> =>
    (await visitor.get(path)).text();
  async function waitForPageText(path: string, text: RegExp, visitor = stage.visitor()): Promise<string> {
    let page = '';
    const pageMatches = async (): Promise<boolean> => {
      page = await readPage(visitor, path);
      return text.test(page);
    };
    await until(pageMatches, WAIT_MS, () => `${text} ${page} ${stage.gateway.output()}`);
    return page;
  }
  const waitForNotice = (to: string, ...texts: string[]): Promise<CapturedMail> =>
    stage.gateway.arrival(to, (mail) => texts.every((text) => getText(mail).includes(text)));
  const send = (from: string, to: string, fields: string, body: string) =>
    submit(stage.gateway.insidePort, { from, to: [to], mail: `To: ${to}\r\n${fields}\r\n\r\n${body}\r\n` });

  /** Resolves once the message is in Mia's inbox and in the trace. */
  async function sendToMia(subject: string, others: readonly string[] = []) {
    const notice = await stage.waitForNotice(await stage.send({ to: [mia, ...others], subject }));
    const inbox = await waitForPageText('/inbox', new RegExp(subject.replace(/ \{.*/, '')), client);
    const [, name = '', spoolId = ''] = /letters\/(m\.([^"]+)\.\d+)"/.exec(inbox) ?? [];
    const path = extractRecallPath(notice);
    await waitForPageText(path, /Delivered\. Not read yet/);
    return { notice, path, spoolId, message: `/letters/${name}` };
  }

  before(async () => {
    const port = await freePort();
    await new Promise<void>((resolve) => rejectingServer.listen(port, '127.0.0.1', resolve));
    const routes = [{ domain: 'mistyped.example', host: '127.0.0.1', port, tls: 'none' }];
    stage = await webmailStage({ send: { routes }, portal: { port: await freePort() } });
    const { admin } = stage.gateway;
    await stage.setWebmailPolicy({ senderControl: true });
    const passesWithMethod = (method: string) => [
      { actions: [{ do: 'encrypt', methods: [method], otherwise: 'back-to-sender', expiresAfterDays: 30 }] },
    ];
    await stage.publish([
      { name: 'pdf', when: { subjectContains: 'The plan' }, passes: passesWithMethod('pdf') },
      { name: 'webmail', when: { direction: 'outgoing' }, passes: passesWithMethod('webmail') },
    ] as never);
    secondServer = await webmailServer();
    await secondServer.start();
    await until(() => secondServer.output().includes('SGW1.'), WAIT_MS, secondServer.output);
    await admin.mutate('webmail.addServer', {
      name: 'second',
      token: /SGW1\.\S+/.exec(secondServer.output())?.[0],
    });
    const password = await stage.passwordFor(await stage.send({ to: [mia], subject: 'Welcome' }));
    await stage.gateway.arrival(mia);
    client = stage.visitor();
    await until(
      async () => (await client.signIn(mia, password)).status === 303,
      WAIT_MS,
      stage.gateway.output,
    );
    await client.post('/password', {
      token: await client.token('/password'),
      password: CHOSEN_PASSWORD,
      again: CHOSEN_PASSWORD,
    });
  });
  after(async () => {
    rejectingServer.close();
    await secondServer?.remove();
    await stage?.gateway.remove();
  });

  it('recalls a message for one of seven recipients on a phone, and for the rest by email', async () => {
    const others = [1, 2, 3, 4, 5, 6].map((i) => `partner${i}@client.example`);
    const { notice, path, message } = await sendToMia('The wrong file', others);
    const browser = await testBrowser();
    try {
      const page = await browser.context.newPage();
      await page.setViewportSize({ width: 360, height: 740 });
      await page.goto(stage.url + path);
      await page.getByRole('button', { name: new RegExp(`^Recall ?: ${mia}`) }).click();
      await waitForPageText(path, /Recalled\. The message had not been opened/);
      await page.reload();
      await accessible(page, 'recall page');
      await fitsWidth(page, 'recall page');
      await readableInDark(page, 'recall page');
    } finally {
      await browser.dispose();
    }
    await waitForNotice(alice, 'Subject: Recalled: The wrong file', `${mia} had not read it`);
    assert.match(await readPage(client, message), /The sender has recalled this message.*other messages/s);
    await waitForPageText(path, /(Not read yet[\s\S]*){6}/);
    const mailto = new URL(/mailto:MAILER-DAEMON\S+/.exec(getText(notice))?.[0] ?? assert.fail(notice.text));
    const subject = `Subject: ${mailto.searchParams.get('subject')}`;
    await send('bob@example.org', mailto.pathname, `From: bob@example.org\r\n${subject}`, '');
    await waitForNotice('bob@example.org', 'NOT recalled');
    await send(alice, mailto.pathname, `From: ${alice}\r\n${subject}`, 'Kind regards');
    for (const address of others)
      await waitForNotice(alice, 'Subject: Recalled: The wrong file', `${address} had not`);
    const forged = path.replace(/(?<=\/recall\/.{30})./, (char) => (char === 'A' ? 'B' : 'A'));
    assert.match(await readPage(stage.visitor(), forged), /incomplete or invalid/);
  });

  it('learns that a message was read, and withdraws it from an open session by a reply', async () => {
    const { path, message } = await sendToMia('The contract');
    assert.match(await readPage(client, message), /The secret text/);
    await stage.visitor().post(path, { do: 'recall' });
    const tooLate = await waitForNotice(alice, 'Subject: Not recalled: The contract');
    assert.match(await waitForPageText(extractRecallPath(tooLate), /Read on/), /could not be recalled/);
    const id = /^Message-ID:\s+(\S+)/m.exec(tooLate.text)?.[1];
    await send(alice, GATEWAY_ADDRESS, `From: ${alice}\r\nIn-Reply-To: ${id}`, 'Please withdraw access.');
    await waitForNotice(alice, 'Subject: Access withdrawn: The contract');
    assert.match(await readPage(client, message), /The sender has withdrawn access/);
  });

  it('overrides a rule’s expiry in the subject and on the page, as an operator can', async () => {
    const byRule = await sendToMia('The terms');
    const { path, spoolId, message } = await sendToMia('The offer {expires=3}');
    const extractDaysLeft = (page: string): number =>
      Math.round(
        (Date.parse(/Expires on <time datetime="([^"]+)"/.exec(page)?.[1] ?? '') - Date.now()) / DAY_MS,
      );
    assert.equal(extractDaysLeft(await readPage(stage.visitor(), byRule.path)), 30);
    assert.equal(extractDaysLeft(await readPage(stage.visitor(), path)), 3);
    assert.doesNotMatch(await readPage(client, message), /expires=/);
    await stage.visitor().post(path, { do: 'expire', days: '3650' });
    await waitForNotice(alice, 'Subject: Expiry set: The offer');
    assert.equal(extractDaysLeft(await readPage(stage.visitor(), path)), 90);
    const copy = { spoolId, recipient: mia, reason: 'asked by phone' };
    await stage.gateway.admin.mutate('webmail.setExpiry', { ...copy, days: 1 });
    assert.equal(extractDaysLeft(await waitForPageText(path, /Expires on/)), 1);
    await stage.gateway.admin.mutate('webmail.withdraw', copy);
    await waitForNotice(alice, 'Subject: Access withdrawn: The offer');
    const readTrace = async () => JSON.stringify(await stage.gateway.admin.query('mails.get', { spoolId }));
    const hasBoth = async () => /mailbox-expiry-set.*mailbox-withdrawn/.test(await readTrace());
    await until(hasBoth, WAIT_MS, stage.gateway.output);
  });

  it('recalls a message from Outlook, and the recall request is not delivered as a message', async () => {
    const { message } = await sendToMia('The invoice');
    const recall = (subject: string) =>
      send(
        alice,
        mia,
        `From: ${alice}\r\nSubject: Recall: ${subject}`,
        `Alice would like to recall the message, "${subject}".`,
      );
    await recall('The invoice');
    await waitForNotice(alice, 'Subject: Recalled: The invoice');
    assert.match(await readPage(client, message), /The sender has recalled/);
    await recall('Never sent');
    await waitForNotice(alice, 'Never sent', 'NOT recalled');
    assert.doesNotMatch(await readPage(client, '/inbox'), /Recall:/);
  });

  it('sees a message as not delivered yet while its notification is deferred', async () => {
    const notice = await stage.waitForNotice(
      await stage.send({ to: ['later@mistyped.example'], subject: 'Slow' }),
    );
    assert.doesNotMatch(getText(notice), /can read|is delivered/);
    const page = await waitForPageText(
      extractRecallPath(notice),
      /Not delivered yet\. You do not need to send it again\. The next mail server/,
    );
    assert.doesNotMatch(page, /Not read yet/);
  });

  it('who writes for someone else gets the password and the recall link, and the author gets the bounce', async () => {
    const sue = 'sue@example.org';
    const fields = `From: ${alice}\r\nSender: ${sue}\r\nSubject: The deed\r\nMessage-ID: <deed@example.org>`;
    await send(sue, 'ann@mistyped.example', fields, 'Text');
    const notice = await waitForNotice(sue, 'The deed', 'Password: ');
    await waitForNotice(alice, 'Subject: Message not delivered: The deed', 'In-Reply-To: <deed@example.org>');
    await waitForPageText(extractRecallPath(notice), /the notification did not reach this address/);
    await stage.visitor().post(extractRecallPath(notice), { do: 'recall' });
    for (const to of [sue, alice]) await waitForNotice(to, 'Subject: Recalled: The deed');
  });

  it('recalls the online copy of a PDF, and is told that the PDF stays', async () => {
    await stage.setPolicy({ readOnline: true, singleSignIn: true, portalUrl: 'https://portal.example.org' });
    // Mia has an account, so she gets a second copy there.
    const path = extractRecallPath(
      await stage.waitForNotice(await stage.send({ to: [mia], subject: 'The plan' })),
    );
    await waitForPageText('/inbox', /The plan/, client);
    await waitForPageText(path, /Available in the browser/);
    await stage.visitor().post(path, { do: 'recall' });
    await waitForNotice(alice, 'Subject: Only the online copy was recalled: The plan', 'The PDF file stays');
    assert.doesNotMatch(await readPage(client, '/inbox'), /The plan/);
  });

  it("sees the original subject in the bounce of a PDF, unless it contains the PDF's password", async () => {
    await stage.setPolicy({});
    const to = ['pia@mistyped.example'];
    await stage.send({ to, subject: 'The plan for Pia' });
    await waitForNotice(alice, 'Subject: Message not delivered: The plan for Pia');
    const id = await stage.send({ to, subject: 'The plan {pdf-password=violet-harbour-42}' });
    const bounce = await waitForNotice(alice, 'Subject: Message not delivered', `In-Reply-To: ${id}`);
    assert.doesNotMatch(getText(bounce), /violet/);
  });

  it('recalls a message that waits for its recipient to choose a password', async () => {
    const noah = 'noah@client.example';
    await stage.setPolicy({ selfRegistration: true });
    const path = extractRecallPath(
      await stage.waitForNotice(await stage.send({ to: [noah], subject: 'The will' })),
    );
    const mistyped = await stage.send({ to: ['eve@mistyped.example'], subject: 'The codicil' });
    await waitForNotice(alice, 'Subject: Message not delivered: The codicil', `In-Reply-To: ${mistyped}`);
    await waitForPageText(path, /Not delivered yet.*once the recipient has chosen a password/);
    await stage.visitor().post(path, { do: 'recall' });
    await waitForNotice(alice, 'Subject: Recalled: The will', 'will not be delivered');
    await stage.setPolicy({}); // Releases the message.
    const readListing = async () =>
      JSON.stringify(await stage.gateway.admin.query('mails.list', { search: noah }));
    await until(
      async () => (await readListing()).includes('"status":"deleted"'),
      WAIT_MS,
      stage.gateway.output,
    );
    assert.match(await readPage(stage.visitor(), path), /Recalled before delivery/);
  });

  it('gets no confirmation of a withdrawal until every webmail server has carried it out', async () => {
    const { path } = await sendToMia('The draft');
    await secondServer.stop('SIGTERM');
    await stage.visitor().post(path, { do: 'withdraw' });
    assert.match(await readPage(stage.visitor(), path), /Requested, but not confirmed yet/);
    assert.ok(!stage.gateway.delivered.some((mail) => getText(mail).includes('Recalled: The draft')));
    await secondServer.start();
    await waitForNotice(alice, 'Subject: Recalled: The draft');
  });

  it('recalls a message by email from her new address after a name change', async () => {
    const weber = 'alice.weber@example.org';
    const { notice } = await sendToMia('The old name');
    await stage.gateway.admin.mutate('people.rename', { address: alice, newAddress: weber, reason: 'test' });
    // The confirmation is addressed to the author of the message, so `send` must know the new address.
    const isForwarded = () => readFileSync(stage.gateway.layout.queueForwarding, 'utf8').includes(weber);
    await until(isForwarded, WAIT_MS, stage.gateway.output);
    const mailto = new URL(/mailto:MAILER-DAEMON\S+/.exec(getText(notice))?.[0] ?? assert.fail(notice.text));
    await send(
      weber,
      mailto.pathname,
      `From: ${weber}\r\nSubject: ${mailto.searchParams.get('subject')}`,
      '',
    );
    await waitForNotice(weber, 'Subject: Recalled: The old name');
  });
});
