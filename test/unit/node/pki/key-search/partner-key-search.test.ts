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

const HOUR = 3_600_000;
const bob = 'bob@partner.example';
const nothing = { kind: 'ok', status: 404, headers: {}, bytes: Buffer.alloc(0) } as const;
const body = (text: string): ExchangeResult => ({
  kind: 'ok',
  status: 200,
  headers: {},
  bytes: Buffer.from(text),
});

const keyResponse = (key: string): ExchangeResult => body(`-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n${key}`);
const REFUSED = { kind: 'failed', detail: 'refused', code: 'ECONNREFUSED' } as const;
const folder = mkdtempSync(join(tmpdir(), 'sealgate-key-search-'));
after(() => rmSync(folder, { recursive: true }));

/** One server that responds with `answer`, and a frozen clock. */
function createSearch(kind: 'vks' | 'wkd' | 'dane' = 'vks', publicHost: string | null = null) {
  const stage = {
    nowMs: 1_000_000,
    requestCount: 0,
    url: '',
    timeoutMs: 0,
    knownKeys: [] as object[],
    answer: async (): Promise<ExchangeResult> => nothing,
  };
  const server = { kind, name: 'Server', ...(kind === 'vks' && { server: 'https://keys.example' }) };
  const search = keySearchSchema.parse({ sources: [server], waitMs: 1000 });
  const exchange = ({ url, timeoutMs }: { url: string; timeoutMs: number }): Promise<ExchangeResult> => {
    Object.assign(stage, { url, timeoutMs });
    stage.requestCount += 1;
    return stage.answer();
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
      partnerKeys: { all: () => stage.knownKeys },
      keyAssignments: { listAddressVariants: (address: string) => [address, address.replace(/\+[^@]*/, '')] },
    } as never,
    fetch: { exchange, lookUpDns } as unknown as FetchPort,
    keys: { openToken: async () => new Uint8Array() },
    nowMs: () => stage.nowMs,
  };
  const alerts = async () => (await keySearchAlerts(ports as never)(stage.nowMs)).length;
  return {
    stage,
    found: createPartnerKeySearch(ports),
    restart: () => createPartnerKeySearch(ports),
    alerts,
  };
}
const methods = ['openpgp'] as const;

