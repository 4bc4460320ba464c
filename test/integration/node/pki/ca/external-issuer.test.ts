/**
 * User certificates from an EST CA, played by OpenSSL behind the test's own server.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import pino from 'pino';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import {
  EXTERNAL_ISSUERS_STREAM,
  externalIssuersDecider,
} from '#domain/pki/certificates/external-issuers.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { est } from '#node/pki/ca/connectors/est.ts';
import {
  type EnrolmentResult,
  type IssuerPorts,
  requestFromIssuer,
} from '#node/pki/ca/external-enrolment.ts';
import { enrolDueUsers } from '#node/pki/ca/external-enrolment-job.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedExchange } from '#node/platform/fetch/guarded-request.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { ReadModels } from '#projections/read-models.ts';
import { listedUsers } from '#test/support/node/pki/ca/enrolling-gateway.ts';
import { EST_USER, type EstServer, estServer } from '#test/support/node/pki/ca/est-server.ts';
import {
  meta,
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
} from '#test/support/node/pki/ca/scratch-gateway.ts';

const HOUR_MS = 3_600_000;
const domain = 'example.org';
let gateway: ScratchGateway;
let server: EstServer;
let issuer: ExternalIssuer;
/** Slightly ahead, so that what OpenSSL issues meanwhile is already valid. */
const clock = (): number => Date.now() + 60_000;
let nowMs = clock();
const models = new ReadModels();

async function waitForModels(): Promise<void> {
  for (const event of await gateway.events()) if (event.position > models.position) models.apply(event);
}

before(async () => {
  [gateway, server] = await Promise.all([scratchGateway(), estServer()]);
  const data = Buffer.from(EST_USER.password);
  const password = await gateway.ports.keys.sealToken({ purpose: 'server-password', data });
  const { url, trust } = server;
  issuer = { domain, protocol: 'est', url, user: { name: EST_USER.name, password }, trust };
});
afterEach(() => {
  server.answerWith(null);
  nowMs = clock();
});
after(async () => {
  await gateway?.stop();
  await server?.close();
});

function ports(): IssuerPorts {
  const fetch: IssuerPorts['fetch'] = {
    exchange: (request) => guardedExchange(request, parseAllowedRanges(['127.0.0.1'])),
  };
  return {
    ...gateway.ports,
    fetch,
    models,
    directory: listedUsers(models),
    waitForModels,
    nowMs: () => nowMs,
  };
}
function requestCertificate(
  address: string,
  by: ExternalIssuer = issuer,
  reuseRejectedKey = false,
): Promise<EnrolmentResult> {
  return requestFromIssuer(
    ports(),
    SETTINGS,
    by,
    { address, name: '', reuseRejectedKey },
    meta({ atMs: nowMs }),
  );
}
const lastRequest = () => server.requests.at(-1)!;
const describeCsr = (request: Buffer): string =>
  server.run(['req', '-inform', 'DER', '-noout', '-verify', '-text'], request).toString();

describe('a certificate from EST', () => {
  it('is requested, checked and put to use, with its chain', async () => {
    const result = await requestCertificate('alice@example.org');
    assert.ok(result.kind === 'issued', JSON.stringify(result));
    assert.equal(lastRequest().operation, 'simpleenroll');
    assert.equal(lastRequest().contentType, 'application/pkcs10');
    assert.match(describeCsr(lastRequest().request), /email:alice@example\.org/);
    await waitForModels();
    const smime = models.users.findEnrolled('alice@example.org')?.smime;
    assert.equal(smime?.signature.certificate, result.certificate);
    const { facts } = models.certificates.get(result.certificate)!;
    assert.equal(facts.keyId, smime?.signature.keyId);
    const caSubjects = models.certificates.listCas().map((certificate) => certificate.facts.subject);
    assert.deepEqual(caSubjects.map((name) => /CN=(\w+)/.exec(name)?.[1]).sort(), ['Issuing', 'Root']);
  });

  it('is renewed with the same names, and with a new key', async () => {
    const [first] = server.requests;
    const result = await requestCertificate('Alice@example.org');
    assert.equal(result.kind, 'issued');
    assert.equal(lastRequest().operation, 'simplereenroll');
    assert.match(
      describeCsr(lastRequest().request),
      /Subject: O = Est Ltd, CN = Somebody\n[\s\S]*email:alice@example\.org/,
    );
    const readPublicKey = (request: Buffer) =>
      server.run(['req', '-inform', 'DER', '-noout', '-pubkey'], request);
    assert.notDeepEqual(readPublicKey(lastRequest().request), readPublicKey(first!.request));
  });

  it('is requested by initial enrolment if the old key was retired, because that key may be lost', async () => {
    await waitForModels();
    const stream = keyStream(models.users.findEnrolled('alice@example.org')?.smime?.signature.keyId ?? '');
    await execute(gateway.ports.ledger, keyRecordDecider, stream, { type: 'RetireKey', at: nowMs }, meta());
    assert.equal((await requestCertificate('alice@example.org')).kind, 'issued');
    assert.equal(lastRequest().operation, 'simpleenroll');
  });

  it('is requested by initial enrolment if the server does not support renewal', async () => {
    server.answerWith((operation) => (operation === 'simplereenroll' ? { status: 403 } : null));
    assert.equal((await requestCertificate('alice@example.org')).kind, 'issued');
    assert.deepEqual(
      server.requests.slice(-2).map(({ operation }) => operation),
      ['simplereenroll', 'simpleenroll'],
    );
  });
});

