/** Slow DNS lookups, and limits shared by all domains of a provider. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createRouter } from '#node/mail/routing/mailer-table.ts';
import { createProviderLookup } from '#node/mail/send/destinations/providers.ts';
import { createHostResolver } from '#node/mail/smtp-client/host-resolver.ts';

describe('the addresses of a host in the mailer table', () => {
  it('are looked up once for all connections, and served from the cache while DNS does not respond', async () => {
    let lookupCount = 0;
    let isSilent = false;
    const resolveHost = createHostResolver(() => {
      lookupCount += 1;
      return isSilent ? new Promise(() => {}) : Promise.resolve(['192.0.2.1']);
    }, 50);
    const results = await Promise.all(Array.from({ length: 20 }, () => resolveHost('relay.example')));
    assert.equal(lookupCount, 1);
    assert.deepEqual(results[0], ['192.0.2.1']);
    isSilent = true;
    assert.deepEqual(await resolveHost('relay.example'), ['192.0.2.1']);
    await assert.rejects(resolveHost('new.example'), { code: 'EAI_AGAIN' });
  });
});

describe('a mail provider', () => {
  it('has one limit for all domains that its servers host', async () => {
    const resolve = async (domain: string) => [
      { exchange: domain === 'own.example' ? 'mx.own.example' : 'aspmx.l.google.com', priority: 1 },
    ];
    const rows = [{ mx: ['*.google.com'], mailsPerMinute: 60, connectionsMax: 3 }];
    const findProvider = createProviderLookup(rows, 20, resolve, () => 1_000_000);
    const route = createRouter([]);
    const [first, second, own] = await Promise.all(
      ['a@one.example', 'a@two.example', 'a@own.example'].map((address) =>
        findProvider(route(address, false)),
      ),
    );
    assert.ok(first);
    assert.equal(first, second);
    assert.equal(own, null);
    assert.equal(first.connectionsMax, 3);
    first.countMessage();
    assert.equal(first.canStart(), false);
  });
});
