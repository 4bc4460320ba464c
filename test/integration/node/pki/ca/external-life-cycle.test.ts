/** Who gets certificates from an external CA, how often, and what becomes of them. DigiCert's stand-in counts the orders. */
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import pino from 'pino';
import type { Decider } from '#domain/kernel/decider.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import {
  EXTERNAL_ISSUERS_STREAM,
  type ExternalIssuer,
  externalIssuersDecider,
} from '#domain/pki/certificates/external-issuers.ts';
import {
  externalRequestDecider,
  externalRequestStream,
  formatUnusableReason,
} from '#domain/pki/certificates/external-request.ts';
import { REISSUE_STREAM, type ReissuePlan, reissueDecider } from '#domain/pki/certificates/reissue.ts';
import type { UserFacts } from '#domain/policy/facts.ts';
import { type UserCommand, userDecider, userStream } from '#domain/users/user.ts';
import { issuerAlerts } from '#node/admin/features/pki/authorities/issuer-alerts.ts';
import { forecastOrders } from '#node/admin/features/pki/authorities/issuer-policy.ts';
import type { WithOptionalTime } from '#node/admin/server/api/service-deps.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { csrToPem } from '#node/formats/crypto/x509/certificate-request.ts';
import { createCertificateWaits } from '#node/mail/pipeline/requests/await-certificate.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { selectCurrentSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { CONNECTORS } from '#node/pki/ca/connectors/connectors.ts';
import { type IssuerPorts, requestFromIssuer } from '#node/pki/ca/external-enrolment.ts';
import { enrolDueUsers } from '#node/pki/ca/external-enrolment-job.ts';
import { needsOrder } from '#node/pki/ca/external-orders.ts';
import { listDueRevocations, revokeDueCertificates } from '#node/pki/ca/external-revocation.ts';
import { createReissueStep } from '#node/pki/ca/reissue-job.ts';
import { revokeCertificate } from '#node/pki/ca/revoke-certificate.ts';
import { requestUserCertificate } from '#node/pki/ca/user-csr.ts';
import { errorSubcode } from '#node/platform/ipc/error-subcode.ts';
import { execute, loadState } from '#node/storage/ledger/execute.ts';
import { DIGICERT, digicertError, digicertServer } from '#test/support/node/pki/ca/digicert-server.ts';
import { type EnrollingGateway, enrollingGateway } from '#test/support/node/pki/ca/enrolling-gateway.ts';
import { meta, SETTINGS } from '#test/support/node/pki/ca/scratch-gateway.ts';
import type { VendorServer } from '#test/support/node/pki/ca/vendor-server.ts';

const settings = { ...SETTINGS, rootKey: SETTINGS.issuingKey, userKey: SETTINGS.issuingKey };
const RUNNING = new AbortController().signal;
let server: VendorServer;
let gateway: EnrollingGateway;
let ports: IssuerPorts;
let issuer: ExternalIssuer;
let listed: Record<string, Partial<UserFacts>>;
let aheadMs: number;
let firstOrder: number;

before(async () => {
  server = await digicertServer();
});
after(() => server?.close());
beforeEach(async () => {
  gateway = await enrollingGateway();
  listed = {};
  aheadMs = 10 * MINUTE_MS;
  firstOrder = server.orders.length;
  const getUserFacts = (address: string): UserFacts => ({
    groups: [],
    attributes: {},
    ...listed[getName(address)],
  });
  ports = {
    ...gateway.ports,
    directory: { getUserFacts, prefetch: async () => {} },
    nowMs: () => Date.now() + aheadMs,
  };
  const account = {
    user: null,
    secret: await gateway.seal(DIGICERT.apiKey),
    product: 'secure_email_mailbox',
  };
  issuer = {
    domain: '*',
    protocol: 'digicert',
    url: CONNECTORS.digicert.normalizeUrl(server.url)!,
    trust: server.trust,
    ...account,
    autoRevoke: true,
  };
});
afterEach(async () => {
  Object.assign(server, { needsApproval: false, intercept: null });
  await gateway.stop();
});

