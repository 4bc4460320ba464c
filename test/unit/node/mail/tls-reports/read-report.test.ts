/** Parsing untrusted TLS reports: the example from the standard, and malicious input. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { readTlsReport } from '#node/mail/tls-reports/read-report.ts';

/** RFC 8460, Appendix B. */
const EXAMPLE = {
  'organization-name': 'Company-X',
  'date-range': { 'start-datetime': '2016-04-01T00:00:00Z', 'end-datetime': '2016-04-01T23:59:59Z' },
  'contact-info': 'sts-reporting@company-x.example',
  'report-id': '5065427c-23d3-47ca-b6e0-946ea0e8c4be',
  policies: [
    {
      policy: {
        'policy-type': 'sts',
        'policy-string': [
          'version: STSv1',
          'mode: testing',
          'mx: *.mail.company-y.example',
          'max_age: 86400',
        ],
        'policy-domain': 'company-y.example',
        'mx-host': '*.mail.company-y.example',
      },
      summary: { 'total-successful-session-count': 5326, 'total-failure-session-count': 303 },
      'failure-details': [
        {
          'result-type': 'certificate-expired',
          'sending-mta-ip': '2001:db8:abcd:0012::1',
          'receiving-mx-hostname': 'mx1.mail.company-y.example',
          'failed-session-count': 100,
        },
      ],
    },
  ],
};

describe('a TLS report received by email', () => {
  it('is parsed, compressed or not', () => {
    const json = Buffer.from(JSON.stringify(EXAMPLE));
    const report = readTlsReport(gzipSync(json));
    assert.deepEqual(report, readTlsReport(json));
    assert.deepEqual(report?.policies, [
      {
        type: 'sts',
        domain: 'company-y.example',
        succeeded: 5326,
        failed: 303,
        faults: [
          { type: 'certificate-expired', host: 'mx1.mail.company-y.example', code: '', sessions: 100 },
        ],
      },
    ]);
    assert.equal(report?.organisation, 'Company-X');
  });

  it('is ignored if it is invalid', () => {
    for (const text of ['{}', 'x', '']) assert.equal(readTlsReport(Buffer.from(text)), null, text);
  });

  it('is ignored if it expands beyond the size limit, although it is valid', () => {
    const paddedTo = (sizeBytes: number) => gzipSync(JSON.stringify(EXAMPLE).padEnd(sizeBytes));
    assert.equal(readTlsReport(paddedTo(100_000))?.organisation, 'Company-X');
    assert.equal(readTlsReport(paddedTo(20 * 1024 * 1024)), null);
  });

  it('cannot inject terminal control sequences', () => {
    const withEscapes = { ...EXAMPLE, 'organization-name': '\u001b[2Jevil\nx' };
    assert.equal(readTlsReport(Buffer.from(JSON.stringify(withEscapes)))?.organisation, ' [2Jevil x');
  });
});
