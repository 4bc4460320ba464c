/**
 * A stand-in for SwissSign's RA REST API 3.5. The vendor's OpenAPI description (github.com/SwissSign-AG/RaApi) has no
 * licence, so the schemas below restate its field names, types and patterns. Unknown fields are rejected.
 */
import { z } from 'zod';
import {
  type VendorOrder,
  type VendorReply,
  type VendorRequest,
  type VendorServer,
  vendorServer,
} from './vendor-server.ts';

const uuid = (prefix: string, number: number): string =>
  `${prefix}-00000000-0000-4000-8000-${String(number).padStart(12, '0')}`;

export const SWISSSIGN = {
  user: 'gateway.account',
  apiKey: 'n1d+UaD&MoO=JSG4',
  silver: uuid('pma', 1),
  gold: uuid('pma', 2),
} as const;

const TOKEN = 'eyJh.eyJz.c2ln';
const ISSUER_NAME = 'CN=Issuing,O=SwissSign stand-in';
const PRODUCTS = [
  { uuid: SWISSSIGN.silver, productName: 'SwissSign Personal S/MIME E-Mail ID Silver', keyType: 'RSA_2048' },
  { uuid: SWISSSIGN.gold, productName: 'SwissSign Pro S/MIME E-Mail ID Gold', keyType: 'RSA_2048' },
];
const STATUS = {
  pending: 'PENDING_AUTH',
  issued: 'ISSUED',
  rejected: 'REJECTED',
  revoked: 'REVOKED',
} as const;

const tags = z.array(z.string()).optional();
const issueRequest = z.strictObject({
  productReference: z.string().regex(/^pma-[0-9a-f-]{36}$/),
  csr: z.string(),
  overrides: z.strictObject({ subjectDN: z.string() }).optional(),
  tags,
  acceptTandC: z.boolean().optional(),
});
const searchRequest = z.strictObject({ serialNumber: z.string().optional(), tags });
const revocationRequests = z.array(
  z.strictObject({
    serialNumber: z.string(),
    issuerName: z.literal(ISSUER_NAME),
    revocationReason: z.enum([
      'UNUSED',
      'KEY_COMPROMISE',
      'AFFILIATION_CHANGED',
      'SUPERSEDED',
      'CESSATION_OF_OPERATION',
    ]),
    revocationRequestor: z.string(),
  }),
);

export const swisssignError = (status: number, message: string): VendorReply => ({
  status,
  body: { uuid: uuid('err', 0).slice(4), errorCode: '<011.351.0001>', errorMessages: [message] },
});
const pemToBase64 = (pem: string): string => pem.replace(/-----[^-]+-----|\s/g, '');

export const swisssignServer = (host = '127.0.0.1'): Promise<VendorServer> =>
  vendorServer('SwissSign stand-in', host, (request, server) => {
    try {
      return respond(request, server);
    } catch (error) {
      return swisssignError(400, (error as Error).message);
    }
  });

function respond({ method, url, headers, body }: VendorRequest, server: VendorServer): VendorReply {
  const ok = (value: unknown): VendorReply => ({ status: 200, body: value });
  if (method !== 'POST') return swisssignError(404, 'Not found');
  if (url.pathname.startsWith('/v2/jwt/')) {
    const isKnown =
      url.pathname === `/v2/jwt/${SWISSSIGN.user}` &&
      headers['content-type'] === 'application/x-www-form-urlencoded' &&
      new URLSearchParams(body).get('userSecret') === SWISSSIGN.apiKey;
    return isKnown ? ok(TOKEN) : swisssignError(401, 'Unauthorized');
  }
  if (headers.authorization !== `Bearer ${TOKEN}`) return swisssignError(401, 'Unauthorized');
  const json = (): unknown => (headers['content-type'] === 'application/json' ? JSON.parse(body) : null);
  const view = (order: VendorOrder) => ({
    uuid: uuid('ord', server.orders.indexOf(order)),
    status: STATUS[order.state],
    tags: (order.body.tags ?? null) as string[] | null,
    certificate: order.certificate && {
      issuer: ISSUER_NAME,
      serial: order.certificate.serial.replace(/^0+/, ''),
    },
  });
  switch (url.pathname) {
    case '/v2/clients':
      return ok([{ uuid: uuid('cli', 1), name: 'MPKI0000001 - Example Hospital', products: PRODUCTS }]);
    case '/v2/issue': {
      const order = issueRequest.parse(json());
      if (!PRODUCTS.some((item) => item.uuid === order.productReference)) throw new Error('Invalid product');
      return ok(view(server.order(order.csr, order)));
    }
    case '/v2/orders': {
      const search = searchRequest.parse(json());
      const serial = new RegExp(`^${search.serialNumber?.replaceAll('*', '.*') ?? '.*'}$`);
      const matches = (order: ReturnType<typeof view>): boolean =>
        serial.test(order.certificate?.serial ?? '') &&
        (search.tags ?? []).every((tag) => order.tags?.includes(tag));
      return ok(server.orders.map(view).filter(matches));
    }
    case '/v2/revoke':
      for (const { serialNumber, revocationReason } of revocationRequests.parse(json())) {
        const order = server.orders.find((item) => view(item).certificate?.serial === serialNumber);
        if (order?.state !== 'issued') throw new Error('The certificate cannot be revoked');
        if (!server.needsApproval) server.revoke(order, revocationReason);
      }
      return { status: 204 };
  }
  const [, reference, part = ''] = /^\/v2\/order\/([^/]+)(?:\/(.+))?$/.exec(url.pathname) ?? [];
  const order = server.orders.find((item) => view(item).uuid === reference);
  if (order && part === '') return ok(view(order));
  if (order && part === 'tasks') return ok([{ error: null }, { error: 'Rejected by the RA operator' }]);
  if (order?.certificate && part === 'certificate/chain')
    return ok([order.certificate.pem, ...server.chain].map(pemToBase64));
  return swisssignError(404, 'Not found');
}