const toAddress = (name: string): string => `${name}@one.example.org`;
const getName = (address: string): string => address.split('@')[0]!;
const now = () => meta({ atMs: ports.nowMs() });
const orders = () => server.orders.slice(firstOrder);
const states = (): string[] => orders().map(({ address, state }) => `${getName(address)} ${state}`);
const alerts = async (): Promise<string[]> =>
  (await issuerAlerts(ports.models)(ports.nowMs())).map(({ code }) => code);
const signingKey = (name: string) =>
  selectCurrentSmimeKeys(ports.models, toAddress(name), ports.nowMs(), 0)!.signature;
const getSigningCertificate = (name: string) => ports.models.certificates.get(signingKey(name).certificate)!;

async function run<C, E extends { type: string }, S>(
  decider: Decider<C, E, S, string>,
  stream: string,
  command: NoInfer<WithOptionalTime<C>>,
) {
  const result = await execute(ports.ledger, decider, stream, { ...command, at: ports.nowMs() } as C, now());
  assert.equal(result.kind, 'done');
  await ports.waitForModels();
}
const connect = (change: Partial<ExternalIssuer> = {}) =>
  run(externalIssuersDecider, EXTERNAL_ISSUERS_STREAM, { type: 'SetExternalIssuer', ...issuer, ...change });
const change = (name: string, command: WithOptionalTime<UserCommand>) =>
  run(userDecider, userStream(toAddress(name)), command);
const synchronise = (name: string, id = name) =>
  change(name, {
    type: 'EnrolPerson',
    address: toAddress(name),
    name: '',
    language: 'en',
    link: { directory: 'ad', id },
  });
const retire = (name: string, to: string | null = null) =>
  change(name, { type: 'RetireUser', directory: 'ad', now: to });

/** As the first signed message does. */
async function enrolSenders(...names: string[]): Promise<void> {
  const authority = createCertificateAuthority(ports, settings);
  for (const name of names)
    await authority.enrol(
      { address: toAddress(name), name: '', isOnDemand: true },
      { ...now(), actor: 'node/one' },
    );
  await ports.waitForModels();
}

/** Imports a certificate that was bought by hand. */
async function importCertificate(name: string): Promise<void> {
  const csr = await requestUserCertificate(ports, settings, { address: toAddress(name), name: '' }, now());
  assert.ok(csr.kind === 'done');
  const order = server.order(csrToPem(csr.request), {});
  const by = ['-CA', 'issuing.pem', '-CAkey', 'issuing.key', '-extfile', 'extensions', '-days', '365'];
  const [leaf] = readCertificateFile(server.authority.run(['x509', '-req', ...by], order.csr));
  await run(certificateDecider, certificateStream(leaf!.sha256), {
    type: 'ImportCertificate',
    origin: 'operator',
    keyKnownFor: [],
    ...toCertificateDetails(leaf!, null),
  });
}

/** As `keys request --send` does. */
const request = (name: string, through = ports) =>
  requestFromIssuer(
    through,
    settings,
    issuer,
    { address: toAddress(name), name: '', reuseRejectedKey: false },
    now(),
  );

const jobOptions = () => ({
  ports,
  settings,
  node: 'one',
  log: pino({ level: 'silent' }),
  isActive: async () => true,
});

/** Runs both jobs once, and returns the users for whom orders were placed. */
async function round(afterMs = 0): Promise<string[]> {
  aheadMs += afterMs;
  const { length } = server.orders;
  const options = jobOptions();
  await revokeDueCertificates(options, RUNNING);
  await ports.waitForModels();
  await enrolDueUsers(options, RUNNING);
  return server.orders.slice(length).map(({ address }) => getName(address));
}

