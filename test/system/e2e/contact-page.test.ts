/**
 * A client without an account writes first, on a phone: through the contact page, and through an upload link.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { accessible, fitsWidth, readableInDark } from '#test/support/e2e/page-checks.ts';
import { filledForm } from '#test/support/gateway/compose-form.ts';
import { type CapturedMail, decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { until } from '#test/support/gateway/until.ts';
import { alice, type WebmailStage, webmailStage } from '#test/support/gateway/webmail-stage.ts';
import { type Cli, cli, expectSuccess, json } from '#test/support/node/admin/cli/cli-run.ts';
import { tracesInFolder } from '../node/partners/webmail/search-traces.ts';

const mia = 'mia@client.example';
const leo = 'leo@client.example';
const office = 'front-office@example.org';
const CONTACT = '/contact/example.org';
const WAIT_MS = 60_000;
const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;

const getText = ({ text }: CapturedMail): string => decodeQuotedPrintable(text).replace(/\r\n[ \t]+/g, ' ');
const extractUploadPath = (mail: CapturedMail): string =>
  /\/upload\/[\w-]{22}(?![\w/-])/.exec(getText(mail))?.[0] ?? assert.fail(mail.text);

describe('contact by a client without an account', () => {
  let stage: WebmailStage;
  let sealgate: Cli;
  let browser: TestBrowser;
  let page: Page;
  let received: CapturedMail;
  let links: { mia: string; leo: string; notice: CapturedMail };

  before(async () => {
    stage = await webmailStage();
    sealgate = cli('--config', stage.gateway.settingsFile);
    await stage.publish([
      {
        name: 'in',
        when: { direction: 'incoming' },
        passes: [{ actions: [{ do: 'verify', tagSubject: false }] }],
      },
      { name: 'out', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
    ] as never);
    browser = await testBrowser();
    page = await browser.context.newPage();
    await page.setViewportSize({ width: 360, height: 740 });
  });
  after(async () => {
    await browser?.dispose();
    await stage?.gateway.remove();
  });

  const waitForEmail = (to: string, pattern: RegExp) =>
    stage.gateway.arrival(to, (mail) => pattern.test(getText(mail)));
  const readStatus = async (path: string): Promise<number> => (await stage.visitor().get(path)).status;

  async function checkPage(name: string): Promise<void> {
    const save = async (scheme: string): Promise<void> => {
      if (SCREENSHOTS)
        await page.screenshot({ path: join(SCREENSHOTS, `${name}-${scheme}.png`), fullPage: true });
    };
    await accessible(page, name);
    await fitsWidth(page, name);
    await save('light');
    await readableInDark(page, name, () => save('dark'));
  }

  it('is impossible until an operator turns on the contact page and upload links', async () => {
    assert.equal(await readStatus(CONTACT), 404);
    const id = await stage.send({ to: [mia], subject: '{upload} Before' });
    const { text } = await stage.waitForPdfMessage(mia, id);
    assert.match(text, /^Subject: \{upload\} Before/m);
    assert.doesNotMatch(text, /\/upload\//);
    assert.match((await sealgate('contact', 'create-link', alice, mia)).err, /turned off/);
    assert.match((await sealgate('contact', 'add', mia, 'Elsewhere')).err, /not in one of your mail domains/);

    await expectSuccess(sealgate('contact', 'set', 'uploadLinks=true'));
    await expectSuccess(sealgate('contact', 'add', alice, 'Family law'));
    assert.match(
      await expectSuccess(sealgate('contact', 'add', office, 'Reception')),
      /https:\/\/mail.example.org\/contact\/example.org/,
    );
    const isPublished = async () => (await (await stage.visitor().get(CONTACT)).text()).includes('Reception');
    await until(isPublished, WAIT_MS, () => stage.gateway.output());
  });

  it('delivers a message from the contact page once the address is confirmed, and says what was proved', async () => {
    await page.goto(`${stage.url}${CONTACT}/write`);
    await page.getByLabel('Reception').check();
    await page.getByLabel('Your email address').fill(mia);
    assert.doesNotMatch(await page.content(), /front-office|alice@/);
    await checkPage('contact');
    await page.getByRole('button', { name: 'Send code' }).click();
    const codeMail = getText(await waitForEmail(mia, /^Subject: Your confirmation code/m));
    assert.doesNotMatch(codeMail, /front-office/);
    const code = /^\s*(\d{4} \d{4})\s*$/m.exec(codeMail)?.[1] ?? assert.fail(codeMail);
    await page.getByLabel('Code').fill(code.replace(/^\d/, (digit) => String((Number(digit) + 1) % 10)));
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.getByText('This code is incorrect').waitFor();
    await checkPage('contact-code');
    await page.getByLabel('Code').fill(code);
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.getByLabel('Your name').fill('Mia Lopez');
    await page.getByLabel('Subject').fill('My inheritance');
    await page.getByRole('textbox', { name: 'Message' }).fill('My uncle left me a vineyard.');
    const will = {
      name: 'testament.pdf',
      mimeType: 'application/pdf',
      buffer: Buffer.alloc(300_000, 'will'),
    };
    await page.locator('#files').setInputFiles(will);
    assert.doesNotMatch(await page.content(), /front-office/);
    await checkPage('contact-write');
    await page.getByRole('button', { name: 'Send', exact: true }).click();
    await page.getByText('Your message has been sent').waitFor();
    await checkPage('contact-sent');
    await page.goto(`${page.url()}?pending`);
    await page.getByText('Your message is on its way').waitFor();
    await checkPage('contact-pending');

    received = await waitForEmail(office, /^Subject: My inheritance/m);
    assert.equal(received.sender, mia);
    assert.match(getText(received), /^From: "?Mia Lopez"? <mia@client.example>/m);
    assert.match(getText(received), /status=from-contact-page;.*writer=mia@client.example/);
    assert.match(getText(received), /entered a code that was emailed to mia@client.example/);
    assert.match(getText(received), /vineyard[\s\S]*filename=testament\.pdf/);
    const confirmation = getText(await waitForEmail(mia, /^Subject: .*has received your message/m));
    assert.match(confirmation, /Reception/);
    assert.doesNotMatch(confirmation, /inheritance|vineyard|front-office/);
    assert.equal((await stage.gateway.admin.query<{ total: number }>('webmail.accounts', {})).total, 0);
  });

  it('keeps the text of a message that exceeds a limit, so that it can be sent later', async () => {
    await expectSuccess(sealgate('contact', 'set', 'messagesPerHour=1'));
    await page.getByRole('link', { name: 'Write another message' }).click();
    await page.getByRole('textbox', { name: 'Message' }).fill('One more thing.');
    await page.getByRole('button', { name: 'Send', exact: true }).click();
    await page.getByText(/number of messages allowed per hour. Please try again in \d+ minutes/).waitFor();
    await checkPage('contact-limit');
    await expectSuccess(sealgate('contact', 'set', 'messagesPerHour=30'));
    await page.getByRole('button', { name: 'Try again' }).click();
    await waitForEmail(office, /One more thing/);
  });

  it('protects the reply, although the rule would send it unencrypted', async () => {
    const [, id] = /^Message-ID: (\S+)/m.exec(received.text) ?? [];
    const headers = `In-Reply-To: ${id}\r\n`;
    await stage.send({ to: [mia], subject: 'Re: My inheritance', body: '> a vineyard', headers });
    const notification = getText(await waitForEmail(mia, /https:\/\/mail\.example\.org\/(?:m|letters)\//));
    assert.doesNotMatch(notification, /inheritance|vineyard/);
  });

  it('sends at most five codes to one mailbox, and none to an invalid or internal address', async () => {
    const visitor = stage.visitor();
    const requestCode = async (address: string, mailbox = 'Reception'): Promise<number> =>
      (await visitor.post(CONTACT, { address, mailbox })).status;
    for (const address of [
      alice,
      'tom',
      'tom@localhost',
      'tom@[192.0.2.1]',
      'tom@client.example\r\nBcc: a@b.example',
    ])
      assert.equal(await requestCode(address), 422, address);
    assert.equal(await requestCode('tom@client.example', office), 422);
    const statuses = [];
    for (let tag = 0; tag < 6; tag++) statuses.push(await requestCode(`tom+${tag}@client.example`));
    assert.deepEqual(statuses, [303, 303, 303, 303, 303, 429]);
  });

  it('shows a visitor without a valid session the submitted text again', async () => {
    const body = new FormData();
    body.append('message', 'Please keep this.');
    const headers = { cookie: 'sealgate-contact=AQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA' };
    const response = await fetch(`${stage.url}${CONTACT}/write`, { method: 'POST', body, headers });
    assert.equal(response.status, 401);
    assert.match(await response.text(), /Please keep this\./);
  });

  it('gives each external recipient their own upload link, as a button', async () => {
    const id = await stage.send({
      to: [mia, leo, office],
      subject: '{upload} Your documents',
      body: '<p>Please send them.</p>',
      headers: 'MIME-Version: 1.0\r\nContent-Type: text/html\r\n',
    });
    const [toMia, toLeo, toOffice] = await Promise.all([
      stage.waitForPdfMessage(mia, id),
      stage.waitForPdfMessage(leo, id),
      stage.waitForPdfMessage(office, id),
    ]);
    links = {
      mia: extractUploadPath(toMia),
      leo: extractUploadPath(toLeo),
      notice: await stage.waitForNotice(id),
    };
    assert.notEqual(links.mia, links.leo);
    assert.match(
      getText(toMia),
      /^Subject: Your documents[\s\S]*>Send files securely<\/a>[\s\S]*Please send them/m,
    );
    assert.doesNotMatch(getText(toOffice), /\/upload\//);
  });

  it('delivers an upload once, without JavaScript, and does not vouch for its sender', async () => {
    await page.goto(`${stage.url}${links.leo}`);
    await checkPage('upload');
    const button = await page.locator('#add-files').boundingBox();
    assert.ok(button && button.y < 640, 'the button for files is on the first screen');
    const visitor = stage.visitor();
    const { form } = await filledForm(
      visitor,
      links.leo,
      { message: '' },
      { 'passport.jpg': Buffer.alloc(9000) },
    );
    for (let click = 0; click < 2; click++) assert.equal((await visitor.post(links.leo, form)).status, 303);
    const next = await filledForm(visitor, links.leo, { message: 'That was all.' });
    await visitor.post(links.leo, next.form);
    await waitForEmail(alice, /That was all/);
    const upload = getText(await waitForEmail(alice, /passport\.jpg/));
    assert.match(upload, /status=from-upload-link;.*issued-to=leo@client.example/);
    assert.match(upload, /the sender was not verified/);
    assert.equal(stage.gateway.delivered.filter(({ text }) => text.includes('passport.jpg')).length, 1);
  });

  it('lets the sender, but not the holder, revoke a link, and returns the text of an open form', async () => {
    const visitor = stage.visitor();
    const { form } = await filledForm(visitor, links.mia, { message: 'Too late.' });
    assert.equal((await visitor.post(`${links.mia}/revoke`, {})).status, 404);
    const [revoke] = /\/upload\/[\w-]{22}\/revoke/.exec(getText(links.notice)) ?? [];
    await page.goto(`${stage.url}${revoke}`);
    await checkPage('revoke');
    assert.equal(await readStatus(links.mia), 200);
    await page.getByRole('button', { name: 'Revoke link' }).click();
    await page.getByText('has been revoked').waitFor();
    const refused = await visitor.post(links.mia, form);
    assert.equal(refused.status, 410);
    assert.match(await refused.text(), /Too late\./);
    await page.goto(`${stage.url}${links.mia}`);
    await checkPage('upload-revoked');
    assert.equal(await readStatus(links.leo), 200);
  });

  it('lets an operator create and revoke a link, and erases links with their address', async () => {
    const link = await json<{ id: string; url: string }>(
      sealgate('contact', 'create-link', alice, mia, '--json'),
    );
    const path = new URL(link.url).pathname;
    const waitForStatus = (target: string, status: number) =>
      until(
        async () => (await readStatus(target)) === status,
        WAIT_MS,
        () => `${target} is not ${status}`,
      );
    await waitForStatus(path, 200);
    await expectSuccess(sealgate('contact', 'revoke-link', link.id));
    await waitForStatus(path, 410);
    await stage.gateway.admin.mutate('erasure.erase', {
      address: leo,
      confirm: leo,
      despiteWaiting: true,
      reason: 'on request',
    });
    await waitForStatus(links.leo, 410);
    assert.doesNotMatch(await expectSuccess(sealgate('contact', 'links')), /leo@/);
  });

  it('leaves nothing readable on the webmail server', () => {
    const words = [
      'client.example',
      office,
      alice,
      'Mia Lopez',
      'inheritance',
      'vineyard',
      links.mia.slice(-22),
    ];
    assert.deepEqual(tracesInFolder(stage.gateway.layout.webmail, words), []);
  });
});
