/** From a typo to delivery, in the real Thunderbird without the add-in, and in a browser of a phone's size. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { startThunderbird, type Thunderbird } from '#test/support/clients/thunderbird.ts';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { fitsWidth } from '#test/support/e2e/page-checks.ts';
import { freePort } from '#test/support/free-port.ts';
import { serversInSync } from '#test/support/gateway/built-in-webmail.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { ALICE, type ClientStage, clientStage } from './stage.ts';

const TYPO = 'anna.berg@gmial.com';
const DOCTOR = 'dr.sam@partner.example';
const SECRET = 'The biopsy was negative.';
const PHONE = { viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true, locale: 'en-GB' };

let gateway: Gateway;
let stage: ClientStage;
let thunderbird: Thunderbird;
let browser: TestBrowser;

before(async () => {
  const [port, linkPort] = await Promise.all([freePort(), freePort()]);
  gateway = await runGateway({ webmail: { builtIn: true, port, linkPort, freeBytesMin: 0 } });
  await addOurDomain(gateway, 'example.org');
  stage = await clientStage(gateway);
  const policy = { url: `http://127.0.0.1:${port}/` };
  await gateway.admin.mutate('webmail.setPolicy', { policy, reason: 'test' });
  await stage.publishRules({ choices: { checkRecipients: 'look-alike' } });
  await serversInSync(gateway, ['built-in-test-gateway']);
  thunderbird = await startThunderbird();
  browser = await testBrowser();
});
after(async () => {
  await browser?.dispose();
  await thunderbird?.stop();
  await (stage ?? gateway)?.remove();
});

it('asks by email about a mistyped address, and delivers only after the sender taps Send', async () => {
  const message = { to: `${TYPO}, ${DOCTOR}`, subject: '[secure] Discharge letter', text: SECRET };
  await thunderbird.compose({ port: gateway.insidePort, from: ALICE, ...message });
  await gateway.arrival(DOCTOR);
  const email = await gateway.arrival(ALICE, ({ text }) => text.includes('gmail.com'));
  const { text, links } = await thunderbird.show(email.raw, 'question email');
  assert.match(text, /Did you mean anna\.berg@gmail\.com\?/);
  const answerLinks = links.filter((link) => link.includes('/confirm/'));
  assert.equal(answerLinks.length, 1);

  const page = await (await browser.newContext(PHONE)).newPage();
  await page.goto(answerLinks[0]!);
  await page.reload(); // Opening the link answers nothing.
  const sendButton = page.getByRole('button', { name: `Send to ${TYPO}` });
  await sendButton.waitFor();
  await fitsWidth(page, 'question');
  assert.ok(!gateway.delivered.some(({ recipients }) => recipients.includes(TYPO)));
  await sendButton.tap();
  await page.getByText('You confirmed the address').waitFor();

  const delivered = await thunderbird.show((await gateway.arrival(TYPO)).raw);
  assert.ok(!delivered.text.includes(SECRET));
  assert.ok(delivered.attachments.some(({ content }) => content.includes('/Encrypt')));
});