describe('orders', () => {
  it('follow the group, with names from the directory, and are not repeated when the group changes', async () => {
    const doctor = { groups: ['doctors'], attributes: { Vorname: ['Jan Peter'], sn: ['van der Berg'] } };
    listed = { jan: doctor };
    await enrolSenders('jan', 'kim');
    await connect({
      group: 'Doctors',
      product: 'secure_email_sponsor',
      organisationId: DIGICERT.organisationId,
    });
    assert.deepEqual(await round(), ['jan']);
    assert.match(JSON.stringify(orders()[0]?.body), /"first_name":"Jan Peter","last_name":"van der Berg"/);
    await connect();
    assert.deepEqual(await round(), ['kim']);
    for (listed of [{ kim: doctor }, { jan: doctor }]) assert.deepEqual(await round(DAY_MS), []);
  });

  it('wait for a directory that has not responded', async () => {
    listed = { jan: { unknown: {} as NonNullable<UserFacts['unknown']> } };
    await enrolSenders('jan');
    await connect();
    assert.deepEqual(await round(), []);
    listed = {};
    assert.deepEqual(await round(), ['jan']);
  });

  it('can be restricted to known users, at first use or at enrolment', async () => {
    listed = { listed: { groups: ['staff'] } };
    await enrolSenders('listed', 'invented');
    await synchronise('silent');
    await connect({ orderFor: 'known-senders' });
    assert.deepEqual(await round(), ['listed']);
    await connect({ orderFor: 'known-users' });
    assert.deepEqual(await round(), ['silent']);
  });

  it('stop at the monthly limit, as forecast; rejected requests do not count', async () => {
    await enrolSenders('a', 'b', 'c', 'd');
    const connection = { ...issuer, ordersPerMonth: 2 };
    assert.deepEqual(await forecastOrders(ports, { connection }, ports.nowMs()), { orders: 4, overLimit: 2 });
    await connect(connection);
    server.intercept = ({ body }) =>
      body.includes(toAddress('a')) ? digicertError(400, 'invalid_value', 'no') : null;
    assert.deepEqual(await round(), ['b', 'c']);
    assert.deepEqual(await alerts(), ['ca-order-limit', 'ca-orders-failed']);
    const subject = { address: toAddress('d'), name: '', reuseRejectedKey: false };
    const result = await requestFromIssuer(ports, settings, connection, subject, now());
    assert.deepEqual(result, { kind: 'not-possible', refusal: 'order-limit' });
    assert.equal(ports.models.externalIssuing.getOrderCounts(issuer, ports.nowMs() + 31 * DAY_MS).orders, 0);
    await connect({ ordersPerMonth: 3 });
    assert.deepEqual(await round(), ['d']);
  });

  it('are not repeated for a certificate that is short-lived or unusable', async () => {
    await connect({ ordersPerMonth: 100 });
    aheadMs += 29 * DAY_MS; // The stand-in's certificates last thirty days from the real time.
    await enrolSenders('short');
    assert.deepEqual(await round(), ['short']);
    assert.deepEqual(await round(), []);
    assert.deepEqual(await round(2 * DAY_MS), []);
    await enrolSenders('a', 'b', 'c', 'd');
    assert.deepEqual(await round(), ['a', 'b', 'c']);
    assert.deepEqual(await round(2 * DAY_MS), []);
    assert.deepEqual(await alerts(), ['ca-orders-suspended', 'ca-orders-failed']);
    await connect({ ordersPerMonth: 99 });
    assert.deepEqual(await round(), ['d']);
  });

  it('are placed once if two callers request or retry at the same time', async () => {
    await enrolSenders('ann', 'ben');
    await Promise.all([request('ann'), request('ann')]);
    server.intercept = () => ({ status: 503 });
    await request('ben');
    server.intercept = null;
    await Promise.all([request('ben'), request('ben')]);
    assert.deepEqual(states(), ['ann issued', 'ben issued']);
  });

  it('are placed once if two callers take over from a gateway that stopped', async () => {
    await enrolSenders('ann');
    const stop = () => Promise.reject(Object.assign(new Error('stopped'), { code: 'unavailable' }));
    await assert.rejects(request('ann', { ...ports, fetch: { exchange: stop } }));
    aheadMs += HOUR_MS;
    await Promise.all([request('ann'), request('ann')]);
    assert.deepEqual(states(), ['ann issued']);
  });

  it('are not repeated by the job if an operator has just collected the certificate', async () => {
    await enrolSenders('ann');
    await connect();
    server.needsApproval = true;
    await round();
    server.issue(orders()[0]!);
    const prefetch = async (addresses: readonly string[]) => {
      if (addresses.length > 0) await request('ann');
    };
    ports = { ...ports, directory: { ...ports.directory, prefetch } };
    assert.deepEqual(await round(HOUR_MS), []);
    assert.deepEqual(states(), ['ann issued']);
  });

  it('are not repeated by a gateway whose read models are behind', async () => {
    await enrolSenders('ann');
    await connect();
    await request('ann', { ...ports, waitForModels: async () => {} });
    await enrolDueUsers(jobOptions(), RUNNING);
    assert.deepEqual(states(), ['ann issued']);
  });

  it("continue while another connection's API key is rejected by the same server", async () => {
    listed = { ann: { groups: ['old'] } };
    await enrolSenders('ann', 'ben');
    await connect({ group: 'old', secret: await gateway.seal('WITHDRAWN') });
    await connect();
    assert.deepEqual(await round(), ['ben']);
  });

  it("are held up for only a day by one user's request that keeps failing", async () => {
    await enrolSenders('ann', 'ben');
    await connect();
    server.intercept = ({ body }) => (body.includes(toAddress('ann')) ? { status: 500 } : null);
    assert.deepEqual(await round(), []);
    assert.deepEqual(await round(HOUR_MS), []);
    assert.deepEqual(await round(DAY_MS), ['ben']);
    assert.deepEqual(await alerts(), ['ca-orders-failed']);
  });

  it('raise an alert while the CA leaves them pending for more than a day, and hold up no others', async () => {
    server.needsApproval = true;
    await enrolSenders('ann');
    await connect();
    await round();
    await round(23 * HOUR_MS);
    assert.deepEqual(await alerts(), []);
    await round(2 * HOUR_MS);
    assert.deepEqual(await alerts(), ['ca-orders-pending']);
    await enrolSenders('ben');
    assert.deepEqual(await round(6 * HOUR_MS), ['ben']);
    assert.match(
      JSON.stringify(await issuerAlerts(ports.models)(ports.nowMs())),
      /has the status \\"pending/,
    );
    for (const order of orders()) server.issue(order);
    await round(DAY_MS);
    assert.deepEqual(await alerts(), []);
  });

  it("wait for the names from a user's directory if the product names a person", async () => {
    await synchronise('ann');
    await connect({
      product: 'secure_email_sponsor',
      organisationId: DIGICERT.organisationId,
      orderFor: 'known-users',
    });
    assert.deepEqual(await round(), []);
    listed = { ann: { attributes: { givenName: ['Ann'], sn: ['Keller'] } } };
    assert.deepEqual(await round(HOUR_MS), ['ann']);
    assert.match(JSON.stringify(orders()[0]?.body), /"last_name":"Keller"/);
  });
});

