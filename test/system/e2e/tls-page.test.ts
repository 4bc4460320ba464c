/** The TLS policy for a domain and the results of outgoing TLS, in a real browser. */

import { after, before, describe, it } from 'node:test';
import { openTlsStatistics } from '#node/mail/send/tls/tls-statistics.ts';
import { writeTlsReport } from '#node/mail/tls-reports/report-folder.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { type PageStage, pageStage } from './page-stage.ts';

const STS_POLICY = 'version: STSv1\nmode: enforce\nmx: *.partner.example\nmax_age: 604800\n';

/** The first mail server has a TLSA record, and both are in the MTA-STS policy. */
const RECORDS: Readonly<Record<string, readonly unknown[]>> = {
  'MX partner.example': [1, 2].map((priority) => ({ exchange: `mx${priority}.partner.example`, priority })),
  'A mx1.partner.example': ['192.0.2.1'],
  'A mx2.partner.example': ['192.0.2.2'],
  'TLSA _25._tcp.mx1.partner.example': [
    { usage: 3, selector: 1, matchingType: 1, certificate: Buffer.alloc(32, 7) },
  ],
  'TXT _mta-sts.partner.example': [['v=STSv1; id=1']],
};

async function traceFailedSession({ layout, deps }: RunningWeb): Promise<void> {
  const statistics = openTlsStatistics(layout, Date.now, deps.log);
  const server = { domain: 'partner.example', host: 'mx1.partner.example', address: '192.0.2.1' };
  statistics.record({ ...server, requirement: { kind: 'none' }, failureCode: 'CERT_HAS_EXPIRED' });
  await statistics.stop();
}

function receiveReport({ layout }: RunningWeb, organisation: string): void {
  const nowMs = Date.now();
  const policies = [{ type: 'sts', domain: 'example.org', succeeded: 812, failed: 0, faults: [] }];
  writeTlsReport(layout, {
    organisation,
    id: '1',
    fromMs: nowMs,
    toMs: nowMs,
    policies,
    receivedAtMs: nowMs,
  });
}

describe('the outgoing TLS page', () => {
  let stage: PageStage;
  before(async () => {
    stage = await pageStage({ settings: { send: { routes: [] }, fetch: { resolver: '127.0.0.1:5353' } } });
    const { web } = stage;
    await traceFailedSession(web);
    receiveReport(web, 'Google Inc.');
    web.network.resolveSecureRecords = async ({ name, type }) => ({
      kind: 'ok',
      records: RECORDS[`${type} ${name}`] ?? [],
      isSecure: true,
      owner: name,
    });
    const headers = { 'content-type': ['text/plain'] };
    web.network.exchange = async () => ({ kind: 'ok', status: 200, headers, bytes: Buffer.from(STS_POLICY) });
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it("shows failed sessions and TLS reports, and checks a domain's DANE and MTA-STS policy", async () => {
    const { page } = stage;
    await page.getByRole('link', { name: 'Mail flow' }).click();
    await page.getByRole('link', { name: 'Outbound TLS' }).click();
    await page.getByText('The certificate has expired').waitFor();
    await page.getByText('Google Inc.').waitFor();
    await page.getByLabel('Domain or address').fill('partner.example');
    await page.getByRole('button', { name: 'Check', exact: true }).click();
    await page.getByText('mx2.partner.example').waitFor();
    await page.getByText('Encrypted, server verified (DANE)').waitFor();
    await page.getByText('Rules can use verified TLS, by MTA-STS.').waitFor();
    await stage.check('tls');
    await stage.readableInDark('tls');
  });
});