describe('a key server', () => {
  it('without a result is queried again after an hour, also for an address with a tag', async () => {
    const { stage, found } = createSearch();
    assert.deepEqual(found.listDueSources(bob, methods), ['Server']);
    await found.query('Server', 'bob+news@partner.example', 1000);
    assert.deepEqual(found.listDueSources(bob, methods), []);
    assert.equal(formatReason(found.getSummary(bob)), 'Server: no key found');
    stage.nowMs += HOUR;
    assert.deepEqual(found.listDueSources(bob, methods), ['Server']);
  });

  it('is queried once for many concurrent messages to the same person', async () => {
    const { stage, found } = createSearch();
    stage.answer = async () => keyResponse('key');
    const responses = await Promise.all([1, 2, 3].map(() => found.query('Server', bob, 1000)));
    assert.equal(stage.requestCount, 1);
    assert.ok(responses.every(({ kind }) => kind === 'success'));
  });

  it('that fails gets no requests for a minute, and every lookup reports the failure', async () => {
    const { stage, found } = createSearch();
    stage.answer = async () => ({ kind: 'timeout', detail: 'no answer within 1000 ms' });
    for (const address of [bob, bob, 'ann@other.example']) {
      assert.deepEqual(found.listDueSources(address, methods), ['Server']);
      assert.equal((await found.query('Server', address, 1000)).kind, 'unavailable');
      assert.equal(await found.hasNewKeys(address, methods), false);
      found.markUsed('Server', address);
    }
    assert.equal(stage.requestCount, 1);
    stage.nowMs += 60_000;
    stage.answer = async () => keyResponse('key');
    assert.equal((await found.query('Server', bob, 1000)).kind, 'success');
  });

  it('that limits the rate is queried again as Retry-After says, within an hour', async () => {
    for (const [afterMs, pauseMs] of [
      [5000, 5000],
      [600_000, 600_000],
      [99 * HOUR, HOUR],
    ] as const) {
      const { stage, found } = createSearch();
      stage.answer = async () => ({ ...nothing, status: 429, retryAtMs: stage.nowMs + afterMs });
      await found.query('Server', bob, 1000);
      stage.answer = async () => nothing;
      stage.nowMs += pauseMs - 1000;
      for (const address of [bob, 'ann@other.example'])
        assert.equal((await found.query('Server', address, 1000)).kind, 'unavailable');
      stage.nowMs += 1000;
      for (const address of [bob, 'ann@other.example'])
        assert.equal((await found.query('Server', address, 1000)).kind, 'success');
      assert.equal(stage.requestCount, 3);
    }
  });

  it('keeps its Retry-After when an earlier request succeeds afterwards', async () => {
    const { stage, found } = createSearch();
    const slow = Promise.withResolvers<ExchangeResult>();
    stage.answer = () => slow.promise;
    const first = found.query('Server', bob, 1000);
    stage.answer = async () => ({ ...nothing, status: 429, retryAtMs: stage.nowMs + 60_000 });
    await found.query('Server', 'ann@other.example', 1000);
    slow.resolve(nothing);
    await first;
    await found.query('Server', 'ben@other.example', 1000);
    assert.equal(stage.requestCount, 2);
  });

  it('with an internal error for one address is still queried for others', async () => {
    const { stage, found } = createSearch();
    stage.answer = async () => (stage.url.includes('bob') ? { ...nothing, status: 500 } : keyResponse('key'));
    assert.equal((await found.query('Server', bob, 1000)).kind, 'unavailable');
    assert.equal((await found.query('Server', 'ann@other.example', 1000)).kind, 'success');
  });

  it('of one partner being down does not affect those of others', async () => {
    const { stage, found } = createSearch('wkd');
    stage.answer = async () => ({ kind: 'timeout', detail: 'no answer within 1000 ms' });
    await found.query('Server', bob, 1000);
    stage.answer = async () => nothing;
    assert.equal((await found.query('Server', 'ben@partner.example', 1000)).kind, 'unavailable');
    assert.equal((await found.query('Server', 'ann@other.example', 1000)).kind, 'success');
  });

  it('has its result cached until the key is recorded, however often the message is retried', async () => {
    const { stage, found } = createSearch();
    stage.answer = async () => keyResponse('key');
    for (const attempt of [1, 2]) {
      assert.deepEqual(found.listDueSources(bob, methods), ['Server'], `attempt ${attempt}`);
      assert.equal((await found.query('Server', bob, 1000)).kind, 'success');
    }
    found.markUsed('Server', bob);
    assert.deepEqual(found.listDueSources(bob, methods), []);
    assert.equal(stage.requestCount, 1);
  });

  it('that responds too late for one message has its result used for the next', async () => {
    const { stage, found } = createSearch();
    let respond: (response: ExchangeResult) => void = () => {};
    stage.answer = () =>
      new Promise((resolve) => {
        respond = resolve;
      });
    assert.equal((await found.query('Server', bob, 1)).kind, 'unavailable');
    respond(keyResponse('key'));
    assert.deepEqual(found.listDueSources(bob, methods), ['Server']);
    assert.equal((await found.query('Server', bob, 1000)).kind, 'success');
    assert.equal(stage.requestCount, 1);
  });
});

it('a slow key server may finish its response, and gets no further requests meanwhile', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { stage, found } = createSearch();
  const slow = Promise.withResolvers<ExchangeResult>();
  stage.answer = () => slow.promise;
  const hasNewKeys = found.hasNewKeys(bob, methods);
  assert.ok(stage.timeoutMs >= 60_000);
  t.mock.timers.tick(1000);
  assert.equal(await hasNewKeys, false);
  assert.equal((await found.query('Server', 'ann@other.example', 1000)).kind, 'unavailable');
  slow.resolve(keyResponse('key'));
  assert.equal((await found.query('Server', bob, 1000)).kind, 'success');
  assert.equal(stage.requestCount, 1);
});