describe('an EST connection without options', () => {
  const plain = { protocol: 'est', secret: undefined, product: undefined, autoRevoke: undefined } as const;
  const isDue = (name: string, afterMs = 0): boolean =>
    needsOrder(ports.models, ports.models.users.findEnrolled(toAddress(name))!, ports.nowMs() + afterMs);

  it('is not stopped by unusable certificates', async () => {
    await connect(plain);
    await enrolSenders('ann');
    const stream = externalRequestStream(toAddress('ann'));
    for (let day = 0; day < 3; day++) {
      await run(externalRequestDecider, stream, {
        type: 'RequestExternally',
        keyId: 'k',
        request: '',
        issuer: issuer.url,
      });
      await run(externalRequestDecider, stream, {
        type: 'RefuseExternalRequest',
        why: formatUnusableReason('no'),
      });
    }
    assert.equal(isDue('ann'), false);
    assert.equal(isDue('ann', DAY_MS), true);
    assert.deepEqual(await alerts(), ['ca-orders-failed']);
  });

  it('renews a certificate that lasts only hours', async () => {
    await connect();
    aheadMs += 30 * DAY_MS - 6 * HOUR_MS;
    await enrolSenders('ann');
    await round();
    assert.equal(isDue('ann', 5 * HOUR_MS), false);
    await connect(plain);
    assert.equal(isDue('ann'), false);
    assert.equal(isDue('ann', 5 * HOUR_MS), true);
  });

  it('does not wait for an imported certificate to expire', async () => {
    aheadMs = -HOUR_MS;
    await enrolSenders('ann');
    await importCertificate('ann');
    aheadMs = HOUR_MS;
    await connect();
    assert.equal(isDue('ann'), false);
    await connect(plain);
    assert.equal(isDue('ann'), true);
  });
});

