/**
 * DigiCert's Secure Email products, through the CertCentral Services API (dev.digicert.com). `url` ends in
 * `/services/v2`, and `secret` is the API key.
 *
 * Before ordering, the address's latest orders are searched for the CSR, so a retry never buys a second certificate.
 */
import { z } from 'zod';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { RevocationReason } from '#domain/pki/certificates/certificate.ts';
import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import type { PersonalName } from '#domain/users/personal-name.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { csrToPem } from '#node/formats/crypto/x509/certificate-request.ts';
import type {
  Connector,
  ConnectorPorts,
  EnrolmentRequest,
  HttpResponse,
  IssuerResponse,
  RevocationResponse,
} from './connector.ts';
import { toShortLine } from './connector.ts';
import {
  catchIssuerError,
  IssuerError,
  openSecret,
  parseHttpsUrl,
  parseJsonResponse,
  requirePersonalName,
  send,
  tryParseJsonResponse,
} from './session.ts';

const MAILBOX = 'secure_email_mailbox';
const SPONSOR = 'secure_email_sponsor';
const PRODUCTS: readonly string[] = [MAILBOX, SPONSOR, 'secure_email_organization'];

const POLL_MS = 30_000;
const SEARCHED_ORDERS_MAX = 20;
const CLOCK_SKEW_MS = 15 * MINUTE_MS;

/** The statuses of an order that will never yield a usable certificate. */
const TERMINAL_STATUSES: readonly string[] = ['rejected', 'revoked', 'canceled', 'expired'];
const REASONS: readonly RevocationReason[] = [
  'keyCompromise',
  'affiliationChanged',
  'superseded',
  'cessationOfOperation',
];

const id = z.number().int();
const orderSchema = z.object({
  id,
  status: z.string(),
  date_created: z.string().nullish(),
  product: z.object({ name_id: z.string().nullish() }).nullish(),
  certificate: z
    .object({ id: id.nullish(), csr: z.string().nullish(), emails: z.array(z.string()).nullish() })
    .nullish(),
  requests: z.array(z.object({ type: z.string().nullish(), status: z.string().nullish() })).nullish(),
});
type Order = z.infer<typeof orderSchema>;

// Empty lists may be omitted, so `page` shows that the response is a list at all.
const ordersSchema = z.union([
  z.object({ orders: z.array(z.object({ id, status: z.string() })) }),
  z.object({ orders: z.null().optional(), page: z.object({ total: z.literal(0) }) }),
]);
const productsSchema = z.object({ products: z.array(z.object({ name_id: z.string(), name: z.string() })) });
const organisationsSchema = z.object({
  organizations: z.array(z.object({ id, name: z.string() })).nullish(),
});
const errorSchema = z.object({ errors: z.array(z.object({ code: z.string(), message: z.string() })) });

/** Throws unless the call succeeds. `rejection` is what status 400 or 404 means for this call. */
type Call = (
  method: 'GET' | 'POST' | 'PUT',
  path: string,
  options?: { readonly body?: object; readonly rejection?: 'refused' },
) => Promise<HttpResponse>;

async function createClient(ports: ConnectorPorts, issuer: ExternalIssuer): Promise<Call> {
  const key = (await openSecret(ports, issuer.secret as string)).trim();
  if (!/^[\x21-\x7e]+$/.test(key)) throw new IssuerError('failed', 'the API key contains invalid characters');
  const headers = { 'x-dc-devkey': key, 'content-type': 'application/json' };
  return async (method, path, { body, rejection } = {}) => {
    const json = body && Buffer.from(JSON.stringify(body));
    const response = await send(ports, issuer, { method, url: `${issuer.url}/${path}`, headers, body: json });
    const { status } = response;
    if (status >= 200 && status < 300) return response;
    const errors = tryParseJsonResponse(response, errorSchema)?.errors ?? [];
    if (status === 401 || errors.some(({ code }) => code.includes('invalid_api_key')))
      throw new IssuerError('failed', 'DigiCert rejected the API key');
    const reason = toShortLine(errors.map(({ code, message }) => `${message} (${code})`).join('; '));
    const isRejected = status === 400 || status === 404;
    const kind = isRejected ? (rejection ?? 'failed') : 'failed';
    throw new IssuerError(kind, reason || `the server returned HTTP status ${status}`);
  };
}

