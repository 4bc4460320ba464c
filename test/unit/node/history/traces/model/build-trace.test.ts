/** Each recipient has one status, and each hop its TLS, whatever the order of the records. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { buildTrace } from '#node/history/traces/model/build-trace.ts';
import { buildHops } from '#node/history/traces/model/hops.ts';
import { toMessageRow } from '#node/history/traces/model/trace-model.ts';
import { withRecords } from '#node/history/traces/model/trace-parts.ts';
import { NO_PARTS, readTraceLine, type TraceRecord } from '#node/history/traces/model/trace-records.ts';
import type { JournalName } from '#node/storage/trace/journal.ts';
import { journals, MAIL_ID } from '#test/support/node/history/trace-fixture.ts';

const ANN = 'ann@a.example';
const BOB = 'bob@b.example';
const ARCHIVE = 'archive@example.org';

const read = (journal: JournalName, record: object): TraceRecord =>
  readTraceLine(journal, JSON.stringify(record)) ?? assert.fail(journal);
const copy = (deliverTo: string, protection = 'clear') => ({ queueId: deliverTo, deliverTo, protection });
const decidedRecord = (atMs: number, ...recipients: object[]): TraceRecord =>
  read('protect', {
    ...journals.protect[0],
    atMs,
    recipients: recipients.map((recipient) => ({
      recipient: ANN,
      rule: null,
      reasons: [],
      end: 'delivered',
      why: '',
      copies: [copy(ANN)],
      ...recipient,
    })),
  });
const sent = (atMs: number, event: string, more = {}, to = ANN): TraceRecord =>
  read('send', {
    traceId: MAIL_ID,
    queueId: to,
    recipients: [to],
    atMs,
    event,
    nextHop: '',
    reply: '',
    tls: null,
    ...more,
  });
const actedRecord = (atMs: number, act: string): TraceRecord =>
  read('web', {
    event: 'acted',
    act,
    atMs,
    spoolId: MAIL_ID,
    holdId: 'h',
    recipients: [ANN],
    by: 'cli',
    reason: '',
  });

const toMessageRecords = (...records: TraceRecord[]) => withRecords(NO_PARTS, records);
const rowFor = (...records: TraceRecord[]) => toMessageRow(buildTrace(MAIL_ID, toMessageRecords(...records)));

describe('the status of a recipient', () => {
  const queued = decidedRecord(1, {});
  const quarantine = { end: 'hold', why: 'held by rule', copies: [] };
  const quarantined = decidedRecord(1, quarantine);
  const recalled = { event: 'mailbox', act: 'taken-back', atMs: 3, spoolId: MAIL_ID, recipient: ANN };
  const cases: [string, string, string, TraceRecord[]][] = [
    [
      'before the decision',
      'processing',
      'in-line',
      [read('receive', { ...journals.receive[0], recipients: [ANN] })],
    ],
    ['before the first attempt', 'queued', 'sending', [queued]],
    [
      'after a 4xx and a delay notice',
      'deferred',
      'sending',
      [queued, sent(2, 'deferred'), sent(3, 'delayed')],
    ],
    ['when greylisted and then stopped', 'on-hold', 'held', [queued, sent(2, 'deferred'), sent(3, 'held')]],
    ['when resumed', 'queued', 'sending', [queued, sent(2, 'held'), sent(3, 'released')]],
    [
      'when its bounce is suppressed',
      'quarantined',
      'held',
      [queued, sent(2, 'held', { reply: 'quarantined, not bounced' })],
    ],
    [
      'after a 250 and a late command',
      'delivered',
      'sent',
      [queued, sent(2, 'delivered'), sent(3, 'released')],
    ],
    ['after a 5xx', 'bounced', 'returned', [queued, sent(2, 'bounced')]],
    [
      'when another gateway took it over',
      'queued',
      'sending',
      [queued, sent(2, 'removed', { by: 'cluster' })],
    ],
    ['when a rule holds it', 'quarantined', 'held', [quarantined]],
    ['after its release', 'processing', 'in-line', [quarantined, actedRecord(2, 'released')]],
    [
      'when it is held again',
      'quarantined',
      'held',
      [quarantined, actedRecord(2, 'released'), decidedRecord(3, quarantine)],
    ],
    ['when deleted from the quarantine', 'deleted', 'deleted', [quarantined, actedRecord(2, 'dropped')]],
    [
      'during a lookup',
      'processing',
      'in-line',
      [decidedRecord(1, { ...quarantine, why: 'lookup-pending' })],
    ],
    [
      'when recalled from webmail',
      'recalled',
      'sent',
      [queued, sent(2, 'delivered'), read('protect', recalled)],
    ],
    ["for the gateway's own message", 'delivered', 'sent', [sent(2, 'delivered')]],
  ];
  for (const [when, status, state, records] of cases)
    it(`is ${status} ${when}`, () => {
      const row = rowFor(...records);
      assert.deepEqual(row.recipients, [ANN]);
      assert.equal(row.outcomes[0]?.status, status);
      assert.equal(row.status, status);
      assert.equal(row.state, state);
    });

  it('does not depend on a copy for the archive, although a stuck copy shows in the message', () => {
    const withArchive = decidedRecord(1, { copies: [copy(ANN), copy(ARCHIVE)] });
    const onlyArchived = rowFor(withArchive, sent(2, 'removed'), sent(3, 'delivered', {}, ARCHIVE));
    assert.equal(onlyArchived.outcomes[0]?.status, 'deleted');
    assert.equal(onlyArchived.status, 'deleted');
    const stuck = rowFor(withArchive, sent(2, 'delivered'), sent(3, 'deferred', {}, ARCHIVE));
    assert.equal(stuck.outcomes[0]?.status, 'delivered');
    assert.equal(stuck.status, 'deferred');
  });

  it('makes the message delivered only if every recipient has it', () => {
    const both = decidedRecord(1, {}, { recipient: BOB, copies: [copy(BOB)] });
    const statusAfter = (event: string) => rowFor(both, sent(2, 'delivered'), sent(3, event, {}, BOB)).status;
    assert.deepEqual(['delivered', 'removed', 'deferred'].map(statusAfter), [
      'delivered',
      'partly-delivered',
      'deferred',
    ]);
  });
});

it('lists the TLS of the incoming connection and of each delivery, but not of deferrals or reports', () => {
  const tls = 'TLSv1.3 TLS_AES_256_GCM_SHA384';
  const recipients = [copy(ANN), copy(BOB, 'webmail'), copy(ARCHIVE)].map((recipient) => ({
    recipient: recipient.deliverTo,
    copies: [recipient],
  }));
  const hops = buildHops(
    toMessageRecords(
      read('receive', { ...journals.receive[0], tls: null }),
      decidedRecord(1, ...recipients),
      sent(2, 'deferred'),
      sent(3, 'delivered', { tls, proof: 'dane' }),
      sent(4, 'delivered', { tls }, BOB),
      sent(5, 'delivered', { tls }, ARCHIVE),
      sent(6, 'delivered', { tls }, 'sender@example.org'),
    ),
  );
  const secured = { protocol: 'TLSv1.3', cipher: 'TLS_AES_256_GCM_SHA384' };
  assert.deepEqual(
    hops.map((hop) => [hop.direction, hop.tls, hop.verifiedBy]),
    [
      ['in', null, null],
      ['out', secured, 'dane'],
      ['out', secured, 'fingerprint'],
      ['out', secured, null],
    ],
  );
});
