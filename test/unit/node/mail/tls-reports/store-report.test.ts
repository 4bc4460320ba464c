/** Which incoming TLS reports count as verified (RFC 8460 §3), and which are kept. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { ClassifiedMail } from '#domain/mail/stages.ts';
import { findAlignedSignature } from '#node/mail/dkim/aligned-signature.ts';
import { listTlsReports, type StoredReport, writeTlsReport } from '#node/mail/tls-reports/report-folder.ts';
import { storeTlsReport } from '#node/mail/tls-reports/store-report.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { DKIM_RECORD, withDkim } from '#test/support/gateway/dkim-sender.ts';

const NOW_MS = Date.UTC(2026, 5, 15, 12);

function createLayout(t: TestContext): Layout {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-tls-reports-'));
  t.after(() => rmSync(root, { recursive: true }));
  return dataLayout(root);
}

interface Delivery {
  readonly signer: string | null;
  readonly from?: string;
  readonly contact?: string | null;
  readonly submitter?: string;
  readonly maxBodyLength?: number;
  /** Whether the listener checks incoming mail. */
  readonly isChecked?: boolean;
  readonly isDnsDown?: boolean;
}

/** Returns the stored report's signing domain, `unverified` or `ignored`. Like Google's, the signature omits Content-Type. */
async function deliver(t: TestContext, delivery: Delivery): Promise<string> {
  const { signer, maxBodyLength, isChecked = true, isDnsDown = false } = delivery;
  const { from = 'noreply@reporter.example', contact = 'tls@reporter.example' } = delivery;
  const day = new Date(NOW_MS).toISOString();
  const report = {
    'organization-name': 'Reporter Inc.',
    'date-range': { 'start-datetime': day, 'end-datetime': day },
    'contact-info': contact,
    'report-id': '1',
    policies: [],
  };
  const unsigned =
    `From: ${from}\r\nTLS-Report-Submitter: ${delivery.submitter ?? 'reporter.example'}\r\n` +
    'Content-Type: multipart/report; boundary=b; report-type=tlsrpt\r\n\r\n' +
    `--b\r\nContent-Type: application/tlsrpt+json\r\n\r\n${JSON.stringify(report)}\r\n--b--\r\n`;
  const text = signer ? await withDkim(unsigned, signer, maxBodyLength ? { maxBodyLength } : {}) : unsigned;
  const octets = toOctets(Buffer.from(text));
  const parsed = parseMime(octets);
  assert.ok(parsed.kind === 'continue');
  const authResults = isChecked ? { words: { dkim: signer ? 'pass' : 'none' } } : null;
  const classified = {
    entity: parsed.value,
    octets,
    from,
    authResults,
    header: { session: { zone: 'outside' } },
  };
  const response = isDnsDown
    ? { kind: 'failed', detail: 'timeout' }
    : { kind: 'ok', records: [[DKIM_RECORD]] };
  const fetch = { resolveRecords: async () => response } as unknown as FetchPort;
  const layout = createLayout(t);
  await storeTlsReport(
    classified as ClassifiedMail,
    { findAlignedSignature: (message, address) => findAlignedSignature(message, address, fetch) },
    layout,
    NOW_MS,
  );
  const [stored] = listTlsReports(layout, 0);
  return stored ? (stored.signingDomain ?? 'unverified') : 'ignored';
}

describe('an incoming TLS report', () => {
  it('is verified by the reporting domain, a parent, or the subdomain that sent it', async (t) => {
    const signer = 'reporter.example';
    const deliveries: Delivery[] = [
      { signer },
      { signer, isChecked: false },
      { signer, contact: 'mailto:TLS@Reports.Reporter.example' },
      { signer, contact: 'https://www.reporter.example/tls' },
      { signer, contact: null },
      { signer, from: 'noreply@mailer.example' },
      { signer: 'alerts.reporter.example', from: 'noreply@alerts.reporter.example' },
    ];
    for (const delivery of deliveries)
      assert.equal(await deliver(t, delivery), delivery.signer, JSON.stringify(delivery));
  });

  it('is not verified by another domain, or by a signature with a length limit', async (t) => {
    const other = { signer: 'other.example', from: 'noreply@other.example' };
    const deliveries: Delivery[] = [
      { signer: null },
      { signer: 'other.example' },
      other,
      { ...other, submitter: 'other.example' },
      { ...other, contact: null, submitter: '' },
      { signer: 'notreporter.example', from: 'noreply@notreporter.example' },
      { signer: 'reporter.example', maxBodyLength: 5 },
    ];
    for (const delivery of deliveries) {
      assert.equal(await deliver(t, delivery), 'ignored', JSON.stringify(delivery));
      assert.equal(await deliver(t, { ...delivery, isChecked: false }), 'unverified');
    }
  });

  it('is kept as unverified if the key cannot be looked up', async (t) => {
    assert.equal(await deliver(t, { signer: 'reporter.example', isDnsDown: true }), 'unverified');
  });
});

