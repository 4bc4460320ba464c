/**
 * A patient's complete journey in a browser, through a cluster in which one gateway dies halfway. She opens the PDF
 * with its password, follows its button, starts a reply on one gateway and sends it on another. The doctor receives it
 * protected, and she gets a copy under the same password.
 *
 * @exclusive
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { killAll } from '#test/support/cluster/kill-gateway.ts';
import { ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { accessible } from '#test/support/e2e/page-checks.ts';
import { freePort } from '#test/support/free-port.ts';
import { assertFilesClassified } from '#test/support/gateway/file-fates.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { extractPdf, extractPdfPassword } from '#test/support/gateway/pdf-partner.ts';
import { alice, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { readByPdfJs } from '#test/support/node/formats/pdf/pdf-reader.ts';
import { type PortalFront, portalFront } from './portal-front.ts';

const PUBLIC_PORTAL_URL = 'https://portal.example.org';
const WITHIN_MS = 180_000;
const patient = 'patient@partner.example';
const PHOTO = { name: 'knee.jpg', mimeType: 'image/jpeg', buffer: Buffer.alloc(200_000, 7) };

let cluster: ScratchCluster;
let front: PortalFront;
let browser: TestBrowser;
let victim: Gateway;
let survivors: Gateway[];

before(async () => {
  const ports = await Promise.all([freePort(), freePort(), freePort()]);
  const buildSettings = (port: number) => ({ portal: { port } });
  cluster = await ScratchCluster.start({ settings: buildSettings(ports[1]!) });
  await cluster.init();
  // The first gateway survives; the one that dies has joined it.
  victim = await cluster.join('auto', cluster.first, buildSettings(ports[0]!));
  await cluster.join('auto', cluster.first, buildSettings(ports[2]!));
  await cluster.voting(3);
  for (const gateway of cluster.gateways) await cluster.waitUntilHealthy(gateway);
  survivors = cluster.gateways.filter((gateway) => gateway !== victim);
  front = await portalFront(ports);
  browser = await testBrowser();
});
after(async () => {
  await browser?.dispose();
  await front?.close();
  await cluster?.remove();
});

/** Waits for a message delivered by any surviving gateway. */
async function waitForMessage(to: string, matches: (mail: CapturedMail) => boolean): Promise<CapturedMail> {
  const findMessage = () =>
    survivors.flatMap((g) => [...g.delivered]).find((mail) => mail.recipients.includes(to) && matches(mail));
  await until(
    () => findMessage() !== undefined,
    WITHIN_MS,
    () => `nothing for ${to}\n${cluster.output()}`,
  );
  return findMessage()!;
}

async function publishRules(): Promise<void> {
  const stage = pdfStage(victim);
  await victim.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  await victim.admin.mutate('certificates.createKeys', {
    address: alice,
    technology: 'smime',
    reason: 'test',
  });
  await stage.setPolicy({ portalUrl: PUBLIC_PORTAL_URL });
  const encrypt = (method: 'pdf' | 'smime') => ({
    actions: [
      { do: 'encrypt' as const, methods: [method], otherwise: 'hold' as const, headers: 'copied' as const },
    ],
  });
  await stage.publish([
    { name: 'incoming', when: { direction: 'incoming' }, passes: [encrypt('smime')] },
    { name: 'outgoing', when: { direction: 'outgoing' }, passes: [encrypt('pdf')] },
  ]);
  for (const gateway of survivors) await cluster.waitForDomain(gateway, 'example.org');
}

const readDraft = (page: Page): Promise<string> => page.getByLabel('Message').inputValue();

describe('a patient', () => {
  it('can send a reply although the gateway dies while the reply is being written', async () => {
    await publishRules();
    const stage = pdfStage(victim);
    const id = await stage.send({ to: [patient], subject: 'Your knee', body: 'How is the knee today?' });
    const password = extractPdfPassword(await stage.waitForNotice(id), patient);
    const pdf = await readByPdfJs(extractPdf(await stage.waitForPdfMessage(patient, id)), password);
    assert.match(pdf.text, /How is the knee today\?/);
    assert.equal(pdf.links.length, 1);

    const page = await browser.context.newPage();
    await page.goto(pdf.links[0]!.replace(PUBLIC_PORTAL_URL, front.url));
    await page.getByLabel('Password').fill(password);
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.getByText('Your knee').waitFor();
    await page.getByLabel('Message').pressSequentially('Better. ');
    await page.getByText('kept in this browser window').waitFor();
    await accessible(page, 'answer');

    await killAll(victim);
    await page.getByLabel('Message').pressSequentially('I send a photo.');
    await until(
      async () => (await page.reload({ timeout: 60_000 }).catch(() => null))?.status() === 200,
      WITHIN_MS,
      () => cluster.output(),
    );
    assert.equal(
      await readDraft(page),
      'Better. I send a photo.',
      'the data that was written is still there',
    );
    await page.getByLabel('Attachments').setInputFiles(PHOTO);
    // There may be no majority for a few seconds, until the others notice that it is gone.
    await until(
      async () => {
        await page.locator('form#reply button[type=submit]').click();
        const sent = page.getByRole('heading', { name: 'Your reply is on its way' });
        return sent.waitFor({ timeout: 20_000 }).then(
          () => true,
          () => false,
        );
      },
      WITHIN_MS,
      () => cluster.output(),
    );
    await accessible(page, 'sent');

    const reply = await waitForMessage(alice, (mail) => mail.sender === patient);
    assert.match(reply.text, /smime-type=enveloped-data/, 'the reply to the doctor is encrypted');
    assert.doesNotMatch(reply.text, /I send a photo|knee\.jpg/);
    const copy = await waitForMessage(
      patient,
      (mail) => mail.sender === alice && mail.text.includes('application/pdf'),
    );
    const copyPdf = await readByPdfJs(extractPdf(copy), password);
    assert.match(copyPdf.text, /Better\. I send a photo\./);
    assert.deepEqual(copyPdf.attachments, ['knee.jpg']);
    const replies = survivors.flatMap((g) => g.delivered).filter((mail) => mail.sender === patient);
    assert.equal(replies.length, 1, 'the reply is delivered once');
  });

  it('leaves no unclassified file in a data directory', () => {
    for (const { layout } of cluster.gateways) assertFilesClassified(layout);
  });
});
