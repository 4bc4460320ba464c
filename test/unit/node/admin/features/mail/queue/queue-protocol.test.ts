/** Actions travel between gateways in the form of version 1.0.0, whose schemas reject any other field. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createClusterQueue } from '#node/admin/features/mail/queue/cluster-queue.ts';
import type { LocalQueue } from '#node/admin/features/mail/queue/local-queue.ts';
import { queueHandlers } from '#node/admin/features/mail/queue/queue-handlers.ts';
import type { ActionRequest, DomainActionRequest } from '#node/admin/features/mail/queue/queue-types.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';

const ACTOR = { actor: 'cli', reason: 'test', requestId: 'r1', atMs: 1 };
const ID = 'message-1';

/** Two gateways, of which only the other has a message. */
function createTwoGateways() {
  const sent: { where?: string; request?: object }[] = [];
  const applied: string[] = [];
  const localQueue: Partial<LocalQueue> = {
    findCandidates: () => [],
    recordForDomain: async () => {},
    applyForDomain: async () => ({}),
  };
  const remoteQueue: Partial<LocalQueue> = {
    findCandidates(location, id) {
      applied.push(`find in ${location}`);
      return [{ id, recipients: [] }];
    },
    act: async ({ location, action, text }: ActionRequest) =>
      void applied.push(`${action} in ${location}: ${text}`),
    applyForDomain: async ({ action, domain }: DomainActionRequest) => ({
      done: applied.push(`${action} ${domain}`),
    }),
  };
  const gateways: OtherGateways = {
    self: () => ({ node: 'one', name: 'gw-1' }),
    isStandalone: false,
    isMember: true,
    queryAll: async (query) => [{ node: 'two', name: 'gw-2', response: await query('two', false) }],
    close: () => {},
  };
  const dispatch = createPeerRequestDispatcher(queueHandlers(remoteQueue as LocalQueue));
  const queue = createClusterQueue(localQueue as LocalQueue, gateways, async (_, text) => {
    sent.push(JSON.parse(text));
    return JSON.stringify(await dispatch(JSON.parse(text)));
  });
  return { queue, sent, applied };
}

describe('an action for another gateway', () => {
  for (const { location, where, act } of [
    { location: 'queue', where: 'queued', act: 'giveBack' },
    { location: 'quarantine', where: 'held', act: 'sendBack' },
  ] as const)
    it(`sends a bounce in the ${location} under its released name "${act}"`, async () => {
      const { queue, sent, applied } = createTwoGateways();
      await queue.act({ location, action: 'bounce', id: ID, text: 'No' }, ACTOR);
      assert.equal(sent[0]?.where, where);
      assert.deepEqual(sent[1]?.request, { act, id: ID, text: 'No' });
      assert.deepEqual(applied, [`find in ${location}`, `bounce in ${location}: No`]);
    });

  it('sends the release of a domain under its released name "resume"', async () => {
    const { queue, sent, applied } = createTwoGateways();
    await queue.actOnDomain({ action: 'release', domain: 'partner.example' }, ACTOR);
    assert.deepEqual(sent[0]?.request, { act: 'resume', domain: 'partner.example' });
    assert.deepEqual(applied, ['release partner.example']);
  });
});
