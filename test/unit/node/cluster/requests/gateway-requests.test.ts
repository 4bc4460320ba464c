/** Requests between the admin servers of two gateways. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { z } from 'zod';
import {
  createPeerRequestDispatcher,
  definePeerRequest,
  peerHandler,
  sendRequest,
} from '#node/cluster/requests/gateway-requests.ts';

const DOUBLE = definePeerRequest(
  'double',
  z.strictObject({ value: z.int() }),
  z.object({ doubled: z.int() }),
);
const handler = peerHandler(DOUBLE, ({ value }) => ({ doubled: 2 * value }));
const serve = createPeerRequestDispatcher([handler]);

describe('a request between admin servers', () => {
  it('has the format that earlier releases use', async () => {
    const sent: string[] = [];
    async function adminRequest(_node: string, text: string): Promise<string> {
      sent.push(text);
      return JSON.stringify(await serve(JSON.parse(text)));
    }
    assert.deepEqual(await sendRequest({ adminRequest }, 'b', DOUBLE, { value: 2 }), { doubled: 4 });
    assert.deepEqual(sent, ['{"ask":"double","value":2}']);
  });

  it('yields null for a missing or invalid response', async () => {
    for (const response of [null, 'not JSON', '{"doubled":"four"}'])
      assert.equal(
        await sendRequest({ adminRequest: async () => response }, 'b', DOUBLE, { value: 2 }),
        null,
      );
  });

  it('is rejected if it is unknown or invalid', async () => {
    const requests = [
      null,
      7,
      'double',
      {},
      { ask: 'constructor' },
      { ask: ['double'], value: 2 },
      { ask: 'double' },
      { ask: 'double', value: 2, extra: true },
    ];
    for (const request of requests) await assert.rejects(serve(request), { code: 'malformed' });
  });

  it('cannot have two handlers', () => {
    assert.throws(() => createPeerRequestDispatcher([handler, handler]), /two handlers/);
  });
});