it('an unexpected result is an outage at a Web Key Directory that has served a key, also after a restart', async () => {
  for (const result of [
    REFUSED,
    body('<html>'),
    body('{"error":1}'),
    body(''),
    { ...nothing, status: 401 },
  ]) {
    const { stage, restart } = createSearch('wkd', 'roots.example');
    const lookUp = async (address: string) => (await restart().query('Server', address, 1000)).kind;
    stage.answer = async () => keyResponse('key');
    for (const address of [bob, 'jo@control.example']) await lookUp(address);
    stage.answer = async () => (/roots|control/.test(stage.url) ? nothing : result);
    assert.equal(await lookUp('ben@partner.example'), 'unavailable');
    assert.equal(await lookUp('ann@other.example'), 'success');
    stage.nowMs += 30 * 24 * HOUR;
    assert.equal(await lookUp('ben@partner.example'), 'success');
  }
});

it('a new gateway knows from the event log which Web Key Directories have served keys', async () => {
  const { stage, restart } = createSearch('wkd');
  const key = (origin: string, ...addresses: string[]) => ({
    origin,
    importedAtMs: stage.nowMs,
    facts: { addresses },
  });
  stage.knownKeys = [
    key('wkd', bob),
    key('mail', 'jo@other.example'),
    key('wkd', 'jo@other.example', 'jo@third.example'),
  ];
  stage.answer = async () => body('<html>');
  const lookUp = async (address: string) => (await restart().query('Server', address, 1000)).kind;
  assert.equal(await lookUp('ben@partner.example'), 'unavailable');
  assert.equal(await lookUp('ann@other.example'), 'success');
  stage.nowMs += 30 * 24 * HOUR;
  assert.equal(await lookUp('ben@partner.example'), 'success');
});

it('a closed port is a failure while web servers that used to respond refuse too', async () => {
  const { stage, restart, alerts } = createSearch('wkd');
  const lookUp = async (name: string) => (await restart().query('Server', `jo@${name}.example`, 1000)).kind;
  for (const name of ['first', 'second']) await lookUp(name);
  stage.answer = async () => REFUSED;
  assert.equal(await lookUp('third'), 'unavailable');
  assert.equal(await alerts(), 1);
  stage.answer = async () => (stage.url.includes('no-web') ? REFUSED : nothing);
  for (let n = 0; n < 12; n++) {
    assert.equal(await lookUp(`no-web${n}`), 'success');
    assert.equal(await alerts(), 0);
  }
});

describe('a closed port, on a gateway that has never reached a web server', () => {
  const cases = [
    ['fails at once if the public host refuses too', 'roots.example', REFUSED, 1],
    ['fails at the second domain without a public host', null, REFUSED, 2],
    [
      'fails at the second domain if the public host is silent',
      'roots.example',
      { kind: 'timeout', detail: '' },
      2,
    ],
    ['fails at the second domain even if the public host responds', 'roots.example', nothing, 2],
  ] as const;
  for (const [name, publicHost, response, firstFailure] of cases) {
    it(name, async () => {
      const { stage, found, alerts } = createSearch('wkd', publicHost);
      stage.answer = async () => (stage.url === 'https://roots.example/' ? response : REFUSED);
      for (let n = 1; n <= firstFailure; n++) {
        const { kind } = await found.query('Server', `jo@partner${n}.example`, 1000);
        assert.equal(kind, n < firstFailure ? 'success' : 'unavailable');
        assert.equal(await alerts(), 1);
      }
    });
  }
});

it('the home page means no key at a directory that serves its policy file, but an error page does not', async () => {
  for (const [page, kind] of [
    ['<html>Welcome', 'success'],
    ['<html>Database error', 'unavailable'],
  ] as const) {
    const { stage, found } = createSearch('wkd');
    stage.answer = async () => keyResponse('key');
    await found.query('Server', bob, 1000);
    stage.answer = async () => {
      if (stage.url.endsWith('/policy')) return body('');
      return body(stage.url.includes('/hu/') ? page : '<html>Welcome');
    };
    assert.equal((await found.query('Server', 'ben@partner.example', 1000)).kind, kind);
  }
});

