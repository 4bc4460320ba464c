/**
 * Time stamps for our signatures, requested through the guarded requests of `fetch` from `openssl ts` behind a small
 * HTTP server.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import pino from 'pino';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import type { TimeStampEvent } from '#domain/pki/certificates/time-stamp-servers.ts';
import { readTimeStamp } from '#node/formats/crypto/time-stamp/token.ts';
import { createTimeStampProvider, type TimeStampResponse } from '#node/pki/time-stamps/time-stamp-client.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedExchange } from '#node/platform/fetch/guarded-request.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  opensslTsa,
  serveTsa,
  type TestTsa,
  type TsaServer,
} from '#test/support/node/formats/crypto/time-stamp/openssl-tsa.ts';
import { localValidation } from '#test/support/node/pki/revocation/local-validation.ts';
import { recordEvents } from '#test/support/projections/history.ts';

const HOUR_MS = 3_600_000;
const signature = Buffer.from('the value of a signature');
let tsa: TestTsa;
let server: TsaServer;
let root: string;
before(async () => {
  tsa = opensslTsa();
  server = await serveTsa(tsa);
  root = toBase64Url(tsa.run(['x509', '-in', 'root.pem', '-outform', 'DER']));
});
after(async () => {
  await server?.close();
  tsa?.remove();
});

type ServerSet = Extract<TimeStampEvent, { type: 'TimeStampServerSet' }>;

function withServers(...servers: readonly Partial<ServerSet>[]) {
  const models = new ReadModels();
  const facts = { type: 'TimeStampServerSet', user: null, policy: null, at: 1 } as const;
  const events = servers.map(
    (fields): ServerSet => ({ ...facts, url: server.url, trusted: [root], ...fields }),
  );
  for (const event of recordEvents(
    ...events.map((payload) => ({ timeStamps: true, event: payload }) as const),
  )) {
    models.apply(event);
  }
  let nowMs = Date.now();
  const provider = createTimeStampProvider({
    models,
    log: pino({ enabled: false }),
    fetch: { exchange: (request) => guardedExchange(request, parseAllowedRanges(['127.0.0.0/8'])) },
    keys: { openToken: async ({ purpose, token }) => Buffer.from(`${purpose} ${token}`) },
    validator: createCertificateValidator(
      models,
      localValidation(() => nowMs),
      () => nowMs,
    ),
    nowMs: () => nowMs,
  });
  return {
    requestStamp: (receivedAtMs = nowMs) => provider({ signature, receivedAtMs }),
    advanceClock: (ms: number) => {
      nowMs += ms;
    },
  };
}

const failureReason = (response: TimeStampResponse): string =>
  response.token === null ? response.reason : 'a time stamp was granted';

describe('a time stamp for a signature', () => {
  it('comes from the configured server', async () => {
    const { token } = await withServers({ policy: '1.2.3.4.5' }).requestStamp();
    assert.equal(readTimeStamp(token ?? new Uint8Array(0), signature)?.policy, '1.2.3.4.5');
    assert.equal(server.requests.at(-1)?.headers['content-type'], 'application/timestamp-query');
  });

  it('is requested with a user name and password', async () => {
    const user = { name: 'us', password: '7' };
    assert.ok((await withServers({ user }).requestStamp()).token);
    const basic = Buffer.from('us:server-password 7').toString('base64');
    assert.equal(server.requests.at(-1)?.headers.authorization, `Basic ${basic}`);
  });

  it('comes from the next server if the first is down, and fails with a reason if none is left', async () => {
    const unreachable = { url: 'http://127.0.0.1:9/' };
    assert.ok((await withServers(unreachable, {}).requestStamp()).token);
    assert.match(
      failureReason(await withServers(unreachable).requestStamp()),
      /^http:\/\/127\.0\.0\.1:9\/: connect ECONNREFUSED/,
    );
    assert.equal(failureReason(await withServers().requestStamp()), 'no time stamp server is set');
  });
});

describe('a time stamp is rejected', () => {
  it('if it comes from a CA that is not trusted for time stamps', async () => {
    assert.match(
      failureReason(await withServers({ trusted: [] }).requestStamp()),
      /CN=Clock.*not issued by a CA that is trusted/,
    );
  });
  it('if the server does not support the requested policy', async () => {
    assert.match(
      failureReason(await withServers({ policy: '1.9.9' }).requestStamp()),
      /does not support the requested policy/,
    );
  });
  it('if it belongs to another request, has the wrong time, or is malformed', async () => {
    let firstResponse: Buffer | null = null;
    server.answerWith((query) => {
      firstResponse ??= tsa.answer(query);
      return firstResponse;
    });
    assert.ok((await withServers({}).requestStamp()).token);
    assert.match(failureReason(await withServers({}).requestStamp()), /does not match this signature/);
    server.answerWith(() => Buffer.from('<html>Sign in</html>'));
    assert.match(failureReason(await withServers({}).requestStamp()), /not a time stamp response/);
    server.answerWith(null);
    const early = withServers({});
    early.advanceClock(-HOUR_MS);
    assert.match(failureReason(await early.requestStamp()), /its clock says .*, ours /);
  });
});

describe('a failing server', () => {
  it('is skipped for a while, then tried again', async () => {
    server.answerWith(() => null);
    const { requestStamp, advanceClock } = withServers({});
    const requestsBefore = server.requests.length;
    assert.match(failureReason(await requestStamp()), /HTTP status 503/);
    assert.match(failureReason(await requestStamp()), /HTTP status 503/);
    assert.equal(server.requests.length, requestsBefore + 1);
    server.answerWith(null);
    advanceClock(5_000);
    assert.ok((await requestStamp()).token);
  });
  it('delays a message for an hour at most', async () => {
    const { requestStamp, advanceClock } = withServers();
    const receivedAtMs = Date.now();
    assert.deepEqual(
      { ...(await requestStamp(receivedAtMs)), reason: '' },
      { token: null, reason: '', isLate: false },
    );
    advanceClock(HOUR_MS + 1000);
    assert.deepEqual(
      { ...(await requestStamp(receivedAtMs)), reason: '' },
      { token: null, reason: '', isLate: true },
    );
  });
});
