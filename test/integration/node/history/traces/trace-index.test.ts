/** The trace index: finds the journal entries of a message by address, domain, ID and state. */

import assert from 'node:assert/strict';
import { appendFileSync, renameSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { ClassicLevel } from 'classic-level';
import pino from 'pino';
import { buildTrace, spoolIdFromTimeKey } from '#node/history/traces/model/build-trace.ts';
import type { MessageTrace } from '#node/history/traces/model/trace-model.ts';
import { toTerm } from '#node/history/traces/model/trace-terms.ts';
import type { TraceMatches } from '#node/history/traces/search-index/search-traces.ts';
import { openTraceIndex, type TraceIndex } from '#node/history/traces/search-index/trace-index.ts';
import { matchesSearch, type TraceSearch } from '#node/history/traces/search-index/trace-search.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { PROTECTION_KINDS, type ProtectionKind } from '#node/storage/trace/protection-label.ts';
import {
  journals,
  MAIL_ID,
  QUARANTINED_ID,
  WAITING_ID,
  writeJournals,
} from '#test/support/node/history/trace-fixture.ts';

const UNFILTERED: TraceSearch = { search: '', state: null, before: null, limit: 10 };
const silentLog = pino({ level: 'silent' });

describe('the trace index', () => {
  let layout: Layout;
  let index: TraceIndex;
  const openIndex = (): Promise<TraceIndex> =>
    openTraceIndex({ journals: layout.trace, index: join(layout.web, 'trace-index') }, silentLog);
  beforeEach(async () => {
    layout = dataLayout(await mkdtemp(join(tmpdir(), 'sealgate-trace-')));
    writeJournals(layout);
    index = await openIndex();
  });
  afterEach(async () => {
    await index.close();
    await rm(layout.root, { recursive: true, force: true });
  });
  const findSpoolIds = async (overrides: Partial<TraceSearch>): Promise<string[]> =>
    (await index.find({ ...UNFILTERED, ...overrides })).moments.map(spoolIdFromTimeKey);
  async function findAllPages(overrides: Partial<TraceSearch>): Promise<string[]> {
    const listed: string[] = [];
    let before: string | null = null;
    do {
      const page: TraceMatches = await index.find({ ...UNFILTERED, ...overrides, before });
      listed.push(...page.moments.map(spoolIdFromTimeKey));
      before = page.next;
    } while (before !== null);
    return listed;
  }
  const readTrace = async (spoolId: string): Promise<MessageTrace | null> => {
    const [known] = await index.parts([spoolId]);
    return known ? buildTrace(spoolId, known.parts) : null;
  };

  it('stores no empty value, because classic-level leaks memory for each', async () => {
    assert.ok((await findSpoolIds({})).length > 0);
    await index.close();
    const store = new ClassicLevel(join(layout.web, 'trace-index'));
    const entries = await store.iterator().all();
    await store.close();
    index = await openIndex();
    assert.ok(entries.some(([key]) => key.startsWith('term!')));
    assert.deepEqual(
      entries.filter(([, value]) => value === ''),
      [],
    );
  });

  it('lists messages newest first, a page at a time', async () => {
    assert.deepEqual(await findSpoolIds({}), [WAITING_ID, QUARANTINED_ID, MAIL_ID]);
    const first = await index.find({ ...UNFILTERED, limit: 2 });
    assert.deepEqual(await findSpoolIds({ before: first.next as never, limit: 2 }), [MAIL_ID]);
  });

  it("lists no row for the gateway's own notifications, which share one ID", async () => {
    const record = { ...journals.send[0], traceId: 'gateway-1.0.webmail-account' };
    const cloudTest = { ...record, traceId: 'gateway-1.0.cloud-test-abc' };
    for (const entry of [record, cloudTest])
      appendFileSync(join(layout.trace, 'send.jsonl'), `${JSON.stringify(entry)}\n`);
    assert.deepEqual(
      (await findSpoolIds({})).filter((id) => id.includes('.0.')),
      [cloudTest.traceId],
    );
  });

  it('lists messages oldest first, within the requested period', async () => {
    const isOldestFirst = true;
    assert.deepEqual(await findSpoolIds({ isOldestFirst }), [MAIL_ID, QUARANTINED_ID, WAITING_ID]);
    const secondAtMs = journals.receive[1]?.atMs ?? 0;
    assert.deepEqual(await findSpoolIds({ isOldestFirst, sinceMs: secondAtMs }), [
      QUARANTINED_ID,
      WAITING_ID,
    ]);
    assert.deepEqual(await findSpoolIds({ isOldestFirst, untilMs: secondAtMs }), [MAIL_ID, QUARANTINED_ID]);
  });

  it('finds all messages with an ID prefix, however many there are', async () => {
    const ids = Array.from({ length: 2_100 }, (_, n) => `gw.1.A${1000 + n}`);
    const lines = ids.map((spoolId, n) =>
      JSON.stringify({ ...journals.receive[0], spoolId, atMs: 1000 + n }),
    );
    appendFileSync(join(layout.trace, 'receive.jsonl'), `${lines.join('\n')}\n`);
    assert.deepEqual(await findAllPages({ search: 'gw.1.A', limit: 100 }), ids.toReversed());
    assert.deepEqual(
      await findAllPages({ search: 'gw.1.A1', limit: 100, isOldestFirst: true }),
      ids.filter((id) => id.startsWith('gw.1.A1')),
    );
  });

  it('finds by address prefix, domain, ID and state', async () => {
    assert.deepEqual(await findSpoolIds({ search: 'lea@' }), [MAIL_ID]);
    assert.deepEqual(await findSpoolIds({ search: 'ANNA@Example.org' }), [
      WAITING_ID,
      QUARANTINED_ID,
      MAIL_ID,
    ]);
    assert.deepEqual(await findSpoolIds({ search: '@old.example' }), [QUARANTINED_ID]);
    assert.deepEqual(await findSpoolIds({ search: QUARANTINED_ID }), [QUARANTINED_ID]);
    assert.deepEqual(await findSpoolIds({ search: 'nobody@' }), []);
    assert.deepEqual(await findSpoolIds({ state: 'held' }), [QUARANTINED_ID]);
    assert.deepEqual(await findSpoolIds({ state: 'in-line' }), [WAITING_ID]);
  });

  it('finds by several words and filters, all of which must match', async () => {
    assert.deepEqual(await findSpoolIds({ search: 'anna@example.org lea@liberty.example' }), [MAIL_ID]);
    assert.deepEqual(await findSpoolIds({ search: 'anna@example.org nobody@liberty.example' }), []);
    assert.deepEqual(await findSpoolIds({ from: 'petra@' }), [WAITING_ID]);
    assert.deepEqual(await findSpoolIds({ to: 'petra@partner.example', left: 'smime' }), [MAIL_ID]);
    assert.deepEqual(await findSpoolIds({ rule: 'outgo', state: 'held' }), [QUARANTINED_ID]);
    assert.deepEqual(await findSpoolIds({ server: 'mx.liberty.example' }), [MAIL_ID]);
    assert.deepEqual(await findSpoolIds({ search: '192.0.2.7 @example.org' }), [MAIL_ID]);
    const first = journals.receive[0]?.atMs ?? 0;
    const secondAtMs = journals.receive[1]?.atMs ?? 0;
    assert.deepEqual(await findSpoolIds({ sinceMs: secondAtMs, search: '@example.org' }), [
      WAITING_ID,
      QUARANTINED_ID,
    ]);
    assert.deepEqual(await findSpoolIds({ sinceMs: first, untilMs: first }), [MAIL_ID]);
  });

  it('finds every message of which a copy was sent unencrypted, for any reason', () => {
    const isFound = (...kinds: ProtectionKind[]): boolean =>
      matchesSearch(
        { ...UNFILTERED, left: 'unencrypted' },
        MAIL_ID,
        new Set(kinds.map((kind) => toTerm('left', kind))),
      );
    assert.deepEqual(
      PROTECTION_KINDS.filter((kind) => isFound(kind)),
      ['signed', 'clear', 'untouched'],
    );
    assert.ok(isFound('smime', 'signed'));
  });

  it('finds a Message-ID in the forms that users paste, and messages derived from another', async () => {
    for (const search of ['<offer@example.org>', 'OFFER@example.org', 'Message-ID: <offer@example.org>'])
      assert.deepEqual(await findSpoolIds({ search }), [MAIL_ID], search);
    assert.deepEqual(await findSpoolIds({ search: `${MAIL_ID}.0.0123456789ab` }), [MAIL_ID]);
    assert.deepEqual(await findSpoolIds({ search: `${MAIL_ID} nobody@` }), []);
  });

  it('pages through the intersection of several filters, each message once', async () => {
    const lines = Array.from({ length: 400 }, (_, n) => {
      const from = `p${n % 3}@example.org`;
      const to = `q${n % 5}@partner.example`;
      const record = {
        ...journals.receive[0],
        spoolId: `new-${n}`,
        atMs: 1000 + n,
        sender: from,
        recipients: [to],
      };
      return `${JSON.stringify(record)}\n`;
    });
    appendFileSync(join(layout.trace, 'receive.jsonl'), lines.join(''));
    const expected = Array.from({ length: 400 }, (_, n) => n)
      .filter((n) => n % 3 === 1 && n % 5 === 4)
      .map((n) => `new-${n}`);
    const query = { search: 'p1@example.org q4@', limit: 4 };
    assert.deepEqual(await findAllPages(query), expected.toReversed());
    assert.deepEqual(await findAllPages({ ...query, isOldestFirst: true }), expected);
  });

  it('returns the full trace of one message', async () => {
    const trace = await readTrace(MAIL_ID);
    assert.equal(trace?.state, 'sent');
    assert.equal(trace?.session?.tls, 'TLSv1.3 TLS_AES_256_GCM_SHA384');
    const lea = trace?.decision?.recipients.find((r) => r.recipient === 'lea@liberty.example');
    assert.deepEqual(
      lea?.copies[0]?.attempts.map((attempt) => attempt.outcome),
      ['deferred', 'delivered'],
    );
    assert.equal(await readTrace('no-such-mail'), null);
  });

  it('follows the journals as they grow and rotate, and indexes no line twice', async () => {
    const line = (n: number): string =>
      `${JSON.stringify({ ...journals.receive[0], spoolId: `new-${n}`, atMs: Date.now() + n })}\n`;
    const path = (age: number): string =>
      join(layout.trace, age === 0 ? 'receive.jsonl' : `receive.${age}.jsonl`);
    appendFileSync(path(0), line(1));
    assert.equal((await findSpoolIds({}))[0], 'new-1');
    appendFileSync(path(0), line(2) + line(3).slice(0, 40)); // Truncated in the middle of a line.
    assert.equal((await findSpoolIds({}))[0], 'new-2');
    appendFileSync(path(0), line(3).slice(40));
    renameSync(path(0), path(1));
    writeFileSync(path(0), line(4));
    renameSync(path(1), path(2));
    renameSync(path(0), path(1));
    writeFileSync(path(0), line(5));
    assert.deepEqual((await findSpoolIds({})).slice(0, 5), ['new-5', 'new-4', 'new-3', 'new-2', 'new-1']);
  });

  it('deletes all expired entries at once, however many there are', async () => {
    const line = (spoolId: string, atMs: number): string =>
      `${JSON.stringify({ ...journals.receive[0], spoolId, atMs })}\n`;
    const old = Array.from({ length: 1001 }, (_, n) => line(`old-${n}`, 1000 + n));
    appendFileSync(join(layout.trace, 'receive.jsonl'), old.join('') + line('new', Date.now()));
    assert.equal((await findSpoolIds({ search: 'old-1000' })).length, 1);
    await index.expire({ nowMs: Date.now(), beforeMs: 100_000, pendingSpoolIds: new Set(), freeBytesMin: 0 });
    assert.deepEqual(await findSpoolIds({ untilMs: 100_000 }), []);
    assert.deepEqual(await findSpoolIds({ search: 'new' }), ['new']);
  });

  for (const format of [null, '99'])
    it(`converts an index of ${format ? 'a later' : 'the first'} release, whose journals are gone`, async () => {
      await findSpoolIds({});
      await index.close();
      await rm(layout.trace, { recursive: true });
      const store = new ClassicLevel(layout.traceIndex);
      await store.clear({ gt: 'term!', lt: 'term!\uffff' });
      await (format ? store.put('format', format) : store.del('format'));
      await store.put(`addr!lea@liberty.example!0!${MAIL_ID}`, '');
      await store.close();
      index = await openIndex();
      assert.deepEqual(await findSpoolIds({ search: 'lea@' }), [MAIL_ID]);
      await index.close();
      await store.open();
      assert.deepEqual(await store.keys({ gt: 'addr!lea', lt: 'addr!lea\uffff' }).all(), []);
      await store.close();
    });

  it('resumes after a restart, and is rebuilt if it is lost', async () => {
    await findSpoolIds({});
    await index.close();
    appendFileSync(join(layout.trace, 'send.jsonl'), 'torn line without an e');
    index = await openIndex();
    assert.equal((await readTrace(MAIL_ID))?.decision?.recipients[1]?.copies[0]?.attempts.length, 2);
    await index.close();
    await rm(layout.web, { recursive: true });
    index = await openIndex();
    assert.deepEqual(await findSpoolIds({}), [WAITING_ID, QUARANTINED_ID, MAIL_ID]);
  });
});