describe('revocation at the CA', () => {
  beforeEach(async () => {
    await connect({ orderFor: 'known-users' });
    await synchronise('ann');
    await round();
  });

  it('follows a removal, and is retried with an alert until the CA confirms it', async () => {
    await change('ann', { type: 'RemoveUser' });
    server.intercept = () => ({ status: 503 });
    await round();
    assert.deepEqual(states(), ['ann issued']);
    assert.deepEqual(await alerts(), ['ca-revocation-failed']);
    server.intercept = null;
    await round();
    assert.deepEqual(states(), ['ann issued']);
    await round(MINUTE_MS);
    assert.deepEqual(states(), ['ann revoked']);
    assert.deepEqual(await alerts(), []);
  });

  describe('for several users', () => {
    const countRequests = () => server.requests.filter(({ method }) => method === 'PUT').length;

    beforeEach(async () => {
      await synchronise('ben');
      await round();
      for (const name of ['ann', 'ben']) await change(name, { type: 'RemoveUser' });
    });

    it('is requested for each, even if the first awaits approval', async () => {
      const before = countRequests();
      server.needsApproval = true;
      await round();
      await round(HOUR_MS);
      assert.equal(countRequests() - before, 2);
      assert.deepEqual(await alerts(), ['ca-revocation-failed']);
    });

    it('is not held up by a certificate for which it keeps failing', async () => {
      const { serial } = orders()[0]!.certificate!;
      server.intercept = ({ url }) => (url.pathname.endsWith(serial) ? { status: 500 } : null);
      await round();
      await round();
      assert.deepEqual(states(), ['ann issued', 'ben revoked']);
    });

    it("waits for all of them as long as the CA's rate limit requires", async () => {
      const { length } = server.requests;
      server.intercept = () => ({ status: 429, headers: { 'retry-after': '3600' } });
      await round();
      await round(30 * MINUTE_MS);
      assert.equal(server.requests.length, length + 1);
    });
  });

  it('is not confirmed until the CA shows the order as revoked', async () => {
    await change('ann', { type: 'RemoveUser' });
    server.intercept = ({ method }) =>
      method === 'PUT' ? { status: 201, body: { status: 'submitted' } } : null;
    await round();
    assert.deepEqual(states(), ['ann issued']);
    assert.deepEqual(await alerts(), ['ca-revocation-failed']);
  });

  it("follows an operator's revocation, with its reason; the user gets a new certificate", async () => {
    await revokeCertificate(ports, signingKey('ann').certificate, 'keyCompromise', now());
    await ports.waitForModels();
    await round();
    assert.deepEqual(states(), ['ann revoked', 'ann issued']);
    assert.equal(orders()[0]?.revocationReason, 'keyCompromise');
  });

  it('waits a week for a user whom the directory may restore', async () => {
    await retire('ann');
    await round(6 * DAY_MS);
    await synchronise('ann');
    await round(2 * DAY_MS);
    await retire('ann');
    await round(6 * DAY_MS);
    assert.deepEqual(states(), ['ann issued']);
    await round(DAY_MS);
    assert.deepEqual(states(), ['ann revoked']);
  });

  it('does not wait if the address goes to someone else', async () => {
    await retire('ann');
    await synchronise('ann', 'another');
    await round();
    assert.deepEqual(states(), ['ann revoked', 'ann issued']);
  });

  it('covers a former address once its user leaves', async () => {
    await synchronise('anna', 'ann');
    await retire('ann', toAddress('anna'));
    await round(8 * DAY_MS);
    assert.deepEqual(states(), ['ann issued', 'anna issued']);
    await change('anna', { type: 'RemoveUser' });
    await round();
    assert.deepEqual(states(), ['ann revoked', 'anna revoked']);
  });

  it('follows an erasure, which leaves no address behind', async () => {
    const { certificate } = signingKey('ann');
    await change('ann', { type: 'RemoveUser' });
    await run(externalRequestDecider, externalRequestStream(toAddress('ann')), {
      type: 'EraseExternalRequest',
    });
    await run(certificateDecider, certificateStream(certificate), { type: 'EraseCertificate' });
    assert.equal(ports.models.externalIssuing.listOrderedCertificates()[0]?.address, '@one.example.org');
    await round();
    assert.deepEqual(states(), ['ann revoked']);
  });

  it('covers a certificate that arrives after its user has left', async () => {
    server.needsApproval = true;
    await synchronise('ben');
    await round();
    await change('ben', { type: 'RemoveUser' });
    server.needsApproval = false;
    server.issue(orders()[1]!);
    await round(HOUR_MS);
    await round();
    assert.deepEqual(states(), ['ann issued', 'ben revoked']);
  });

  it('is left to the operator if the protocol has none, and is not due if it is switched off', async () => {
    const reasons = () => listDueRevocations(ports.models, ports.nowMs()).map(({ problem }) => problem);
    await connect({ protocol: 'est' });
    await change('ann', { type: 'RemoveUser' });
    await round();
    assert.deepEqual(reasons(), ['EST cannot revoke certificates']);
    assert.deepEqual(await alerts(), ['ca-revocation-failed']);
    await run(externalIssuersDecider, EXTERNAL_ISSUERS_STREAM, { type: 'RemoveExternalIssuer', domain: '*' });
    assert.deepEqual(reasons(), ['the CA is no longer connected']);
    await connect({ autoRevoke: undefined });
    await round();
    assert.deepEqual(reasons(), []);
    assert.deepEqual(states(), ['ann issued']);
  });
});

