/**
 * Outlook's task pane and event page in Chromium, served by a real gateway. Office.js is replaced by a stand-in, and the
 * browser can resolve no outside name.
 * @story
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { ruleChoicesSchema, ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import { type Outlook, officeRuntime, outlookDraft, outlookWith } from '#test/support/clients/outlook.ts';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { accessible, fitsWidth } from '#test/support/e2e/page-checks.ts';
import { runAddInGateway } from '#test/support/gateway/add-in.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { submit } from '#test/support/gateway/submit.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const OFFICE_JS = 'https://appsforoffice.microsoft.com/lib/1/hosted/office.js';
const HEADER = 'x-sealgate-encrypt';
const ALICE = 'alice@example.org';
const WITH_KEY = 'bob@smime.example';
const WITHOUT_KEY = 'dave@no-keys.example';
const SECRET = 'The results are confidential.';

let stage: Awaited<ReturnType<typeof runAddInGateway>>;
let browser: TestBrowser;
let page: Page;
/** Uncaught errors, and violations of the Content Security Policy. */
const faults: string[] = [];

/** Opens a page of the add-in. Its Outlook is the global `outlook`. */
async function open(path: string, outlook: Outlook): Promise<Page> {
  const opened = await browser.context.newPage();
  await opened.setViewportSize({ width: 320, height: 620 });
  opened.on('pageerror', (error) => faults.push(error.message));
  opened.on('console', (message) => {
    if (message.text().includes('Content Security Policy')) faults.push(message.text());
  });
  const body = `var outlook = ${JSON.stringify(outlook)};
    var { office: Office, handlers } = (${officeRuntime})(outlook);`;
  await opened.route(OFFICE_JS, (route) => route.fulfill({ contentType: 'text/javascript', body }));
  await opened.goto(`${stage.base}outlook/${path}`);
  return opened;
}

const readOutlook = (from = page): Promise<Outlook> => from.evaluate('outlook');
const recipientRow = (address: string, kind: string, on = page) =>
  on.locator(`#recipients li.${kind}`, { hasText: address });

async function checkPage(pane: Page, name: string): Promise<void> {
  await accessible(pane, name);
  await fitsWidth(pane, name);
  if (SCREENSHOTS) await pane.screenshot({ path: join(SCREENSHOTS, `outlook-${name}.png`) });
}

/** Publishes the wizard's rules, after the given ones. */
async function publishRules(...first: object[]): Promise<void> {
  const { admin } = stage.gateway;
  const readPolicyVersion = async (): Promise<number> =>
    (await admin.query<{ version: number }>('policy.state')).version;
  const wizard = ruleSetFromChoices(
    ruleChoicesSchema.parse({ withoutKey: 'pdf', otherMail: 'encrypt-if-possible' }),
  );
  const book = { ...wizard, rules: [...first, ...wizard.rules] };
  await admin.mutate('policy.saveDraft', { book, version: await readPolicyVersion() });
  await admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
}

before(async () => {
  [stage, browser] = await Promise.all([runAddInGateway(), testBrowser()]);
  const partner = opensslPartner(WITH_KEY);
  const base64 = partner.certificate.toString('base64');
  partner.remove();
  const file = { fileName: 'bob.pem', base64, password: '', reason: 'test' };
  const { admin } = stage.gateway;
  await admin.mutate('certificates.import', file);
  await publishRules();
});
after(async () => {
  await browser?.dispose();
  await stage?.gateway.remove();
});

