/**
 * SwissSign Managed PKI, through its RA REST API 3.5 (github.com/SwissSign-AG/RaApi). `url` ends in `/v2`, `user`
 * the service account with its API key, and `product` a product reference (`pma-…`).
 *
 * Every order is tagged with a digest of its CSR. The tag is looked up first, so a retry never buys a second certificate.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { RevocationReason } from '#domain/pki/certificates/certificate.ts';
import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import { csrToPem } from '#node/formats/crypto/x509/certificate-request.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import type {
  Connector,
  ConnectorPorts,
  EnrolmentRequest,
  HttpResponse,
  IssuerResponse,
} from './connector.ts';
import { toShortLine } from './connector.ts';
import {
  catchIssuerError,
  IssuerError,
  openSecret,
  parseHttpsUrl,
  parseJsonResponse,
  readResponseText,
  requirePersonalName,
  send,
  tryParseJsonResponse,
} from './session.ts';

const POLL_MS = 10_000; // An order for a validated domain takes seconds.
const COMMON_NAME_CHARS_MAX = 64;

const orderSchema = z.object({
  uuid: z.string().regex(/^ord-[0-9a-f-]{36}$/),
  status: z.string(),
  tags: z.array(z.string()).nullish(),
  certificate: z.object({ issuer: z.string(), serial: z.string() }).nullish(),
});
type Order = z.infer<typeof orderSchema>;

const productSchema = z.object({
  uuid: z.string(),
  productName: z.string().default(''),
  keyType: z.string().nullish(),
});
const clientsSchema = z.array(z.object({ name: z.string(), products: z.array(productSchema).nullish() }));
const tasksSchema = z.array(z.object({ error: z.string().nullish() }));
const errorSchema = z.object({ errorMessages: z.array(z.string()) });

/** The statuses of an order that will never yield a usable certificate. */
const TERMINAL_STATUSES: ReadonlyMap<string, string> = new Map([
  ['FAILED', 'failed'],
  ['REJECTED', 'was rejected'],
  ['REVOKED', 'was revoked'],
]);

const KEY_TYPES: ReadonlyMap<string, KeyAlgorithm> = new Map([
  ['RSA_2048', { type: 'rsa', bits: 2048 }],
  ['RSA_3072', { type: 'rsa', bits: 3072 }],
  ['RSA_4096', { type: 'rsa', bits: 4096 }],
  ['EC_secp256r1', { type: 'ec', curve: 'P-256' }],
  ['EC_secp384r1', { type: 'ec', curve: 'P-384' }],
]);

const REASONS: Partial<Record<RevocationReason, string>> = {
  keyCompromise: 'KEY_COMPROMISE',
  affiliationChanged: 'AFFILIATION_CHANGED',
  superseded: 'SUPERSEDED',
  cessationOfOperation: 'CESSATION_OF_OPERATION',
};

/** Throws unless the call succeeds. `rejection` is what status 400 or 404 means for this call. */
type Call = (path: string, body?: unknown, rejection?: 'refused') => Promise<HttpResponse>;

async function signIn(ports: ConnectorPorts, issuer: ExternalIssuer): Promise<Call> {
  const { name, password } = issuer.user as NonNullable<ExternalIssuer['user']>;
  const post = (path: string, headers: Record<string, string>, body: string) =>
    send(ports, issuer, { method: 'POST', url: `${issuer.url}/${path}`, headers, body: Buffer.from(body) });
  const form = new URLSearchParams({ userSecret: await openSecret(ports, password) }).toString();
  const formType = { 'content-type': 'application/x-www-form-urlencoded' };
  const signedIn = await post(`jwt/${encodeURIComponent(name)}`, formType, form);
  if (signedIn.status === 401)
    throw new IssuerError('failed', 'SwissSign rejected the account name or API key');
  if (signedIn.status !== 200) throw new IssuerError('failed', `sign-in failed: ${readErrorText(signedIn)}`);
  const [, token] = /^\s*"?([\w.-]{1,3900})"?\s*$/.exec(readResponseText(signedIn)) ?? [];
  if (!token) throw new IssuerError('failed', 'no SwissSign RA API found at this URL');
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  return async (path, body, rejection) => {
    const response = await post(path, headers, JSON.stringify(body ?? {}));
    const { status } = response;
    if (status === 200 || status === 204) return response;
    const isRejected = status === 400 || status === 404;
    throw new IssuerError(isRejected ? (rejection ?? 'failed') : 'failed', readErrorText(response));
  };
}