it('an error text or a damaged key is a failed lookup at every attempt', async () => {
  for (const response of [body('database error'), body(''), keyResponse('cut off')]) {
    const { stage, found } = createSearch();
    stage.answer = async () => response;
    const handlers: Record<string, (params: { problem?: string }) => unknown> = {
      keySources: () => ({ sources: found.listDueSources(bob, methods), waitMs: 60_000 }),
      queryKeySource: () => found.query('Server', bob, 60_000),
      openPgpSigners: () => ({ keys: [] }),
      recordFoundKeys({ problem }) {
        found.markUsed('Server', bob, problem);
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
      stage.nowMs += pauseMs;
      await found.hasNewKeys(bob, methods);
    }
  }
});

it('a failed OPENPGPKEY query is a failed lookup although SMIMEA has a record', async () => {
  const { found } = createSearch('dane');
  const responses: Record<string, () => unknown> = {
    keySources: () => ({ sources: found.listDueSources(bob, methods), waitMs: 60_000 }),
    queryKeySource: () => found.query('Server', bob, 60_000),
    recordFoundKeys() {
      found.markUsed('Server', bob);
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

  it('is fetched by fingerprint once a day, whatever its addresses, and read only if it has changed', async () => {
    const { stage, found } = createSearch();
    const refresh = () => found.refresh(fingerprint, [bob, 'bob@other.example']);
    stage.answer = async () => keyResponse('key');
    assert.equal((await refresh()).length, 1);
    assert.equal(stage.url, `https://keys.example/vks/v1/by-fingerprint/${'AB'.repeat(20)}`);
    const [again] = await refresh(); // The first result was not recorded.
    again?.markRecorded();
    stage.nowMs += 19 * HOUR;
    assert.deepEqual(await refresh(), []);
    assert.equal(stage.requestCount, 2);
    stage.nowMs += HOUR;
    assert.deepEqual(await refresh(), []);
    assert.equal(stage.requestCount, 3);
    stage.nowMs += 20 * HOUR;
    stage.answer = async () => keyResponse('revoked key');
    assert.equal((await refresh()).length, 1);
  });

  it('is requested less and less often from a server that never has an answer', async () => {
    for (const [kind, response] of [
      ['wkd', body('<html>Welcome')],
      ['vks', { ...nothing, status: 400 }],
      ['vks', { ...nothing, status: 500 }],
    ] as const) {
      const { stage, found } = createSearch(kind);
      stage.answer = async () => response;
      for (let ms = 0; ms < HOUR; ms += 5000) {
        await found.refresh(fingerprint, [bob]);
        stage.nowMs += 5000;
      }
      assert.equal(stage.requestCount, kind === 'wkd' ? 18 : 6); // WKD also tests for a policy file and a DNS wildcard.
    }
  });

  it('is fetched again after a failure, which does not hold up lookups by address', async () => {
    const { stage, found } = createSearch();
    stage.answer = async () => ({ ...nothing, status: 429 });
    for (const id of [fingerprint, 'cd'.repeat(20)]) assert.deepEqual(await found.refresh(id, [bob]), []);
    assert.equal(stage.requestCount, 1);
    stage.answer = async () => keyResponse('key');
    assert.equal((await found.query('Server', bob, 1000)).kind, 'success');
    stage.nowMs += 60_000;
    assert.equal((await found.refresh(fingerprint, [bob])).length, 1);
  });
});

describe('a message that waits for a key', () => {
  it('is notified of a newly published key, and not of the same key again', async () => {
    const { stage, found } = createSearch();
    await found.query('Server', bob, 1000);
    stage.answer = async () => keyResponse('key');
    assert.equal(await found.hasNewKeys(bob, methods), false, 'no new lookup within the hour');
    stage.nowMs += HOUR;
    assert.equal(await found.hasNewKeys(bob, methods), true);
    await found.query('Server', bob, 1000); // The message is retried, and the key turns out to be unusable.
    found.markUsed('Server', bob);
    stage.nowMs += HOUR;
    assert.equal(await found.hasNewKeys(bob, methods), false);
    stage.answer = async () => keyResponse('another key');
    stage.nowMs += HOUR;
    assert.equal(await found.hasNewKeys(bob, methods), true);
  });
});
