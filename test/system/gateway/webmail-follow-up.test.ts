/**
 * What follows a webmail delivery: read receipts, batched notifications, and recalling an unread message.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type CapturedMail, decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  alice,
  extractMessageLink,
  messagePath,
  type Visitor,
  type WebmailStage,
  webmailStage,
} from '#test/support/gateway/webmail-stage.ts';

const mia = 'mia@client.example';
const CHOSEN_PASSWORD = 'green piano over seven hills';
const WAIT_MS = 60_000;

const getText = ({ text }: CapturedMail): string => decodeQuotedPrintable(text);

describe('a delivered webmail message', () => {
  let stage: WebmailStage;
  let visitor: Visitor;
  let path = '';
  const isAbout = (id: string, subject: string) => (mail: CapturedMail) =>
    getText(mail).includes(`In-Reply-To: ${id}`) && getText(mail).includes(`Subject: ${subject}`);
  const readInbox = async (): Promise<string> => (await visitor.get('/inbox')).text();
  const waitForMessage = (subject: string): Promise<void> =>
    until(
      async () => (await readInbox()).includes(subject),
      WAIT_MS,
      () => stage.gateway.output(),
    );
  const listAnnouncements = (): CapturedMail[] =>
    stage.gateway.delivered.filter(({ recipients }) => recipients.includes(mia));

  before(async () => {
    stage = await webmailStage();
    const encrypt = { do: 'encrypt', methods: ['webmail'], otherwise: 'back-to-sender' };
    await stage.publish([
      { name: 'partners', when: { direction: 'outgoing' }, passes: [{ actions: [encrypt] }] },
    ] as never);
  });
  after(() => stage.gateway.remove());

  it('sends a read receipt if its sender requested one', async () => {
    const headers = `Disposition-Notification-To: ${alice}\r\n`;
    const id = await stage.send({ to: [mia], subject: 'The contract', body: 'Clause seven.', headers });
    const link = extractMessageLink(await stage.gateway.arrival(mia));
    visitor = stage.visitor();
    assert.equal((await visitor.signIn(mia, await stage.passwordFor(id))).status, 303);
    const token = await visitor.token('/password');
    await visitor.post('/password', { token, password: CHOSEN_PASSWORD, again: CHOSEN_PASSWORD });
    path = await messagePath(visitor, link);
    assert.match(await (await visitor.get(path)).text(), /Clause seven/);
    const receipt = await stage.gateway.arrival(alice, isAbout(id, 'Read: The contract'));
    assert.match(getText(receipt), /mia@client\.example opened your message/);
    assert.match(receipt.text, /Auto-Submitted: auto-generated/);
  });

  it('is announced at most once per configured interval, in a notification that does not reveal its subject', async () => {
    await stage.setWebmailPolicy({ announceEveryMinutes: 60 });
    await stage.send({ to: [mia], subject: 'Second letter' });
    await waitForMessage('Second letter');
    await until(
      () => listAnnouncements().length === 2,
      WAIT_MS,
      () => stage.gateway.output(),
    );
    await stage.send({ to: [mia], subject: 'Third letter' });
    await waitForMessage('Third letter');
    assert.equal(listAnnouncements().length, 2);
    await stage.setWebmailPolicy({});
    await stage.send({ to: [mia], subject: 'Fourth letter' });
    await until(
      () => listAnnouncements().length === 3,
      WAIT_MS,
      () => stage.gateway.output(),
    );
    assert.ok(!listAnnouncements().some((mail) => /letter"|Third letter/.test(getText(mail))));
  });

  it("is recalled by its sender's reply to the delivery notice, and by nobody else", async () => {
    const tom = 'tom@client.example';
    const id = await stage.send({ to: [tom], subject: 'The second wrong file' });
    const notice = await stage.waitForNotice(id);
    assert.match(getText(notice), /start your reply with the word/);
    const [, noticeId = ''] = /^Message-ID: (<take-back\.\S+>)/m.exec(notice.text) ?? [];
    const reply = async (from: string, text: string): Promise<void> => {
      const to = 'MAILER-DAEMON@gateway.example.org';
      const fields = `From: ${from}\r\nTo: ${to}\r\nSubject: Re: notice\r\nIn-Reply-To: ${noticeId}\r\n`;
      await submit(stage.gateway.insidePort, { from, to: [to], mail: `${fields}\r\n${text}\r\n` });
    };
    const waitForBounce = async (sender: string, expected: RegExp): Promise<void> => {
      const isBounce = (mail: typeof notice): boolean => expected.test(mail.text.replaceAll('=\r\n', ''));
      await stage.gateway.arrival(sender, isBounce);
    };
    await reply('bob@example.org', 'take back');
    await waitForBounce('bob@example.org', /NOT\s+recalled/);
    await reply(alice, 'I would like to have this back');
    await waitForBounce(alice, /NOT\s+recalled/);
    await stage.send({ to: ['MAILER-DAEMON@gateway.example.org'], subject: 'Hello' });
    await waitForBounce(alice, /belongs\s+to\s+the\s+encryption\s+gateway/);
    await reply(alice, 'Please take back this message, wrong recipient!');
    await stage.gateway.arrival(alice, isAbout(id, 'Recalled: The second wrong file'));
    assert.ok(!stage.gateway.delivered.some(({ recipients }) => /^mailer-daemon/i.test(recipients[0] ?? '')));
  });
});
