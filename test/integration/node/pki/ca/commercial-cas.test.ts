/** The SwissSign and DigiCert connectors, against stand-ins for their APIs. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { CONNECTORS } from '#node/pki/ca/connectors/connectors.ts';
import type { EnrolmentResult } from '#node/pki/ca/external-enrolment.ts';
import { DIGICERT, digicertError, digicertServer } from '#test/support/node/pki/ca/digicert-server.ts';
import { type EnrollingGateway, enrollingGateway } from '#test/support/node/pki/ca/enrolling-gateway.ts';
import { SWISSSIGN, swisssignError, swisssignServer } from '#test/support/node/pki/ca/swisssign-server.ts';
import type { VendorRequest, VendorServer } from '#test/support/node/pki/ca/vendor-server.ts';

let gateway: EnrollingGateway;
before(async () => {
  gateway = await enrollingGateway();
});
after(() => gateway?.stop());

const formatResult = (result: EnrolmentResult): string =>
  `${result.kind}: ${'why' in result ? result.why : ''}`;

/** Comfortably more than the day after which a pending order is overdue. */
const HOURS_UNTIL_OVERDUE = 32;

const VENDORS = [
  {
    protocol: 'swisssign',
    start: swisssignServer,
    apiKey: SWISSSIGN.apiKey,
    account: (password: string) => ({ user: { name: SWISSSIGN.user, password }, product: SWISSSIGN.silver }),
    personal: { product: SWISSSIGN.gold },
    personalName: /"cn=Jan Peter van der Berg,gn=Jan Peter,sn=van der Berg,e=jan-swisssign@example.org"/,
    impersonalName:
      /"cn=pseudo: box-swisssign@example.org,pseudonym=box-swisssign@example.org,e=box-swisssign@example.org"/,
    pendingStatus: /order ord-\S+ has the status "[A-Z_]+"$/,
    isOrder: ({ url }: VendorRequest) => url.pathname === '/v2/issue',
    isSearch: ({ url }: VendorRequest) => url.pathname === '/v2/orders',
    error: (message: string) => swisssignError(400, message),
    rejected: /^refused: order ord-\S+ was rejected: Rejected by the RA operator$/,
    reason: 'AFFILIATION_CHANGED',
    products: [SWISSSIGN.silver, SWISSSIGN.gold],
  },
  {
    protocol: 'digicert',
    start: digicertServer,
    apiKey: DIGICERT.apiKey,
    account: (secret: string) => ({ user: null, secret, product: 'secure_email_mailbox' }),
    personal: { product: 'secure_email_sponsor', organisationId: DIGICERT.organisationId },
    personalName: /"first_name":"Jan Peter","last_name":"van der Berg"/,
    impersonalName: /"product":"secure_email_mailbox"/,
    pendingStatus: /order \d+ has the status "pending"$/,
    isOrder: ({ method }: VendorRequest) => method === 'POST',
    isSearch: ({ url }: VendorRequest) => url.search !== '',
    error: (message: string) => digicertError(400, 'invalid_value', message),
    rejected: /^refused: order \d+ has the status "rejected"$/,
    reason: 'affiliationChanged',
    products: ['secure_email_mailbox', 'secure_email_sponsor', 'secure_email_organization'],
  },
] as const;

