/**
 * Web Key Directory (draft-koch-openpgp-webkey-service §3.1): serves an address's OpenPGP key under its mail domain's
 * `.well-known`. With the advanced method, the host is `openpgpkey.<domain>` and the domain is in the path; with the
 * direct method, the host is the domain.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { wkdName } from '#node/formats/crypto/openpgp/wkd-name.ts';
import type { PublishedUser } from './lookup/port.ts';
import type { KeySource } from './lookup/rate-limit.ts';
import { allowCrossOrigin, KEY_AGE_MAX_S, sendLookupFailure, sendNotFound, sendText } from './responses.ts';

const ROOT = '/.well-known/openpgpkey';
const NAME = /^[a-z0-9]{32}$/;
const LOCAL_CHARS_MAX = 254;

interface WkdRoute {
  readonly Params: { readonly domain?: string; readonly name: string };
  readonly Querystring: { readonly l?: unknown };
}

export function serveWkd(app: FastifyInstance, { keys, lookUp }: KeySource): void {
  const requestedDomain = ({ params, hostname }: FastifyRequest): string =>
    (params as WkdRoute['Params']).domain ?? hostname.replace(/:\d+$/, '');

  async function findUser(request: FastifyRequest<WkdRoute>): Promise<PublishedUser | null> {
    const domain = requestedDomain(request);
    const { name } = request.params;
    const { l: local } = request.query;
    if (local === undefined) return keys.findByWebKeyName({ domain, name });
    // `l` is the original local part, which must match the hash in the path.
    if (typeof local !== 'string' || local.length > LOCAL_CHARS_MAX || wkdName(local) !== name) return null;
    return keys.findByAddress({ address: `${local}@${domain}` });
  }

  const serveKey = async (request: FastifyRequest<WkdRoute>, reply: FastifyReply): Promise<FastifyReply> => {
    if (!NAME.test(request.params.name)) return sendNotFound(reply);
    const query = () => findUser(request);
    const found = await lookUp(request.ip, query, ({ openPgp }) => openPgp);
    allowCrossOrigin(reply);
    if (found.kind !== 'found') return sendLookupFailure(reply, found);
    return reply
      .header('cache-control', `public, max-age=${KEY_AGE_MAX_S}`)
      .type('application/octet-stream')
      .send(Buffer.from(found.value.publicKey));
  };

  /** The presence of this file tells clients that there is a directory (§4.5). It may be empty. */
  const servePolicy = async (request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> => {
    const domain = requestedDomain(request);
    const found = await lookUp(request.ip, async () => (await keys.isPublished({ domain })) || null);
    allowCrossOrigin(reply);
    return found.kind === 'found' ? sendText(reply, 200, '') : sendLookupFailure(reply, found);
  };

  for (const prefix of [ROOT, `${ROOT}/:domain`]) {
    app.get(`${prefix}/hu/:name`, serveKey);
    app.get(`${prefix}/policy`, servePolicy);
  }
}
