/**
 * The queues and quarantines of several gateways as one paginated list, in every order, including gateways of an
 * earlier version.
 */

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { createClusterQueue } from '#node/admin/features/mail/queue/cluster-queue.ts';
import type { LocalQueue } from '#node/admin/features/mail/queue/local-queue.ts';
import { queueHandlers } from '#node/admin/features/mail/queue/queue-handlers.ts';
import { quarantineQuerySchema, queuedQuerySchema } from '#node/admin/features/mail/queue/queue-protocol.ts';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { buildQueuedList } from '#node/admin/features/mail/queue/queued-messages.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { journalPath } from '#node/storage/queue/queue-state.ts';

const root = mkdtempSync(join(tmpdir(), 'sealgate-waiting-'));
after(() => rmSync(root, { recursive: true, force: true }));

const upTo = (count: number): number[] => Array.from({ length: count }, (_, n) => n);
const getId = (n: number): string => `m-${String(n).padStart(4, '0')}`;
/** Three messages per millisecond; the senders differ in case. */
const buildMessage = (n: number) => ({
  spoolId: getId(n),
  sender: `${'aBcD'[n % 4]}@example.org`,
  atMs: 990 + Math.floor(n / 3),
  to: `to@d${n}.example`,
});

/** A gateway whose queue and quarantine hold whatever is currently in `messageNumbers`. */
function createLocalLists(messageNumbers: number[]): LocalQueue {
  const layout = dataLayout(mkdtempSync(join(root, 'gateway-')));
  mkdirSync(layout.queueState, { recursive: true });
  const states = messageNumbers.map(buildMessage).map(({ atMs, to, ...message }) => ({
    ...message,
    queueId: message.spoolId,
    queuedAtMs: atMs,
    held: false,
    lastAnswer: '451 later',
    recipients: [{ address: to, state: 'waiting' }],
  }));
  writeFileSync(journalPath(layout), states.map((state) => `${JSON.stringify(state)}\n`).join(''));
  const listQuarantined = (): QuarantineRow[] =>
    messageNumbers.map(buildMessage).map(({ atMs, to, ...message }) => ({
      ...message,
      holdId: message.spoolId,
      heldAtMs: atMs,
      recipients: [to],
      sizeBytes: 1,
      reason: 'held by rule',
      rule: 'Look',
      kind: 'rule',
    }));
  const lists: Pick<LocalQueue, 'listQuarantined' | 'listQueued'> = {
    listQuarantined,
    listQueued: async (query) => buildQueuedList(listQueue(layout), query),
  };
  return lists as LocalQueue;
}

type Responder = (query: string) => Promise<string | null>;

const currentGateway =
  (localQueue: LocalQueue): Responder =>
  async (text) =>
    JSON.stringify(await createPeerRequestDispatcher(queueHandlers(localQueue))(JSON.parse(text)));

/** An earlier version rejects unknown parameters, and its responses have no `next`. */
const olderGateway =
  (localQueue: LocalQueue): Responder =>
  async (text) => {
    const { question: query } = JSON.parse(text);
    if ('order' in query || 'after' in query || query.limit > 500) return null;
    const response = await createPeerRequestDispatcher(queueHandlers(localQueue))(JSON.parse(text));
    return JSON.stringify(response, (name, value) =>
      /^(next|hasMoreDomains)$/.test(name) ? undefined : value,
    );
  };

function createClusterLists(localQueue: LocalQueue, other: Responder) {
  const gateways: OtherGateways = {
    self: () => ({ node: 'one', name: 'gw-1' }),
    isStandalone: false,
    isMember: true,
    queryAll: async (query) => [{ node: 'two', name: 'gw-2', response: await query('two') }],
    close: () => {},
  };
  const queue = createClusterQueue(localQueue, gateways, (_, query) => other(query));
  return {
    listQuarantined: (query: object) => queue.listQuarantinedEverywhere(quarantineQuerySchema.parse(query)),
    listQueued: (query: object) => queue.listQueuedEverywhere(queuedQuerySchema.parse(query)),
  };
}

