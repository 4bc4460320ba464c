/**
 * Mobile numbers and SMS on a real gateway, with Kannel as the provider (docs/guides/sms.md).
 *
 * @story
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { type CapturedMail, decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import {
  extractPdf,
  extractPdfPassword,
  extractSubject,
  extractText,
  type PdfPartner,
  pdfPartner,
} from '#test/support/gateway/pdf-partner.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  alice,
  extractMessageLink,
  type WebmailStage,
  webmailStage,
} from '#test/support/gateway/webmail-stage.ts';
import { type Cli, cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { type Kannel, startKannel } from '#test/support/sms/kannel.ts';

const mia = 'mia@client.example';
const leo = 'leo@client.example';
const ida = 'ida@client.example';
const noah = 'noah@client.example';
const MIA_NUMBER = '+41791234567';
const WAIT_MS = 60_000;

describe('SMS', () => {
  let stage: WebmailStage;
  let kannel: Kannel;
  let reader: PdfPartner;
  let run: Cli;
  before(async () => {
    reader = pdfPartner();
    kannel = await startKannel();
    stage = await webmailStage({ fetch: { allowPrivate: ['127.0.0.1'] } });
    run = cli('--data', join(stage.gateway.folder, 'data'));
    await stage.setPolicy({ delivery: 'sms' });
    await publishEncryptRule({ methods: ['pdf'] });
  });
  after(async () => {
    await stage?.gateway.remove();
    await kannel?.stop();
    reader.remove();
  });

  const publishEncryptRule = (options: object): Promise<void> =>
    stage.publish([
      {
        name: 'out',
        when: { direction: 'outgoing' },
        passes: [{ actions: [{ do: 'encrypt', otherwise: 'back-to-sender', ...options }] }],
      },
      { name: 'in', when: { direction: 'incoming' }, passes: [{ actions: [{ do: 'nothing' }] }] },
    ] as never);
  const change = (procedure: string, input: object) =>
    stage.gateway.admin.mutate(procedure, { ...input, reason: 'test' });
  const setProvider = (provider: object, secret?: string) =>
    change('sms.set', { settings: { provider, defaultCountry: '41' }, secret });
  const listNumbers = async (): Promise<Record<string, string>> => {
    const { rows } = await stage.gateway.admin.query<{ rows: { address: string; number: string }[] }>(
      'sms.numbers',
      {},
    );
    return Object.fromEntries(rows.map(({ address, number }) => [address, number]));
  };
  const readNoticeText = async (id: string): Promise<string> =>
    extractText(await stage.waitForNotice(id)).replace(/\s+/g, ' ');
  const hasAlert = async (): Promise<boolean> =>
    (await run('status')).out.includes('The last SMS could not be sent');
  function writeFile(name: string, text: string): string {
    writeFileSync(join(stage.gateway.folder, name), text);
    return join(stage.gateway.folder, name);
  }

  it('sets up the provider, and sends a test message', async () => {
    const settings = writeFile(
      'sms.yaml',
      `provider: {kind: http, url: "${kannel.url}"}\ndefaultCountry: "41"\n`,
    );
    await expectSuccess(
      run(
        'sms',
        'set',
        settings,
        '--password-file',
        writeFile('secret', kannel.password),
        '--reason',
        'test',
      ),
    );
    await expectSuccess(run('sms', 'test', '078 000 00 00'));
    assert.match(await kannel.nextSms('+41780000000'), /^Test message from /);
    await assert.rejects(
      setProvider({ kind: 'http', url: kannel.url.replace('127.0.0.1', 'localhost') }),
      /password or API key/,
    );
  });

  it('stores a number from the subject, and sends the PDF password to it alone', async () => {
    const id = await stage.send({ to: [mia], subject: 'Will [sms: 079 123 45 67]' });
    const password = (await kannel.nextSms(MIA_NUMBER)).split(': ')[1] ?? '';
    const carrier = await stage.waitForPdfMessage(mia, id);
    assert.match(decodeQuotedPrintable(carrier.text), /by SMS/);
    const text = reader.text(extractPdf(carrier), password);
    assert.ok(text.includes('Will'), text);
    assert.ok(!text.includes('123 45'), text);
    const notice = await readNoticeText(id);
    assert.match(
      notice,
      /sent to the recipient by SMS.*\+41791234567 has been saved for mia@client\.example/,
    );
    assert.ok(!notice.includes(password));
  });

  it('ignores a number in the subject if another is stored, there are several recipients, or the sender is external', async () => {
    const other = await stage.send({ to: [mia], subject: 'Again {sms=+41 78 000 00 01}' });
    assert.match(await readNoticeText(other), /not used: a different number \(\+41 ••• ••67\)/);
    const several = await stage.send({ to: [leo, ida], subject: 'Both {sms=+41 78 000 00 01}' });
    assert.match(await readNoticeText(several), /only if the To field contains exactly one address/);
    assert.ok(
      reader.canOpen(
        extractPdf(await stage.waitForPdfMessage(leo, several)),
        extractPdfPassword(await stage.waitForNotice(several), leo),
      ),
    );
    const mail = `From: ${leo}\r\nTo: ${alice}\r\nSubject: Question {sms=+41780000001}\r\n\r\nHello\r\n`;
    await submit(stage.gateway.outsidePort, { from: leo, to: [alice], mail });
    assert.equal(
      extractSubject(await stage.gateway.arrival(alice, ({ sender }) => sender === leo)),
      'Question',
    );
    assert.deepEqual(await listNumbers(), { [mia]: MIA_NUMBER });
  });

  it('imports numbers without replacing any', async () => {
    const table = `Name;Phone;E-Mail;Mobile\nN;044 123 45 67;${noah};078 111 22 33\nM;;${mia};0780000001\nL;;${leo};4.1E+10\n`;
    const { out } = await run('sms', 'import-numbers', writeFile('numbers.csv', table), '--reason', 'test');
    assert.match(
      out,
      /^1 imported, 0 already known, 2 rejected\nline 3: A different number.*\nline 4: This is not a mobile/,
    );
    assert.deepEqual(await listNumbers(), { [mia]: MIA_NUMBER, [noah]: '+41781112233' });
  });

  it('gives the password to the sender while the provider fails, and raises an alert', async () => {
    await setProvider({ kind: 'http', url: kannel.url }, 'wrong');
    const id = await stage.send({ to: [noah], subject: 'Invoice' });
    assert.ok(
      reader.canOpen(
        extractPdf(await stage.waitForPdfMessage(noah, id)),
        extractPdfPassword(await stage.waitForNotice(id), noah),
      ),
    );
    await until(hasAlert, WAIT_MS, () => stage.gateway.output());
    await setProvider({ kind: 'http', url: kannel.url }, kannel.password);
    await expectSuccess(run('sms', 'test', '+41780000000'));
    await until(
      async () => !(await hasAlert()),
      WAIT_MS,
      () => stage.gateway.output(),
    );
  });

  it('sends the first webmail password by SMS, once', async () => {
    await publishEncryptRule({ methods: ['webmail'] });
    const id = await stage.send({ to: [mia], subject: 'Draft' });
    const password = (await kannel.nextSms(MIA_NUMBER)).split(': ')[1] ?? '';
    await stage.gateway.arrival(mia, ({ text }) =>
      decodeQuotedPrintable(text).includes('the password by SMS'),
    );
    assert.equal((await stage.visitor().signIn(mia, password)).status, 303);
    const notice = await readNoticeText(id);
    assert.ok(notice.includes('by SMS'), notice);
    assert.ok(!notice.includes(password), notice);
    const countNotices = (): number =>
      stage.gateway.delivered.filter(({ recipients }) => recipients.includes(mia)).length;
    const noticesBefore = countNotices();
    await stage.send({ to: [mia], subject: 'Second draft' });
    await until(
      () => countNotices() > noticesBefore,
      WAIT_MS,
      () => stage.gateway.output(),
    );
    await expectSuccess(run('sms', 'test', MIA_NUMBER));
    assert.match(await kannel.nextSms(MIA_NUMBER), /^Test message/);
  });

  it('bounces or quarantines a message that only an SMS code would open, until there is a number', async () => {
    await publishEncryptRule({ methods: ['webmail'], signIn: ['sms'] });
    await stage.send({ to: [leo], subject: 'Contract' });
    await stage.gateway.arrival(alice, ({ text }) => decodeQuotedPrintable(text).includes('{sms=+44'));
    await publishEncryptRule({ methods: ['webmail'], signIn: ['sms'], otherwise: 'hold' });
    await stage.send({ to: [leo], subject: 'Contract' });
    await until(
      async () => /no mobile number/.test((await run('quarantine', 'list')).out),
      WAIT_MS,
      () => stage.gateway.output(),
    );
    await expectSuccess(run('sms', 'set-number', leo, '+41 78 222 33 44', '--reason', 'test'));
    await stage.gateway.arrival(leo, ({ text }) =>
      decodeQuotedPrintable(text).includes('https://mail.example.org/'),
    );
  });

  it('uses a number that one sender supplied for a second sender only after that sender supplies the same number', async () => {
    const bob = 'bob@example.org';
    async function sendAndAwait(command: string, pattern: RegExp): Promise<void> {
      const earlier = new Set(stage.gateway.delivered);
      const mail = `From: ${bob}\r\nTo: ${mia}\r\nSubject: Lease ${command}\r\n\r\nHello\r\n`;
      await submit(stage.gateway.insidePort, { from: bob, to: [mia], mail });
      await stage.gateway.arrival(
        bob,
        (message) => !earlier.has(message) && pattern.test(decodeQuotedPrintable(message.text)),
      );
    }
    const isNotification = ({ sender }: CapturedMail): boolean => sender === bob;
    await publishEncryptRule({ methods: ['webmail'], signIn: ['sms'] });
    await sendAndAwait('', /\{sms=\+44/);
    await sendAndAwait('{sms=078 000 00 01}', /a\s+different\s+number/);
    assert.ok(!stage.gateway.delivered.some(isNotification));
    await sendAndAwait('{sms=079 123 45 67}', /has\s+been\s+saved/);
    const link = extractMessageLink(await stage.gateway.arrival(mia, isNotification));
    assert.equal((await stage.visitor().post(link, { send: 'sms' })).status, 303);
    assert.match(await kannel.nextSms(MIA_NUMBER), /^\d{8} /);
  });

  it('sends the replacement for a forgotten password to the sender, not by SMS, since the phone may be stolen', async () => {
    await stage.visitor().post('/forgot', { address: mia });
    const pattern = /mail\.example\.org(\/reset\/[\w-]+)/;
    const request = await stage.gateway.arrival(alice, ({ text }) =>
      pattern.test(decodeQuotedPrintable(text)),
    );
    await stage
      .visitor()
      .post(pattern.exec(decodeQuotedPrintable(request.text))?.[1] ?? '', { confirm: 'yes' });
    await stage.gateway.arrival(alice, ({ text }) => /New password for/.test(decodeQuotedPrintable(text)));
    await expectSuccess(run('sms', 'test', MIA_NUMBER));
    assert.match(await kannel.nextSms(MIA_NUMBER), /^Test message/);
  });

  it('uses a number from an imported list, and shows the sign-in in a dry run', async () => {
    const explain = async (): Promise<string> =>
      (await run('policy', 'explain', '--sender', alice, '--recipient', ida)).out;
    assert.match(await explain(), /webmail not possible: no mobile number is known/);
    await expectSuccess(
      run(
        'users',
        'import',
        writeFile('clients.csv', `email,mobile\n${ida},078 333 44 55\n`),
        '--list',
        'clients',
        '--yes',
        '--columns',
        'mobile',
        '--reason',
        'test',
      ),
    );
    assert.match(await explain(), /delivered to webmail \(sign-in: code by SMS\)/);
    assert.match((await run('sms', 'numbers', ida)).out, /\+41783334455 +directory/);
  });

  it('sends through a mail-to-SMS address, as plain text', async () => {
    await setProvider(
      { kind: 'mail', to: '{digits}@sms.example.net', from: 'sms@example.org', subject: 'key {secret}' },
      'abc',
    );
    await expectSuccess(run('sms', 'test', MIA_NUMBER));
    const mail = await stage.gateway.arrival('41791234567@sms.example.net');
    assert.equal(mail.sender, 'sms@example.org');
    assert.equal(extractSubject(mail), 'key abc');
    assert.match(mail.text, /\r\n\r\nTest message from \S+\r\n$/);
  });

  it('applies its settings from a file, and finds no difference afterwards', async () => {
    const desired = writeFile(
      'apply.yaml',
      `sms:\n  provider: {kind: http, url: "${kannel.url}"}\n  passwordFile: secret\n  perDay: 77\n`,
    );
    await expectSuccess(run('apply', desired, '--reason', 'test'));
    await expectSuccess(run('sms', 'test', MIA_NUMBER));
    assert.match(await kannel.nextSms(MIA_NUMBER), /^Test message/);
    assert.doesNotMatch(await expectSuccess(run('apply', desired, '--dry-run')), /perDay|provider/);
  });

  it('keeps no number readable on disk or in the log, and erases it with its owner', async () => {
    assert.equal(spawnSync('grep', ['-rq', '781112233', join(stage.gateway.folder, 'data')]).status, 1);
    assert.doesNotMatch(stage.gateway.output(), /781112233|791234567/);
    await change('erasure.erase', { address: noah, confirm: noah, despiteWaiting: true });
    assert.deepEqual(Object.keys(await listNumbers()), [leo, mia]);
  });
});
