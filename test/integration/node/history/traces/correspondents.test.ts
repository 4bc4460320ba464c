/** The index of correspondents, from the journals to the lookup of the recipient checks. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { ClassicLevel } from 'classic-level';
import pino from 'pino';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { reason } from '#domain/policy/reasons.ts';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { derivePseudonym } from '#domain/users/erasure/pseudonym.ts';
import { createRecordScrubber } from '#domain/users/erasure/scrub-record.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import {
  type CorrespondentPorts,
  createCorrespondentFinder,
  createWarmUpJob,
} from '#node/history/traces/lookups/find-correspondents.ts';
import { type LocalTraces, openLocalTraces } from '#node/history/traces/queries/local-traces.ts';
import { traceQuerySchema } from '#node/history/traces/queries/trace-query.ts';
import { CorrespondentIndex } from '#node/history/traces/search-index/correspondent-index.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import type { CorrespondentsRequest } from '#node/storage/trace/deliveries.ts';
import { buildLateBounceRecords } from '#node/storage/trace/late-bounce-records.ts';
import { journals } from '#test/support/node/history/trace-fixture.ts';
import { append, isOurs } from '#test/support/node/history/tracked-messages.ts';

const ANNA = 'anna@example.org';
const BEN = 'ben@example.org';
const MIA = 'mia.lopez@client.example';
const TYPO = 'mia.lpoez@client.example';
const KNOWN = { isKnown: true };
const UNCERTAIN = { isKnown: false, isUncertain: true };
const UNKNOWN = { isKnown: false };
const CORRECTED = { isKnown: false, lookAlike: { suggestion: MIA } };
const log = pino({ level: 'silent' });

interface Message {
  readonly to?: string;
  readonly atMs?: number;
  /** Of `send`; null if it has done nothing yet. */
  readonly event?: string | null;
  /** Fields of the decision, and of its recipient. */
  readonly decided?: object;
  readonly recipient?: object;
}

async function startGateway(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-correspondents-'));
  const layout = dataLayout(root);
  mkdirSync(layout.trace, { recursive: true });
  const open = () => openLocalTraces(layout, log, {} as never, isOurs);
  let traces = await open();
  t.after(async () => {
    await traces.close();
    rmSync(root, { recursive: true });
  });
  const write = (journal: string, record: object): void => append(layout.trace, journal, record);
  function writeAttempt(traceId: string, queueId: string, event: string, to = MIA, atMs = Date.now()): void {
    write('send', { traceId, queueId, atMs, event, recipients: [to], nextHop: 'mx', reply: '', tls: null });
  }
  const createFinder = (ports: Partial<CorrespondentPorts> = {}) =>
    createCorrespondentFinder({
      traces,
      gateways: { queryAll: async () => [] },
      peerProxy: { trace: async () => null, probes: async () => [] },
      hasCurrentCopy: () => false,
      listOwnDomains: () => ['example.org'],
      isDemo: false,
      log,
      ...ports,
    });
  const find = (request: Partial<CorrespondentsRequest>, ports: Partial<CorrespondentPorts> = {}) =>
    createFinder(ports)({ organisation: FIRST_ORGANISATION, author: ANNA, recipients: [], ...request });
  return {
    layout,
    traces: () => traces,
    write,
    writeAttempt,
    createFinder,
    find,
    check: async (
      address = MIA,
      request: Partial<CorrespondentsRequest> = {},
      ports: Partial<CorrespondentPorts> = {},
    ) => (await find({ recipients: [address], ...request }, ports))?.recipients[0],
    send({ to = MIA, atMs = Date.now(), event = 'delivered', decided, recipient }: Message = {}): string {
      const spoolId = newSpoolId('gw-1', 1, atMs);
      const outcome = {
        recipient: to,
        rule: null,
        ruleBook: { organisation: FIRST_ORGANISATION, position: '1' },
        reasons: [],
        reasonCodes: [reason('step.direction.outgoing')],
        end: 'delivered',
        why: '',
        copies: [{ queueId: `${spoolId}.0`, deliverTo: to, protection: 'untouched' }],
        ...recipient,
      };
      write('protect', {
        ...journals.protect[0],
        atMs,
        spoolId,
        author: ANNA,
        recipients: [outcome],
        ...decided,
      });
      if (event) writeAttempt(spoolId, `${spoolId}.0`, event, to, atMs);
      return spoolId;
    },
    async bounceLate(spoolId: string, address = MIA): Promise<void> {
      const bounced = { spoolId, outsideSource: undefined, recipients: [{ address, status: '5.1.1' }] };
      for (const record of buildLateBounceRecords(bounced, Date.now())) write('protect', record);
      await traces.handleQuery({ ask: 'parts', spoolIds: [] });
    },
    async restart(whileStopped: () => unknown): Promise<void> {
      await traces.close();
      await whileStopped();
      traces = await open();
    },
  };
}