describe('the folder of TLS reports', () => {
  const REPORTS_PER_SOURCE_MAX = 2000;
  const FUTURE_MS = NOW_MS + 1000 * DAY_MS;
  const buildReport = (id: string, fields: Partial<StoredReport> = {}): StoredReport => ({
    organisation: 'Reporter Inc.',
    id,
    fromMs: NOW_MS - DAY_MS,
    toMs: NOW_MS,
    policies: [],
    receivedAtMs: NOW_MS,
    ...fields,
  });
  const genuine = buildReport('real', { signingDomain: 'reporter.example', receivedAtMs: NOW_MS - DAY_MS });
  const listIds = (layout: Layout, sinceMs = 0): string[] =>
    listTlsReports(layout, sinceMs).map(({ id }) => id);

  /** Stores a report, and fills its source up to `count` with empty files that arrived just after it. */
  function fillSource(layout: Layout, report: StoredReport, count: number): void {
    const folder = join(layout.trace, 'tls-reports');
    const before = new Set(readdirSync(folder));
    writeTlsReport(layout, report);
    const name = readdirSync(folder).find((candidate) => !before.has(candidate)) ?? '';
    for (let n = 1; n < count; n++) writeFileSync(join(folder, name.replace('.json', `x${n}.json`)), '');
  }

  for (const [source, first, next] of [
    ['unverified senders', {}, {}],
    [
      'a domain and its subdomains',
      { signingDomain: 'a.flood.example' },
      { signingDomain: 'b.flood.example' },
    ],
  ] as const)
    it(`evicts only the oldest report from ${source} when that source reaches its limit, whatever its date`, (t) => {
      const layout = createLayout(t);
      writeTlsReport(layout, genuine);
      fillSource(layout, buildReport('future', { ...first, toMs: FUTURE_MS }), REPORTS_PER_SOURCE_MAX);
      writeTlsReport(layout, buildReport('last', { ...next, receivedAtMs: NOW_MS + 1 }));
      assert.deepEqual(listIds(layout).sort(), ['last', 'real']);
    });

  it('evicts from the largest source when it is full', (t) => {
    const layout = createLayout(t);
    writeTlsReport(layout, genuine);
    for (const [index, count] of [1999, 1600, 1600, 1600, 1600, 1600].entries())
      fillSource(layout, buildReport(`${index}`, { signingDomain: `flood${index}.co.uk` }), count);
    writeTlsReport(layout, { ...genuine, id: 'next' });
    assert.deepEqual(listIds(layout).sort(), ['1', '2', '3', '4', '5', 'next', 'real']);
  });

  it('counts a repeated report once, and lets no other source replace or pre-empt it', (t) => {
    const layout = createLayout(t);
    writeTlsReport(layout, buildReport('real'));
    writeTlsReport(layout, genuine);
    writeTlsReport(layout, { ...genuine, receivedAtMs: NOW_MS });
    writeTlsReport(layout, { ...genuine, signingDomain: 'other.example' });
    assert.deepEqual(
      listTlsReports(layout, 0)
        .map(({ signingDomain }) => signingDomain)
        .sort(),
      ['other.example', 'reporter.example', undefined],
    );
  });

  it('lists a report by its date, but no later than its arrival', (t) => {
    const layout = createLayout(t);
    writeTlsReport(layout, buildReport('future', { toMs: FUTURE_MS }));
    writeTlsReport(layout, buildReport('late', { toMs: NOW_MS - 5 * DAY_MS }));
    assert.deepEqual(listIds(layout, NOW_MS - DAY_MS), ['future']);
    assert.deepEqual(listIds(layout, NOW_MS + DAY_MS), []);
  });

  it('keeps and reads the files of release 0.3.0, which name no signer', (t) => {
    const layout = createLayout(t);
    const folder = join(layout.trace, 'tls-reports');
    mkdirSync(folder, { recursive: true });
    const stored = { ...buildReport('old'), isProven: true };
    writeFileSync(join(folder, `2026-06-15.${'0'.repeat(32)}.json`), JSON.stringify(stored));
    fillSource(layout, buildReport('first'), REPORTS_PER_SOURCE_MAX);
    writeTlsReport(layout, buildReport('last', { receivedAtMs: NOW_MS + 1 }));
    assert.deepEqual(listIds(layout, NOW_MS).sort(), ['last', 'old']);
  });
});
