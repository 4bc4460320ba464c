/** The search page and its downloads. A search has a shareable URL: `/?address=alice@example.org`. */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { parseMailbox } from '#domain/formats/address/address.ts';
import { isLanguage } from '#domain/kernel/language.ts';
import { encodeCertificatesOnly } from '#node/formats/crypto/cms/certificates-only.ts';
import { writeArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { DEFAULT_BRANDING, type PageContext } from '#node/partners/page-kit/frame.ts';
import { browserLanguage } from '#node/partners/page-kit/http.ts';
import { serveAssets } from '../page-kit/app.ts';
import { sendPage } from '../page-kit/http.ts';
import type { PublishedCa, PublishedUser } from './lookup/port.ts';
import type { KeySource } from './lookup/rate-limit.ts';
import { sendLookupFailure, sendNotFound } from './responses.ts';
import { searchPage } from './search-page.ts';

const ADDRESS_CHARS_MAX = 320;

interface SearchRoute {
  readonly Querystring: { readonly address?: unknown; readonly language?: unknown };
}

interface Download {
  readonly type: string;
  readonly extension: string;
  /** Returns null if the user has no such key. */
  extract(user: PublishedUser): Uint8Array | null;
}

const DOWNLOADS: Readonly<Record<string, Download>> = {
  'certificate.cer': {
    type: 'application/pkix-cert',
    extension: 'cer',
    extract: ({ certificates }) => certificates[0]?.der ?? null,
  },
  'certificates.p7b': {
    type: 'application/pkcs7-mime',
    extension: 'p7b',
    extract: ({ certificates }) => {
      const certificateList = certificates.flatMap(({ der, chain }) => [der, ...chain]);
      const unique = new Map(certificateList.map((der) => [Buffer.from(der).toString('base64'), der]));
      return unique.size === 0 ? null : encodeCertificatesOnly([...unique.values()]);
    },
  },
  'key.asc': {
    type: 'application/pgp-keys',
    extension: 'asc',
    extract: ({ openPgp }) => openPgp && writeArmour('PUBLIC KEY BLOCK', openPgp.publicKey),
  },
};

export function servePage(
  app: FastifyInstance,
  { keys, lookUp }: KeySource,
  loadCas: () => Promise<readonly PublishedCa[]>,
): void {
  serveAssets(app);

  async function buildPageContext(request: FastifyRequest<SearchRoute>): Promise<PageContext> {
    const { language: requestedLanguage } = request.query;
    const language = isLanguage(requestedLanguage) ? requestedLanguage : browserLanguage(request);
    const host = request.hostname.replace(/:\d+$/, '').slice(0, 253);
    const findBranding = async () => (await keys.branding({ host, language })) ?? DEFAULT_BRANDING;
    const found = await lookUp(request.ip, findBranding);
    const branding = found.kind === 'found' ? found.value : DEFAULT_BRANDING;
    return { language, branding, root: './', returnPath: null };
  }

  app.get('/', async (request: FastifyRequest<SearchRoute>, reply: FastifyReply) => {
    const query = readAddressParam(request);
    const parsed = parseMailbox(query);
    const address = parsed.ok ? parsed.address.text : null;
    const [pageContext, cas] = await Promise.all([buildPageContext(request), loadCas().catch(() => [])]);
    const found = address === null ? null : await lookUp(request.ip, () => keys.findByAddress({ address }));
    let status = 200;
    if (found?.kind === 'rate-limited') status = 429;
    else if (found?.kind === 'unavailable') status = 503;
    const text = searchPage(pageContext, { query, found, cas });
    return sendPage(reply, status, text);
  });

  for (const [name, { type, extension, extract }] of Object.entries(DOWNLOADS))
    app.get(`/${name}`, async (request: FastifyRequest<SearchRoute>, reply: FastifyReply) => {
      const address = readAddressParam(request);
      if (!parseMailbox(address).ok) return sendNotFound(reply);
      const found = await lookUp(request.ip, () => keys.findByAddress({ address }), extract);
      if (found.kind !== 'found') return sendLookupFailure(reply, found);
      const file = `${address.replace(/[^A-Za-z0-9@._-]/g, '_')}.${extension}`;
      return reply
        .header('content-disposition', `attachment; filename="${file}"`)
        .type(type)
        .send(Buffer.from(found.value));
    });
}

function readAddressParam({ query: { address } }: FastifyRequest<SearchRoute>): string {
  return typeof address === 'string' ? address.trim().slice(0, ADDRESS_CHARS_MAX) : '';
}
