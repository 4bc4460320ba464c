/**
 * The built-in CA, with the real event log and the real `keys` process.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { LogError } from '#consensus/event-log.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { type SmimeKeys, userDecider, userStream } from '#domain/users/user.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { readCrl } from '#node/formats/crypto/x509/crl.ts';
import { checkCrlStatus, toVerifiedCrl } from '#node/formats/crypto/x509/crl-verdict.ts';
import { certificateAddresses } from '#node/formats/crypto/x509/mail-usage.ts';
import { findPath } from '#node/formats/crypto/x509/path-builder.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { findIssuingCa, latestCrl, readCa } from '#node/pki/ca/own-ca.ts';
import { opensslVerdict } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import {
  AT,
  meta,
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
} from '#test/support/node/pki/ca/scratch-gateway.ts';

const DAY_MS = 86_400_000;

let gateway: ScratchGateway;
before(async () => {
  gateway = await scratchGateway();
});
after(() => gateway.stop());

const ca = () => createCertificateAuthority(gateway.ports, SETTINGS);

async function enrolUser(address: string, atMs = AT): Promise<SmimeKeys> {
  const result = await ca().enrol({ address, name: 'Someone' }, meta({ atMs }));
  assert.equal(result.kind, 'done', result.kind === 'refused' ? result.refusal : '');
  return result.kind === 'done' ? result.smime : assert.fail();
}

async function loadCertificate(sha256: string): Promise<X509Certificate> {
  const stored = await gateway.ports.ledger.readStream(certificateStream(sha256));
  const state = foldStream(certificateDecider, stored);
  return state.status === 'absent'
    ? assert.fail('not recorded')
    : readCertificate(fromBase64Url(state.facts.der));
}

const readRoot = async () => (await readCa(gateway.ports)) ?? assert.fail('no root');
const readIssuingCa = async () =>
  (await findIssuingCa(gateway.ports, 'people')) ?? assert.fail('no issuing CA');

describe('the built-in CA', () => {
  it('creates one root and two issuing CAs with their first CRLs, even if several callers start at once', async () => {
    const results = await Promise.all([1, 2, 3].map(() => ca().ensure(meta())));
    assert.equal(new Set(results.map(({ facts }) => facts.sha256)).size, 1);
    const kinds = await gateway.kinds();
    const counts = { AuthorityCreated: 3, TrustAnchorAdded: 1, KeyGenerated: 3, CrlIssued: 3 };
    for (const [kind, eventCount] of Object.entries(counts)) {
      assert.equal(kinds.filter((k) => k === kind).length, eventCount, kind);
    }
    const again = await ca().ensure(meta());
    assert.equal(again.facts.sha256, results[0]!.facts.sha256);
    assert.equal((await gateway.kinds()).length, kinds.length);
  });

  it('enrols a user with separate certificates for signing and encryption', async () => {
    const smime = await enrolUser('alice@example.org');
    assert.notEqual(smime.signature.keyId, smime.encryption.keyId);
    const { certificate: root } = await readRoot();
    const { certificate: intermediate, state } = await readIssuingCa();
    const verifiedCrl =
      toVerifiedCrl(readCrl(latestCrl(state)!), intermediate) ?? assert.fail('not signed by the issuing CA');
    for (const usage of ['sign', 'encrypt'] as const) {
      const entryForUsage = usage === 'sign' ? smime.signature : smime.encryption;
      const leaf = await loadCertificate(entryForUsage.certificate);
      assert.deepEqual(certificateAddresses(leaf), ['alice@example.org']);
      const purpose = usage === 'sign' ? 'smimesign' : 'smimeencrypt';
      const path = { leaf, roots: [root], others: [intermediate] };
      const options = { ...path, purpose, crl: latestCrl(state)!, strict: true } as const;
      assert.equal(opensslVerdict(options), 'OK');
      const pools = {
        anchors: new CertificatePool([root]),
        intermediates: new CertificatePool([intermediate]),
      };
      assert.equal(findPath(leaf, { ...pools, usage, atMs: AT }).ok, true);
      assert.equal(checkCrlStatus([verifiedCrl], leaf, AT).kind, 'good');
      const key = foldStream(
        keyRecordDecider,
        await gateway.ports.ledger.readStream(keyStream(entryForUsage.keyId)),
      );
      assert.equal(key.status === 'active' && key.facts.usage, usage);
    }
    const tbs = Buffer.from('a message');
    const signature = await gateway.ports.keys.sign({
      keyId: smime.signature.keyId,
      scheme: { scheme: 'rsa-pkcs1', hash: 'sha256' },
      tbs,
    });
    assert.equal(signature.length, 2048 / 8, 'an RSA-2048 signature');
  });

  it('enrols a user with one certificate for signing and encryption if the mail domain specifies that', async () => {
    const smime = await enrolUser('carol@one.example.org');
    assert.deepEqual(smime.signature, smime.encryption);
    const leaf = await loadCertificate(smime.signature.certificate);
    assert.deepEqual([...leaf.extensions.keyUsage!], ['digitalSignature', 'keyEncipherment']);
  });

  it('enrols a user only once, despite concurrent requests here and on another gateway', async () => {
    const here = ca();
    const there = ca();
    const enrolBob = (gatewayCa: typeof here) =>
      gatewayCa.enrol({ address: 'Bob@example.org', name: '' }, meta());
    const results = await Promise.all([
      enrolBob(here),
      enrolBob(here),
      enrolBob(there),
      enrolBob(there),
      enrolBob(here),
    ]);
    const certificates = results.map((r) => (r.kind === 'done' ? r.smime.signature.certificate : r.refusal));
    assert.equal(new Set(certificates).size, 1);
    const stored = await gateway.ports.ledger.readStream(userStream('bob@EXAMPLE.org'));
    assert.deepEqual(
      stored.map((event) => event.kind),
      ['PersonEnrolled', 'PersonEquippedWithSmime'],
    );
  });

  it('enrols nobody outside our mail domains, and nobody with an invalid name', async () => {
    const result = await ca().enrol({ address: 'eve@partner.example', name: '' }, meta());
    assert.deepEqual(result, { kind: 'refused', refusal: 'not-our-domain' });
    const withInvalidName = await ca().enrol({ address: 'x@example.org', name: 'a\r\nb' }, meta());
    assert.deepEqual(withInvalidName, { kind: 'refused', refusal: 'malformed-name' });
  });

  it('renews within the last month, and keeps the old keys for decryption', async () => {
    const first = await enrolUser('dora@example.org');
    assert.deepEqual(await enrolUser('dora@example.org', AT + 600 * DAY_MS), first);
    const second = await enrolUser('dora@example.org', first.notAfter - 29 * DAY_MS);
    assert.notEqual(second.signature.certificate, first.signature.certificate);
    for (const { keyId } of [first.signature, first.encryption]) {
      const key = foldStream(keyRecordDecider, await gateway.ports.ledger.readStream(keyStream(keyId)));
      assert.equal(key.status, 'retired');
    }
    const user = foldStream(
      userDecider,
      await gateway.ports.ledger.readStream(userStream('dora@example.org')),
    );
    assert.deepEqual(user.status === 'enrolled' && user.smime, second);
  });

  it('lists a revoked certificate on the CRL at once, and issues the user a new one', async () => {
    const original = await enrolUser('frank@example.org');
    const crlNumberBefore = (await readIssuingCa()).state.crl!.number;
    const revoke = () => ca().revoke(original.signature.certificate, 'keyCompromise', meta());
    assert.deepEqual(await revoke(), { kind: 'done' });
    const { state, certificate: intermediate } = await readIssuingCa();
    assert.equal(state.crl!.number, crlNumberBefore + 1);
    const leaf = await loadCertificate(original.signature.certificate);
    const crl = readCrl(latestCrl(state)!);
    const entry = crl.find(leaf);
    assert.equal(entry?.kind === 'revoked' && entry.reason, 'keyCompromise');
    assert.match(
      opensslVerdict({ leaf, roots: [(await readRoot()).certificate], others: [intermediate], crl: crl.der }),
      /certificate revoked/,
    );
    const eventCount = (await gateway.events()).length;
    assert.deepEqual(await revoke(), { kind: 'done' });
    assert.equal((await gateway.events()).length, eventCount);
    const replacement = await enrolUser('frank@example.org');
    assert.notEqual(replacement.signature.certificate, original.signature.certificate);
  });

  it('refuses to revoke an unknown certificate', async () => {
    assert.deepEqual(await ca().revoke('00', 'superseded', meta()), {
      kind: 'refused',
      refusal: 'unknown',
    });
  });

  it('renews the CRL before it expires, even under the same request ID', async () => {
    const sameRequest = { requestId: 'hourly' };
    const { crl } = (await readIssuingCa()).state;
    assert.equal(await ca().ensureCrl(meta(sameRequest)), false);
    assert.equal(await ca().ensureCrl(meta({ ...sameRequest, atMs: AT + 4 * DAY_MS })), true);
    assert.equal(await ca().ensureCrl(meta({ ...sameRequest, atMs: AT + 4 * DAY_MS })), false);
    assert.equal(await ca().ensureCrl(meta({ ...sameRequest, atMs: AT + 8 * DAY_MS })), true);
    assert.equal((await readIssuingCa()).state.crl!.number, crl!.number + 2);
  });

  it('records no unencrypted secret, and records who did what', async () => {
    const events = await gateway.events();
    const keys = events.filter(({ kind }) => kind === 'KeyGenerated');
    assert.ok(keys.length >= 10);
    assert.ok(events.every(({ actor, reason }) => actor === 'operator/ada' && reason === 'test'));
    for (const { payload } of keys) {
      const { secret } = JSON.parse(Buffer.from(payload).toString());
      const bytes = Buffer.from(secret.ciphertext, 'base64url');
      assert.equal(bytes.includes(Buffer.from('2a864886f70d010101', 'hex')), false); // rsaEncryption
    }
  });
});

describe('an enrolment whose append to the event log fails', () => {
  it('is retried after a lost response, and records nothing twice', async () => {
    let appendCount = 0;
    const { ledger, keys } = gateway.ports;
    const lossyLedger = {
      readStream: ledger.readStream,
      append: async (...args: Parameters<typeof ledger.append>) => {
        const done = await ledger.append(...args);
        appendCount += 1;
        if (appendCount % 2 === 1) throw new LogError('unresolved', 'the response was lost');
        return done;
      },
    };
    const lossyCa = createCertificateAuthority({ ledger: lossyLedger, keys }, SETTINGS);
    const result = await lossyCa.enrol({ address: 'gina@example.org', name: 'Gina' }, meta());
    assert.equal(result.kind, 'done');
    assert.ok(appendCount >= 2);
    const stored = await ledger.readStream(userStream('gina@example.org'));
    assert.equal(stored.length, 2);
  });
  it('passes a rejection on to the caller, and records nothing for the user', async () => {
    const { ledger, keys } = gateway.ports;
    const withoutQuorum = {
      readStream: ledger.readStream,
      append: async () => {
        throw new LogError('no-quorum', 'cut off');
      },
    };
    const isolatedCa = createCertificateAuthority({ ledger: withoutQuorum, keys }, SETTINGS);
    await assert.rejects(isolatedCa.enrol({ address: 'hugo@example.org', name: '' }, meta()), {
      code: 'no-quorum',
    });
    assert.equal((await ledger.readStream(userStream('hugo@example.org'))).length, 0);
    assert.equal(
      (await enrolUser('hugo@example.org')).signature.keyId.length,
      36,
      'a later attempt yields a key with a UUID',
    );
  });
});
