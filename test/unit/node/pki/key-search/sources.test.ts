/**
 * Which request goes where, by protocol. The network is stubbed, because a Web Key Directory is queried on port 443 of
 * host names that a test cannot own. The other protocols are also tested against real servers
 * (test/system/gateway/key-search.test.ts).
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type KeySource, keySourceSchema } from '#domain/pki/partners/key-search.ts';
import { querySource } from '#node/pki/key-search/sources.ts';
import type { DirectorySearch, ExchangeResult, FetchPort } from '#node/platform/fetch/port.ts';

const key = Buffer.of(0x99, 0, 1, 4);
const unknownHost: ExchangeResult = { kind: 'failed', detail: 'getaddrinfo ENOTFOUND', isHostNotFound: true };
const keys = { openToken: async () => Buffer.from('secret') };

function source(fields: object): KeySource {
  return keySourceSchema.parse({ name: 'test', ...fields });
}

/** `responses` is keyed by URL prefix. Any other URL gets a 404. */
async function searchSource(
  keySource: KeySource,
  responses: Readonly<Record<string, ExchangeResult | Buffer>>,
  address: string,
) {
  const requestedUrls: string[] = [];
  const fetch = {
    exchange: async ({ url }: { url: string }): Promise<ExchangeResult> => {
      requestedUrls.push(url);
      const response = Object.entries(responses).find(([prefix]) => url.startsWith(prefix))?.[1];
      if (response === undefined) return { kind: 'ok', status: 404, headers: {}, bytes: Buffer.alloc(0) };
      return Buffer.isBuffer(response) ? { kind: 'ok', status: 200, headers: {}, bytes: response } : response;
    },
  } as unknown as FetchPort;
  return { requestedUrls, result: await querySource(keySource, keys, { fetch, address, timeoutMs: 1000 }) };
}

describe('a Web Key Directory', () => {
  const wkd = source({ kind: 'wkd' });
  const name = 'iy9q119eutrkn8s1mk4r39qejnbu3n5q?l=Joe.Doe';

  it('is queried at its subdomain, and nowhere else if that exists', async () => {
    const { requestedUrls, result } = await searchSource(wkd, {}, 'Joe.Doe@example.org');
    assert.deepEqual(requestedUrls, [
      `https://openpgpkey.example.org/.well-known/openpgpkey/example.org/hu/${name}`,
    ]);
    assert.deepEqual(result, { kind: 'success', found: { certificates: [], openPgp: [] } });
  });

  it('is queried at the domain itself if the subdomain does not exist', async () => {
    const responses = { 'https://openpgpkey.': unknownHost, 'https://example.org/': key };
    const { requestedUrls, result } = await searchSource(wkd, responses, 'Joe.Doe@example.org');
    assert.equal(requestedUrls[1], `https://example.org/.well-known/openpgpkey/hu/${name}`);
    assert.deepEqual(result, { kind: 'success', found: { certificates: [], openPgp: [key] } });
  });

  it('is unavailable if its subdomain refuses the connection, unless the subdomain comes from a DNS wildcard', async () => {
    const refused = { kind: 'failed', detail: 'refused', code: 'ECONNREFUSED' } as const;
    const ownHost = await searchSource(
      wkd,
      { 'https://openpgpkey.': refused, 'https://': unknownHost },
      'joe@example.org',
    );
    const wildcard = await searchSource(wkd, { 'https://': refused }, 'joe@example.org');
    assert.equal(ownHost.result.kind, 'unavailable');
    assert.equal(wildcard.result.kind, 'success');
  });

  it('that does not exist is not a failure', async () => {
    const { result } = await searchSource(wkd, { 'https://': unknownHost }, 'joe@example.org');
    assert.equal(result.kind, 'success');
  });
});

describe('a key server', () => {
  it("is queried by HKP on its scheme's port, for the exact address", async () => {
    const query = '/pks/lookup?op=get&options=mr&exact=on&search=a%26b%40example.org';
    for (const [server, base] of [
      ['hkp://keys.example', 'http://keys.example:11371'],
      ['hkp://keys.example:80', 'http://keys.example'],
      ['hkps://keys.example', 'https://keys.example'],
      ['https://keys.example/', 'https://keys.example'],
    ]) {
      const { requestedUrls } = await searchSource(source({ kind: 'hkp', server }), {}, 'a&b@example.org');
      assert.deepEqual(requestedUrls, [base + query]);
    }
  });

  it('that fails is not mistaken for one without a key', async () => {
    const busy: ExchangeResult = { kind: 'ok', status: 503, headers: {}, bytes: Buffer.alloc(0) };
    const vks = source({ kind: 'vks', server: 'https://keys.example' });
    const { requestedUrls, result } = await searchSource(vks, { 'https://': busy }, 'a@example.org');
    assert.deepEqual(requestedUrls, ['https://keys.example/vks/v1/by-email/a%40example.org']);
    assert.deepEqual(result, { kind: 'unavailable', reason: 'HTTP status 503' });
  });
});

describe('an LDAP directory', () => {
  it('gives an incomplete result with only a referral, or with too many entries', async () => {
    const directory = source({ kind: 'ldap', server: 'ldap://directory.example', base: 'o=x' });
    const entry = { dn: 'cn=a', attributes: {} };
    for (const [name, entries, skippedReferrals, isIncomplete] of [
      ['no entry', [], [], false],
      ['an entry and a referral', [entry], ['other.example'], false],
      ['only a referral', [], ['other.example'], true],
      ['too many entries', Array(11).fill(entry), [], true],
    ] as const) {
      const fetch = { searchDirectory: async () => ({ kind: 'ok', entries, skippedReferrals }) } as never;
      const result = await querySource(directory, keys, { fetch, address: 'a@example.org', timeoutMs: 1000 });
      assert.equal('incompleteReason' in result, isIncomplete, name);
    }
  });

  it('gets the address as an escaped value, and binds with the plaintext password', async () => {
    const searches: DirectorySearch[] = [];
    const fetch = {
      searchDirectory: async (search: DirectorySearch) => {
        searches.push(search);
        return { kind: 'ok', entries: [] };
      },
    } as unknown as FetchPort;
    const user = { dn: 'cn=reader', password: 'token' };
    const server = 'ldap://directory.example';
    const directory = source({ kind: 'ldap', server, base: 'o=x', filter: '(mail=%a)', user });
    await querySource(directory, keys, { fetch, address: 'a*)(uid=\\@example.org', timeoutMs: 1000 });
    assert.equal(searches[0]?.filter, '(mail=a\\2a\\29\\28uid=\\5c@example.org)');
    assert.deepEqual(searches[0]?.user, { dn: 'cn=reader', password: 'secret' });
    for (const local of ['cash$$desk', 'r$&d', "pay$'day", 'a$`b', '%a']) {
      await querySource(directory, keys, { fetch, address: `${local}@example.org`, timeoutMs: 1000 });
      assert.equal(searches.at(-1)?.filter, `(mail=${local}@example.org)`);
    }
  });
});
