/** What is cached about key servers: negative results, outages, late responses and the results that a message has already used. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { keySearchSchema } from '#domain/pki/partners/key-search.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { keySearchAlerts } from '#node/admin/features/pki/key-search/key-search-alerts.ts';
import { findKeys } from '#node/mail/pipeline/classify/find-keys.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { createPartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import type { ExchangeResult, FetchPort } from '#node/platform/fetch/port.ts';

const HOUR_MS = 3_600_000;
const bob = 'bob@partner.example';
const NOT_FOUND = { kind: 'ok', status: 404, headers: {}, bytes: Buffer.alloc(0) } as const;
const okResponse = (text: string): ExchangeResult => ({
  kind: 'ok',
  status: 200,
  headers: {},
  bytes: Buffer.from(text),
});

const keyResponse = (key: string): ExchangeResult =>
  okResponse(`-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n${key}`);
const REFUSED = { kind: 'failed', detail: 'refused', code: 'ECONNREFUSED' } as const;
const folder = mkdtempSync(join(tmpdir(), 'sealgate-key-search-'));
after(() => rmSync(folder, { recursive: true }));

/** One simulated server, and a frozen clock. */
function createSearch(kind: 'vks' | 'wkd' | 'dane' = 'vks', publicHost: string | null = null) {
  const server = {
    nowMs: 1_000_000,
    requestCount: 0,
    url: '',
    timeoutMs: 0,
    knownKeys: [] as object[],
    respond: async (): Promise<ExchangeResult> => NOT_FOUND,
  };
  const source = { kind, name: 'Server', ...(kind === 'vks' && { server: 'https://keys.example' }) };
  const search = keySearchSchema.parse({ sources: [source], waitMs: 1000 });
  const exchange = ({ url, timeoutMs }: { url: string; timeoutMs: number }): Promise<ExchangeResult> => {
    Object.assign(server, { url, timeoutMs });
    server.requestCount += 1;
    return server.respond();
  };
  /** SMIMEA has a certificate, and OPENPGPKEY fails. */
  const lookUpDns: FetchPort['lookUpDns'] = async ({ name }) =>
    name.includes('_smimecert')
      ? { kind: 'ok', validated: true, records: [Uint8Array.of(3, 0, 0, 1)] }
      : { kind: 'failed', detail: 'SERVFAIL' };
  const ports = {
    publicHost: () => publicHost,
    layout: { wkdHistory: join(mkdtempSync(join(folder, 'gateway-')), 'wkd.json') },
    log: { warn: () => assert.fail('the history was not saved') },
    models: {
      keySearch: { search },
      partnerKeys: { all: () => server.knownKeys },
      keyAssignments: { listAddressVariants: (address: string) => [address, address.replace(/\+[^@]*/, '')] },
    } as never,
    fetch: { exchange, lookUpDns } as unknown as FetchPort,
    keys: { openToken: async () => new Uint8Array() },
    nowMs: () => server.nowMs,
  };
  const countAlerts = async () => (await keySearchAlerts(ports as never)(server.nowMs)).length;
  return {
    server,
    keySearch: createPartnerKeySearch(ports),
    restart: () => createPartnerKeySearch(ports),
    countAlerts,
  };
}
const methods = ['openpgp'] as const;