const readErrorText = (response: HttpResponse): string =>
  toShortLine(tryParseJsonResponse(response, errorSchema)?.errorMessages.join('; ') ?? '') ||
  `the server returned HTTP status ${response.status}`;

async function listProducts(call: Call) {
  return parseJsonResponse(await call('clients'), clientsSchema).flatMap(({ name, products }) =>
    (products ?? []).map((product) => ({ ...product, client: name })),
  );
}

async function getConfiguredProduct(
  call: Call,
  { product }: ExternalIssuer,
): Promise<z.infer<typeof productSchema>> {
  const found = (await listProducts(call)).find(({ uuid }) => uuid === product);
  if (!found) throw new IssuerError('failed', `the account has no product ${product}`);
  return found;
}

const findOrders = async (call: Call, search: object): Promise<Order[]> =>
  parseJsonResponse(await call('orders', search), z.array(orderSchema));

async function findOrPlaceOrder(
  call: Call,
  issuer: ExternalIssuer,
  enrolment: EnrolmentRequest,
): Promise<Order> {
  const tag = `sealgate-${createHash('sha256').update(enrolment.csr).digest('hex').slice(0, 32)}`;
  const existing = (await findOrders(call, { tags: [tag] })).find(
    ({ status, tags }) => !TERMINAL_STATUSES.has(status) && (tags?.includes(tag) ?? true),
  );
  if (existing) return existing;
  const { uuid, productName } = await getConfiguredProduct(call, issuer);
  const order = {
    productReference: uuid,
    csr: csrToPem(enrolment.csr),
    overrides: { subjectDN: buildSubjectDn(productName, enrolment) },
    tags: [tag],
    acceptTandC: true,
  };
  return parseJsonResponse(await call('issue', order, 'refused'), orderSchema);
}

const PSEUDONYM_PREFIX = 'pseudo: ';
const PSEUDONYM_DIGEST_CHARS = 8;

/** A pseudonym must be unique, and fit into the common name. */
function toPseudonym(address: string): string {
  const charsMax = COMMON_NAME_CHARS_MAX - PSEUDONYM_PREFIX.length;
  if (address.length <= charsMax) return address;
  const digest = createHash('sha256').update(address).digest('hex').slice(0, PSEUDONYM_DIGEST_CHARS);
  return `${address.slice(0, charsMax - PSEUDONYM_DIGEST_CHARS - 1)}-${digest}`;
}

