/**
 * One gateway publishes its domain keys and another discovers them, over the years. Both have a real event log and real
 * keys. The test plays DNS and the web server.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { generateKeyPairSync, sign, X509Certificate } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { discoverySetting } from '#domain/pki/discovery/discovery-settings.ts';
import { HTTPS_POINTER } from '#domain/pki/discovery/statement.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { discoveryAlerts } from '#node/admin/features/pki/discovery/discovery-alerts.ts';
import {
  type DiscoveryService,
  discoveryService,
} from '#node/admin/features/pki/discovery/discovery-service.ts';
import { createPublicationUpdater } from '#node/admin/features/pki/discovery/publish-statement.ts';
import { domainKeysService } from '#node/admin/features/pki/domain-keys/domain-keys-service.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { awaitReadModels, recordSetting } from '#node/admin/server/api/service-deps.ts';
import { domainKeyMergeRule } from '#node/mail/offline/merge-domain-keys.ts';
import type { Change, MergeLog } from '#node/mail/offline/merge-rule.ts';
import { createFirstUseHandler } from '#node/mail/protect/keys/learning/trust-on-first-use.ts';
import { renewUserCertificates } from '#node/pki/ca/renewal.ts';
import { withDomainKeyDiscovery } from '#node/pki/discovery/discovering-search.ts';
import { sha256Hex } from '#node/pki/discovery/locations.ts';
import { createPartnerKeySearch, type PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import { findDiscoveredKeys } from '#node/pki/keyring/discovered-keys.ts';
import { listDecryptionCertificates } from '#node/pki/keyring/own-keys.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { until } from '#test/support/gateway/until.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const domain = 'clinic.example';
const BOB = `bob@${domain}`;
const STREAM = `discovered-domain/${domain}`;
let clinic: RealParts;
let sender: RealParts;
let publisher: DiscoveryService;
let discovery: DiscoveryService;
let search: PartnerKeySearch;
let firstDocument = '';

const internet = { txt: [] as string[] | null, status: 200, document: '', requests: [] as string[] };
const fetch = {
  async lookUpDns({ name }) {
    internet.requests.push(name);
    if (internet.txt === null) return { kind: 'failed', detail: 'the resolver says SERVFAIL' };
    return { kind: 'ok', validated: false, records: internet.txt.map((text) => Buffer.from(text)) };
  },
  async exchange({ url, redirects }) {
    internet.requests.push(url);
    assert.equal(redirects, 'none');
    return { kind: 'ok', status: internet.status, headers: {}, bytes: Buffer.from(internet.document) };
  },
  resolveRecords: async () => ({ kind: 'ok', records: (internet.txt ?? []).map((text) => [text]) }),
} satisfies Partial<FetchPort> as unknown as FetchPort;

before(async () => {
  [clinic, sender] = await Promise.all([realParts(), realParts()]);
  await usersService(clinic.parts).addDomain({ domain }, clinic.asActor('cli'));
  publisher = discoveryService({ ...clinic.parts, fetch });
  discovery = discoveryService({ ...sender.parts, fetch });
  const ports = { ...sender.parts, fetch, node: 'sender' };
  search = withDomainKeyDiscovery(createPartnerKeySearch(ports), ports);
});
after(() => Promise.all([clinic?.stop(), sender?.stop()]));

const advance = (ms: number): void => {
  clinic.advance(ms);
  sender.advance(ms);
};
const readPublication = async () => (await publisher.state()).published[0] ?? assert.fail('not published');
const discoveredKeys = () => findDiscoveredKeys(sender.parts.models, BOB, sender.parts.nowMs());
const certificateId = (): string => `smime/${sha256Hex(discoveredKeys()?.smime ?? Buffer.of())}`;
const readEventKinds = async (): Promise<string[]> =>
  (await sender.parts.ledger.readStream(STREAM)).map(({ kind }) => kind);
const readAlerts = async ({ parts }: RealParts, source = discoveryAlerts({ ...parts, fetch })) =>
  (await source(parts.nowMs())).map(({ code }) => code);
const updatePublication = (): Promise<void> => createPublicationUpdater(clinic.parts, async () => true)();

/** The lookups for one message. Returns their errors. */
async function lookUp(address = BOB): Promise<string> {
  const sources = search.listDueSources(address, ['smime', 'openpgp']);
  const results = await Promise.all(sources.map((source) => search.query(source, address, 30_000)));
  return results.map((result) => (result.kind === 'success' ? '' : result.reason)).join('');
}

