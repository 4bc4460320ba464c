/**
 * User certificates from an ACME CA, including delays and failures.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import {
  EXTERNAL_ISSUERS_STREAM,
  externalIssuersDecider,
} from '#domain/pki/certificates/external-issuers.ts';
import { createChallengeHandler } from '#node/mail/protect/keys/acme-challenges.ts';
import { acme } from '#node/pki/ca/connectors/acme.ts';
import {
  type EnrolmentResult,
  type IssuerPorts,
  requestFromIssuer,
} from '#node/pki/ca/external-enrolment.ts';
import { loadRecordedCertificate } from '#node/pki/ca/external-revocation.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedExchange } from '#node/platform/fetch/guarded-request.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { ReadModels } from '#projections/read-models.ts';
import { BINDING } from '#test/support/node/pki/ca/acme-accounts.ts';
import { type AcmeServer, acmeServer, type ChallengeMail } from '#test/support/node/pki/ca/acme-server.ts';
import { listedUsers } from '#test/support/node/pki/ca/enrolling-gateway.ts';
import {
  meta,
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
} from '#test/support/node/pki/ca/scratch-gateway.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
let gateway: ScratchGateway;
let server: AcmeServer;
let issuer: ExternalIssuer;
/** Slightly ahead, so that what OpenSSL issues meanwhile is already valid. */
let nowMs = Date.now() + MINUTE_MS;
const models = new ReadModels();
const challenges: ChallengeMail[] = [];

async function waitForModels(): Promise<void> {
  for (const event of await gateway.events()) if (event.position > models.position) models.apply(event);
}

/** As the admin API creates them: sealed, with their own key. */
async function createAccount(contact: string | null): Promise<ExternalIssuer['account']> {
  const { privateKey } = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, [
    'sign',
  ]);
  const data = Buffer.from(JSON.stringify(await crypto.subtle.exportKey('jwk', privateKey)));
  return { contact, key: await gateway.ports.keys.sealToken({ purpose: 'server-password', data }) };
}

async function configureIssuer(change: Partial<ExternalIssuer> = {}): Promise<void> {
  issuer = { ...issuer, ...change };
  const command = { type: 'SetExternalIssuer', ...issuer, at: nowMs } as const;
  await execute(gateway.ports.ledger, externalIssuersDecider, EXTERNAL_ISSUERS_STREAM, command, meta());
}