/** "E-Mail ID Gold" products require an official name or a pseudonym. The others name only the mailbox. */
function buildSubjectDn(productName: string, enrolment: EnrolmentRequest): string {
  const escapeDnValue = (value: string): string => value.replace(/["+,;<=>\\]|^#/g, '\\$&'); // RFC 4514 §2.4
  const address = escapeDnValue(enrolment.address);
  if (!/\bgold\b/i.test(productName))
    return `${enrolment.address.length > COMMON_NAME_CHARS_MAX ? 'e' : 'cn'}=${address}`;
  const name = requirePersonalName(enrolment);
  if (!name) {
    const pseudonym = escapeDnValue(toPseudonym(enrolment.address));
    return `cn=${PSEUDONYM_PREFIX}${pseudonym},pseudonym=${pseudonym},e=${address}`;
  }
  const [givenName, surname] = [name.givenName, name.surname].map(escapeDnValue);
  return `cn=${givenName} ${surname},gn=${givenName},sn=${surname},e=${address}`;
}

async function toIssuerResponse(call: Call, { uuid, status }: Order, nowMs: number): Promise<IssuerResponse> {
  if (status === 'ISSUED') {
    const chain = parseJsonResponse(await call(`order/${uuid}/certificate/chain`), z.array(z.string()));
    const toDer = (text: string): Buffer => Buffer.from(text.replace(/-----[A-Z ]+-----/g, ''), 'base64');
    return { kind: 'issued', certificates: chain.map(toDer) };
  }
  if (!TERMINAL_STATUSES.has(status))
    return {
      kind: 'pending',
      askAtMs: nowMs + POLL_MS,
      resume: uuid,
      status: `order ${uuid} has the status "${status}"`,
    };
  const tasks = await catchIssuerError(async () =>
    parseJsonResponse(await call(`order/${uuid}/tasks`), tasksSchema),
  );
  const cause = Array.isArray(tasks) ? tasks.find(({ error }) => error)?.error : null;
  return {
    kind: 'refused',
    reason: `order ${uuid} ${TERMINAL_STATUSES.get(status)}${cause ? `: ${toShortLine(cause)}` : ''}`,
  };
}

export const swisssign: Connector = {
  settings: { user: 'required', product: 'required' },

  mayCertifyPeople: () => true, // The reference of a product does not show its kind.

  normalizeUrl(input) {
    const url = parseHttpsUrl(input);
    return url && `${url.origin}${url.pathname.replace(/\/(?:v2)?$/, '')}/v2`;
  },

  async requiredKey(ports, issuer) {
    const product = await catchIssuerError(async () =>
      getConfiguredProduct(await signIn(ports, issuer), issuer),
    );
    return 'uuid' in product ? (KEY_TYPES.get(product.keyType ?? '') ?? null) : null;
  },

  enrol: (ports, issuer, enrolment) =>
    catchIssuerError(async () => {
      const call = await signIn(ports, issuer);
      const order =
        enrolment.resume === ''
          ? await findOrPlaceOrder(call, issuer, enrolment)
          : parseJsonResponse(await call(`order/${enrolment.resume}`, undefined, 'refused'), orderSchema);
      return toIssuerResponse(call, order, ports.nowMs());
    }),

  revoke: (ports, issuer, { certificate, reason }) =>
    catchIssuerError(async () => {
      const call = await signIn(ports, issuer);
      // The API does not say whether it writes leading zeros.
      const normalizeSerial = (serial: string): string => serial.toUpperCase().replace(/^0+/, '');
      const serial = normalizeSerial(certificate.serial);
      const find = async (): Promise<Order | undefined> =>
        (await findOrders(call, { serialNumber: `*${serial}` })).find(
          (item) => normalizeSerial(item.certificate?.serial ?? '') === serial,
        );
      const order = await find();
      if (!order?.certificate) return { kind: 'refused', reason: 'the account has no such certificate' };
      if (order.status === 'REVOKED') return { kind: 'revoked' };
      const revocation = {
        serialNumber: order.certificate.serial,
        issuerName: order.certificate.issuer,
        revocationReason: REASONS[reason] ?? 'UNUSED',
        revocationRequestor: 'Sealgate Gateway', // Mandatory for service accounts.
      };
      await call('revoke', [revocation], 'refused');
      if ((await find())?.status === 'REVOKED') return { kind: 'revoked' };
      return { kind: 'pending', reason: 'SwissSign accepted the revocation but has not completed it yet' };
    }),

  test: (ports, issuer) =>
    catchIssuerError(async () => {
      const products = await listProducts(await signIn(ports, issuer));
      const product = products.map(({ uuid, productName, client }) => ({
        id: uuid,
        name: `${productName} (${client})`,
      }));
      return { kind: 'connected', choices: { product } };
    }),
};
