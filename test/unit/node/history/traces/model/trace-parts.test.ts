/** The trace of a message with many recipients keeps each one's outcome, and bounds repeated events. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { buildTrace } from '#node/history/traces/model/build-trace.ts';
import { buildTimeline } from '#node/history/traces/model/timeline.ts';
import { mergeParts, withRecords } from '#node/history/traces/model/trace-parts.ts';
import {
  type MessageRecords,
  NO_PARTS,
  readTraceLine,
  type TraceRecord,
} from '#node/history/traces/model/trace-records.ts';
import { journals, MAIL_ID } from '#test/support/node/history/trace-fixture.ts';

const USERS = Array.from({ length: 150 }, (_, n) => `person-${n}@partner-${n}.example`);
const [FIRST = '', ...OTHERS] = USERS;

function parseRecord(journal: 'protect' | 'send', record: object): TraceRecord {
  const parsed = readTraceLine(journal, JSON.stringify(record));
  assert.ok(parsed);
  return parsed;
}

function decidedRecord(getQueueId: (address: string) => string, end = 'delivered', atMs = 1): TraceRecord {
  const recipients = USERS.map((recipient) => ({
    recipient,
    rule: null,
    reasons: [],
    end,
    why: '',
    copies: [{ queueId: getQueueId(recipient), deliverTo: recipient, protection: 'clear' }],
  }));
  return parseRecord('protect', { ...journals.protect[0], atMs, recipients });
}

const sendRecord = (
  queueId: string,
  event: string,
  atMs: number,
  recipients: string[],
  more = {},
): TraceRecord =>
  parseRecord('send', {
    traceId: MAIL_ID,
    queueId,
    event,
    atMs,
    recipients,
    nextHop: '',
    reply: '',
    tls: null,
    ...more,
  });

const blindCopies = decidedRecord((address) => address);
const delivered = OTHERS.map((address, n) => sendRecord(address, 'delivered', 100 + n, [address]));

/** Adds the records one at a time, as the index does. */
const toMessageRecords = (...records: TraceRecord[]): MessageRecords =>
  records.reduce((parts, record) => withRecords(parts, [record]), NO_PARTS);
const getState = (parts: MessageRecords): string => buildTrace(MAIL_ID, parts).state;

describe('the trace of a message with many recipients', () => {
  it('says sent when every blind copy has been delivered', () => {
    assert.equal(getState(toMessageRecords(blindCopies, ...delivered)), 'sending');
    assert.equal(
      getState(toMessageRecords(blindCopies, sendRecord(FIRST, 'delivered', 2, [FIRST]), ...delivered)),
      'sent',
    );
  });

  it('remembers that the first copy bounced, or was put on hold before its first attempt', () => {
    assert.equal(
      getState(toMessageRecords(blindCopies, sendRecord(FIRST, 'bounced', 2, [FIRST]), ...delivered)),
      'returned',
    );
    assert.equal(
      getState(toMessageRecords(blindCopies, sendRecord(FIRST, 'held', 2, []), ...delivered)),
      'held',
    );
  });

  it('keeps all deliveries of one copy that end in the same millisecond', () => {
    const deliveries = USERS.map((address) => sendRecord('q', 'delivered', 2, [address]));
    assert.equal(
      getState(
        toMessageRecords(
          decidedRecord(() => 'q'),
          ...deliveries,
        ),
      ),
      'sent',
    );
  });

  it('keeps a bounce from before a takeover when the records of two gateways are merged', () => {
    const first = toMessageRecords(
      blindCopies,
      sendRecord(FIRST, 'bounced', 2, [FIRST]),
      sendRecord(FIRST, 'removed', 3, [FIRST], { by: 'cluster' }),
    );
    const second = toMessageRecords(blindCopies, ...delivered);
    assert.equal(getState(mergeParts(first, second)), 'returned');
    assert.equal(getState(mergeParts(second, first)), 'returned');
  });

  it("keeps the last forty retries and each recipient's outcome, even if old lines are read again", () => {
    const retries = Array.from({ length: 120 }, (_, n) => sendRecord(FIRST, 'deferred', 1000 + n, [FIRST]));
    const parts = toMessageRecords(
      blindCopies,
      ...delivered,
      ...retries,
      sendRecord(FIRST, 'delivered', 2000, [FIRST]),
    );
    assert.equal(parts.sent.length, OTHERS.length + 40);
    assert.equal(getState(parts), 'sent');
    assert.deepEqual(withRecords(parts, retries), parts);
  });

  it('shows for each recipient that the message was quarantined before it was sent', () => {
    const parts = toMessageRecords(decidedRecord(String, 'hold', 1), decidedRecord(String, 'delivered', 2));
    assert.deepEqual(buildTimeline(parts).find(({ what }) => what === 'hold')?.recipients, USERS);
  });
});

it('the timeline shows a message as queued before it is delivered, even if the decision was recorded later', () => {
  const parts = withRecords(NO_PARTS, [
    decidedRecord(() => 'q', 'delivered', 6),
    sendRecord('q', 'delivered', 5, USERS),
  ]);
  assert.deepEqual(
    buildTimeline(parts).map(({ what }) => what),
    ['queued', 'attempt-delivered'],
  );
});