describe('an EST server', () => {
  it('may require a TLS client certificate', async () => {
    const data = Buffer.from(server.client.slice(server.client.indexOf('-----BEGIN PRIVATE KEY')));
    const key = await gateway.ports.keys.sealToken({ purpose: 'server-password', data });
    const identity = { certificate: server.client.slice(0, server.client.length - data.length), key };
    assert.equal((await requestCertificate('ida@example.org', { ...issuer, identity })).kind, 'issued');
    assert.equal(lastRequest().peer, 'client');
  });

  it('may require a key type, which overrides the profile', async () => {
    // The example of RFC 7030 §4.5.2.
    server.requireAttributes(
      'MEEGCSqGSIb3DQEJBzASBgcqhkjOPQIBMQcGBSuBBAAiMBYGCSqGSIb3DQEJDjEJBgcrBgEBAQEWBggqhkjOPQQDAw==',
    );
    assert.equal((await requestCertificate('jan@example.org')).kind, 'issued');
    assert.match(describeCsr(lastRequest().request), /ASN1 OID: secp384r1/);
    server.requireAttributes(Buffer.from('nothing').toString('base64')); // Unreadable attributes are ignored.
    assert.equal((await requestCertificate('kim@example.org')).kind, 'issued');
    assert.match(describeCsr(lastRequest().request), /Public Key Algorithm: rsaEncryption/);
    server.requireAttributes('');
  });
});

describe('a CA that needs more time', () => {
  it('gets the same request again, no sooner than its Retry-After time', async () => {
    const bert = 'bert@example.org';
    server.answerWith(() => ({ status: 202, headers: { 'retry-after': '7200' } }));
    assert.deepEqual(await requestCertificate(bert), {
      kind: 'waits',
      askAtMs: nowMs + 2 * HOUR_MS,
      why: '',
    });
    const requestsBefore = server.requests.length;
    nowMs += HOUR_MS;
    assert.equal((await requestCertificate(bert)).kind, 'waits');
    assert.equal(server.requests.length, requestsBefore);
    assert.equal(models.users.findEnrolled(bert)?.smime ?? null, null);

    server.answerWith(null);
    const { request } = lastRequest();
    nowMs += HOUR_MS;
    assert.equal((await requestCertificate(bert)).kind, 'issued');
    assert.deepEqual(lastRequest().request, request);
  });

  it('does not block another CA that replaces it', async () => {
    server.answerWith(() => ({ status: 202, headers: { 'retry-after': '999999999' } }));
    const bea = 'bea@example.org';
    assert.deepEqual(await requestCertificate(bea), {
      kind: 'waits',
      askAtMs: nowMs + 30 * 24 * HOUR_MS,
      why: '',
    });
    server.answerWith(null);
    const other = { ...issuer, url: issuer.url.replace('/mail', '/second') };
    assert.equal((await requestCertificate(bea, other)).kind, 'issued');
  });
});

describe('a CA that is misconfigured or unavailable', () => {
  const getDelayReason = async (
    by: Partial<ExternalIssuer>,
    address = 'carl@example.org',
  ): Promise<string> => {
    const result = await requestCertificate(address, { ...issuer, ...by });
    assert.ok(result.kind === 'waits' && result.askAtMs > nowMs, JSON.stringify(result));
    return result.why;
  };

  it('is reported with the reason', async () => {
    const data = Buffer.from('wrong');
    const password = await gateway.ports.keys.sealToken({ purpose: 'server-password', data });
    assert.match(await getDelayReason({ user: { name: EST_USER.name, password } }), /user name or password/);
    assert.match(await getDelayReason({ trust: null }), /self-signed certificate/);
    assert.match(
      await getDelayReason({ url: issuer.url.replace('mail', 'nobody') }, 'cleo@example.org'),
      /no EST server/,
    );
    server.answerWith(() => ({ status: 503 }));
    assert.match(await getDelayReason({}), /HTTP status 503/);
  });

  it('can be retried at once, with the existing key', async () => {
    const countKeys = () => models.ownKeys.listByAddress('carl@example.org').length;
    await waitForModels();
    assert.equal(countKeys(), 1);
    assert.equal((await requestCertificate('carl@example.org')).kind, 'issued');
    assert.equal(countKeys(), 1);
  });
});