describe('a key server', () => {
  it('is queried again an hour after an empty result, which also covers subaddresses', async () => {
    const { server, keySearch } = createSearch();
    assert.deepEqual(keySearch.listDueSources(bob, methods), ['Server']);
    await keySearch.query('Server', 'bob+news@partner.example', 1000);
    assert.deepEqual(keySearch.listDueSources(bob, methods), []);
    assert.equal(formatReason(keySearch.getSummary(bob)), 'Server: no key found');
    server.nowMs += HOUR_MS;
    assert.deepEqual(keySearch.listDueSources(bob, methods), ['Server']);
  });

  it('is queried once for many concurrent messages to the same recipient', async () => {
    const { server, keySearch } = createSearch();
    server.respond = async () => keyResponse('key');
    const responses = await Promise.all([1, 2, 3].map(() => keySearch.query('Server', bob, 1000)));
    assert.equal(server.requestCount, 1);
    assert.ok(responses.every(({ kind }) => kind === 'success'));
  });

  it('gets no requests for a minute after a failure, and every lookup reports the failure', async () => {
    const { server, keySearch } = createSearch();
    server.respond = async () => ({ kind: 'timeout', detail: 'no answer within 1000 ms' });
    for (const address of [bob, bob, 'ann@other.example']) {
      assert.deepEqual(keySearch.listDueSources(address, methods), ['Server']);
      assert.equal((await keySearch.query('Server', address, 1000)).kind, 'unavailable');
      assert.equal(await keySearch.hasNewKeys(address, methods), false);
      keySearch.markUsed('Server', address);
    }
    assert.equal(server.requestCount, 1);
    server.nowMs += 60_000;
    server.respond = async () => keyResponse('key');
    assert.equal((await keySearch.query('Server', bob, 1000)).kind, 'success');
  });

  it('is queried again after its Retry-After delay, which is capped at an hour', async () => {
    for (const [afterMs, pauseMs] of [
      [5000, 5000],
      [600_000, 600_000],
      [99 * HOUR_MS, HOUR_MS],
    ] as const) {
      const { server, keySearch } = createSearch();
      server.respond = async () => ({ ...NOT_FOUND, status: 429, retryAtMs: server.nowMs + afterMs });
      await keySearch.query('Server', bob, 1000);
      server.respond = async () => NOT_FOUND;
      server.nowMs += pauseMs - 1000;
      for (const address of [bob, 'ann@other.example'])
        assert.equal((await keySearch.query('Server', address, 1000)).kind, 'unavailable');
      server.nowMs += 1000;
      for (const address of [bob, 'ann@other.example'])
        assert.equal((await keySearch.query('Server', address, 1000)).kind, 'success');
      assert.equal(server.requestCount, 3);
    }
  });

  it('keeps its Retry-After when an earlier request succeeds afterwards', async () => {
    const { server, keySearch } = createSearch();
    const slow = Promise.withResolvers<ExchangeResult>();
    server.respond = () => slow.promise;
    const first = keySearch.query('Server', bob, 1000);
    server.respond = async () => ({ ...NOT_FOUND, status: 429, retryAtMs: server.nowMs + 60_000 });
    await keySearch.query('Server', 'ann@other.example', 1000);
    slow.resolve(NOT_FOUND);
    await first;
    await keySearch.query('Server', 'ben@other.example', 1000);
    assert.equal(server.requestCount, 2);
  });

  it('is still queried for other addresses after an internal error for one', async () => {
    const { server, keySearch } = createSearch();
    server.respond = async () =>
      server.url.includes('bob') ? { ...NOT_FOUND, status: 500 } : keyResponse('key');
    assert.equal((await keySearch.query('Server', bob, 1000)).kind, 'unavailable');
    assert.equal((await keySearch.query('Server', 'ann@other.example', 1000)).kind, 'success');
  });

  it('is still queried for other domains if the Web Key Directory of one is down', async () => {
    const { server, keySearch } = createSearch('wkd');
    server.respond = async () => ({ kind: 'timeout', detail: 'no answer within 1000 ms' });
    await keySearch.query('Server', bob, 1000);
    server.respond = async () => NOT_FOUND;
    assert.equal((await keySearch.query('Server', 'ben@partner.example', 1000)).kind, 'unavailable');
    assert.equal((await keySearch.query('Server', 'ann@other.example', 1000)).kind, 'success');
  });

  it('has its result cached until the key is recorded, however often the message is retried', async () => {
    const { server, keySearch } = createSearch();
    server.respond = async () => keyResponse('key');
    for (const attempt of [1, 2]) {
      assert.deepEqual(keySearch.listDueSources(bob, methods), ['Server'], `attempt ${attempt}`);
      assert.equal((await keySearch.query('Server', bob, 1000)).kind, 'success');
    }
    keySearch.markUsed('Server', bob);
    assert.deepEqual(keySearch.listDueSources(bob, methods), []);
    assert.equal(server.requestCount, 1);
  });

  it('has a late result used for the next message', async () => {
    const { server, keySearch } = createSearch();
    let respond: (response: ExchangeResult) => void = () => {};
    server.respond = () =>
      new Promise((resolve) => {
        respond = resolve;
      });
    assert.equal((await keySearch.query('Server', bob, 1)).kind, 'unavailable');
    respond(keyResponse('key'));
    assert.deepEqual(keySearch.listDueSources(bob, methods), ['Server']);
    assert.equal((await keySearch.query('Server', bob, 1000)).kind, 'success');
    assert.equal(server.requestCount, 1);
  });
});

it('a slow key server may finish its response, and gets no further requests meanwhile', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { server, keySearch } = createSearch();
  const slow = Promise.withResolvers<ExchangeResult>();
  server.respond = () => slow.promise;
  const hasNewKeys = keySearch.hasNewKeys(bob, methods);
  assert.ok(server.timeoutMs >= 60_000);
  t.mock.timers.tick(1000);
  assert.equal(await hasNewKeys, false);
  assert.equal((await keySearch.query('Server', 'ann@other.example', 1000)).kind, 'unavailable');
  slow.resolve(keyResponse('key'));
  assert.equal((await keySearch.query('Server', bob, 1000)).kind, 'success');
  assert.equal(server.requestCount, 1);
});