type Lists = ReturnType<typeof createClusterLists>;

async function listAllPages(list: Lists[keyof Lists], query: object): Promise<string[]> {
  const ids: string[] = [];
  let cursor: string | null = null;
  do {
    const { rows, next }: Awaited<ReturnType<typeof list>> = await list({ ...query, after: cursor });
    ids.push(...rows.map(({ spoolId }) => spoolId));
    cursor = next;
  } while (cursor !== null);
  return ids;
}

describe('the waiting messages of all gateways', () => {
  const messageNumbers = upTo(60);
  const few = messageNumbers.filter((n) => n % 5 === 0);
  const many = messageNumbers.filter((n) => n % 5 !== 0);
  const bySender = messageNumbers.toSorted((a, b) => (a % 4) - (b % 4)).map(getId);

  for (const [version, createResponder] of Object.entries({
    'the same': currentGateway,
    'an earlier': olderGateway,
  })) {
    it(`are listed page by page, each once, in the requested order, if the other gateway runs ${version} version`, async () => {
      const { listQuarantined, listQueued } = createClusterLists(
        createLocalLists(few),
        createResponder(createLocalLists(many)),
      );
      for (const [list, time] of [
        [listQuarantined, 'heldAtMs'],
        [listQueued, 'queuedAtMs'],
      ] as const) {
        assert.deepEqual(await listAllPages(list, { limit: 7 }), messageNumbers.map(getId));
        assert.deepEqual(
          await listAllPages(list, { limit: 7, order: `-${time}` }),
          messageNumbers.map(getId).reverse(),
        );
        assert.deepEqual(await listAllPages(list, { limit: 7, order: 'sender' }), bySender);
        assert.deepEqual(await listAllPages(list, { limit: 7, order: '-sender' }), bySender.toReversed());
        assert.deepEqual(await listAllPages(list, { limit: 7, sender: 'b@' }), bySender.slice(15, 30));
        const { total, next, silent, partial } = await list({ limit: 60 });
        assert.deepEqual(
          { total, next, silent, partial },
          { total: 60, next: null, silent: [], partial: [] },
        );
      }
    });
  }

  it('are paged to the end if only the other gateway has any', async () => {
    const { listQuarantined } = createClusterLists(
      createLocalLists([]),
      currentGateway(createLocalLists(messageNumbers)),
    );
    assert.deepEqual(await listAllPages(listQuarantined, { limit: 20 }), messageNumbers.map(getId));
  });

  it('are not skipped if messages from the previous page have left in the meantime', async () => {
    const remaining = upTo(9);
    const { listQuarantined } = createClusterLists(
      createLocalLists([]),
      currentGateway(createLocalLists(remaining)),
    );
    const { next } = await listQuarantined({ limit: 4 });
    remaining.splice(0, 4);
    assert.equal((await listQuarantined({ limit: 4, after: next })).rows[0]?.spoolId, getId(4));
  });

  it('name a gateway that does not respond, and an older one that has more than it can list', async () => {
    const { listQueued } = createClusterLists(
      createLocalLists([700]),
      olderGateway(createLocalLists(upTo(600))),
    );
    const { rows, total, next, partial } = await listQueued({ limit: 2000 });
    assert.equal(rows.length, 501);
    assert.equal(total, 601);
    assert.equal(next, null);
    assert.deepEqual(partial, ['gw-2']);
    assert.deepEqual(
      (await createClusterLists(createLocalLists([1]), async () => null).listQuarantined({})).silent,
      ['gw-2'],
    );
  });

  it('report when the list of domains is incomplete', async () => {
    const readDomains = async (count: number) => {
      const { listQueued } = createClusterLists(
        createLocalLists([5000]),
        currentGateway(createLocalLists(upTo(count - 1))),
      );
      const { domains, hasMoreDomains } = await listQueued({});
      return { count: domains.length, hasMoreDomains };
    };
    assert.deepEqual(await readDomains(1000), { count: 1000, hasMoreDomains: false });
    assert.deepEqual(await readDomains(1001), { count: 1000, hasMoreDomains: true });
  });
});
