/** Two webmail servers converge, in whatever order and however often they receive changes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';
import {
  type ItemRow,
  type MailboxRow,
  mergeItemRows,
  mergeMailboxRows,
} from '#node/partners/webmail/store/mailbox-rows.ts';
import { EMPTY_OWNER_ROW } from '#node/partners/webmail/store/owner-row.ts';

const isKept = (
  { afterRemoval }: { readonly afterRemoval: number },
  { secondRemoved = 0 }: { readonly secondRemoved?: number },
): boolean => afterRemoval >= secondRemoved;

const time = fc.integer({ min: 1, max: 4 });
const optional = <T>(arbitrary: fc.Arbitrary<T>) => fc.option(arbitrary, { nil: undefined });
const buildLock = (box: number) => ({
  v: 1,
  salt: 'A'.repeat(22),
  memoryKib: 65_536,
  passes: 3,
  lanes: 1,
  isMade: true,
  box: String(box).padStart(40, 'x'),
});

const items: fc.Arbitrary<ItemRow> = fc
  .record({
    version: time,
    edition: optional(fc.constantFrom('a', 'b')),
    readAtMs: optional(time),
    answeredAtMs: optional(time),
    goneAtMs: optional(time),
    newAgain: optional(fc.record({ is: fc.boolean(), atMs: time })),
    sizeBytes: time,
  })
  .map((row) => JSON.parse(JSON.stringify({ name: 'd.1', atMs: 1, expiresAtMs: null, ...row })) as ItemRow);

const mailboxes: fc.Arbitrary<MailboxRow> = fc
  .record({
    series: fc.integer({ min: 1, max: 2 }),
    changes: time,
    isOver: fc.boolean(),
    language: fc.constantFrom('en' as const, 'de' as const),
    chosen: fc.option(time.chain((atMs) => time.map((box) => ({ atMs, lock: buildLock(box) })))),
    second: optional(fc.record({ atMs: time, afterRemoval: fc.integer({ min: 0, max: 2 }) })),
  })
  .map(({ series, changes, isOver, language, chosen, second }): MailboxRow => {
    const lock = isOver || chosen ? null : buildLock(series);
    const base = { v: 1, mailbox: 'a'.repeat(32), publicKey: 'k'.repeat(43), isClosed: false };
    // As in a real account, it never decreases.
    const secondRemoved = series === 2 ? 2 : changes > 2 ? 1 : undefined;
    const record = { ...base, series, changes, lock, language, ...(secondRemoved && { secondRemoved }) };
    const factor = second && { ...second, sealed: JSON.stringify(second), publicKey: record.publicKey };
    const owner = { owner: { ...EMPTY_OWNER_ROW, second: factor && isKept(factor, record) ? factor : null } };
    return { record: record as MailboxRecord, chosen, ...(second && owner) } as MailboxRow;
  });

async function assertConverges<Row>(
  merge: (left: Row, right: Row) => Row,
  rows: fc.Arbitrary<Row>,
): Promise<void> {
  await fc.assert(
    fc.property(rows, rows, rows, (a, b, c) => {
      assert.deepEqual(merge(a, b), merge(b, a), 'in any order');
      assert.deepEqual(merge(merge(a, b), c), merge(a, merge(b, c)), 'merging is associative');
      const merged = merge(a, b);
      assert.equal(merge(merged, b), merged, 'merging is idempotent');
    }),
    { seed: 1, numRuns: 2000 },
  );
}

describe('the rows of two webmail servers', () => {
  it('converge for messages, drafts and flags', () => assertConverges(mergeItemRows, items));
  it('converge for mailboxes and passwords', () => assertConverges(mergeMailboxRows, mailboxes));

  it('keep their identity if nothing has changed, so that nothing is written', async () => {
    await fc.assert(
      fc.property(items, (row) => mergeItemRows(row, { ...row }) === row),
      { seed: 1 },
    );
    await fc.assert(
      fc.property(mailboxes, (row) => mergeMailboxRows(row, structuredClone(row)) === row),
      { seed: 1 },
    );
  });

  it('drop 2FA that was set up before its removal, whichever server learnt of the removal', async () => {
    await fc.assert(
      fc.property(mailboxes, mailboxes, (a, b) => {
        const { owner, record } = mergeMailboxRows(a, b);
        assert.ok(!owner?.second || isKept({ afterRemoval: 0, ...owner.second }, record));
      }),
      { seed: 1 },
    );
  });

  it('keep a chosen password until the gateway sets a later one', async () => {
    await fc.assert(
      fc.property(mailboxes, mailboxes, (a, b) => {
        const merged = mergeMailboxRows(a, b);
        const latest = Math.max(a.record.series, b.record.series);
        const hasChosen = [a, b].some((row) => row.record.series === latest && row.chosen !== null);
        assert.equal(merged.chosen !== null, hasChosen);
      }),
      { seed: 1 },
    );
  });
});