it('an unexpected response counts as an outage for 30 days after a Web Key Directory has served a key, also after a restart', async () => {
  for (const result of [
    REFUSED,
    okResponse('<html>'),
    okResponse('{"error":1}'),
    okResponse(''),
    { ...NOT_FOUND, status: 401 },
  ]) {
    const { server, restart } = createSearch('wkd', 'roots.example');
    const lookUp = async (address: string) => (await restart().query('Server', address, 1000)).kind;
    server.respond = async () => keyResponse('key');
    for (const address of [bob, 'jo@control.example']) await lookUp(address);
    server.respond = async () => (/roots|control/.test(server.url) ? NOT_FOUND : result);
    assert.equal(await lookUp('ben@partner.example'), 'unavailable');
    assert.equal(await lookUp('ann@other.example'), 'success');
    server.nowMs += 30 * 24 * HOUR_MS;
    assert.equal(await lookUp('ben@partner.example'), 'success');
  }
});

it('a new gateway knows from the event log which Web Key Directories have served keys', async () => {
  const { server, restart } = createSearch('wkd');
  const key = (origin: string, ...addresses: string[]) => ({
    origin,
    importedAtMs: server.nowMs,
    facts: { addresses },
  });
  server.knownKeys = [
    key('wkd', bob),
    key('mail', 'jo@other.example'),
    key('wkd', 'jo@other.example', 'jo@third.example'),
  ];
  server.respond = async () => okResponse('<html>');
  const lookUp = async (address: string) => (await restart().query('Server', address, 1000)).kind;
  assert.equal(await lookUp('ben@partner.example'), 'unavailable');
  assert.equal(await lookUp('ann@other.example'), 'success');
  server.nowMs += 30 * 24 * HOUR_MS;
  assert.equal(await lookUp('ben@partner.example'), 'success');
});

it('a refused connection counts as an outage only while web servers that used to respond also refuse', async () => {
  const { server, restart, countAlerts } = createSearch('wkd');
  const lookUp = async (name: string) => (await restart().query('Server', `jo@${name}.example`, 1000)).kind;
  for (const name of ['first', 'second']) await lookUp(name);
  server.respond = async () => REFUSED;
  assert.equal(await lookUp('third'), 'unavailable');
  assert.equal(await countAlerts(), 1);
  server.respond = async () => (server.url.includes('no-web') ? REFUSED : NOT_FOUND);
  for (let n = 0; n < 12; n++) {
    assert.equal(await lookUp(`no-web${n}`), 'success');
    assert.equal(await countAlerts(), 0);
  }
});

describe('a Web Key Directory lookup with a refused connection, on a gateway that has never reached a web server', () => {
  const cases = [
    ['fails at once if the public host refuses too', 'roots.example', REFUSED, 1],
    ['fails at the second domain without a public host', null, REFUSED, 2],
    [
      'fails at the second domain if the public host is silent',
      'roots.example',
      { kind: 'timeout', detail: '' },
      2,
    ],
    ['fails at the second domain even if the public host responds', 'roots.example', NOT_FOUND, 2],
  ] as const;
  for (const [name, publicHost, response, firstFailure] of cases) {
    it(name, async () => {
      const { server, keySearch, countAlerts } = createSearch('wkd', publicHost);
      server.respond = async () => (server.url === 'https://roots.example/' ? response : REFUSED);
      for (let n = 1; n <= firstFailure; n++) {
        const { kind } = await keySearch.query('Server', `jo@partner${n}.example`, 1000);
        assert.equal(kind, n < firstFailure ? 'success' : 'unavailable');
        assert.equal(await countAlerts(), 1);
      }
    });
  }
});

it('a Web Key Directory that serves its home page has no key, but one that serves an error page is unavailable', async () => {
  for (const [page, kind] of [
    ['<html>Welcome', 'success'],
    ['<html>Database error', 'unavailable'],
  ] as const) {
    const { server, keySearch } = createSearch('wkd');
    server.respond = async () => keyResponse('key');
    await keySearch.query('Server', bob, 1000);
    server.respond = async () => {
      if (server.url.endsWith('/policy')) return okResponse('');
      return okResponse(server.url.includes('/hu/') ? page : '<html>Welcome');
    };
    assert.equal((await keySearch.query('Server', 'ben@partner.example', 1000)).kind, kind);
  }
});