before(async () => {
  [gateway, server] = await Promise.all([
    scratchGateway(),
    acmeServer((challenge) => challenges.push(challenge)),
  ]);
  const data = Buffer.from(BINDING.macKey);
  const password = await gateway.ports.keys.sealToken({ purpose: 'server-password', data });
  const { url, trust } = server;
  const user = { name: BINDING.id, password };
  await configureIssuer({
    domain: '*',
    protocol: 'acme',
    url,
    trust,
    user,
    account: await createAccount('a@example.org'),
  });
});
beforeEach(() => {
  challenges.length = 0;
});
afterEach(() => {
  server.answerWith(null);
  server.join('octets');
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

function requestCertificate(address: string, by = issuer): Promise<EnrolmentResult> {
  const user = { address, name: '', reuseRejectedKey: true };
  return requestFromIssuer(ports(), SETTINGS, by, user, meta({ atMs: nowMs }));
}

/** What the pipeline does with the newest challenge. */
async function replyToChallenge(spoolId = `mail-${challenges.length}`): Promise<string | null> {
  const { from, to, subject } = challenges.at(-1)!;
  const { ledger } = gateway.ports;
  const handler = createChallengeHandler({ models, waitForModels, ledger, node: 'two', nowMs: () => nowMs });
  const envelope = { address: to, from };
  await waitForModels();
  assert.ok(await handler.isExpected(envelope));
  const response = await handler.respond({
    ...envelope,
    token: subject.replace('ACME: ', ''),
    spoolId,
    problem: null,
  });
  if (response === null) return null;
  const block = `-----BEGIN ACME RESPONSE-----\r\n${response}\r\n-----END ACME RESPONSE-----\r\n`;
  server.receive(`Subject: Re: ${subject}\r\n\r\n${block}`);
  return response;
}

async function pollUntilChallenges(address: string, challengeCount: number): Promise<void> {
  while (challenges.length < challengeCount) {
    const result = await requestCertificate(address);
    assert.ok(result.kind === 'waits' && result.why === '', JSON.stringify(result));
    nowMs = Math.max(nowMs, result.askAtMs);
  }
}

/** Polls whenever a poll is due. */
async function pollUntil(address: string, expectedKind: EnrolmentResult['kind']): Promise<EnrolmentResult> {
  for (let tries = 0; tries < 10; tries += 1) {
    const result = await requestCertificate(address);
    if (result.kind !== 'waits') {
      assert.equal(result.kind, expectedKind, JSON.stringify(result));
      return result;
    }
    nowMs = Math.max(nowMs, result.askAtMs);
  }
  return assert.fail(`still waiting: ${JSON.stringify(server.orders)}`);
}

describe('an ACME CA', () => {
  it('issues a certificate once its challenge email is answered, and a new one on the next request', async () => {
    const ann = 'ann@example.org';
    assert.equal((await requestCertificate(ann)).kind, 'waits');
    await replyToChallenge();
    const first = await pollUntil(ann, 'issued');
    await waitForModels();
    assert.equal(
      models.users.findEnrolled(ann)?.smime?.signature.certificate,
      first.kind === 'issued' && first.certificate,
    );
    await requestCertificate(ann);
    await replyToChallenge();
    assert.notDeepEqual(await pollUntil(ann, 'issued'), first);
    assert.deepEqual(server.contacts, ['mailto:a@example.org']);
  });

  it('is polled fewer than 40 times while its challenge email takes a day to arrive', async () => {
    const ben = 'ben@example.org';
    const startMs = nowMs;
    let polls = 0;
    while (nowMs < startMs + DAY_MS) {
      const result = await requestCertificate(ben);
      assert.ok(result.kind === 'waits' && result.why === '');
      nowMs = result.askAtMs;
      polls += 1;
    }
    assert.ok(polls < 40, `${polls}`);
    assert.equal(challenges.length, 1);
    await replyToChallenge();
    const answeredAt = nowMs;
    await pollUntil(ben, 'issued');
    assert.ok(nowMs < answeredAt + 5 * MINUTE_MS);
  });

  it('gets only one reply if it sends its challenge email twice', async () => {
    const cleo = 'cleo@example.org';
    await requestCertificate(cleo);
    const response = await replyToChallenge('first');
    assert.equal(await replyToChallenge('second'), null);
    assert.ok(response);
    await pollUntil(cleo, 'issued');
  });

  it('still issues after repeated forgeries of its challenge email, which are recorded in only one event', async () => {
    const iris = 'iris@example.org';
    await requestCertificate(iris);
    await waitForModels();
    const { ledger } = gateway.ports;
    const handler = createChallengeHandler({
      models,
      waitForModels,
      ledger,
      node: 'two',
      nowMs: () => nowMs,
    });
    const eventsBefore = (await gateway.events()).length;
    const forgery = { address: iris, from: challenges.at(-1)!.from, token: 'x'.repeat(22) };
    for (const [index, problem] of ['bad signature', 'expired', 'bad signature', 'no signature'].entries())
      assert.equal(await handler.respond({ ...forgery, problem, spoolId: `forged-${index}` }), null);
    assert.equal((await gateway.events()).length, eventsBefore + 1);
    assert.ok(await replyToChallenge());
    await pollUntil(iris, 'issued');
  });

  it('may join the two parts of the token as text instead of as bytes', async () => {
    const dan = 'dan@example.org';
    server.join('text');
    await requestCertificate(dan);
    await replyToChallenge();
    await pollUntilChallenges(dan, 2);
    await replyToChallenge();
    await pollUntil(dan, 'issued');
  });
});

describe('a failing ACME CA', () => {
  const eve = 'eve@example.org';
  const expectDelay = async (): Promise<{ reason: string; delayMs: number }> => {
    const result = await requestCertificate(eve);
    assert.ok(result.kind === 'waits', JSON.stringify(result));
    return { reason: result.why, delayMs: result.askAtMs - nowMs };
  };

  it('delays the request, with its reason and its Retry-After time', async () => {
    const limited = {
      status: 429,
      type: 'rateLimited',
      detail: 'Too many orders',
      headers: { 'retry-after': '7200' },
    };
    server.answerWith((resource) => (resource === 'order' ? limited : null));
    assert.deepEqual(await expectDelay(), { reason: 'Too many orders', delayMs: 7_200_000 });
    server.answerWith(() => ({ status: 502 }));
    assert.match((await expectDelay()).reason, /no ACME directory found .*502/);
  });

  it('gets no second order after a temporary server error', async () => {
    server.answerWith(null);
    await requestCertificate(eve);
    server.answerWith((resource) =>
      resource === 'order' ? { status: 500, detail: 'Database unavailable' } : null,
    );
    nowMs += 20 * MINUTE_MS;
    assert.equal((await expectDelay()).reason, 'Database unavailable');
    server.answerWith(null);
    await replyToChallenge();
    await pollUntil(eve, 'issued');
    assert.equal(server.orders.filter(({ address }) => address === eve).length, 1);
  });

  it('has its reason for rejecting an order reported, and gets a new order next time', async () => {
    const rejection = { status: 403, type: 'rejectedIdentifier', detail: 'Not your domain' };
    server.answerWith((resource) => (resource === 'order' ? rejection : null));
    assert.deepEqual(await requestCertificate('fay@example.org'), {
      kind: 'refused',
      why: 'Not your domain',
    });
    server.answerWith(null);
    await requestCertificate('fay@example.org');
    const order = server.orders.at(-1)!;
    Object.assign(order, { status: 'invalid', problem: { type: 'x', detail: 'The mail was not answered' } });
    nowMs += 20 * MINUTE_MS;
    assert.deepEqual(await requestCertificate('fay@example.org'), {
      kind: 'refused',
      why: 'The mail was not answered',
    });
    await requestCertificate('fay@example.org');
    await replyToChallenge();
    await pollUntil('fay@example.org', 'issued');
  });

  it('gets a new order if the pending one belongs to a replaced account', async () => {
    await requestCertificate('gus@example.org');
    await configureIssuer({ account: await createAccount(null) });
    nowMs += 20 * MINUTE_MS;
    await pollUntilChallenges('gus@example.org', 2);
    await replyToChallenge();
    await pollUntil('gus@example.org', 'issued');
  });

  it('gets fewer than 40 orders in a day if it forgets each one', async () => {
    const startMs = nowMs;
    const ordersBefore = server.orders.length;
    while (nowMs < startMs + DAY_MS) {
      const result = await requestCertificate('ivo@example.org');
      assert.ok(result.kind === 'waits' && result.why === '', JSON.stringify(result));
      Object.assign(server.orders.at(-1)!, { account: 'nobody' });
      nowMs = Math.max(result.askAtMs, nowMs + 10_000); // As often as users are scanned.
      assert.ok(server.orders.length < ordersBefore + 40, `${server.orders.length - ordersBefore} orders`);
    }
  });

  it('rejects an account without its external binding', async () => {
    const result = await requestCertificate('hal@example.org', {
      ...issuer,
      user: null,
      account: await createAccount(null),
    });
    assert.ok(result.kind === 'waits' && result.why === 'Contract missing', JSON.stringify(result));
  });
});

it('the directory URL is trimmed, and rejected unless it is HTTPS without credentials', () => {
  assert.equal(acme.normalizeUrl(' https://ca.example/acme/directory'), 'https://ca.example/acme/directory');
  for (const written of ['ca.example', 'http://ca.example/directory', 'https://a:b@ca.example/']) {
    assert.equal(acme.normalizeUrl(written), null, written);
  }
});

describe('revocation by ACME', () => {
  it('is confirmed only if the CA has revoked the certificate', async () => {
    const rita = 'rita@example.org';
    await pollUntilChallenges(rita, challenges.length + 1);
    await replyToChallenge();
    const issued = await pollUntil(rita, 'issued');
    assert.ok(issued.kind === 'issued');
    const certificate = await loadRecordedCertificate(ports(), issued.certificate);
    const revoke = async (): Promise<string | undefined> =>
      (await acme.revoke?.(ports(), issuer, { certificate, reason: 'keyCompromise' }))?.kind;
    for (const [status, kind] of [
      [200, 'failed'],
      [202, 'failed'],
      [302, 'failed'],
      [503, 'failed'],
      [403, 'refused'],
    ] as const) {
      server.answerWith((resource) => (resource === 'revoke' ? { status, type: 'unauthorized' } : null));
      assert.equal(await revoke(), kind, `HTTP status ${status}`);
    }
    server.answerWith(null);
    assert.equal(await revoke(), 'revoked');
    assert.equal(await revoke(), 'revoked');
    assert.equal(server.orders.at(-1)?.revokedFor, 1, 'the reason code of keyCompromise');
  });
});
