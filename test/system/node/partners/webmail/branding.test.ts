/**
 * Two firms on one webmail server. The common host name is `localhost`, and Kanzlei Kern's own is `127.0.0.1`.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { scaleLogoForScreen } from '#node/formats/pdf/image/screen-logo.ts';
import { testBrowser } from '#test/support/e2e/browser.ts';
import { accessible, fitsWidth } from '#test/support/e2e/page-checks.ts';
import { type Visitor, visitorAt } from '#test/support/gateway/webmail-stage.ts';
import { softwarePasskey } from '#test/support/node/admin/server/software-passkey.ts';
import { largeLogo } from '#test/support/node/formats/pdf/large-logo.ts';
import {
  ADDRESS,
  type MailboxStage,
  mailboxStage,
  PASSWORD,
} from '#test/support/node/partners/webmail/mailbox-stage.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const PAGE_BYTES_MAX = 75_000;

let stage: MailboxStage;
let harperMessage = '';
let kernMessage = '';

before(async () => {
  stage = await mailboxStage();
  const footers = {
    en: 'Regulated by the Hamburg Bar. See https://kern.example/terms.',
    de: '',
    nl: '',
    fr: '',
  };
  const contact = {
    phone: '+49 40 1234 5678',
    email: 'office@kern.example',
    address: 'Hafenstraße 4\n20359 Hamburg',
    legalUrl: 'https://kern.example/legal',
    privacyUrl: 'https://kern.example/privacy',
  };
  stage.shared.domains.push('kern.example');
  stage.shared.sites = [
    {
      organisation: 'Harper Lane',
      colour: '#1f4e79',
      logo: null,
      domains: ['example.org'],
      footers: { ...footers, en: '' },
    },
    {
      organisation: 'Kanzlei Kern',
      colour: '#7a1428',
      logo: scaleLogoForScreen(largeLogo()),
      domains: ['kern.example'],
      url: `${stage.url}/`,
      footers,
      contact,
    },
  ];
  harperMessage = await stage.put('From: Sarah <sarah@example.org>\nSubject: Lease\n\nText\n', {
    atMs: Date.now() - 1000,
  });
  kernMessage = await stage.put('From: Jens Kern <jens@kern.example>\nSubject: Contract\n\nText\n');
});
after(() => stage?.close());

const readFirmFromTitle = async (visitor: Visitor, path: string): Promise<string | undefined> =>
  /· ([^<]*)<\/title>/.exec(await (await visitor.get(path)).text())?.[1];

it("shows the host name's branding before sign-in, and the sender's afterwards", async () => {
  const common = visitorAt(stage.shared.url);
  const own = visitorAt(stage.url);
  assert.equal(await readFirmFromTitle(common, '/'), 'Harper Lane');
  assert.equal(await readFirmFromTitle(own, '/'), 'Kanzlei Kern');
  await common.signIn(ADDRESS, PASSWORD);
  const expectedFirms = {
    '/inbox': 'Kanzlei Kern',
    [`/letters/${harperMessage}`]: 'Harper Lane',
    '/account': 'Harper Lane',
    [`/letters/${kernMessage}`]: 'Kanzlei Kern',
    '/write': 'Kanzlei Kern',
  };
  // A page without a message keeps the branding of the message that was opened last.
  for (const [path, firm] of Object.entries(expectedFirms))
    assert.equal(await readFirmFromTitle(common, path), firm, path);
});

it('fits a phone and the size limit with the largest logo and a full footer', async (t) => {
  const browser = await testBrowser();
  t.after(() => browser.dispose());
  const page = await browser.context.newPage();
  await page.setViewportSize({ width: 360, height: 740 });
  await page.goto(stage.url);
  const bytes = await page.evaluate(
    `performance.getEntries().reduce((sum, entry) => sum + (entry.decodedBodySize ?? 0), 0)`,
  );
  assert.ok(Number(bytes) < PAGE_BYTES_MAX, `${bytes} bytes`);
  assert.equal(
    await page.getByRole('link', { name: 'Privacy policy' }).getAttribute('href'),
    'https://kern.example/privacy',
  );
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    await accessible(page, colorScheme);
    await fitsWidth(page, colorScheme);
    if (SCREENSHOTS)
      await page.screenshot({ path: join(SCREENSHOTS, `branded-${colorScheme}.png`), fullPage: true });
  }
});

it('accepts a passkey at the host name where it was created, and links to that host name from any other', async () => {
  const passkey = softwarePasskey(stage.url);
  async function submitPasskey(
    visitor: Visitor,
    page: string,
    action: string,
    type: string,
  ): Promise<number> {
    const text = await (await visitor.get(page)).text();
    const [, challenge = '', token = ''] =
      /data-challenge="([^"]+)"[\s\S]*?name="token" value="([^"]+)"/.exec(text) ?? [];
    return (await visitor.post(action, { token, password: PASSWORD, passkey: passkey(type, challenge).told }))
      .status;
  }
  const owner = await stage.signIn();
  await owner.post('/account/confirm', { token: await owner.token('/account'), password: PASSWORD });
  assert.equal(await submitPasskey(owner, '/account/second', '/account/passkey', 'create'), 200);

  const common = visitorAt(stage.shared.url);
  await common.signIn(ADDRESS, PASSWORD);
  const prompt = await (await common.get('/second')).text();
  assert.ok(prompt.includes(`href="${stage.url}/inbox"`), prompt);
  assert.ok(!prompt.includes('data-passkey'), prompt);
  assert.equal(await submitPasskey(await stage.signIn(), '/second', '/second', 'get'), 303);
});