async function copyHistory(from: LocalTraces, to: LocalTraces): Promise<void> {
  await to.writeRows('gw-2', (await from.readRows(null, '')).rows);
}

/** A cluster with one other gateway. */
const withPeer = (
  trace: CorrespondentPorts['peerProxy']['trace'],
  { isOutdated = false, isUp = true, isResponsive = true } = {},
): Partial<CorrespondentPorts> => ({
  gateways: {
    queryAll: async (query) => [
      { node: 'gw-2', name: '', response: isUp ? await query('gw-2', isOutdated) : null },
    ],
  },
  peerProxy: { trace, probes: async () => [{ node: 'gw-2', isResponsive, clockOffsetMs: 0, report: null }] },
});

it('knows an address as soon as it has been delivered to, in any case, and suggests it only to its author', async (t) => {
  const gateway = await startGateway(t);
  assert.deepEqual(await gateway.check(), UNKNOWN);
  gateway.send({ to: 'Mia.Lopez@client.example' });
  const found = await gateway.find({ recipients: [TYPO, 'MIA.lopez@client.example', TYPO] });
  assert.deepEqual(found?.recipients, [CORRECTED, KNOWN, CORRECTED]);
  assert.deepEqual(await gateway.check(TYPO, { author: BEN }), { isKnown: false, lookAlike: {} });
});

for (const [kind, message] of Object.entries<Message>({
  'a queued message': { event: null },
  'a deferred message': { event: 'deferred' },
  'a bounced message': { event: 'bounced' },
  'a confirmed message that has bounced': { event: 'bounced', recipient: { isConfirmed: true } },
  'a confirmed message that was deleted': { event: 'removed', recipient: { isConfirmed: true } },
  'a quarantined message': { event: null, recipient: { end: 'hold', copies: [] } },
  'an automatic reply': { decided: { isAutomatic: true } },
  "a mailbox's redirect": { decided: { author: null } },
  'a message from outside': { recipient: { reasonCodes: [reason('step.direction.relay')] } },
  'a message in demo mode': { decided: { isDemo: true } },
  "another organisation's message": { recipient: { ruleBook: { organisation: 'other', position: '1' } } },
  'a message of release 1.0.0 without a sender': { decided: { author: undefined, sender: null } },
  'a redirect of release 1.0.0': {
    decided: { author: undefined, sender: 'SRS0=x=y=a.example=b@example.org' },
  },
}))
  it(`learns nothing from ${kind}`, async (t) => {
    const gateway = await startGateway(t);
    gateway.send(message);
    assert.deepEqual((await gateway.find({ recipients: [MIA, TYPO] }))?.recipients, [UNKNOWN, UNKNOWN]);
  });

it('does not know the sender of an unsolicited message', async (t) => {
  const gateway = await startGateway(t);
  const recipient = { reasonCodes: [reason('step.direction.incoming')] };
  gateway.send({ to: ANNA, decided: { sender: MIA, author: null }, recipient });
  assert.deepEqual(await gateway.check(), UNKNOWN);
});

it('keeps the correspondents of each organisation, and of demo mode, to themselves', async (t) => {
  const gateway = await startGateway(t);
  gateway.send({
    decided: { isDemo: true },
    recipient: { ruleBook: { organisation: 'other', position: '1' } },
  });
  assert.deepEqual(await gateway.check(MIA, { organisation: 'other' }, { isDemo: true }), KNOWN);
  assert.deepEqual(await gateway.check(MIA, {}, { isDemo: true }), UNKNOWN);
});

it('knows a confirmed address before its delivery, and a confirmed list for its author only', async (t) => {
  const gateway = await startGateway(t);
  gateway.send({ event: null, recipient: { isConfirmed: true, confirmedList: 'Digest' } });
  assert.deepEqual(await gateway.find({ recipients: [MIA], listDigest: 'Digest' }), {
    recipients: [KNOWN],
    isListConfirmed: true,
  });
  for (const request of [{ listDigest: 'another' }, { listDigest: 'Digest', author: BEN }])
    assert.equal((await gateway.find(request))?.isListConfirmed, false);
});