/** `name` is the order's ID or its certificate's serial number. */
const readOrder = async (call: Call, name: string | number, rejection?: 'refused'): Promise<Order> =>
  parseJsonResponse(await call('GET', `order/certificate/${name}`, rejection && { rejection }), orderSchema);

async function findOrder(
  call: Call,
  issuer: ExternalIssuer,
  enrolment: EnrolmentRequest,
): Promise<Order | null> {
  const query = new URLSearchParams({
    'filters[search]': enrolment.address,
    sort: '-date_created',
    limit: String(SEARCHED_ORDERS_MAX),
  });
  const { orders } = parseJsonResponse(await call('GET', `order/certificate?${query}`), ordersSchema);
  for (const listed of orders ?? []) {
    if (TERMINAL_STATUSES.includes(listed.status)) continue;
    const order = await readOrder(call, listed.id);
    if (await isOrderFor(call, order, issuer, enrolment)) return order;
  }
  return null;
}

/** NaN if the order does not say. */
const readCreationTime = ({ date_created }: Order): number => Date.parse(date_created ?? '');

/**
 * Users can have orders of their own that await a CSR. A pending order that does not show one therefore counts as ours only
 * if its date, product and address match. Its certificate is checked once it is issued.
 */
async function isOrderFor(
  call: Call,
  order: Order,
  issuer: ExternalIssuer,
  enrolment: EnrolmentRequest,
): Promise<boolean> {
  const { status, product, certificate } = order;
  const request = Buffer.from(enrolment.csr);
  if (certificate?.csr) return certificate.csr.replace(/\s/g, '').includes(request.toString('base64'));
  if (status === 'issued' && certificate?.id)
    return (await download(call, certificate.id)).some(({ spki }) => request.includes(Buffer.from(spki)));
  const products = issuer.product === SPONSOR ? [SPONSOR, MAILBOX] : [issuer.product];
  return (
    readCreationTime(order) >= enrolment.requestedAtMs - CLOCK_SKEW_MS &&
    // The user's name, and with it the product, may have changed since the order was placed.
    products.includes(product?.name_id ?? '') &&
    certificate?.emails?.join().toLowerCase() === enrolment.address
  );
}

/** The order named in `resume`. Null if there is none, or if it is a user's own older order, which earlier releases could record. */
async function readResumedOrder(
  call: Call,
  { resume, requestedAtMs }: EnrolmentRequest,
): Promise<Order | null> {
  if (resume === '') return null;
  const order = await readOrder(call, resume, 'refused');
  return !order.certificate?.csr && readCreationTime(order) < requestedAtMs - DAY_MS ? null : order;
}

/** The product for employees is only for people, so everyone else gets the one for mailboxes. */
function chooseProduct(
  { product }: ExternalIssuer,
  enrolment: EnrolmentRequest,
): { product: string | undefined; name: PersonalName | null } {
  if (product !== SPONSOR) return { product, name: null };
  const name = requirePersonalName(enrolment);
  return { product: name ? SPONSOR : MAILBOX, name };
}

async function download(call: Call, certificateId: number): Promise<X509Certificate[]> {
  const { bytes } = await call('GET', `certificate/${certificateId}/download/format/pem_all`);
  const certificates = readCertificateFile(bytes);
  if (certificates.length === 0) throw new IssuerError('failed', 'the download contains no certificate');
  return certificates;
}