describe('a bulk reissue', () => {
  const state = () => loadState(ports.ledger, reissueDecider, REISSUE_STREAM);

  /** Starts like a gateway without local state, and runs until there is nothing to do. */
  async function runReissue(): Promise<string> {
    const ledger = { ...ports.ledger, head: async () => ({ position: 0n, hash: new Uint8Array(32) }) };
    const step = createReissueStep({
      ca: ports,
      models: ports.models,
      nowMs: ports.nowMs,
      node: 'one',
      wait: async () => {},
      ledger: ledger as Parameters<typeof createReissueStep>[0]['ledger'],
      certificateAuthority: createCertificateAuthority(ports, settings),
      feed: { waitForPosition: ports.waitForModels },
      external: { ports, settings },
    });
    for (let steps = 0; await step(); steps++) assert.ok(steps < 10, 'too many steps');
    await ports.waitForModels();
    return (await state()).status;
  }

  async function begin(userCount: number, fields: Partial<ReissuePlan>): Promise<void> {
    aheadMs += DAY_MS; // So the new certificates are backdated to before the start.
    const plan = {
      scope: { kind: 'all' },
      keepKeys: false,
      revoke: 'at-end',
      reason: 'superseded',
      perMinute: null,
      first: null,
      ...fields,
    } as const;
    await run(reissueDecider, REISSUE_STREAM, { type: 'BeginReissue', plan, people: userCount });
  }

  it('orders once for each user, in stages and within the limit, and revokes only what is replaced', async () => {
    listed = { ann: { groups: ['public'] }, ben: { groups: ['public'] } };
    await enrolSenders('ann', 'ben', 'cid');
    await connect({ group: 'public', ordersPerMonth: 1000 });
    await round();
    const internal = signingKey('cid').certificate;
    const forecast = await forecastOrders(ports, { reissue: { kind: 'all' } }, ports.nowMs());
    assert.deepEqual(forecast, { orders: 2, overLimit: 0 });
    await begin(3, { first: 1, revoke: 'at-once' });
    server.needsApproval = true;
    assert.equal(await runReissue(), 'running');
    assert.equal(await runReissue(), 'running');
    assert.deepEqual(await round(), []);
    assert.deepEqual(states(), ['ann issued', 'ben issued', 'ann pending']);
    server.needsApproval = false;
    server.issue(orders()[2]!);
    await round(HOUR_MS);
    assert.equal(await runReissue(), 'paused');
    const { orders: used } = ports.models.externalIssuing.getOrderCounts(
      { domain: '*', group: 'public' },
      ports.nowMs(),
    );
    await connect({ group: 'public', ordersPerMonth: used });
    await run(reissueDecider, REISSUE_STREAM, { type: 'ResumeReissue', perMinute: null });
    assert.equal(await runReissue(), 'running');
    assert.equal(orders().length, 3);
    await connect({ group: 'public' });
    assert.equal(await runReissue(), 'ended');
    await round();
    assert.deepEqual(states(), ['ann revoked', 'ben revoked', 'ann issued', 'ben issued']);
    assert.deepEqual(
      ['ann', 'ben', 'cid'].map((name) => getSigningCertificate(name).origin),
      ['operator', 'operator', 'own-ca'],
    );
    assert.equal(ports.models.certificates.get(internal)?.status, 'revoked');
  });

  it("moves users from the built-in CA, and keeps a rejected user's certificate", async () => {
    await enrolSenders('ann', 'ben');
    const old = ['ann', 'ben'].map((name) => signingKey(name).certificate);
    await connect();
    await begin(2, {});
    server.intercept = ({ body }) =>
      body.includes(toAddress('ben')) ? digicertError(400, 'invalid_value', 'no') : null;
    await runReissue();
    const ended = await state();
    assert.deepEqual(ended.status === 'ended' && ended.failed.map(({ address }) => address), [
      toAddress('ben'),
    ]);
    assert.deepEqual(
      old.map((sha256) => ports.models.certificates.get(sha256)?.status),
      ['revoked', 'known'],
    );
  });

  it('reports a user whose imported certificate stays in use, and revokes their built-in one', async () => {
    await enrolSenders('ann', 'ben');
    const builtIn = signingKey('ann').certificate;
    await importCertificate('ann');
    const imported = signingKey('ann').certificate;
    await begin(2, { reason: 'keyCompromise' });
    await runReissue();
    assert.equal(signingKey('ann').certificate, imported);
    const ended = await state();
    assert.ok(ended.status === 'ended');
    assert.equal(ended.done, 1);
    assert.deepEqual(
      ended.failed.map(({ address }) => address),
      [toAddress('ann')],
    );
    assert.match(ended.failed[0]!.why, /imported certificate/);
    assert.equal(ports.models.certificates.get(builtIn)?.status, 'revoked');
  });
});

