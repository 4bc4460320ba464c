/**
 * OpenPGP HTTP Keyserver Protocol (draft-shaw-openpgp-hkp-00, as used by GnuPG): lookup by exact address, fingerprint
 * or 64-bit key id. Short ids are ambiguous and partial names would enumerate users, so neither finds anything. Uploads
 * are rejected.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { writeArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { parseUserIdAddress } from '#node/formats/crypto/openpgp/user-id-address.ts';
import type { PublishedKey, PublishedUser } from './lookup/port.ts';
import type { KeySource, LookupResult } from './lookup/rate-limit.ts';
import { allowCrossOrigin, KEY_AGE_MAX_S, sendLookupFailure, sendNotFound, sendText } from './responses.ts';

const KEY_ID_PATTERN = /^0x([0-9a-f]{16}|[0-9a-f]{40}|[0-9a-f]{64})$/i;
const SEARCH_CHARS_MAX = 1000; // An address with a display name.

interface HkpRoute {
  readonly Querystring: { readonly op?: unknown; readonly search?: unknown };
}

export function serveHkp(app: FastifyInstance, { keys, lookUp }: KeySource): void {
  async function findKey(client: string, search: string): Promise<LookupResult<PublishedKey>> {
    const [, id] = KEY_ID_PATTERN.exec(search) ?? [];
    if (id !== undefined) return lookUp(client, () => keys.findByKeyId({ id: id.toLowerCase() }));
    const address = parseUserIdAddress(search);
    const findUser = async (): Promise<PublishedUser | null> =>
      address === null ? null : keys.findByAddress({ address });
    return lookUp(client, findUser, ({ openPgp }) => openPgp);
  }

  app.get('/pks/lookup', async (request: FastifyRequest<HkpRoute>, reply: FastifyReply) => {
    const { op, search } = request.query;
    allowCrossOrigin(reply);
    // §3.1.2: unsupported operations return 501.
    if (op !== 'get' && op !== 'index' && op !== 'vindex')
      return sendText(reply, 501, 'Only get, index and vindex are supported.\n');
    if (typeof search !== 'string' || search.length > SEARCH_CHARS_MAX) return sendNotFound(reply);
    const found = await findKey(request.ip, search.trim());
    if (found.kind !== 'found') return sendLookupFailure(reply, found);
    reply.header('cache-control', `public, max-age=${KEY_AGE_MAX_S}`);
    if (op !== 'get') return sendText(reply, 200, formatIndex(found.value));
    const armour = writeArmour('PUBLIC KEY BLOCK', found.value.publicKey);
    return reply.type('application/pgp-keys').send(armour);
  });

  app.post('/pks/add', (_request, reply) =>
    sendText(
      reply,
      403,
      'This server publishes only the keys of its own users and does not accept uploads.\n',
    ),
  );
}

/** The machine-readable index (§5.2). Colons and non-ASCII characters are percent-encoded. */
function formatIndex(key: PublishedKey): string {
  const { fingerprints, algorithm, bits, createdAtMs, expiresAtMs, revoked, userIds } = key;
  const seconds = (ms: number | null): string => (ms === null ? '' : String(Math.floor(ms / 1000)));
  const times = `${seconds(createdAtMs)}:${seconds(expiresAtMs)}`;
  const [fingerprint = ''] = fingerprints;
  const lines = [
    'info:1:1',
    `pub:${fingerprint.toUpperCase()}:${algorithm}:${bits ?? ''}:${times}:${revoked ? 'r' : ''}`,
    ...userIds.map((userId) => `uid:${encodeURIComponent(userId)}:${times}:`),
  ];
  return `${lines.join('\r\n')}\r\n`;
}