for (const vendor of VENDORS) {
  const { protocol } = vendor;
  const connector = CONNECTORS[protocol];

  describe(protocol, () => {
    let server: VendorServer;
    let issuer: ExternalIssuer;
    const getAddress = (user: string): string => `${user}-${protocol}@example.org`;
    const requestCertificate = (user: string, by = issuer, name = '') =>
      gateway.ask(by, getAddress(user), name);
    const getOrders = (user: string) => server.orders.filter(({ address }) => address === getAddress(user));
    const revoke = (user: string) =>
      connector.revoke!(gateway.ports, issuer, {
        certificate: readCertificateFile(Buffer.from(getOrders(user)[0]!.certificate!.pem))[0]!,
        reason: 'affiliationChanged',
      });

    before(async () => {
      server = await vendor.start();
      const account = vendor.account(await gateway.seal(vendor.apiKey));
      issuer = {
        domain: '*',
        protocol,
        url: connector.normalizeUrl(server.url)!,
        trust: server.trust,
        ...account,
      };
    });
    afterEach(() => Object.assign(server, { intercept: null, needsApproval: false }));
    after(() => server?.close());

    it('issues a certificate with its chain, and renews it with a new key', async () => {
      const first = await requestCertificate('ann');
      assert.ok(first.kind === 'issued', formatResult(first));
      assert.equal(
        gateway.models.users.findEnrolled(getAddress('ann'))?.smime?.signature.certificate,
        first.certificate,
      );
      for (const { sha256 } of readCertificateFile(Buffer.from(server.chain.join(''))))
        assert.ok(gateway.models.certificates.get(sha256));
      assert.equal((await requestCertificate('ann')).kind, 'issued');
      assert.equal(new Set(getOrders('ann').map(({ csr }) => csr)).size, 2);
    });

    it('polls a pending order', async () => {
      server.needsApproval = true;
      assert.equal(formatResult(await requestCertificate('bea')), 'waits: ');
      assert.equal(formatResult(await requestCertificate('bea')), 'waits: ');
      server.issue(getOrders('bea')[0]!);
      assert.equal((await requestCertificate('bea')).kind, 'issued');
      assert.equal(getOrders('bea').length, 1);
    });

    it("reports the CA's status once an order is overdue", async () => {
      server.needsApproval = true;
      let result = await requestCertificate('ida');
      for (let hour = 0; hour < HOURS_UNTIL_OVERDUE; hour++) result = await requestCertificate('ida');
      assert.match(formatResult(result), /^waits: pending for more than a day: /);
      assert.match(formatResult(result), vendor.pendingStatus);
    });

    it('does not order again after a lost response, even if the search fails at first', async () => {
      server.intercept = (request) => (vendor.isOrder(request) ? 'lost' : null);
      assert.match(formatResult(await requestCertificate('cid')), /^waits: .+/);
      for (const reply of [vendor.error('search is down'), { status: 200, body: {} }]) {
        server.intercept = (request) => (vendor.isSearch(request) ? reply : null);
        assert.match(formatResult(await requestCertificate('cid')), /^waits: .+/);
      }
      server.intercept = null;
      assert.equal((await requestCertificate('cid')).kind, 'issued');
      assert.equal(getOrders('cid').length, 1);
    });

    it('reports a rejected order, and orders again later', async () => {
      server.needsApproval = true;
      await requestCertificate('dan');
      getOrders('dan')[0]!.state = 'rejected';
      assert.match(formatResult(await requestCertificate('dan')), vendor.rejected);
      server.needsApproval = false;
      assert.equal((await requestCertificate('dan')).kind, 'issued');
    });

    it("passes on the CA's reason for not accepting an order", async () => {
      server.intercept = (request) =>
        vendor.isOrder(request) ? vendor.error('Domain\nnot validated') : null;
      assert.match(formatResult(await requestCertificate('eli')), /^refused: Domain not validated/);
    });

    it('waits as long as the rate limit demands', async () => {
      server.intercept = () => ({ status: 429, headers: { 'retry-after': '7200' } });
      const result = await requestCertificate('fay');
      assert.equal(formatResult(result), "waits: the CA's rate limit was reached (HTTP status 429)");
      assert.ok(result.kind === 'waits' && result.askAtMs > gateway.ports.nowMs() + 7_000_000);
    });

    it('reports a rejected API key', async () => {
      const wrong = { ...issuer, ...vendor.account(await gateway.seal('wrong')) };
      assert.match(
        formatResult(await requestCertificate('gus', wrong)),
        /^waits: \w+ rejected the .*API key$/,
      );
    });

    it('puts a personal name in the order only if the given name and surname are known separately', async () => {
      const personal = { ...issuer, ...vendor.personal };
      const names = { givenName: ['Jan Peter'], sn: ['van der Berg'] };
      assert.equal((await gateway.ask(personal, getAddress('jan'), 'Dr van der Berg', names)).kind, 'issued');
      assert.match(JSON.stringify(getOrders('jan')[0]?.body), vendor.personalName);
      for (const name of ['Customer Service', 'Anna Keller, MBA']) {
        assert.equal((await requestCertificate('box', personal, name)).kind, 'issued');
        assert.match(JSON.stringify(getOrders('box').at(-1)?.body), vendor.impersonalName);
      }
    });

    it('revokes a certificate with the reason, and confirms a repeated request', async () => {
      await requestCertificate('kim');
      assert.deepEqual(await revoke('kim'), { kind: 'revoked' });
      assert.deepEqual(await revoke('kim'), { kind: 'revoked' });
      assert.equal(getOrders('kim')[0]?.revocationReason, vendor.reason);
    });

    it('does not report a revocation that awaits approval as done', async () => {
      await requestCertificate('lou');
      server.needsApproval = true;
      assert.equal((await revoke('lou')).kind, 'pending');
      assert.equal((await revoke('lou')).kind, 'pending');
      server.revoke(getOrders('lou')[0]!, undefined);
      assert.equal((await revoke('lou')).kind, 'revoked');
    });

    it('lists the products without ordering', async () => {
      const orders = server.orders.length;
      const result = await connector.test!(gateway.ports, { ...issuer, product: undefined });
      assert.ok(result.kind === 'connected');
      assert.deepEqual(
        result.choices.product?.map(({ id }) => id),
        vendor.products,
      );
      assert.equal(server.orders.length, orders);
    });
  });
}