async function placeOrder(call: Call, issuer: ExternalIssuer, enrolment: EnrolmentRequest): Promise<Order> {
  const { organisationId } = issuer;
  const { product, name } = chooseProduct(issuer, enrolment);
  const body = {
    certificate: {
      emails: [enrolment.address],
      csr: csrToPem(enrolment.csr),
      signature_hash: 'sha256',
      usage_designation: { primary_usage: 'dual_use' },
      ...(product !== MAILBOX && { common_name_indicator: name ? 'given_name_surname' : 'email_address' }),
      ...(name && { individual: { first_name: name.givenName, last_name: name.surname } }),
    },
    ...(organisationId !== undefined && { organization: { id: Number(organisationId) } }),
    order_validity: { years: 1 },
    auto_renew: 0, // An automatic renewal would be charged for and reuse the old key.
    skip_approval: true,
  };
  const placed = await call('POST', `order/certificate/${product}`, { body, rejection: 'refused' });
  return readOrder(call, parseJsonResponse(placed, z.object({ id })).id);
}

async function toIssuerResponse(call: Call, order: Order, nowMs: number): Promise<IssuerResponse> {
  const { status, certificate } = order;
  const description = `order ${order.id} has the status "${status}"`;
  if (TERMINAL_STATUSES.includes(status)) return { kind: 'refused', reason: description };
  if (status !== 'issued' || !certificate?.id)
    return { kind: 'pending', askAtMs: nowMs + POLL_MS, resume: String(order.id), status: description };
  return { kind: 'issued', certificates: (await download(call, certificate.id)).map(({ der }) => der) };
}

/** Null if the order shows no revocation. */
function readRevocationStatus({ status, requests }: Order): RevocationResponse | null {
  if (status === 'revoked') return { kind: 'revoked' };
  if (!requests?.some((request) => request.type === 'revoke' && request.status === 'pending')) return null;
  return { kind: 'pending', reason: 'an administrator must approve the revocation in CertCentral' };
}

export const digicert: Connector = {
  settings: { secret: 'required', product: 'required', organisationId: 'optional' },

  validateSettings({ product, organisationId }) {
    if (product !== undefined && !PRODUCTS.includes(product))
      return `The product must be one of: ${PRODUCTS.join(', ')}.`;
    if (organisationId === undefined)
      return (product ?? MAILBOX) === MAILBOX ? null : 'This product requires an organisation ID.';
    return /^\d{1,15}$/.test(organisationId) ? null : 'The organisation ID must be a number.';
  },

  mayCertifyPeople: ({ product }) => product === SPONSOR,

  normalizeUrl(input) {
    const url = parseHttpsUrl(input);
    return url && `${url.origin}${url.pathname === '/' ? '/services/v2' : url.pathname}`;
  },

  enrol: (ports, issuer, enrolment) =>
    catchIssuerError(async () => {
      const call = await createClient(ports, issuer);
      const order =
        (await readResumedOrder(call, enrolment)) ??
        (await findOrder(call, issuer, enrolment)) ??
        (await placeOrder(call, issuer, enrolment));
      return toIssuerResponse(call, order, ports.nowMs());
    }),

  revoke: (ports, issuer, { certificate, reason }) =>
    catchIssuerError(async () => {
      const call = await createClient(ports, issuer);
      const order = await readOrder(call, certificate.serial.toUpperCase(), 'refused');
      const existing = readRevocationStatus(order);
      if (existing) return existing;
      const body = { skip_approval: true, ...(REASONS.includes(reason) && { revocation_reason: reason }) };
      await call('PUT', `order/certificate/${order.id}/revoke`, { body, rejection: 'refused' });
      const pendingReason = 'DigiCert accepted the revocation but has not completed it yet';
      return (
        readRevocationStatus(await readOrder(call, order.id)) ?? { kind: 'pending', reason: pendingReason }
      );
    }),

  test: (ports, issuer) =>
    catchIssuerError(async () => {
      const call = await createClient(ports, issuer);
      const { products } = parseJsonResponse(await call('GET', 'product'), productsSchema);
      const { organizations } = parseJsonResponse(await call('GET', 'organization'), organisationsSchema);
      const choices = {
        product: products.flatMap(({ name_id, name }) =>
          PRODUCTS.includes(name_id) ? { id: name_id, name } : [],
        ),
        organisationId: (organizations ?? []).map((item) => ({ id: String(item.id), name: item.name })),
      };
      return { kind: 'connected', choices };
    }),
};