describe('a message whose sender has no certificate from the external CA yet', () => {
  it('waits only for a limited time, and only for an order that can succeed', async () => {
    let isWritable = true;
    const waits = createCertificateWaits({ ...ports, waitMs: HOUR_MS, isWritable: async () => isWritable });
    const mustWait = (name: string, waitedMs = 0): Promise<boolean> =>
      waits.check(toAddress(name), signingKey(name).keyId, ports.nowMs() - waitedMs).then(
        () => false,
        ({ code }) => code === 'certificate-pending' || assert.fail(code),
      );
    await enrolSenders('ann', 'ben');
    await connect();
    assert.equal(await mustWait('ann'), false);
    await connect({ whilePending: 'wait' });
    assert.equal(await mustWait('ann'), true);
    assert.equal(await mustWait('ann', HOUR_MS), false);
    isWritable = false;
    assert.equal(await mustWait('ann'), false);
    isWritable = true;
    server.intercept = ({ body }) =>
      body.includes(toAddress('ben')) ? digicertError(400, 'invalid_value', 'no') : null;
    await round();
    assert.equal(await mustWait('ann'), false);
    assert.equal(await mustWait('ben'), false);
  });

  it('is retried as soon as the certificate has arrived, unlike one that waits for something else', async () => {
    const waits = createCertificateWaits({ ...ports, waitMs: HOUR_MS, isWritable: async () => true });
    await enrolSenders('ann');
    await connect({ whilePending: 'wait' });
    const check = waits.check(toAddress('ann'), signingKey('ann').keyId, ports.nowMs());
    waits.onWait('signed', await check.then(() => assert.fail(), errorSubcode));
    waits.onWait('other', 'hsm-failed');
    const retried: string[] = [];
    const job = waits.releaseJob((spoolId) => retried.push(spoolId));
    const { signal } = new AbortController();
    await job.run(signal);
    assert.deepEqual(retried, []);
    await round();
    await job.run(signal);
    assert.deepEqual(retried, ['signed']);
  });
});
