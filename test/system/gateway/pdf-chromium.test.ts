/** A gateway that renders PDFs with Chromium: through the pipeline, once for all recipients, and with Chromium missing. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import {
  extractPdf,
  extractPdfPassword,
  type PdfPartner,
  pdfPartner,
} from '#test/support/gateway/pdf-partner.ts';
import { alice, type PdfStage, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { CHROMIUM } from '#test/support/node/formats/render/local-browser.ts';

type Action = RuleSet['rules'][number]['passes'][number]['actions'][number];

const bob = 'bob@partner.example';
const carol = 'carol@partner.example';
const HTML = { headers: 'Content-Type: text/html; charset=utf-8\r\n' };
let reader: PdfPartner;

before(() => {
  reader = pdfPartner();
});
after(() => reader.remove());

async function startStage(render: object): Promise<{ gateway: Gateway; stage: PdfStage }> {
  const gateway = await runGateway({ render });
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  const stage = pdfStage(gateway);
  const encrypt: Action = { do: 'encrypt', methods: ['pdf'], otherwise: 'back-to-sender', headers: 'copied' };
  await stage.publish([
    { name: 'outgoing', when: { direction: 'outgoing' }, passes: [{ actions: [encrypt] }] },
  ]);
  return { gateway, stage };
}

/** What the trace of the only message says about a recipient. */
async function readTraceReasons(gateway: Gateway, recipient: string): Promise<string[]> {
  type Traced = {
    mail: { decision: { recipients: { recipient: string; reasons: string[] }[] } | null } | null;
  };
  let reasons: string[] | undefined;
  const isTraced = async (): Promise<boolean> => {
    const { rows } = await gateway.admin.query<{ rows: { spoolId: string; sender: string }[] }>(
      'mails.list',
      {},
    );
    const spoolId = rows.find((row) => row.sender === alice)?.spoolId;
    if (spoolId === undefined) return false; // The admin index lags behind the journals.
    const { mail } = await gateway.admin.query<Traced>('mails.get', { spoolId });
    reasons = mail?.decision?.recipients.find((entry) => entry.recipient === recipient)?.reasons;
    return reasons !== undefined;
  };
  await until(isTraced, 20_000, () => 'the mail is not traced');
  return reasons ?? [];
}

describe('Chromium in the pipeline', () => {
  it('renders what a browser shows, with a different password for each recipient', async () => {
    const { gateway, stage } = await startStage({ program: CHROMIUM, timeoutMs: 100_000, memoryMb: 4000 });
    try {
      const body =
        '<div style="display:flex"><div>left half</div><div style="margin-left:60px">right half</div></div>';
      const id = await stage.send({ to: [bob, carol], subject: 'Side by side', body, ...HTML });
      const notice = await stage.waitForNotice(id);
      for (const recipient of [bob, carol]) {
        const pdf = extractPdf(await stage.waitForPdfMessage(recipient, id));
        const text = reader.text(pdf, extractPdfPassword(notice, recipient));
        assert.match(text, /left half +right half/, 'on one line, which the built-in renderer does not do');
        assert.doesNotMatch((await readTraceReasons(gateway, recipient)).join('\n'), /built-in/);
      }
    } finally {
      await gateway.remove();
    }
  });

  it('is optional: without it the PDF is still delivered, and the trace says how it was rendered', async () => {
    const { gateway, stage } = await startStage({ program: '/nowhere/chromium' });
    try {
      const id = await stage.send({ to: [bob], subject: 'Letter', body: '<p>still arrives</p>', ...HTML });
      const pdf = extractPdf(await stage.waitForPdfMessage(bob, id));
      assert.match(reader.text(pdf, extractPdfPassword(await stage.waitForNotice(id), bob)), /still arrives/);
      assert.match(
        (await readTraceReasons(gateway, bob)).join('\n'),
        /PDF by the built-in renderer: the browser/,
      );
    } finally {
      await gateway.remove();
    }
  });
});
