/** The search of message tracking on real indexes: parts of addresses, rejections, protection, and several gateways. */

import assert from 'node:assert/strict';
import { mkdirSync, rmSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { ClassicLevel } from 'classic-level';
import pino from 'pino';
import { LOG_FORMAT } from '#domain/kernel/log-format.ts';
import { scopedTraces } from '#node/admin/features/access/organisations/scoped-mail.ts';
import { type ListRequest, listMessages } from '#node/admin/features/mail/messages/search-messages.ts';
import { loadClusterHits } from '#node/admin/features/policy/decisions/cluster-hits.ts';
import { createOtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { createClusterTraces, type QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import { type LocalTraces, openLocalTraces } from '#node/history/traces/queries/local-traces.ts';
import { createGatewayQuerier } from '#node/history/traces/queries/query-gateways.ts';
import { traceQuerySchema, traceResponseSchema } from '#node/history/traces/queries/trace-query.ts';
import { pruneRejections } from '#node/history/traces/search-index/rejection-index.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { append, isOurs, traceMessage, traceRejection } from '#test/support/node/history/tracked-messages.ts';

const NOW = Date.now();
const UNFILTERED: ListRequest = { search: '', state: null, before: null, limit: 50, rejected: 'include' };
const RECORDS = { find: async () => [], testDraft: async () => undefined };

describe('the message search', () => {
  let root: string;
  let layouts: [Layout, Layout];
  let gateways: LocalTraces[];
  let firstJournals: string;
  let secondJournals: string;
  const openIndexes = async (): Promise<void> => {
    gateways = await Promise.all(
      layouts.map((layout) => openLocalTraces(layout, pino({ level: 'silent' }), RECORDS, isOurs)),
    );
  };
  const closeIndexes = () => Promise.all(gateways.map((gateway) => gateway.close()));
  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), 'sealgate-search-'));
    layouts = [dataLayout(join(root, 'a')), dataLayout(join(root, 'b'))];
    for (const { trace, web } of layouts)
      for (const folder of [trace, web]) mkdirSync(folder, { recursive: true });
    firstJournals = layouts[0].trace;
    secondJournals = layouts[1].trace;
    await openIndexes();
  });
  afterEach(async () => {
    await closeIndexes();
    await rm(root, { recursive: true, force: true });
  });

  /** Queries and responses pass through JSON and validation, as between gateways. */
  const queryGateways: QueryGateways = (query) =>
    Promise.all(
      gateways.map(async (gateway, n) => {
        const response = await gateway.handleQuery(traceQuerySchema.parse(JSON.parse(JSON.stringify(query))));
        return {
          node: `n${n}`,
          name: `gw-${n}`,
          ...traceResponseSchema.parse(JSON.parse(JSON.stringify(response))),
        };
      }),
    );
  const traces = createClusterTraces(queryGateways);
  /** As seen by the operators of the organisation that owns these domains. */
  const scopeTraces = (...domains: string[]) => scopedTo(domains, queryGateways);
  function scopedTo(domains: string[], query: QueryGateways) {
    const has = (address: string): boolean => domains.some((domain) => address.endsWith(`@${domain}`));
    const scope = {
      organisation: 'town',
      domains: () => domains,
      has,
      hasRawAddress: has,
      hasRawDomain: () => false,
    };
    return scopedTraces(query, scope);
  }
  let count = 0;
  const traceSent = (folder: string, spoolId: string, to: Record<string, string>, more = {}): void =>
    traceMessage(folder, { spoolId, atMs: NOW + ++count, from: 'ann@example.org', to, ...more });
  const traceRejected = (folder: string, sender: string, recipient = 'nobody@example.org'): void =>
    traceRejection(folder, NOW + ++count, sender, recipient);

  /** The IDs of the messages and the senders of the rejections on all pages, in the order of their times. A `!` marks a rejection. */
  async function searchAll(request: Partial<ListRequest>, source = traces): Promise<string[]> {
    const found: string[] = [];
    for (let before: string | null = null; ;) {
      const {
        rows,
        rejections = [],
        next,
      } = await listMessages(source, { ...UNFILTERED, ...request, before });
      assert.ok(rows.length + rejections.length <= (request.limit ?? UNFILTERED.limit));
      const page = [...rows, ...rejections].sort((a, b) =>
        request.order ? a.atMs - b.atMs : b.atMs - a.atMs,
      );
      found.push(...page.map((row) => ('spoolId' in row ? row.spoolId : `!${row.sender}`)));
      if (next === null) return found;
      before = next;
    }
  }

  async function withStore(change: (store: ClassicLevel) => Promise<unknown>): Promise<void> {
    await closeIndexes();
    const store = new ClassicLevel(join(layouts[0].web, 'trace-index'));
    await change(store);
    await store.close();
    await openIndexes();
  }

  it('finds any part of an address among accepted and rejected mail on all gateways', async () => {
    traceSent(firstJournals, 'karl', { 'Karl.Winter@practice.example': 'clear' });
    traceRejected(secondJournals, 'eva.winter@insurer.example');
    traceSent(secondJournals, 'town', { 'post@winterthur.example': 'clear' });
    traceSent(firstJournals, 'other', { 'summer@practice.example': 'clear' });
    assert.deepEqual(await searchAll({ search: 'WINTER' }), ['town', '!eva.winter@insurer.example', 'karl']);
    assert.deepEqual(await searchAll({ search: 'inter@practice.example' }), ['karl']);
    assert.deepEqual(await searchAll({ search: 'winter practice' }), ['karl']);
    assert.deepEqual(await searchAll({ from: 'winter' }), ['!eva.winter@insurer.example']);
    assert.deepEqual(await searchAll({ to: 'winter' }), ['town', 'karl']);
    assert.deepEqual(await searchAll({ search: '<town@mail.test>' }), ['town']);
    assert.deepEqual(await searchAll({ search: 'winter', rejected: undefined }), ['town', 'karl']);
    assert.deepEqual(await searchAll({ search: '550', rejected: 'only' }), ['!eva.winter@insurer.example']);
  });

  it('does not match part of another address in a search for an exact address', async () => {
    traceSent(firstJournals, 'joanna', { 'joanna@partner.example': 'clear' });
    traceRejected(firstJournals, 'hanna@partner.example');
    assert.deepEqual(await searchAll({ address: 'anna@partner.example' }), []);
    assert.deepEqual(await searchAll({ address: '@partner.example' }), ['!hanna@partner.example', 'joanna']);
  });

  it("does not show in its cursor that another organisation's address got the same messages", async () => {
    for (let n = 0; n < 15; n++)
      traceSent(n % 2 ? firstJournals : secondJournals, `both${n}`, {
        'clerk@borough.example': 'clear',
        'nurse@clinic.example': 'clear',
      });
    const page = (search: string) =>
      listMessages(scopeTraces('borough.example'), { ...UNFILTERED, search, limit: 1 });
    assert.deepEqual(await page('nurse@clinic.example'), await page('nobody@clinic.example'));
    assert.equal(
      (await searchAll({ search: 'clerk@borough', limit: 2 }, scopeTraces('borough.example'))).length,
      15,
    );
  });

  it('finds a part that many addresses share', async () => {
    for (let n = 0; n < 1_200; n++)
      traceSent(firstJournals, `m${n}`, { [`u${n}.${n % 12 ? 'all' : 'all.some'}@p.example`]: 'clear' });
    assert.equal((await searchAll({ search: '.some', limit: 100 })).length, 100);
    assert.equal((await searchAll({ search: '.all', limit: 1_000 })).length, 1_200);
  });

  it('pages through accepted and rejected mail in either order, and lists each entry once', async () => {
    const expected = Array.from({ length: 40 }, (_, n) => {
      const folder = n % 4 === 0 ? firstJournals : secondJournals;
      if (n % 3 === 0) traceSent(folder, `m${n}`, { 'bob@p.example': 'clear' });
      else traceRejected(folder, `s${n}@p.example`);
      return n % 3 === 0 ? `m${n}` : `!s${n}@p.example`;
    });
    assert.deepEqual(await searchAll({ limit: 3 }), expected.toReversed());
    assert.deepEqual(await searchAll({ limit: 3, order: 'atMs' }), expected);
  });

  it('reports the time at which it stopped if it could not scan all messages', async () => {
    for (let n = 0; n < 1_100; n++) traceSent(firstJournals, `m${n}`, { 'bob@p.example': 'clear' });
    const nothingVisible = createClusterTraces(queryGateways, {
      visibleParts: () => null,
      matchesVisible: () => false,
      visibleRejection: () => null,
    });
    const { rows, stoppedAtMs = 0 } = await listMessages(nothingVisible, UNFILTERED);
    assert.deepEqual(rows, []);
    assert.ok(stoppedAtMs > NOW + count - 1_100 && stoppedAtMs < NOW + count);
  });

  it('filters by direction, status, and the protection of the external leg', async () => {
    const layer = { kind: 'encrypted', technology: 'openpgp', outcome: 'opened' };
    const inbound = (spoolId: string, layers: object[]): void =>
      traceSent(
        firstJournals,
        spoolId,
        { 'ann@example.org': 'clear' },
        { from: 'bob@p.example', verdict: { layers } },
      );
    traceSent(firstJournals, 'signed', { 'bob@p.example': 'smime signed' });
    traceSent(firstJournals, 'mixed', { 'bob@p.example': 'smime encrypted', 'eve@p.example': 'clear' });
    traceSent(firstJournals, 'with-colleague', {
      'bob@p.example': 'smime encrypted',
      'joe@example.org': 'clear',
    });
    traceSent(firstJournals, 'internal', { 'joe@example.org': 'clear' });
    traceSent(firstJournals, 'half-held', { 'bob@p.example': 'pdf', 'eve@p.example': 'hold' });
    inbound('decrypted', [layer]);
    inbound('attachment-only', [{ ...layer, whole: false }]);
    traceRejected(firstJournals, 'eve@p.example');
    assert.deepEqual(await searchAll({ encryption: 'unencrypted', direction: 'outbound' }), [
      'mixed',
      'signed',
    ]);
    assert.deepEqual(await searchAll({ encryption: 'unencrypted', direction: 'inbound' }), [
      'attachment-only',
    ]);
    assert.deepEqual(await searchAll({ encryption: 'encrypted' }), [
      'decrypted',
      'half-held',
      'with-colleague',
    ]);
    assert.deepEqual(await searchAll({ direction: 'internal' }), ['internal']);
    assert.deepEqual(await searchAll({ status: 'quarantined' }), ['half-held']);
    assert.deepEqual(await searchAll({ status: 'delivered', search: 'half-held' }), ['half-held']);
  });

  it('classifies protection by where each copy went, not by whom the message was addressed to', async () => {
    const verdict = { layers: [{ kind: 'encrypted', technology: 'smime', outcome: 'opened' }] };
    const inbound = { from: 'bob@p.example', verdict };
    const archive = { 'archive@example.org': 'clear' };
    const home = { 'ann@home.example': 'clear' };
    traceSent(firstJournals, 'archived', { 'bob@p.example': 'smime encrypted' }, { copiedTo: archive });
    traceSent(
      firstJournals,
      'in-archived',
      { 'ann@example.org': 'clear' },
      { ...inbound, copiedTo: archive },
    );
    traceSent(firstJournals, 'in-forwarded', { 'ann@example.org': 'clear' }, { ...inbound, copiedTo: home });
    traceSent(firstJournals, 'forwarded', { 'joe@example.org': 'clear' }, { copiedTo: home });
    assert.deepEqual(await searchAll({ encryption: 'encrypted' }), ['in-archived', 'archived']);
    assert.deepEqual(await searchAll({ encryption: 'unencrypted', direction: 'outbound' }), [
      'forwarded',
      'in-forwarded',
    ]);
    assert.equal((await traces.get('archived')).mail?.answers[0]?.kind, 'encrypted');
  });

  it('still counts and finds the rule from whose quarantine a message was released', async () => {
    traceSent(firstJournals, 'released', { 'bob@p.example': 'hold' }, { rule: 'Executables' });
    traceSent(firstJournals, 'released', { 'bob@p.example': 'clear' });
    const { sources } = await gateways[0]!.handleQuery({ ask: 'rule-hits', sinceMs: 0 });
    assert.deepEqual(
      sources[0]?.hits?.map(({ rule, messages }) => `${rule} ${messages}`),
      ['executables 1', 'outgoing 1'],
    );
    assert.deepEqual(await searchAll({ rule: 'Executables' }), ['released']);
  });

  it('counts a message once for each rule, however many gateways have decided it', async () => {
    const to = { 'bob@p.example': 'clear' };
    for (const spoolId of ['stayed', 'handed-over']) traceSent(firstJournals, spoolId, to);
    traceSent(firstJournals, 'released', { 'bob@p.example': 'hold' }, { rule: 'Executables' });
    for (const spoolId of ['handed-over', 'released', 'undecided']) traceSent(secondJournals, spoolId, to);
    rmSync(join(secondJournals, 'receive.jsonl'));
    const { hits } = await loadClusterHits(queryGateways, 0);
    const countHits = (name: string): number =>
      hits.reduce((sum, { rule, messages }) => sum + (rule === name ? messages : 0), 0);
    assert.equal(countHits('outgoing'), 4);
    assert.equal(countHits('executables'), 1);
  });

  it("shows an organisation's operators their own part of a shared delivery, and their own recalls", async () => {
    const to = { 'a@town.example': 'clear', 'secret@clinic.example': 'clear' };
    traceSent(firstJournals, 'shared', to, { from: 'bob@p.example', isOneCopy: true });
    traceSent(firstJournals, 'recalled', { 'bob@p.example': 'webmail' });
    append(firstJournals, 'protect', {
      event: 'mailbox',
      act: 'taken-back',
      atMs: NOW,
      spoolId: 'recalled',
      recipient: 'bob@p.example',
    });
    const own = scopeTraces('town.example', 'example.org');
    const { mail } = await own.get('shared');
    assert.equal(mail?.status, 'delivered');
    assert.doesNotMatch(JSON.stringify(mail), /secret/);
    assert.equal((await own.get('recalled')).mail?.status, 'recalled');
  });

  it('describes each queued copy by its own protection', async () => {
    const spoolId = 'gateway-1.1.01JDC0A0000000000000000007';
    traceSent(secondJournals, spoolId, { 'bob@p.example': 'smime encrypted', 'eve@p.example': 'clear' });
    const summaries = await traces.summaries(
      [0, 1].map((n) => `${spoolId}.${n}.0123456789ab`).concat('gone'),
    );
    assert.deepEqual(
      summaries.map(({ encryption }) => encryption.map(({ method }) => method)),
      [['smime'], ['none']],
    );
  });

  it("shows an organisation's operators only the rejections of its addresses", async () => {
    traceRejected(firstJournals, 'a@p.example', 'gone@town.example');
    traceRejected(firstJournals, 'b@p.example', 'gone@clinic.example');
    traceRejected(firstJournals, 'forged@town.example', 'gone@clinic.example');
    assert.deepEqual(await searchAll({}, scopeTraces('town.example')), ['!a@p.example']);
  });

  it("neither stops at another organisation's mail nor reveals it in the cursor", async () => {
    traceSent(firstJournals, 'own', { 'a@town.example': 'clear' }, { from: 'bob@p.example' });
    for (let n = 0; n < 12; n++) {
      traceSent(firstJournals, `m${n}`, { 'patient@p.example': 'clear' });
      traceRejected(firstJournals, 'patient@p.example');
    }
    const town = scopeTraces('town.example');
    const probe = await listMessages(town, { ...UNFILTERED, search: 'patient', limit: 1 });
    assert.deepEqual(probe, { rows: [], rejections: [], next: null, silent: [] });
    assert.equal((await listMessages(town, { ...UNFILTERED, limit: 1 })).rows[0]?.spoolId, 'own');
  });

  it("finds an organisation's mail on a gateway of an earlier version, or says why it cannot", async () => {
    traceSent(secondJournals, 'own', { 'a@town.example': 'clear' }, { from: 'bob@p.example' });
    for (let n = 0; n < 12; n++) traceSent(secondJournals, `m${n}`, { 'patient@p.example': 'clear' });
    const releasedFields = ['ask', 'search', 'state', 'before', 'limit', 'spoolIds'];
    const trace = async (_: string, text: string): Promise<string | null> =>
      Object.keys(JSON.parse(text)).every((key) => releasedFields.includes(key))
        ? JSON.stringify(await gateways[1]!.handleQuery(JSON.parse(text)))
        : null;
    const members = [LOG_FORMAT, LOG_FORMAT - 1].map((maxLogFormat, n) => ({
      node: `n${n}`,
      name: `gw-${n}`,
      role: 'voter',
      alive: true,
      maxLogFormat,
    }));
    const cluster = createOtherGateways(
      {
        follow(onView) {
          onView({ mode: 'voter', self: 'n0', quorum: true, members } as unknown as ClusterView);
          return { stop() {} } as never;
        },
      },
      { probes: async () => [] },
    );
    const town = scopedTo(['town.example'], createGatewayQuerier(gateways[0]!, { trace }, cluster));
    const plain = { search: '', state: null, before: null, limit: 5 };
    const { rows, next, silent } = await listMessages(town, plain);
    assert.deepEqual(
      rows.map(({ spoolId }) => spoolId),
      ['own'],
    );
    assert.equal(next, null);
    assert.deepEqual(silent, []);
    const filtered = await listMessages(town, { ...plain, rejected: 'include' });
    assert.deepEqual(filtered.rows, []);
    assert.deepEqual(filtered.silent, [{ name: 'gw-1', hasCopy: false, isOutdated: true }]);
  });

  it('upgrades the index of an earlier version without losing messages that the journals no longer have', async () => {
    traceSent(firstJournals, 'karl', { 'karl.winter@practice.example': 'clear' });
    await searchAll({});
    for (const journal of ['receive', 'protect', 'send']) rmSync(join(firstJournals, `${journal}.jsonl`));
    await withStore(async (store) => {
      for (const prefix of ['address!', 'term!direction!'])
        await store.clear({ gt: prefix, lt: `${prefix}\uffff` });
      await store.put('format', '2');
    });
    assert.deepEqual(await searchAll({ search: 'winter', direction: 'outbound' }), ['karl']);
  });

  it('continues an interrupted upgrade of the index', async () => {
    for (const id of ['a', 'b']) traceSent(firstJournals, id, { 'bob@p.example': 'clear' });
    await searchAll({});
    await withStore(async (store) => {
      await store.clear({ gt: 'term!direction!', lt: 'term!direction!\uffff' });
      await store.put('format', '2');
      await store.put('reindexed', 'mail!a');
    });
    assert.deepEqual(await searchAll({ direction: 'outbound' }), ['b'], 'starts after the checkpoint');
    assert.deepEqual(await searchAll({ state: 'sent' }), ['b', 'a'], 'keeps what it has already written');
  });

  it('keeps only the newest rejections, and no expired ones', async () => {
    for (const sender of ['a', 'b', 'c', 'd']) traceRejected(firstJournals, sender);
    await searchAll({});
    await withStore((store) => pruneRejections(store, 0, 3));
    assert.deepEqual(await searchAll({}), ['!d', '!c', '!b']);
    await withStore((store) => pruneRejections(store, NOW + count));
    assert.deepEqual(await searchAll({}), ['!d']);
  });
});