/** A message after the cache has expired, while the web server has this document. */
function lookUpLater(document = internet.document): Promise<string> {
  internet.document = document;
  advance(HOUR_MS);
  return lookUp();
}

describe('domain key discovery', () => {
  it('looks up nothing until it is turned on, and never an excluded or own domain', async () => {
    await lookUp();
    const settings = { enabled: true, only: [], except: ['private.example'] };
    await recordSetting(sender.parts, discoverySetting, settings, sender.asActor('cli'));
    await lookUp('eve@private.example');
    await lookUp('alice@example.org');
    assert.deepEqual(internet.requests, []);
  });

  it('costs one DNS query an hour for a domain that publishes nothing', async () => {
    internet.txt = ['v=spf1 -all'];
    assert.deepEqual(await Promise.all([lookUp(), lookUp(`carol@${domain}`)]), ['', '']);
    await lookUp(`dora@${domain}`);
    assert.deepEqual(internet.requests, [`_mail-domain-key.${domain}`]);
    assert.equal(formatReason(search.getSummary(BOB)), `${domain} publishes no domain key`);
  });

  it('ignores a statement in DNS that DNSSEC does not protect', async () => {
    firstDocument = (await publisher.publish({ domain, newSigningKey: false }, clinic.asActor('cli')))
      .document;
    internet.txt = firstDocument.split('\n', 1);
    assert.equal(await lookUpLater(), '');
    assert.equal(discoveredKeys(), null);
  });

  it('reports a failure, not "no key", for a DNS error or an announced document that is unusable', async () => {
    internet.txt = null;
    assert.match(await lookUpLater(), /SERVFAIL/);
    internet.txt = [HTTPS_POINTER];
    for (const status of [302, 404]) {
      internet.status = status;
      assert.match(await lookUpLater(firstDocument), new RegExp(`HTTP status ${status}`));
    }
    internet.status = 200;
    const other = await publisher.publish(
      { domain: 'example.org', newSigningKey: false },
      clinic.asActor('cli'),
    );
    const [statement] = firstDocument.split('\n');
    assert.match(await lookUpLater(other.document), /for another domain/);
    assert.match(
      await lookUpLater(other.document.replace(/.*/, statement ?? '')),
      /certificate .* is missing/,
    );
    assert.match(await lookUpLater(firstDocument.replace('; t=1', '; t=')), /signature .* is invalid/);
    assert.match(await lookUpLater('<html>'), /malformed/);
    sender.advance(-3 * DAY_MS);
    internet.document = firstDocument;
    assert.match(
      (await discovery.lookUp({ domain }, sender.asActor('cli')))[0]?.detail ?? '',
      /in the future/,
    );
    sender.advance(3 * DAY_MS);
    assert.deepEqual(await readEventKinds(), []);
  });

  it('accepts the first statement, even as Windows saves it, and does not use its keys for signature checks', async () => {
    assert.equal(await lookUpLater(`\ufeff${firstDocument.replaceAll('\n', '\r\n')}`), '');
    const [certificate, openPgp] = (await readPublication()).keys.map(({ id }) => id);
    assert.equal(certificateId(), certificate);
    assert.ok(discoveredKeys()?.openpgp);
    assert.equal(sender.parts.models.certificates.get(certificate?.slice('smime/'.length) ?? ''), null);
    assert.equal(sender.parts.models.partnerKeys.get(openPgp?.slice('openpgp/'.length) ?? ''), null);
  });

  it('does not replace a discovered key with one that would be trusted on first use', async (t) => {
    const bob = opensslPartner(BOB);
    t.after(() => bob.remove());
    const { raw: certificate } = new X509Certificate(bob.certificate);
    const key = { technology: 'smime', fingerprint: sha256Hex(certificate), certificate } as const;
    const offer = { address: BOB, key, signingDomain: domain, messageRef: { spoolId: 'a', messageId: null } };
    assert.equal(await createFirstUseHandler({ ...sender.parts, node: 'sender' })(offer), 'has-key');
  });

  it('keeps using the keys when the record disappears or the lookup fails', async () => {
    const knownId = certificateId();
    for (internet.txt of [[], null]) {
      assert.equal(await lookUpLater(), '');
      assert.equal(certificateId(), knownId);
    }
    internet.txt = [HTTPS_POINTER];
  });

  it('follows two missed rollovers of all keys, and ignores a replay', async () => {
    const old = certificateId();
    for (let round = 0; round < 2; round++) {
      await domainKeysService(clinic.parts).renew({ domain, technology: 'smime' }, clinic.asActor('cli'));
      await publisher.publish({ domain, newSigningKey: true }, clinic.asActor('cli'));
    }
    await lookUpLater((await readPublication()).document);
    await lookUpLater(firstDocument);
    assert.equal(certificateId(), (await readPublication()).keys[0]?.id);
    assert.notEqual(certificateId(), old);
    assert.deepEqual(await readEventKinds(), ['DomainKeyDiscovered', 'DomainKeyUpdated']);
    const decrypting = listDecryptionCertificates(clinic.parts.models, BOB);
    assert.ok(decrypting.some(({ certificate }) => `smime/${sha256Hex(certificate)}` === old));
  });

  it('does not pin a signing key that was added to or removed from a genuine statement', async () => {
    const { document } = await publisher.publish({ domain, newSigningKey: true }, clinic.asActor('cli'));
    const { publicKey, privateKey } = generateKeyPairSync('ed25519');
    const signer = publicKey.export({ format: 'der', type: 'spki' }).subarray(-32).toString('hex');
    const value = sign(null, Buffer.from(document.split('; sig=')[0]!), privateKey).toString('base64');
    const eventsBefore = await readEventKinds();
    await lookUpLater(document.replace('; sig=', `; sig=${signer}:${value},`));
    await lookUpLater(document.replace(/; sig=[^,]+,/, '; sig='));
    assert.deepEqual(await readEventKinds(), eventsBefore);
    await lookUpLater(document);
    assert.deepEqual(await readEventKinds(), [...eventsBefore, 'DomainKeyUpdated']);
  });

  it('alerts the publisher to an outdated statement in DNS', async () => {
    internet.txt = firstDocument.split('\n', 1);
    const source = discoveryAlerts({ ...clinic.parts, fetch });
    const isRaised = async () => (await readAlerts(clinic, source)).includes('domain-key-dns-outdated');
    await until(isRaised, 5000, () => 'no alert');
    internet.txt = [HTTPS_POINTER];
  });

  it('automatically replaces a revoked certificate in the published statement', async () => {
    const id = certificateId();
    await certificatesService(clinic.parts).revoke({ id, reason: 'keyCompromise' }, clinic.asActor('cli'));
    assert.deepEqual(await readAlerts(clinic), ['domain-key-unusable']);
    await updatePublication();
    assert.deepEqual(await readAlerts(clinic), []);
    await lookUpLater((await readPublication()).document);
    assert.ok(discoveredKeys()?.smime);
    assert.notEqual(certificateId(), id);
  });

  it('publishes the renewed certificate before the old one expires; a sender that misses it must wait', async () => {
    const stale = await readPublication();
    advance((stale.keys[0]?.expiresAtMs ?? 0) - clinic.parts.nowMs() - 20 * DAY_MS);
    const { parts } = clinic;
    const ca = { ...parts.ca, enrol: () => Promise.reject(new Error('the CA is down')) };
    clinic.advance(21 * DAY_MS);
    const withoutCa = discoveryService({ ...parts, ca, fetch });
    await assert.rejects(
      withoutCa.publish({ domain, newSigningKey: false }, clinic.asActor('cli')),
      /CA is down/,
    );
    clinic.advance(-21 * DAY_MS);
    await renewUserCertificates(parts, parts.ca, parts.models, clinic.asActor('cli'), (_, reason) =>
      assert.fail(reason),
    );
    await awaitReadModels(parts);
    await updatePublication();
    advance(21 * DAY_MS);
    await lookUpLater(stale.document);
    assert.equal(discoveredKeys()?.smime, null);
    assert.equal(discoveredKeys()?.unusable?.isKeyKnown, true);
    internet.document = (await readPublication()).document;
    advance(60_000);
    assert.equal(await search.hasNewKeys(BOB, ['smime']), true);
    assert.equal(certificateId(), (await readPublication()).keys[0]?.id);
  });

  it('holds back a statement by an unknown signing key until an operator approves it', async () => {
    const knownId = certificateId();
    const reinstalled = await realParts();
    try {
      reinstalled.advance(clinic.parts.nowMs() - Date.now());
      await usersService(reinstalled.parts).addDomain({ domain }, reinstalled.asActor('cli'));
      const service = discoveryService({ ...reinstalled.parts, fetch });
      const publish = () => service.publish({ domain, newSigningKey: true }, reinstalled.asActor('cli'));
      const review = (signingKey: string, approve: boolean) =>
        discovery.review({ domain, signingKey, approve }, sender.asActor('cli'));
      const rejected = await publish();
      await lookUpLater(rejected.document);
      assert.equal(certificateId(), knownId);
      assert.deepEqual(await readAlerts(sender), ['domain-key-changed']);
      await review(rejected.signingKey, false);
      await lookUpLater();
      assert.equal(certificateId(), knownId);
      assert.deepEqual(await readAlerts(sender), []);

      const approved = await publish();
      await lookUpLater(approved.document);
      await assert.rejects(review(rejected.signingKey, true), /not pending review/);
      await review(approved.signingKey, true);
      assert.equal(certificateId(), approved.keys[0]?.id);
      assert.deepEqual(await readAlerts(sender), []);
    } finally {
      await reinstalled.stop();
    }
  });

  it('revalidates a statement that was accepted without a majority when it is merged', async () => {
    const stored = await sender.parts.ledger.readStream(STREAM);
    const merge = async (eventIndex: number, storedCount: number) => {
      const log = { read: async () => stored.slice(0, storedCount) } as unknown as MergeLog;
      const change = [stored.at(eventIndex)] as unknown as Change;
      assert.ok(domainKeyMergeRule.accepts(change));
      return (await domainKeyMergeRule.merge(change, log)).map(({ kind }) => kind);
    };
    assert.deepEqual(await merge(0, 0), ['DomainKeyDiscovered']);
    assert.deepEqual(await merge(0, 2), []);
    assert.deepEqual(await merge(-2, 1), ['DomainKeyChangePending']);
  });

  it('looks up a forgotten domain with the next message', async () => {
    await lookUpLater((await readPublication()).document);
    await discovery.forget({ domain }, sender.asActor('cli'));
    await lookUp();
    assert.equal(certificateId(), (await readPublication()).keys[0]?.id);
  });

  it('withdraws the keys of a removed domain, and a replay does not bring them back', async () => {
    const active = (await readPublication()).document;
    await assert.rejects(
      domainKeysService(clinic.parts).retire({ domain }, clinic.asActor('cli')),
      /Withdraw/,
    );
    await usersService(clinic.parts).removeDomain({ domain }, clinic.asActor('cli'));
    await updatePublication();
    await lookUpLater('<html>');
    internet.document = (await readPublication()).document;
    await discovery.lookUp({ domain }, sender.asActor('cli'));
    assert.equal(await lookUp(), '', 'the earlier failure no longer delays mail');
    await lookUpLater(active);
    assert.equal(discoveredKeys()?.smime, null);
    assert.equal(discoveredKeys()?.openpgp, null);
    assert.equal(discoveredKeys()?.unusable, undefined);
    assert.equal((await readEventKinds()).at(-1), 'DomainKeyWithdrawn');
  });
});
