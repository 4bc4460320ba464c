/** Searching the traces of all gateways: merged by time and paginated, with a report of which gateways responded. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { listMessages } from '#node/admin/features/mail/messages/search-messages.ts';
import { buildTrace, toTimeKey } from '#node/history/traces/model/build-trace.ts';
import type { MessageState } from '#node/history/traces/model/message-status.ts';
import { withRecords } from '#node/history/traces/model/trace-parts.ts';
import { type MessageRecords, NO_PARTS, readTraceLine } from '#node/history/traces/model/trace-records.ts';
import {
  type ClusterTraces,
  createClusterTraces,
  type GatewayResponse,
  type QueryGateways,
} from '#node/history/traces/queries/cluster-traces.ts';
import type { TraceResponseSource } from '#node/history/traces/queries/trace-query.ts';
import { journals, MAIL_ID } from '#test/support/node/history/trace-fixture.ts';

type Messages = Readonly<Record<string, MessageRecords>>;

const START = Date.UTC(2026, 10, 23, 9, 0);
const received = (spoolId: string, atMs: number): MessageRecords =>
  toMessageRecords('receive', { ...journals.receive[0]!, spoolId, atMs });

function toMessageRecords(
  journal: 'receive' | 'protect' | 'send',
  record: object,
  before = NO_PARTS,
): MessageRecords {
  const parsed = readTraceLine(journal, JSON.stringify(record));
  assert.ok(parsed);
  return withRecords(before, [parsed]);
}

/** A gateway that serves these messages. */
function respond(
  node: string | null,
  messages: Messages,
  query: Parameters<QueryGateways>[0],
): TraceResponseSource {
  if (query.ask === 'parts') {
    const known = query.spoolIds.flatMap((spoolId) =>
      messages[spoolId] ? [{ spoolId, parts: messages[spoolId] }] : [],
    );
    return { of: node, moments: [], next: null, mails: known };
  }
  if (query.ask !== 'find') return { of: node, moments: [], next: null, mails: [] };
  const { state, before, limit, isOldestFirst } = query;
  const matches = Object.entries(messages)
    .filter(([id, parts]) => state === null || buildTrace(id, parts).state === state)
    .map(([id, parts]) => toTimeKey(parts, id))
    .filter((timeKey) => before === null || (isOldestFirst ? timeKey > before : timeKey < before))
    .sort();
  if (!isOldestFirst) matches.reverse();
  const timeKeys = matches.slice(0, limit);
  return { of: node, moments: timeKeys, next: matches.length > limit ? timeKeys.at(-1)! : null, mails: [] };
}

interface Gateways {
  readonly [name: string]: {
    readonly own: Messages;
    readonly copies?: Readonly<Record<string, Messages>>;
    readonly isOlderRelease?: boolean;
  } | null;
}

const toNodeId = (name: string): string => `${name}-0000000a`;

function createTraces(gateways: Gateways): ClusterTraces {
  return createClusterTraces(async (query) =>
    Object.entries(gateways).map(([name, gateway]): GatewayResponse => {
      if (gateway === null || (gateway.isOlderRelease && 'isOldestFirst' in query))
        return { node: toNodeId(name), name, sources: null };
      const copies = Object.entries(gateway.copies ?? {});
      return {
        node: toNodeId(name),
        name,
        sources: [
          respond(null, gateway.own, query),
          ...copies.map(([owner, messages]) => respond(toNodeId(owner), messages, query)),
        ],
      };
    }),
  );
}

const UNFILTERED = {
  search: '',
  state: null as MessageState | null,
  before: null as string | null,
  limit: 3,
};

/** Reads all pages in turn, and checks that oldest-first order gives the same messages. */
async function listAllIds(traces: ClusterTraces, state: MessageState | null = null): Promise<string[]> {
  const ids = await readAllPages(traces, state, '-atMs');
  assert.deepEqual(await readAllPages(traces, state, 'atMs'), ids.toReversed());
  return ids;
}