for (const [to, suggestion] of [
  ['anna.berg@gmial.com', 'anna.berg@gmail.com'],
  ['ben@exmaple.org', BEN],
] as const)
  it(`doubts ${to} after a delivery, unless a confirmation stands in any history`, async (t) => {
    const here = await startGateway(t);
    const there = await startGateway(t);
    const doubted = { isKnown: true, lookAlike: { suggestion } };
    const ports = withPeer(async (_node, query) =>
      JSON.stringify(await there.traces().handleQuery(JSON.parse(query))),
    );
    here.send({ to });
    assert.deepEqual(await here.check(to), doubted);
    const spoolId = there.send({ to, recipient: { isConfirmed: true } });
    assert.deepEqual(await there.check(to), KNOWN);
    assert.deepEqual(await here.check(to, {}, ports), KNOWN);
    await copyHistory(there.traces(), here.traces());
    assert.deepEqual(await here.check(to), KNOWN);
    await here.bounceLate(spoolId, to);
    assert.deepEqual(await here.check(to), doubted);
  });

it('knows the recipient of a webmail message whose notification has bounced only once it has been read', async (t) => {
  const gateway = await startGateway(t);
  const copies = [{ queueId: 'copy', deliverTo: MIA, protection: 'webmail' }];
  const notices = [{ purpose: 'notification', queueId: 'notice', to: MIA }];
  const spoolId = gateway.send({ event: null, recipient: { copies, notices } });
  gateway.writeAttempt(spoolId, 'copy', 'delivered');
  gateway.writeAttempt(spoolId, 'notice', 'bounced');
  assert.deepEqual(await gateway.check(), UNKNOWN);
  gateway.write('protect', { event: 'mailbox', act: 'read', atMs: Date.now(), spoolId, recipient: MIA });
  assert.deepEqual(await gateway.check(), KNOWN);
});

for (const act of ['taken-back', 'ended'])
  for (const place of ['this', 'another'])
    it(`forgets a confirmed address when ${place} gateway records its unread message as ${act}`, async (t) => {
      const here = await startGateway(t);
      const sending = place === 'this' ? here : await startGateway(t);
      const copies = [{ queueId: 'copy', deliverTo: MIA, protection: 'webmail' }];
      const spoolId = sending.send({ event: null, recipient: { copies, isConfirmed: true } });
      sending.writeAttempt(spoolId, 'copy', 'delivered');
      if (sending !== here) await copyHistory(sending.traces(), here.traces());
      assert.deepEqual(await here.check(), KNOWN);
      here.write('protect', { event: 'mailbox', act, atMs: Date.now(), spoolId, recipient: MIA });
      await here.traces().handleQuery({ ask: 'parts', spoolIds: [] });
      assert.deepEqual(await here.check(), UNKNOWN);
    });

for (const [kind, decided, expected] of [
  ['a redirect', { author: null, sender: 'outsider@else.example' }, [UNKNOWN, UNKNOWN]],
  ['an automatic reply', { isAutomatic: true }, [UNKNOWN, UNKNOWN]],
  ["a user's message", { sender: BEN }, [KNOWN, CORRECTED]],
] as const)
  it(`remembers who wrote ${kind} after an operator has bounced another of its recipients`, async (t) => {
    const gateway = await startGateway(t);
    const spoolId = gateway.send({ decided });
    gateway.send({
      to: 'otto@other.example',
      event: null,
      decided: { ...decided, spoolId, author: undefined, isAutomatic: undefined },
      recipient: { end: 'back-to-sender', why: 'returned-by-hand', copies: [] },
    });
    assert.deepEqual((await gateway.find({ recipients: [MIA, TYPO] }))?.recipients, expected);
  });

it('forgets an address when its last delivery bounces later', async (t) => {
  const gateway = await startGateway(t);
  const first = gateway.send();
  const second = gateway.send();
  assert.deepEqual(await gateway.check(), KNOWN);
  await gateway.bounceLate(first);
  assert.deepEqual(await gateway.check(), KNOWN);
  await gateway.bounceLate(second);
  assert.deepEqual((await gateway.find({ recipients: [MIA, TYPO] }))?.recipients, [UNKNOWN, UNKNOWN]);
});