it('digicert recognises its own order by the key if orders do not show their CSR', async (t) => {
  const server = await digicertServer('127.0.0.1', false);
  t.after(() => server.close());
  const account = VENDORS[1].account(await gateway.seal(DIGICERT.apiKey));
  const url = CONNECTORS.digicert.normalizeUrl(server.url)!;
  const requestCertificate = () =>
    gateway.ask(
      { domain: '*', protocol: 'digicert', url, trust: server.trust, ...account },
      'max@example.org',
    );
  server.intercept = ({ method }) => (method === 'POST' ? 'lost' : null);
  for (const orders of [1, 2]) {
    assert.equal((await requestCertificate()).kind, 'waits');
    assert.equal((await requestCertificate()).kind, 'issued');
    assert.equal(server.orders.length, orders);
  }
});

describe('digicert with an existing order that shows no CSR', () => {
  let server: VendorServer;
  let issuer: ExternalIssuer;
  before(async () => {
    server = Object.assign(await digicertServer('127.0.0.1', false), {
      needsApproval: true,
      nowMs: gateway.ports.nowMs,
    });
    const account = VENDORS[1].account(await gateway.seal(DIGICERT.apiKey));
    const url = CONNECTORS.digicert.normalizeUrl(server.url)!;
    issuer = { domain: '*', protocol: 'digicert', url, trust: server.trust, ...account };
  });
  after(() => server?.close());

  const csr = Buffer.from('csr');
  const EXISTING_ORDER_ID = '1000';
  /** Returns whether the connector tried to place an order, although this one exists. */
  async function placesOrderDespite(order: object, resume = '', product = issuer.product): Promise<boolean> {
    const requestedAtMs = gateway.ports.nowMs();
    const orders = server.orders as object[];
    const body = { product: issuer.product };
    orders.splice(0, 1, {
      address: 'nia@example.org',
      body,
      createdAtMs: requestedAtMs,
      state: 'pending',
      ...order,
    });
    server.intercept = ({ method }) => (method === 'POST' ? digicertError(400, 'placed', 'placed') : null);
    const request = {
      address: 'nia@example.org',
      person: null,
      requestedAtMs,
      csr,
      keyId: '',
      previous: null,
      resume,
    };
    const response = await CONNECTORS.digicert.enrol(
      gateway.ports,
      { ...issuer, ...(product && { product }) },
      request,
    );
    assert.match(JSON.stringify(response), /"pending"|placed/);
    return response.kind === 'refused';
  }

  it('follows an order of the same time, product and address', async () => {
    assert.equal(await placesOrderDespite({}), false);
    assert.equal(await placesOrderDespite({}, EXISTING_ORDER_ID), false);
  });

  it('follows its order for a person whose name is no longer known', async () => {
    const product = 'secure_email_sponsor';
    assert.equal(await placesOrderDespite({ body: { product } }, '', product), false);
  });

  it('places its own order if the time, product or address differs', async () => {
    assert.ok(await placesOrderDespite({ createdAtMs: gateway.ports.nowMs() - 3_600_000 }));
    assert.ok(await placesOrderDespite({ body: { product: 'secure_email_sponsor' } }));
    assert.ok(await placesOrderDespite({ address: 'antonia@example.org' }));
  });

  it('stops following an order that is older than the request', async () => {
    assert.ok(
      await placesOrderDespite({ createdAtMs: gateway.ports.nowMs() - 2 * 86_400_000 }, EXISTING_ORDER_ID),
    );
  });
});