it('an error text or a damaged key is a failed lookup at every attempt', async () => {
  for (const response of [okResponse('database error'), okResponse(''), keyResponse('cut off')]) {
    const { server, keySearch } = createSearch();
    server.respond = async () => response;
    const handlers: Record<string, (params: { problem?: string }) => unknown> = {
      keySources: () => ({ sources: keySearch.listDueSources(bob, methods), waitMs: 60_000 }),
      queryKeySource: () => keySearch.query('Server', bob, 60_000),
      openPgpSigners: () => ({ keys: [] }),
      recordFoundKeys({ problem }) {
        keySearch.markUsed('Server', bob, problem);
        return { availableMethods: [] };
      },
    };
    const callMain = (async (name: string, params: object) => handlers[name]!(params)) as CallMain;
    for (const pauseMs of [0, 60_000, 0]) {
      const { failed } = await findKeys(
        new Map([[bob, methods]]),
        { spoolId: 'id', messageId: null },
        0,
        callMain,
      );
      assert.match(failed.get(bob)?.why ?? '', /not a key|unreadable/);
      server.nowMs += pauseMs;
      await keySearch.hasNewKeys(bob, methods);
    }
  }
});

it('a failed OPENPGPKEY query is a failed lookup although SMIMEA has a record', async () => {
  const { keySearch } = createSearch('dane');
  const responses: Record<string, () => unknown> = {
    keySources: () => ({ sources: keySearch.listDueSources(bob, methods), waitMs: 60_000 }),
    queryKeySource: () => keySearch.query('Server', bob, 60_000),
    recordFoundKeys() {
      keySearch.markUsed('Server', bob);
      return { availableMethods: [] };
    },
  };
  const callMain = (async (method: string) => responses[method]!()) as unknown as CallMain;
  for (const spoolId of ['first', 'second']) {
    const { failed } = await findKeys(new Map([[bob, methods]]), { spoolId, messageId: null }, 0, callMain);
    assert.equal(failed.get(bob)?.why, 'Server: SERVFAIL', spoolId);
  }
});

describe('a key in use', () => {
  const fingerprint = 'ab'.repeat(20);

  it('is fetched by fingerprint every 20 hours, whatever its addresses, and returned only if it has changed', async () => {
    const { server, keySearch } = createSearch();
    const refresh = () => keySearch.refresh(fingerprint, [bob, 'bob@other.example']);
    server.respond = async () => keyResponse('key');
    assert.equal((await refresh()).length, 1);
    assert.equal(server.url, `https://keys.example/vks/v1/by-fingerprint/${'AB'.repeat(20)}`);
    const [repeated] = await refresh(); // The first result was not recorded.
    repeated?.markRecorded();
    server.nowMs += 19 * HOUR_MS;
    assert.deepEqual(await refresh(), []);
    assert.equal(server.requestCount, 2);
    server.nowMs += HOUR_MS;
    assert.deepEqual(await refresh(), []);
    assert.equal(server.requestCount, 3);
    server.nowMs += 20 * HOUR_MS;
    server.respond = async () => keyResponse('revoked key');
    assert.equal((await refresh()).length, 1);
  });

  it('is requested less and less often from a server that never responds usefully', async () => {
    for (const [kind, response] of [
      ['wkd', okResponse('<html>Welcome')],
      ['vks', { ...NOT_FOUND, status: 400 }],
      ['vks', { ...NOT_FOUND, status: 500 }],
    ] as const) {
      const { server, keySearch } = createSearch(kind);
      server.respond = async () => response;
      for (let ms = 0; ms < HOUR_MS; ms += 5000) {
        await keySearch.refresh(fingerprint, [bob]);
        server.nowMs += 5000;
      }
      assert.equal(server.requestCount, kind === 'wkd' ? 18 : 6); // WKD also tests for a policy file and a DNS wildcard.
    }
  });

  it('is fetched again after a failure, which does not hold up lookups by address', async () => {
    const { server, keySearch } = createSearch();
    server.respond = async () => ({ ...NOT_FOUND, status: 429 });
    for (const id of [fingerprint, 'cd'.repeat(20)]) assert.deepEqual(await keySearch.refresh(id, [bob]), []);
    assert.equal(server.requestCount, 1);
    server.respond = async () => keyResponse('key');
    assert.equal((await keySearch.query('Server', bob, 1000)).kind, 'success');
    server.nowMs += 60_000;
    assert.equal((await keySearch.refresh(fingerprint, [bob])).length, 1);
  });
});

describe('a message that waits for a key', () => {
  it('is notified of a newly published key, and not of the same key again', async () => {
    const { server, keySearch } = createSearch();
    await keySearch.query('Server', bob, 1000);
    server.respond = async () => keyResponse('key');
    assert.equal(await keySearch.hasNewKeys(bob, methods), false, 'no new lookup within the hour');
    server.nowMs += HOUR_MS;
    assert.equal(await keySearch.hasNewKeys(bob, methods), true);
    await keySearch.query('Server', bob, 1000); // The message is retried, and the key turns out to be unusable.
    keySearch.markUsed('Server', bob);
    server.nowMs += HOUR_MS;
    assert.equal(await keySearch.hasNewKeys(bob, methods), false);
    server.respond = async () => keyResponse('another key');
    server.nowMs += HOUR_MS;
    assert.equal(await keySearch.hasNewKeys(bob, methods), true);
  });
});