it('forgets an address whose deliveries bounce together, before the index is loaded', async (t) => {
  const gateway = await startGateway(t);
  const first = gateway.send();
  const second = gateway.send();
  await gateway.traces().handleQuery({ ask: 'parts', spoolIds: [] });
  await Promise.all([gateway.bounceLate(first), gateway.bounceLate(second)]);
  assert.deepEqual(await gateway.check(), UNKNOWN);
});

it('forgets an address when its last trace expires', async (t) => {
  const gateway = await startGateway(t);
  const nowMs = Date.now();
  const expire = (days: number) =>
    gateway
      .traces()
      .expire({ nowMs, beforeMs: nowMs - days * DAY_MS, pendingSpoolIds: new Set(), freeBytesMin: 0 });
  for (const days of [30, 10]) gateway.send({ atMs: nowMs - days * DAY_MS });
  assert.deepEqual(await gateway.check(), KNOWN);
  await expire(20);
  assert.deepEqual(await gateway.check(), KNOWN);
  await expire(5);
  assert.deepEqual(await gateway.check(), UNKNOWN);
});

for (const [erased, expected] of [
  [MIA, [UNKNOWN, UNKNOWN]],
  [ANNA, [KNOWN, { isKnown: false, lookAlike: {} }]],
] as const)
  it(`follows the erasure of ${erased}`, async (t) => {
    const gateway = await startGateway(t);
    const request = { recipients: [MIA, TYPO], listDigest: 'digest' };
    gateway.send({ recipient: { confirmedList: 'digest' } });
    assert.deepEqual(await gateway.find(request), { recipients: [KNOWN, CORRECTED], isListConfirmed: true });
    const load = t.mock.method(CorrespondentIndex, 'load');
    await gateway
      .traces()
      .scrub(createRecordScrubber([{ ...derivePseudonym(erased, 'seed'), untilMs: Date.now() }]));
    assert.equal(load.mock.callCount(), 1, 'loaded before a message needs it');
    assert.deepEqual(await gateway.find(request), { recipients: expected, isListConfirmed: false });
  });

it('knows the correspondents in an index of release 1.0.0, whose journals have rotated', async (t) => {
  const gateway = await startGateway(t);
  gateway.send({ decided: { author: undefined, sender: ANNA } });
  await gateway.check();
  await gateway.restart(async () => {
    for (const journal of ['protect', 'send']) rmSync(join(gateway.layout.trace, `${journal}.jsonl`));
    const store = new ClassicLevel(gateway.layout.traceIndex);
    await store.clear({ gt: 'term!correspondent!', lt: 'term!correspondent"' });
    await store.clear({ gt: 'addr!', lt: 'addr"' });
    await store.put('format', '4');
    await store.close();
  });
  assert.deepEqual(await gateway.check(TYPO), CORRECTED);
});

it('reads one key for each correspondent after a restart, and nothing for each message', async (t) => {
  const gateway = await startGateway(t);
  const recipients = Array.from({ length: 1200 }, (_, n) => `client-${n}@client.example`);
  for (const to of recipients) gateway.send({ to });
  await gateway.check();
  await gateway.restart(async () => {
    const store = new ClassicLevel(gateway.layout.traceIndex);
    for (const name of ['mail', 'term']) await store.clear({ gt: `${name}!`, lt: `${name}"` });
    await store.close();
  });
  assert.deepEqual(
    (await gateway.find({ recipients }))?.recipients,
    recipients.map(() => KNOWN),
  );
});

it('loads the index in the background, once a rule needs it', async (t) => {
  const gateway = await startGateway(t);
  const load = t.mock.method(CorrespondentIndex, 'load');
  const asks: Rule = {
    name: 'Ask',
    when: { direction: 'outgoing' },
    passes: [{ actions: [{ do: 'askSender' }] }],
  };
  const rules: Rule[] = [
    { ...asks, disabled: true },
    { ...asks, passes: [] },
  ];
  const job = createWarmUpJob(gateway.createFinder(), () => rules);
  await job.run(t.signal);
  assert.equal(load.mock.callCount(), 0);
  rules.push(asks);
  await job.run(t.signal);
  assert.equal(load.mock.callCount(), 1);
});

