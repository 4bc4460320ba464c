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

const parseRecord = (journal: JournalName, record: object): TraceRecord =>
  readTraceLine(journal, JSON.stringify(record)) ?? assert.fail(journal);
const copy = (deliverTo: string, protection = 'clear') => ({ queueId: deliverTo, deliverTo, protection });
const decidedRecord = (atMs: number, ...recipients: object[]): TraceRecord =>
  parseRecord('protect', {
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
const sendRecord = (atMs: number, event: string, more = {}, to = ANN): TraceRecord =>
  parseRecord('send', {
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
  parseRecord('web', {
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
  const cases: [when: string, status: string, state: string, records: TraceRecord[]][] = [
    [
      'before the decision',
      'processing',
      'in-line',
      [parseRecord('receive', { ...journals.receive[0], recipients: [ANN] })],
    ],
    ['before the first attempt', 'queued', 'sending', [queued]],
    [
      'after a 4xx and a delay notice',
      'deferred',
      'sending',
      [queued, sendRecord(2, 'deferred'), sendRecord(3, 'delayed')],
    ],
    [
      'when greylisted and then put on hold',
      'on-hold',
      'held',
      [queued, sendRecord(2, 'deferred'), sendRecord(3, 'held')],
    ],
    [
      'when released from hold',
      'queued',
      'sending',
      [queued, sendRecord(2, 'held'), sendRecord(3, 'released')],
    ],
    [
      'when its bounce is suppressed',
      'quarantined',
      'held',
      [queued, sendRecord(2, 'held', { reply: 'quarantined, not bounced' })],
    ],
    [
      'after a 250 and a late command',
      'delivered',
      'sent',
      [queued, sendRecord(2, 'delivered'), sendRecord(3, 'released')],
    ],
    ['after a 5xx', 'bounced', 'returned', [queued, sendRecord(2, 'bounced')]],
    [
      'when another gateway took it over',
      'queued',
      'sending',
      [queued, sendRecord(2, 'removed', { by: 'cluster' })],
    ],
    ['when a rule quarantines it', 'quarantined', 'held', [quarantined]],
    ['after its release', 'processing', 'in-line', [quarantined, actedRecord(2, 'released')]],
    [
      'when it is quarantined again',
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
      [queued, sendRecord(2, 'delivered'), parseRecord('protect', recalled)],
    ],
    ["for the gateway's own message", 'delivered', 'sent', [sendRecord(2, 'delivered')]],
  ];
  for (const [when, status, state, records] of cases)
    it(`is ${status} ${when}`, () => {
      const row = rowFor(...records);
      assert.deepEqual(row.recipients, [ANN]);
      assert.equal(row.outcomes[0]?.status, status);
      assert.equal(row.status, status);
      assert.equal(row.state, state);
    });

  it('ignores the archive copy, although a deferred archive copy makes the message deferred', () => {
    const withArchive = decidedRecord(1, { copies: [copy(ANN), copy(ARCHIVE)] });
    const onlyArchived = rowFor(
      withArchive,
      sendRecord(2, 'removed'),
      sendRecord(3, 'delivered', {}, ARCHIVE),
    );
    assert.equal(onlyArchived.outcomes[0]?.status, 'deleted');
    assert.equal(onlyArchived.status, 'deleted');
    const stuck = rowFor(withArchive, sendRecord(2, 'delivered'), sendRecord(3, 'deferred', {}, ARCHIVE));
    assert.equal(stuck.outcomes[0]?.status, 'delivered');
    assert.equal(stuck.status, 'deferred');
  });

  it('makes the message delivered only if every recipient has it', () => {
    const twoRecipients = decidedRecord(1, {}, { recipient: BOB, copies: [copy(BOB)] });
    const statusAfter = (event: string) =>
      rowFor(twoRecipients, sendRecord(2, 'delivered'), sendRecord(3, event, {}, BOB)).status;
    assert.equal(statusAfter('delivered'), 'delivered');
    assert.equal(statusAfter('removed'), 'partly-delivered');
    assert.equal(statusAfter('deferred'), 'deferred');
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
      parseRecord('receive', { ...journals.receive[0], tls: null }),
      decidedRecord(1, ...recipients),
      sendRecord(2, 'deferred'),
      sendRecord(3, 'delivered', { tls, proof: 'dane' }),
      sendRecord(4, 'delivered', { tls }, BOB),
      sendRecord(5, 'delivered', { tls }, ARCHIVE),
      sendRecord(6, 'delivered', { tls }, 'sender@example.org'),
    ),
  );
  const secured = { protocol: 'TLSv1.3', cipher: 'TLS_AES_256_GCM_SHA384' };
  assert.deepEqual(
    hops.map((hop) => ({ direction: hop.direction, tls: hop.tls, verifiedBy: hop.verifiedBy })),
    [
      { direction: 'in', tls: null, verifiedBy: null },
      { direction: 'out', tls: secured, verifiedBy: 'dane' },
      { direction: 'out', tls: secured, verifiedBy: 'fingerprint' },
      { direction: 'out', tls: secured, verifiedBy: null },
    ],
  );
});
