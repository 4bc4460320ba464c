/**
 * A running gateway sends yesterday's TLS report to a domain that requests it, and an independent implementation
 * verifies its DKIM signature.
 */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { reportDelayMs } from '#node/mail/tls-reports/send-reports.ts';
import {
  type DayResults,
  dayBounds,
  formatUtcDay,
  tlsResultsFile,
  tlsResultsFolder,
} from '#node/storage/queue/tls-results.ts';
import { type DkimStage, dkimStage } from '#test/support/gateway/dkim-stage.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';
import { dkimVerdicts } from './mail-verifier.ts';

const DAY_MS = 86_400_000;
const yesterday = formatUtcDay(Date.now() - DAY_MS);
/** Each gateway reports at its own time, some hours into the day. Pick one whose time has passed. */
const sinceMidnightMs = Date.now() - dayBounds(yesterday).toMs;
const node = Array.from({ length: 100_000 }, (_, n) => `gateway-${n}`).find(
  (name) => reportDelayMs(name, yesterday) < sinceMidnightMs,
);

let stage: DkimStage;
before(async () => {
  const tlsReports = { contact: 'postmaster@example.org', organisation: 'Example' };
  stage = await dkimStage({ node: node ?? '', send: { tlsReports } });
});
after(() => stage?.remove());

describe('a TLS report', () => {
  it("is sent once, signed by the contact's domain, and is counted when a gateway receives it", async () => {
    const { gateway, resolver } = stage;
    await stage.signWithNewKeys();
    resolver.add('_smtp._tls.partner.example. 60 IN TXT "v=TLSRPTv1; rua=mailto:tls@partner.example"');
    const faults = [
      { type: 'certificate-expired', host: 'mx.partner.example', address: '', code: '', sessions: 2 },
    ];
    const policy = {
      type: 'no-policy-found' as const,
      domain: 'partner.example',
      lines: [],
      hosts: [],
    };
    const results: DayResults = {
      'partner.example': [{ ...policy, succeeded: 5, failed: 2, faults }],
      'other.example': [{ ...policy, domain: 'other.example', succeeded: 1, failed: 0, faults: [] }],
    };
    await gateway.stop();
    mkdirSync(tlsResultsFolder(gateway.layout), { recursive: true });
    writeFileSync(tlsResultsFile(gateway.layout, yesterday), JSON.stringify(results));
    await gateway.start();
    const { text } = await gateway.arrival('tls@partner.example');
    // One signature each with RSA and Ed25519.
    assert.deepEqual(dkimVerdicts(text, resolver.server), [true, true], text);
    const unfolded = text.replace(/\r\n[ \t]+/g, ' ');
    assert.match(unfolded, /^DKIM-Signature: .* d=example\.org;.*TLS-Report-Domain/m);
    const [, packed = ''] = /application\/tlsrpt\+gzip[\s\S]*?\r\n\r\n([\s\S]*?)\r\n--/.exec(unfolded) ?? [];
    const report = JSON.parse(gunzipSync(Buffer.from(packed, 'base64')).toString());
    assert.equal(report['organization-name'], 'Example');
    assert.deepEqual(report.policies[0].summary, {
      'total-successful-session-count': 5,
      'total-failure-session-count': 2,
    });
    await gateway.stop();
    await gateway.start();
    await assertReceivedAsVerified(text);
    await stage.sendOutgoing({ id: 'later' });
    const reports = gateway.delivered.filter(({ recipients }) => recipients.includes('tls@partner.example'));
    assert.equal(reports.length, 1);
  });
});

/** Sends the same report back as if it came from the partner. It must be delivered, and counted as verified. */
async function assertReceivedAsVerified(mail: string): Promise<void> {
  const { gateway } = stage;
  const to = 'tls-reports@example.org';
  await submit(gateway.outsidePort, { from: 'tls@partner.example', to: [to], mail });
  await gateway.arrival(to);
  const run = cli('--config', gateway.settingsFile);
  const { out } = await run('tls', 'reports');
  assert.match(out, /^partner\.example +5 +2 +certificate-expired \(mx\.partner\.example\) +example\.org$/m);
}