describe('an unusable response from the CA', () => {
  const dora = 'dora@example.org';
  const getRejectionReason = async (
    body: string,
    status = 200,
    type: string | null = 'application/pkcs7-mime',
  ): Promise<string> => {
    server.answerWith(() => ({ status, body, headers: { ...(type && { 'content-type': type }) } }));
    const result = await requestCertificate(dora, issuer, true);
    assert.ok(result.kind === 'refused', JSON.stringify(result));
    await waitForModels();
    assert.equal(models.users.findEnrolled(dora)?.smime ?? null, null);
    return result.why;
  };

  it("is rejected with the reason, in the CA's own words if it gives any", async () => {
    assert.equal(await getRejectionReason('not in the\r\ndirectory', 400, null), 'not in the directory');
    assert.match(await getRejectionReason('<html>no</html>', 400, 'text/html'), /HTTP status 400/);
    assert.match(
      await getRejectionReason(server.certificateFor(server.requests[0]!.request)),
      /a different key/,
    );
    assert.match(
      await getRejectionReason(server.certificateFor(lastRequest().request, false)),
      /does not contain dora@example.org/,
    );
    for (const garbage of ['', 'garbage', 'MIIBAAAA', Buffer.alloc(500, 0x30).toString('base64')]) {
      assert.match(await getRejectionReason(garbage), /no certificate/);
    }
  });

  it('uses up only one key, however often the request is repeated', () => {
    assert.equal(models.ownKeys.listByAddress(dora).length, 1);
    const [ownKey] = models.ownKeys.listByAddress(dora);
    assert.ok(lastRequest().request.includes(Buffer.from(fromBase64Url(ownKey!.facts.publicKey))));
  });
});

describe('the background enrolment job', () => {
  /** The requests of one round, in order, each as a server operation. */
  async function runEnrolmentJob(afterDays = 0): Promise<string[]> {
    nowMs = clock() + afterDays * 24 * HOUR_MS;
    const requestsBefore = server.requests.length;
    const log = pino({ level: 'silent' });
    const options = { ports: ports(), settings: SETTINGS, node: 'one', log, isActive: async () => true };
    await enrolDueUsers(options, new AbortController().signal);
    await waitForModels();
    return server.requests.slice(requestsBefore).map(({ operation, request }) => {
      return `${operation} ${/email:(\w+)/.exec(describeCsr(request))?.[1]}`;
    });
  }

  before(async () => {
    const ca = createCertificateAuthority(gateway.ports, SETTINGS);
    // Domain keys are kept, because partners have assigned their certificate.
    for (const name of ['domain-confidentiality-authority', 'fred', 'gina']) {
      await ca.enrol({ address: `${name}@one.example.org`, name: '' }, meta({ atMs: clock() }));
    }
    const set = { type: 'SetExternalIssuer', ...issuer, domain: 'one.example.org', at: 1 } as const;
    const { ledger } = gateway.ports;
    await execute(ledger, externalIssuersDecider, EXTERNAL_ISSUERS_STREAM, set, meta());
    await waitForModels();
  });

  it('sends a failing CA the request of only one user, and then waits', async () => {
    server.answerWith(() => ({ status: 500 }));
    assert.deepEqual(await runEnrolmentJob(), ['simpleenroll fred']);
    assert.deepEqual(await runEnrolmentJob(), []);
  });

  it('requests one certificate for each user who signs', async () => {
    assert.deepEqual(await runEnrolmentJob(1), ['simpleenroll fred', 'simpleenroll gina']);
    assert.deepEqual(await runEnrolmentJob(1), []);
    const { signature } = models.users.findEnrolled('gina@one.example.org')!.smime!;
    assert.match(models.certificates.get(signature.certificate)!.facts.issuer, /Est Ltd/);
  });

  it('renews certificates before expiry, and repeats a rejected request the next day', async () => {
    assert.deepEqual(await runEnrolmentJob(30), []);
    server.answerWith(() => ({ status: 400, body: 'left the company' }));
    const renewalsWithFallback = ['fred', 'gina'].flatMap((name) => [
      `simplereenroll ${name}`,
      `simpleenroll ${name}`,
    ]);
    assert.deepEqual(await runEnrolmentJob(45), renewalsWithFallback);
    server.answerWith(null);
    assert.deepEqual(await runEnrolmentJob(45.5), []);
    assert.deepEqual(await runEnrolmentJob(46.5), ['simplereenroll fred', 'simplereenroll gina']);
  });
});

describe('the URL of an EST server', () => {
  it('is normalised, and rejected unless it is HTTPS without credentials or a query', () => {
    const baseUrl = 'https://ca.example/.well-known/est';
    for (const input of ['https://ca.example', `${baseUrl}/`, ` ${baseUrl}/simpleenroll`]) {
      assert.equal(est.normalizeUrl(input), baseUrl, input);
    }
    assert.equal(est.normalizeUrl(`${baseUrl}/mail`), `${baseUrl}/mail`);
    for (const input of ['ca.example', 'http://ca.example', 'https://a:b@ca.example', `${baseUrl}?a=b`]) {
      assert.equal(est.normalizeUrl(input), null, input);
    }
  });
});