describe('Outlook’s task pane', () => {
  it('signs in with a code, and shows each recipient’s result', async () => {
    const draft = outlookDraft(ALICE, WITH_KEY, WITHOUT_KEY, 'carol@example.org');
    draft.cc = [
      { emailAddress: 'board@example.org', displayName: '<b>Board</b>', recipientType: 'distributionList' },
    ];
    page = await open('pane.html', outlookWith(draft));
    await page.click('#request-code');
    const code = await stage.awaitCode(ALICE);
    await checkPage(page, 'sign-in');
    await page.fill('#code', code);
    await page.click('#sign-in');
    await recipientRow(WITH_KEY, 'locked').waitFor();
    assert.deepEqual(await page.locator('#recipients li').allTextContents(), [
      `${WITH_KEY} Encrypted with S/MIME`,
      `${WITHOUT_KEY} Not encrypted`,
      'carol@example.org Internal recipient',
      '<b>Board</b> Decided when sent',
    ]);
    const outlook = await readOutlook();
    assert.equal(outlook.draft.headers[HEADER], `previewed; except=${WITHOUT_KEY}`);
    assert.deepEqual(Object.keys(outlook.roamingSettings), [`token:${ALICE}`]);
    await checkPage(page, 'preview');
  });

  it('passes the sign-in on to an event runtime whose roaming settings are older', async () => {
    const outlook = { ...(await readOutlook()), roamingSettings: {} };
    outlook.draft.to = [{ emailAddress: WITH_KEY }];
    outlook.draft.cc = [];
    const events = await open('events.html', outlook);
    const result = await events.evaluate('new Promise((completed) => handlers.onSend({ completed }))');
    assert.deepEqual(result, { allowEvent: true });
    const { sessionData, headers } = (await readOutlook(events)).draft;
    assert.equal(headers[HEADER], 'previewed');
    assert.deepEqual(JSON.parse(sessionData.state!).results, [{ address: WITH_KEY, result: 'smime' }]);
    await events.close();
  });

  it('follows Office’s language and theme', async () => {
    const other = await open('pane.html', {
      ...(await readOutlook()),
      language: 'de-CH',
      background: '#262626',
    });
    await other.getByText('Verschlüsselt mit S/MIME').waitFor();
    assert.equal(await other.getAttribute('html', 'data-theme'), 'dark');
    await checkPage(other, 'german-dark');
    await other.evaluate('handlers.officeThemeChanged({ officeTheme: { bodyBackgroundColor: "#FAF9F8" } })');
    assert.equal(await other.getAttribute('html', 'data-theme'), 'light');
    await other.close();
  });

  it('shows no lock if the header cannot be set', async () => {
    const outlook = { ...(await readOutlook()), failing: ['internetHeaders.setAsync'] };
    const other = await open('pane.html', { ...outlook, draft: outlookDraft(ALICE, WITH_KEY) });
    await other.locator('[data-phase=header-failed]').waitFor();
    await other.click('#encrypt');
    await other.waitForFunction('outlook.draft.sessionData["encryption-requested"] === "true"');
    await checkPage(other, 'failed');
    assert.equal(await other.isChecked('#encrypt'), false);
    assert.equal(await other.locator('.locked').count(), 0);
    await other.close();
  });

  it('encrypts for everybody with the switch, and the gateway honours the header', async () => {
    await page.click('#encrypt');
    await page.locator('#encrypt:checked').waitFor();
    await recipientRow(WITHOUT_KEY, 'locked').waitFor();
    const { headers, bars } = (await readOutlook()).draft;
    assert.match(bars.sealgate?.message ?? '', /^Encryption is on/);
    await checkPage(page, 'encrypt');
    const mail = `From: ${ALICE}\r\nTo: ${WITHOUT_KEY}\r\nSubject: Results\r\n${HEADER}: ${headers[HEADER]}\r\n\r\n${SECRET}\r\n`;
    await submit(stage.gateway.insidePort, { from: ALICE, to: [WITHOUT_KEY], mail });
    const { text } = await stage.gateway.arrival(WITHOUT_KEY);
    assert.ok(!text.includes(SECRET));
    assert.ok(!text.toLowerCase().includes(HEADER));
  });

  it('updates when the ribbon button is pressed or a recipient is added', async () => {
    await page.addScriptTag({ url: 'events.js' });
    await page.evaluate('new Promise((completed) => handlers.toggleEncryption({ completed }))');
    await recipientRow(WITHOUT_KEY, 'unencrypted').waitFor();
    assert.equal(await page.isChecked('#encrypt'), false);
    await page.evaluate('outlook.draft.to.push({ emailAddress: "erin@no-keys.example" })');
    await recipientRow('erin@no-keys.example', 'unencrypted').waitFor();
  });

  it('ignores a late response for the previous message when it is pinned', async () => {
    const held = Promise.withResolvers<() => Promise<void>>();
    await page.route('**/api/preview', (route) => held.resolve(() => route.continue()), { times: 1 });
    await page.evaluate('outlook.draft.subject = "Changed"');
    const release = await held.promise;
    await page.evaluate(`outlook.draft = ${JSON.stringify(outlookDraft(ALICE, WITH_KEY))};
      var item = Office.context.mailbox.item;
      Office.context.mailbox.item = null;
      handlers.olkItemSelectedChanged();`);
    await page.getByText('Write a message to see').waitFor();
    await Promise.all([page.waitForEvent('requestfinished'), release()]);
    await checkPage(page, 'no-draft');
    assert.deepEqual((await readOutlook()).draft, outlookDraft(ALICE, WITH_KEY));

    await page.evaluate('Office.context.mailbox.item = item; handlers.olkItemSelectedChanged()');
    await recipientRow(WITH_KEY, 'locked').waitFor();
    assert.equal(await page.locator('#recipients li').count(), 1);
  });

  it('corrects a typo, moves a list to Bcc and confirms an address, but never overwrites a contact group', async () => {
    const when = { any: [{ lookAlike: true }, { visibleRecipientsOver: 2 }] };
    await publishRules({ name: 'Ask', when, passes: [{ actions: [{ do: 'askSender', about: 'all' }] }] });
    const draft = outlookDraft(ALICE, 'anna.berg@gmial.com', 'carol@example.org', WITH_KEY);
    draft.to.push({ emailAddress: '', displayName: 'Friends', recipientType: 'distributionList' });
    draft.cc = [{ emailAddress: 'tom.berg@hotmial.com', displayName: 'Tom' }];
    const outlook = { ...(await readOutlook()), draft };
    const german = await open('pane.html', { ...outlook, language: 'de', background: '#262626' });
    await german.getByText('Meinten Sie anna.berg@gmail.com?').waitFor();
    await checkPage(german, 'questions-german-dark');
    await german.close();

    const pane = await open('pane.html', outlook);
    const press = (text: string, name: string) =>
      pane.locator('.question', { hasText: text }).getByRole('button', { name }).click();
    await press('Did you mean anna.berg@gmail.com?', 'Use this address');
    await pane.getByText('did not accept the change').waitFor();
    await checkPage(pane, 'questions');
    assert.deepEqual((await readOutlook(pane)).draft.to, draft.to);
    await pane.evaluate('outlook.draft.to.pop()');
    await press('Did you mean anna.berg@gmail.com?', 'Use this address');
    await recipientRow('anna.berg@gmail.com', 'unencrypted', pane).waitFor();
    await press('tom.berg@hotmial.com', 'Keep');
    await press('3 external recipients', 'Move to Bcc');
    await pane.waitForFunction('outlook.draft.cc.length === 0');
    await recipientRow('anna.berg@gmail.com', 'locked', pane).waitFor();
    assert.equal(await pane.locator('.question').count(), 0);
    const { to, bcc, headers } = (await readOutlook(pane)).draft;
    assert.deepEqual(to, [{ emailAddress: 'carol@example.org' }]);
    assert.deepEqual(
      bcc.map(({ emailAddress }) => emailAddress),
      ['anna.berg@gmail.com', WITH_KEY, 'tom.berg@hotmial.com'],
    );
    assert.match(headers['x-sealgate-confirm'] ?? '', /^\w{8}$/);
    await pane.close();
  });

  it('signs out', async () => {
    await page.click('#sign-out');
    await page.locator('[data-phase=signed-out]').waitFor();
    assert.deepEqual((await readOutlook()).roamingSettings, {});
  });

  it('can be framed by Outlook on the web', async () => {
    const response = await fetch(`${stage.base}outlook/pane.html`);
    assert.equal(response.headers.get('x-frame-options'), null);
    assert.match(
      response.headers.get('content-security-policy') ?? '',
      /frame-ancestors [^;]*https:\/\/\*\.office\.com/,
    );
  });

  it('causes no uncaught errors and no violations of its Content Security Policy', () => {
    assert.deepEqual(faults, []);
  });

  it('is served with every URL of the manifest, and with icons that Outlook may cache', async () => {
    const manifest = await (await fetch(`${stage.base}outlook.xml`)).text();
    const urls = new Set([...manifest.matchAll(/DefaultValue="(http.+?)"/g)].map(([, url]) => url!));
    assert.ok(urls.size > 10);
    for (const url of urls) {
      const { status, headers } = await fetch(url);
      assert.equal(status, 200, url);
      if (url.endsWith('.png')) assert.doesNotMatch(headers.get('cache-control') ?? '', /no-cache|no-store/);
    }
    const allowed = await fetch(new URL('/.well-known/microsoft-officeaddins-allowed.json', stage.base));
    assert.deepEqual(await allowed.json(), { allowed: [...urls].filter((url) => url.endsWith('.js')) });
  });
});
