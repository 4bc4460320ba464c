/** Which queued messages are put on hold for a withdrawn key, and what is reported. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { holdMessagesForKey } from '#node/admin/features/mail/queue/key-holds.ts';

const KEY = { id: 'smime/aa', owners: ['bob@partner.example'] };
const ACTOR = { actor: 'cli', reason: 'stolen', requestId: 'request', atMs: 0 };
const copies = [
  { queueId: 'earlier', protection: 'smime signed and encrypted' },
  { queueId: 'earlier-signed', protection: 'smime signed' },
  { queueId: 'earlier-openpgp', protection: 'openpgp encrypted' },
  { queueId: 'other-key', protection: 'smime encrypted' },
];
const traces = { get: async () => ({ mail: { decision: { recipients: [{ copies }] } } }) };

/** Lists one row per page. */
const fakeQueue = (rows: object[], gaps = {}) => ({
  async listQueuedEverywhere({ after }: { after: string | null }) {
    const index = Number(after);
    const next = index + 1 < rows.length ? String(index + 1) : null;
    return { rows: [rows[index]], next, fresh: 0, silent: [], partial: [], ...gaps };
  },
  actOnMany: async ({ ids }: { ids: string[] }) =>
    ids.map((id) => ({ id, problem: id === 'gone' ? 'Too late' : null })),
});

it('holds the messages encrypted to the key, or with its technology if an earlier version queued them', async () => {
  const queue = fakeQueue([
    { queueId: 'other-key', encryptedTo: ['smime/bb'] },
    { queueId: 'shared', encryptedTo: ['smime/bb', KEY.id] },
    ...['earlier', 'earlier-signed', 'earlier-openpgp'].map((queueId) => ({ queueId })),
  ]);
  assert.deepEqual((await holdMessagesForKey(queue, traces, KEY, ACTOR)).onHold, ['shared', 'earlier']);
});

it('reports what it could not check or put on hold', async () => {
  const gaps = { fresh: 2, silent: ['gw-2'], partial: ['gw-3'] };
  const queue = fakeQueue([{ queueId: 'gone', encryptedTo: [KEY.id] }], gaps);
  assert.deepEqual(await holdMessagesForKey(queue, traces, KEY, ACTOR), {
    onHold: [],
    failed: [{ id: 'gone', problem: 'Too late' }],
    unread: 2,
    silent: ['gw-2', 'gw-3'],
  });
});