it('reports an index that cannot be read as unavailable', async (t) => {
  const gateway = await startGateway(t);
  await gateway.traces().close();
  assert.equal(await gateway.find({ recipients: [MIA] }), null);
});

it("follows a copy of another gateway's history, and a bounce that arrives here for a delivery there", async (t) => {
  const here = await startGateway(t);
  const there = await startGateway(t);
  const ports = { ...withPeer(() => assert.fail('the copy is current')), hasCurrentCopy: () => true };
  there.send({ to: 'otto@other.example' });
  await copyHistory(there.traces(), here.traces());
  assert.deepEqual(await here.check(MIA, {}, ports), UNKNOWN);
  const spoolId = there.send();
  await copyHistory(there.traces(), here.traces());
  assert.deepEqual((await here.find({ recipients: [MIA, TYPO] }, ports))?.recipients, [KNOWN, CORRECTED]);
  await here.bounceLate(spoolId);
  assert.deepEqual(await here.check(MIA, {}, ports), UNKNOWN);
  there.send();
  await copyHistory(there.traces(), here.traces());
  assert.deepEqual(await here.check(MIA, {}, ports), KNOWN);
});

it('asks a gateway whose history is not here, about the unknown recipients only', async (t) => {
  const here = await startGateway(t);
  const there = await startGateway(t);
  const strangers = Array.from({ length: 120 }, (_, n) => `stranger-${n}@other.example`);
  here.send({ to: 'local@third.example' });
  there.send({ recipient: { confirmedList: 'digest' } });
  const ports = withPeer(async (_node, query) => {
    assert.doesNotMatch(query, /local@/);
    return JSON.stringify(await there.traces().handleQuery(traceQuerySchema.parse(JSON.parse(query))));
  });
  await there.check();
  const recipients = ['local@third.example', ...strangers, MIA, TYPO];
  assert.deepEqual(await here.find({ recipients, listDigest: 'digest' }, ports), {
    recipients: [KNOWN, ...strangers.map(() => UNKNOWN), KNOWN, CORRECTED],
    isListConfirmed: true,
  });
});

it('responds without a gateway that is down, unreachable or outdated', async (t) => {
  const gateway = await startGateway(t);
  gateway.send();
  for (const ports of [
    withPeer(() => assert.fail('it is down'), { isUp: false }),
    withPeer(() => new Promise(() => {}), { isResponsive: false }),
    withPeer(() => assert.fail('it would not understand the query'), { isOutdated: true }),
  ]) {
    const found = await gateway.find({ recipients: [MIA, TYPO, 'otto@other.example'] }, ports);
    assert.deepEqual(found?.recipients, [KNOWN, CORRECTED, UNCERTAIN]);
  }
});

it('is certain about an unknown address if a gateway that is down has left a copy', async (t) => {
  const here = await startGateway(t);
  const there = await startGateway(t);
  there.send();
  await copyHistory(there.traces(), here.traces());
  const ports = withPeer(() => assert.fail('it is down'), { isUp: false });
  assert.deepEqual(await here.check('otto@other.example', {}, ports), UNKNOWN);
});

it('is unavailable for an unknown address while a gateway that is up does not respond', async (t) => {
  const gateway = await startGateway(t);
  gateway.send();
  for (const ports of [withPeer(() => new Promise(() => {})), withPeer(async () => null)]) {
    assert.equal(await gateway.find({ recipients: [TYPO] }, ports), null);
    assert.deepEqual(await gateway.check(MIA, { listDigest: 'digest' }, ports), KNOWN);
  }
});

it('counts a gateway as down after two minutes without a response, until it responds again', async (t) => {
  const here = await startGateway(t);
  const there = await startGateway(t);
  there.send();
  await there.check();
  let isHanging = true;
  const find = here.createFinder(
    withPeer(async (_node, query) =>
      isHanging ? null : JSON.stringify(await there.traces().handleQuery(JSON.parse(query))),
    ),
  );
  const check = async () =>
    (await find({ organisation: FIRST_ORGANISATION, author: ANNA, recipients: [TYPO] }))?.recipients[0];
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  for (const expected of [undefined, undefined, UNCERTAIN, UNCERTAIN]) {
    assert.deepEqual(await check(), expected);
    nowMs += MINUTE_MS;
  }
  isHanging = false;
  assert.deepEqual(await check(), CORRECTED);
  isHanging = true;
  assert.equal(await check(), undefined);
});
