/** Whether the `tls` method is possible, with a stand-in for `fetch`. DANE is tested with Unbound in test/system/gateway/tls-method.test.ts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import pino from 'pino';
import { formatReason } from '#domain/policy/reasons.ts';
import type { DomainTlsPorts } from '#node/mail/tls-method/domain-tls.ts';
import { createTlsLookup } from '#node/mail/tls-method/tls-lookup.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { adoptLiveSettings } from '#node/platform/config/live-settings.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

/** Each domain's first label says what it publishes. */
function createLookup(send: object = {}) {
  const lookups: string[] = [];
  const fetch: DomainTlsPorts['fetch'] = {
    async resolveSecureRecords({ name, type }) {
      lookups.push(name);
      if (name.includes('servfail')) return { kind: 'failed', detail: 'SERVFAIL' };
      const exchange = name.startsWith('moved') ? 'mx.elsewhere.example' : 'mx.host.example';
      const announced = name.includes('nothing') ? [] : [['v=STSv1; id=1']];
      const records = type === 'MX' ? [{ exchange, priority: 1 }] : announced;
      return { kind: 'ok', records, isSecure: false, owner: name };
    },
    async exchange({ url }) {
      if (url.includes('down')) return { kind: 'timeout', detail: 'timeout' };
      const mode = url.includes('testing') ? 'testing' : 'enforce';
      const bytes = Buffer.from(`version: STSv1\nmode: ${mode}\nmx: mx.host.example\nmax_age: 86400\n`);
      return { kind: 'ok', status: 200, headers: { 'content-type': ['text/plain'] }, bytes };
    },
  };
  const settings = settingsSchema.parse({ send });
  const lookUp = createTlsLookup({
    settings,
    fetch,
    layout: dataLayout('/nonexistent'),
    log: pino({ level: 'silent' }),
  });
  const lookUpLevel = async (domain: string, isCloudRouted = false): Promise<string> => {
    const { level, cause, error } = await lookUp(`bob@${domain}`, { isCloudRouted });
    return level ?? (error ? `error: ${error}` : formatReason(cause));
  };
  return { lookUpLevel, lookups, settings };
}

describe('the tls method', () => {
  it('needs an enforced policy that allows one of the mail servers, and looks each domain up once', async () => {
    const { lookUpLevel, lookups } = createLookup();
    assert.deepEqual(await Promise.all([lookUpLevel('enforce.example'), lookUpLevel('Enforce.example')]), [
      'mta-sts',
      'mta-sts',
    ]);
    assert.deepEqual(lookups.toSorted(), ['_mta-sts.enforce.example', 'enforce.example']);
    for (const domain of ['testing.example', 'nothing.example', 'moved.example', '[192.0.2.1]'])
      assert.match(await lookUpLevel(domain), /neither DANE nor/, domain);
    assert.match(await createLookup({ mtaSts: false }).lookUpLevel('enforce.example'), /neither DANE nor/);
  });

  it('follows changes of the routes and the excluded domains', async () => {
    const relay = { domain: '*', host: 'relay.example', tls: 'verified' };
    const { lookUpLevel, settings } = createLookup({ routes: [{ ...relay, tlsMethod: true }] });
    assert.equal(await lookUpLevel('partner.example'), 'listed');
    adoptLiveSettings(settings, settingsSchema.parse({ send: { routes: [relay] } }));
    assert.match(await lookUpLevel('partner.example'), /leaves through relay\.example/);
    adoptLiveSettings(settings, settingsSchema.parse({ send: { tlsExcludedDomains: ['partner.example'] } }));
    assert.match(await lookUpLevel('partner.example'), /excluded/);
  });

  it('distinguishes a failed lookup from a missing policy', async () => {
    const { lookUpLevel } = createLookup();
    assert.equal(await lookUpLevel('servfail.example'), 'error: SERVFAIL');
    assert.match(await lookUpLevel('down.example'), /^error: https:\/\/mta-sts\.down\.example.*timeout/);
  });

  it('is possible through a relay only if the route is approved, and not for cloud routes or excluded domains', async () => {
    const relay = { domain: '*', host: 'relay.example', tls: 'verified' };
    const approved = createLookup({ routes: [{ ...relay, tlsMethod: true }] });
    assert.equal(await approved.lookUpLevel('nothing.example'), 'listed');
    assert.match(await approved.lookUpLevel('enforce.example', true), /cloud mail server/);
    for (const domain of ['gmail.com', 'GMX.de'])
      assert.match(await approved.lookUpLevel(domain), /excluded/);
    assert.deepEqual(approved.lookups, []);
    assert.match(
      await createLookup({ routes: [relay] }).lookUpLevel('enforce.example'),
      /leaves through relay\.example/,
    );
    const withRelayAsBackup = { domain: '*', host: 'mx:*', otherHosts: ['relay.example'] };
    assert.match(
      await createLookup({ routes: [withRelayAsBackup] }).lookUpLevel('enforce.example'),
      /cannot verify/,
    );
    assert.equal(await createLookup({ tlsExcludedDomains: [] }).lookUpLevel('gmail.com'), 'mta-sts');
  });

  it('cannot be approved for a route without TLS', () => {
    const route = { domain: '*', host: 'relay.example', tls: 'none', tlsMethod: true };
    assert.throws(() => createLookup({ routes: [route] }), /without TLS/);
  });
});
