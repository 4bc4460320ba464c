/** Notifications, invitations, passwords and codes in message tracking, from the journals to the search results. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import pino from 'pino';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { ERASED_ADDRESS } from '#domain/users/erasure/pseudonym.ts';
import { scopedTraces } from '#node/admin/features/access/organisations/scoped-mail.ts';
import { createSentMessageFinder } from '#node/history/traces/lookups/sent-messages.ts';
import { createClusterTraces, type QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import { openLocalTraces } from '#node/history/traces/queries/local-traces.ts';
import { traceResponseSchema } from '#node/history/traces/queries/trace-query.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { noticeTraceId, traceNotice } from '#node/storage/trace/notice-trace.ts';
import { journals } from '#test/support/node/history/trace-fixture.ts';
import { append, isOurs } from '#test/support/node/history/tracked-messages.ts';

const START_MS = Date.now() - DAY_MS;
const ID = newSpoolId('gw-1', 1, START_MS);
const ANNA = 'anna@example.org';
const MIA = 'mia.lopez@client.example';
const COPY = { queueId: `${ID}.0.0123456789ab`, deliverTo: MIA, protection: 'webmail' };
const NOTIFICATION = { purpose: 'notification', queueId: `${ID}.0.ba9876543210`, to: MIA };
const PASSWORD = { purpose: 'password', queueId: `${ID}.2.ba9876543210`, to: ANNA };

/** Two gateways. Each record is a second later than the one before. */
async function startCluster(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-notices-'));
  let atMs = START_MS;
  async function startGateway(name: string) {
    const layout = dataLayout(join(root, name));
    mkdirSync(layout.trace, { recursive: true });
    const local = await openLocalTraces(layout, pino({ level: 'silent' }), {} as never, isOurs);
    function write(journal: string, record: object): void {
      atMs += 1000;
      append(layout.trace, journal, { ...record, atMs });
    }
    const send = ({ queueId, to }: { queueId: string; to: string }, event: string, more = {}): void =>
      write('send', {
        traceId: ID,
        queueId,
        recipients: [to],
        event,
        nextHop: 'mx',
        reply: '',
        tls: null,
        ...more,
      });
    return {
      name,
      local,
      send,
      decide(recipient: object, spoolId = ID): void {
        const recipients = [
          {
            recipient: MIA,
            rule: null,
            reasons: [],
            end: 'delivered',
            why: '',
            copies: [COPY],
            ...recipient,
          },
        ];
        write('protect', { ...journals.protect[0], spoolId, sender: ANNA, recipients });
        for (const { queueId, deliverTo } of recipients[0]!.copies)
          send({ queueId, to: deliverTo }, 'delivered', { traceId: spoolId });
      },
      read: () => write('protect', { event: 'mailbox', act: 'read', spoolId: ID, recipient: MIA }),
      expire: () => write('protect', { event: 'mailbox', act: 'ended', spoolId: ID, recipient: MIA }),
      code(event: string, reply = ''): void {
        const traceId = noticeTraceId(String(atMs));
        const journal = { write: (record: object) => write('protect', record) };
        traceNotice({ journal }, traceId, {
          atMs,
          purpose: 'code',
          channel: 'email',
          sender: ANNA,
          recipient: MIA,
          message: ID,
        });
        send({ queueId: `gw.0.webmail-code.0.${atMs}`, to: MIA }, event, { traceId, reply });
      },
    };
  }
  const first = await startGateway('first');
  const second = await startGateway('second');
  t.after(async () => {
    await Promise.all([first.local.close(), second.local.close()]);
    rmSync(root, { recursive: true });
  });
  const queryGateways: QueryGateways = (query) =>
    Promise.all(
      [first, second].map(async ({ name, local }) => ({
        node: name,
        name,
        ...traceResponseSchema.parse(await local.handleQuery(query)),
      })),
    );
  const traces = createClusterTraces(queryGateways);
  const search = async (filter = {}, from = traces) =>
    (await from.search({ search: '', state: null, before: null, limit: 10, ...filter })).rows;
  return {
    root,
    first,
    second,
    traces,
    queryGateways,
    search,
    /** Also checks that the filter for this status finds the message. */
    async status(id = ID): Promise<string> {
      const { status, missing } = (await traces.get(id)).mail ?? assert.fail();
      assert.ok(
        (await search({ status, to: MIA })).some(({ spoolId }) => spoolId === id),
        status,
      );
      return missing ? `${status}: ${missing.purpose} ${missing.status}` : status;
    },
  };
}

it('gives a recipient the status of the notification, until it arrives', async (t) => {
  const { first, status } = await startCluster(t);
  first.decide({ notices: [NOTIFICATION] });
  assert.equal(await status(), 'queued: notification queued');
  first.send(NOTIFICATION, 'deferred');
  assert.equal(await status(), 'deferred: notification deferred');
  first.send(NOTIFICATION, 'delivered');
  assert.equal(await status(), 'delivered');
});

it('keeps a message with a bounced notification recallable, and marks it delivered once it is read on another gateway', async (t) => {
  const { first, second, status, traces, search } = await startCluster(t);
  first.decide({}); // Earlier versions did not name the notification.
  first.send(NOTIFICATION, 'bounced');
  assert.equal(await status(), 'bounced: notification bounced');
  assert.deepEqual(await search({ status: 'delivered' }), []);
  assert.equal((await createSentMessageFinder(traces).byId(ID))?.recipients[0]?.status, 'sent');
  second.read();
  assert.equal(await status(), 'delivered');
  assert.deepEqual(await search({ status: 'bounced' }), []);
  assert.equal((await search({ sinceMs: START_MS - 1 })).length, 1);
});