async function readAllPages(
  traces: ClusterTraces,
  state: MessageState | null,
  order: string,
): Promise<string[]> {
  const ids: string[] = [];
  for (let before: string | null = null; ;) {
    const { rows, next } = await listMessages(traces, { ...UNFILTERED, state, before, order });
    ids.push(...rows.map(({ spoolId }) => spoolId));
    if (next === null) return ids;
    assert.ok(
      before === null || (order === 'atMs' ? next > before : next < before),
      'the pages are in order',
    );
    before = next;
  }
}

describe('a search across all gateways', () => {
  it('merges by time, page by page, and omits nothing', async () => {
    const first: Record<string, MessageRecords> = {};
    const second: Record<string, MessageRecords> = {};
    const newestFirst: string[] = [];
    for (let n = 0; n < 20; n++) {
      const id = `mail-${String(n).padStart(2, '0')}`;
      // Unequal shares, so that the busier gateway's page ends earlier.
      (n % 5 === 0 ? second : first)[id] = received(id, START + n * 1000);
      newestFirst.unshift(id);
    }
    const traces = createTraces({ 'gw-1': { own: first }, 'gw-2': { own: second } });
    assert.deepEqual(await listAllIds(traces), newestFirst);
    const { rows, silent } = await traces.search({ ...UNFILTERED, limit: 100 });
    assert.deepEqual(
      rows.map(({ gateways }) => gateways[0]?.name),
      newestFirst.map((id) => (Number(id.slice(5)) % 5 === 0 ? 'gw-2' : 'gw-1')),
    );
    assert.deepEqual(silent, []);
  });

  it('shows a message that one gateway accepted and another took over once, with the data of both', async () => {
    const decided = toMessageRecords('protect', { ...journals.protect[0]!, atMs: START + 30_000 });
    const delivered = journals.send.reduce(
      (parts, record) => toMessageRecords('send', record, parts),
      decided,
    );
    // When the first gateway returns, it drops what it had queued.
    const dropped = {
      ...journals.send[0]!,
      event: 'removed',
      by: 'cluster',
      atMs: START + 90_000,
      reply: '',
    };
    const others = Object.fromEntries(
      Array.from({ length: 6 }, (_, n) => [`m-${n}`, received(`m-${n}`, START + 1000 + n * 5000)]),
    );
    const traces = createTraces({
      'gw-1': { own: { [MAIL_ID]: toMessageRecords('send', dropped, received(MAIL_ID, START)) } },
      'gw-2': { own: { ...others, [MAIL_ID]: delivered } },
    });
    const ids = await listAllIds(traces);
    assert.deepEqual(ids, ['m-5', 'm-4', 'm-3', 'm-2', 'm-1', 'm-0', MAIL_ID]);
    // The first gateway alone sees the message as still in the pipeline; the merged result must not.
    assert.deepEqual(await listAllIds(traces, 'in-line'), ids.slice(0, 6));
    assert.deepEqual(await listAllIds(traces, 'sent'), [MAIL_ID]);
    const { mail } = await traces.get(MAIL_ID);
    assert.deepEqual(mail?.gateways, [
      { name: 'gw-1', isCopy: false },
      { name: 'gw-2', isCopy: false },
    ]);
    assert.equal(mail?.state, 'sent');
    assert.equal(mail?.session?.helo, 'mail.example.org');
  });

  it("finds a message that was taken over by the second gateway's result, wherever a page ends", async () => {
    const sent = (atMs: number): MessageRecords =>
      journals.send.reduce(
        (parts, record) => toMessageRecords('send', record, parts),
        toMessageRecords('protect', { ...journals.protect[0]!, atMs }),
      );
    const between = Array.from({ length: 6 }, (_, n) => [`m-${n}`, sent(START + 1000 + n)] as const);
    const traces = createTraces({
      'gw-1': { own: { taken: received('taken', START) } },
      'gw-2': { own: { ...Object.fromEntries(between), taken: sent(START + 30_000) } },
    });
    assert.deepEqual(await listAllIds(traces, 'sent'), ['taken', 'm-5', 'm-4', 'm-3', 'm-2', 'm-1', 'm-0']);
  });

  it('reports a gateway that cannot list oldest first, and uses its replica instead', async () => {
    const old = { old: received('old', START) };
    const own = { young: received('young', START + 1) };
    const earlier = { own: old, isOlderRelease: true };
    const copied = createTraces({ 'gw-1': { own, copies: { 'gw-2': old } }, 'gw-2': earlier });
    assert.deepEqual(await listAllIds(copied), ['young', 'old']);
    const withoutReplica = createTraces({ 'gw-1': { own }, 'gw-2': earlier });
    const { silent } = await listMessages(withoutReplica, { ...UNFILTERED, order: 'atMs' });
    assert.deepEqual(silent, [{ name: 'gw-2', hasCopy: false }]);
    assert.deepEqual((await listMessages(withoutReplica, { ...UNFILTERED, order: 'sender' })).silent, []);
  });

  it('sorts the newest messages by another field, and continues to the older ones', async (context) => {
    context.mock.timers.enable({ apis: ['Date'] }); // No response times out, however slow the machine is.
    const messages = Array.from({ length: 260 }, (_, n) => {
      const sender = `p${(n * 7) % 260}@example.org`;
      const record = { ...journals.receive[0]!, spoolId: `m-${n}`, atMs: START + n, sender };
      return [record.spoolId, toMessageRecords('receive', record)] as const;
    });
    const everyOtherMessage = (rest: number) => ({
      own: Object.fromEntries(messages.filter((_, n) => n % 2 === rest)),
    });
    const traces = createTraces({ 'gw-1': everyOtherMessage(0), 'gw-2': everyOtherMessage(1) });
    const sendersDescending = (subset: typeof messages): string[] =>
      subset
        .map(([, parts]) => Number(parts.received?.sender?.replace(/\D/g, '')))
        .sort((a, b) => b - a)
        .map((n) => `p${n}@example.org`);
    const request = { ...UNFILTERED, order: '-sender', limit: 250 };
    const first = await listMessages(traces, request);
    const second = await listMessages(traces, { ...request, before: first.next });
    assert.deepEqual(
      first.rows.map(({ sender }) => sender),
      sendersDescending(messages.slice(10)),
    );
    assert.deepEqual(
      second.rows.map(({ sender }) => sender),
      sendersDescending(messages.slice(0, 10)),
    );
    assert.equal(second.next, null);
  });

  it("shows a lost gateway's messages from its replica and says so, but prefers the gateway itself when it is up", async () => {
    const lost = { lost: received('lost', START) };
    const holder = { own: {}, copies: { 'gw-2': lost } };
    const withGatewayDown = createTraces({ 'gw-1': { own: {} }, 'gw-2': null, 'gw-3': holder });
    const page = await withGatewayDown.search(UNFILTERED);
    assert.deepEqual(page.rows[0]?.gateways, [{ name: 'gw-2', isCopy: true }]);
    assert.deepEqual(page.silent, [{ name: 'gw-2', hasCopy: true }]);
    const reachable = createTraces({ 'gw-1': { own: {} }, 'gw-2': { own: lost }, 'gw-3': holder });
    assert.deepEqual((await reachable.get('lost')).mail?.gateways, [{ name: 'gw-2', isCopy: false }]);
    const withoutReplica = createTraces({ 'gw-1': { own: {} }, 'gw-2': null, 'gw-3': { own: {} } });
    assert.deepEqual(await withoutReplica.get('lost'), {
      mail: null,
      silent: [{ name: 'gw-2', hasCopy: false }],
    });
  });

  it('names a removed gateway by its node ID', async () => {
    const traces = createTraces({
      'gw-1': { own: {}, copies: { 'gw-9': { old: received('old', START) } } },
      'gw-2': { own: {} },
    });
    const { rows, silent } = await traces.search(UNFILTERED);
    assert.deepEqual(rows[0]?.gateways, [{ name: toNodeId('gw-9'), isCopy: true }]);
    assert.deepEqual(silent, []);
  });

  it('names no gateway if there is only one', async () => {
    const traces = createTraces({ '': { own: { one: received('one', START) } } });
    assert.deepEqual((await traces.search(UNFILTERED)).rows[0]?.gateways, []);
  });
});