it('does not report a message that has expired unread as delivered', async (t) => {
  const { first, second, status, traces } = await startCluster(t);
  first.decide({ notices: [NOTIFICATION] });
  first.send(NOTIFICATION, 'delivered');
  second.expire();
  assert.equal(await status(), 'deleted');
  assert.equal((await createSentMessageFinder(traces).byId(ID))?.recipients[0]?.status, 'sent');
});

it("ignores the notification of another address's copy in a recipient's status", async (t) => {
  const { first, status } = await startCluster(t);
  const other = { ...NOTIFICATION, queueId: `${ID}.1.ba9876543210`, to: 'doctor@practice.example' };
  const extra = { ...COPY, queueId: `${ID}.1.0123456789ab`, deliverTo: other.to };
  first.decide({ copies: [COPY, extra], notices: [NOTIFICATION, other] });
  first.send(other, 'delivered');
  first.send(NOTIFICATION, 'bounced');
  assert.equal(await status(), 'bounced: notification bounced');
});

it('keeps tracking the password notice of a PDF when another gateway takes the message over', async (t) => {
  const { first, second, status } = await startCluster(t);
  const copies = [{ ...COPY, protection: 'pdf' }];
  first.decide({ copies, notices: [PASSWORD] });
  first.send(PASSWORD, 'held');
  second.decide({ copies });
  assert.equal(await status(), 'on-hold: password on-hold');
  second.send(PASSWORD, 'delivered');
  assert.equal(await status(), 'delivered');
});

for (const notice of [PASSWORD, NOTIFICATION]) {
  it(`gives a later message the status of the earlier ${notice.purpose} that it relies on`, async (t) => {
    const { first, status, traces } = await startCluster(t);
    const decideLater = (serial: number): string => {
      const id = newSpoolId('gw-1', serial, START_MS);
      const copies = [{ ...COPY, queueId: `${id}.0.0123456789ab` }];
      first.decide({ copies, notices: [], earlierNotices: [{ purpose: notice.purpose, message: ID }] }, id);
      return id;
    };
    first.decide({ notices: [notice] });
    const second = decideLater(2);
    assert.equal(await status(second), `queued: ${notice.purpose} queued`);
    first.send(notice, 'deferred');
    const third = decideLater(3);
    for (const id of [second, third]) assert.equal(await status(id), `deferred: ${notice.purpose} deferred`);
    first.send(notice, 'delivered');
    const fourth = decideLater(4);
    for (const id of [second, third, fourth]) assert.equal(await status(id), 'delivered');
    assert.equal((await traces.get(fourth)).mail?.decision?.recipients[0]?.notices, undefined);
  });
}

it('names the bounced invitation of a waiting message', async (t) => {
  const { first, status } = await startCluster(t);
  first.decide({
    end: 'hold',
    why: `mailbox for ${MIA} waits: the recipient was asked to choose a password`,
    copies: [],
  });
  first.send(NOTIFICATION, 'bounced');
  assert.equal(await status(), 'quarantined: invitation bounced');
});

it('lists each sign-in code, and gives the message the status of the latest, whichever gateway sent it', async (t) => {
  const { first, second, status, search, traces } = await startCluster(t);
  first.decide({ notices: [NOTIFICATION] });
  first.send(NOTIFICATION, 'delivered');
  first.code('delivered');
  second.code('held', '550 5.7.1 Body contains 1234 5678');
  assert.equal(await status(), 'bounced: code bounced');
  const rows = await search({ address: MIA });
  assert.deepEqual(
    rows.map((row) => `${row.notice?.purpose} ${row.status}`),
    ['code bounced', 'code delivered', 'undefined bounced'],
  );
  const last = (await traces.get(ID)).mail?.timeline.at(-1);
  assert.equal(last?.notice, 'code');
  assert.equal(last?.answer, '550 5.7.1 Body contains …');
  first.code('delivered');
  assert.equal(await status(), 'delivered');
});

it("shows a code only to the sender's organisation", async (t) => {
  const { first, search, queryGateways } = await startCluster(t);
  first.code('delivered');
  const scopeTraces = (domain: string) =>
    scopedTraces(queryGateways, {
      organisation: domain,
      domains: () => [domain],
      has: (address: string) => address.endsWith(`@${domain}`),
    } as never);
  assert.equal((await search({}, scopeTraces('example.org'))).length, 1);
  assert.deepEqual(await search({}, scopeTraces('client.example')), []);
});

it('erases and expires codes like any other trace', async (t) => {
  const { root, first, search, traces } = await startCluster(t);
  first.decide({ notices: [NOTIFICATION] });
  first.code('delivered');
  await first.local.scrub((json) => (json.includes(MIA) ? json.replaceAll(MIA, ERASED_ADDRESS) : null));
  assert.deepEqual(await search({ address: MIA }), []);
  assert.ok(!JSON.stringify([await search(), await traces.get(ID)]).includes(MIA));
  const expiry = { nowMs: Date.now(), pendingSpoolIds: new Set<string>(), freeBytesMin: 0 };
  await first.local.expire({ ...expiry, beforeMs: START_MS });
  assert.equal((await search()).length, 2);
  await first.local.expire({ ...expiry, nowMs: Date.now() + 2 * DAY_MS, beforeMs: Date.now() });
  assert.deepEqual(await search(), []);
  const files = readdirSync(root, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  assert.deepEqual(
    files.filter(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes(ANNA)),
    [],
  );
});
