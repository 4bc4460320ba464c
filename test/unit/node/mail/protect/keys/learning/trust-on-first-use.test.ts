/** A certificate that was trusted on first use: what prevents it, what limits it, and what ends its use. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { LogError, type NewEvent } from '#consensus/event-log.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { partnerDecider, partnerStream } from '#domain/pki/partners/partner.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import {
  createFirstUseHandler,
  PER_DOMAIN_MAX,
} from '#node/mail/protect/keys/learning/trust-on-first-use.ts';
import { findEncryptionCertificate } from '#node/pki/keyring/encryption-keys.ts';
import type { CertificateStatus } from '#node/pki/revocation/port.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { listUndecidedKeys } from '#projections/pending-keys.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  DAY,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { localValidation } from '#test/support/node/pki/revocation/local-validation.ts';

const startMs = Date.now();
const bob = 'bob@partner.example';
const partnerRoot = root({ name: 'Theirs', notBefore: startMs - DAY, notAfter: startMs + 900 * DAY });
const createCertificate = (mail = [bob], days = 30): TestCertificate =>
  userCertificate(partnerRoot, {
    mail,
    usage: ['digitalSignature', 'keyAgreement'],
    notBefore: startMs - DAY,
    notAfter: startMs + days * DAY,
  });

function createGateway() {
  const models = new ReadModels();
  const state = {
    nowMs: startMs,
    hasMajority: true,
    status: { kind: 'unknown', why: 'down', noSource: false } as CertificateStatus,
  };
  const nowMs = (): number => state.nowMs;
  const streams = new Map<string, unknown[]>();
  const ledger = {
    head: async () => ({ position: models.position }),
    readStream: async (stream: string) => streams.get(stream) ?? [],
    async append(batch: readonly NewEvent[], expected: { version: number }) {
      if (!state.hasMajority) throw new LogError('no-quorum', 'no majority');
      for (const event of batch) {
        const before = streams.get(event.stream) ?? [];
        if (expected.version !== before.length) throw new LogError('version-conflict', 'changed');
        const stored = { ...event, position: models.position + 1n, version: before.length + 1 };
        streams.set(event.stream, [...before, stored]);
        models.apply(stored);
      }
      return { first: models.position, last: models.position, repeated: false };
    },
  } as unknown as LedgerPort;
  const validate = {
    ...localValidation(nowMs),
    fetchIssuerCertificates: async () => [partnerRoot.certificate.der],
    getPathStatuses: async () => [state.status],
  };
  const validator = createCertificateValidator(models, validate, nowMs);
  const feed = { waitForPosition: async () => {} };
  const handleFirstUse = createFirstUseHandler({
    node: 'a',
    models,
    ledger,
    validator,
    feed,
    nowMs,
    log: { info() {} } as never,
  });
  return {
    models,
    state,
    ledger,
    offer: (
      { certificate: { sha256, der } }: TestCertificate,
      address = bob,
      signingDomain = 'partner.example',
    ) =>
      handleFirstUse({
        address,
        signingDomain,
        key: { technology: 'smime', fingerprint: sha256, certificate: der },
        messageRef: { spoolId: 's', messageId: null },
      }),
    isUsed: async ({ certificate }: TestCertificate): Promise<boolean> =>
      Buffer.from(certificate.der).equals(
        (await findEncryptionCertificate(models, bob, validator, nowMs())).found ?? Buffer.alloc(0),
      ),
  };
}

const meta = (requestId: string) => ({ requestId, actor: 'operator/anna', reason: '', atMs: startMs });

it('accepts one of two certificates that arrive at once', async () => {
  const { offer, isUsed } = createGateway();
  const both = [createCertificate(), createCertificate()];
  assert.deepEqual(await Promise.all(both.map((candidate) => offer(candidate))), ['accepted', 'has-key']);
  assert.equal(await isUsed(both[0]), true);
  assert.equal(await isUsed(both[1]), false);
});

it('a certificate is used while its revocation status is unknown, and not once its CA revokes it', async () => {
  const { offer, isUsed, state } = createGateway();
  const first = createCertificate();
  await offer(first);
  assert.ok(await isUsed(first));
  state.status = { kind: 'revoked', atMs: startMs, reason: 'keyCompromise' };
  state.nowMs += 600_000;
  assert.equal(await isUsed(first), false);
});

it('a certificate is not used once its CA is distrusted', async () => {
  const { offer, isUsed, ledger } = createGateway();
  const first = createCertificate();
  await offer(first);
  const facts = toCertificateDetails(partnerRoot.certificate, null);
  const stream = certificateStream(facts.sha256);
  await execute(
    ledger,
    certificateDecider,
    stream,
    { type: 'ImportCertificate', origin: 'operator', keyKnownFor: [], ...facts, at: startMs },
    meta('1'),
  );
  assert.ok(await isUsed(first));
  await execute(ledger, certificateDecider, stream, { type: 'DistrustCertificate', at: startMs }, meta('2'));
  assert.equal(await isUsed(first), false);
});

it('a certificate is not replaced when it expires, and at most three successors await review', async () => {
  const { offer, isUsed, state, models } = createGateway();
  const first = createCertificate();
  const second = createCertificate([bob], 90);
  await offer(first);
  state.nowMs += 31 * DAY;
  const outcomes = [await offer(second)];
  for (let n = 0; n < 3; n++) outcomes.push(await offer(createCertificate([bob], 90)));
  assert.deepEqual(outcomes, ['changed', 'changed', 'changed', 'rate-limited']);
  assert.equal(await isUsed(first), false);
  assert.equal(await isUsed(second), false);
  assert.deepEqual(
    listUndecidedKeys(models, state.nowMs).map(({ inUse }) => inUse),
    [null, null, null],
  );
});

it('a certificate is not used once its owner is erased', async () => {
  const { offer, isUsed, ledger } = createGateway();
  const first = createCertificate();
  await offer(first);
  await execute(ledger, partnerDecider, partnerStream(bob), { type: 'ErasePartner', at: startMs }, meta('1'));
  assert.equal(await isUsed(first), false);
});

it('records nothing if the certificate names other addresses, the owner has a webmail account, or there is no quorum', async (t) => {
  const { offer, models, state } = createGateway();
  assert.equal(await offer(createCertificate([bob, 'ceo@bank.example'])), 'other-addresses');
  state.hasMajority = false;
  assert.equal(await offer(createCertificate()), 'log-unavailable');
  state.hasMajority = true;
  t.mock.method(models.webmail, 'listAccounts', () => [{ status: 'open' }]);
  assert.equal(await offer(createCertificate()), 'has-password');
  assert.equal(models.position, 0n);
});

it('limits what one domain can record in a day', async () => {
  const { offer, state } = createGateway();
  const offerFrom = (address: string) => offer(createCertificate([address]), address, address.split('@')[1]);
  for (let n = 0; n < PER_DOMAIN_MAX; n++) assert.equal(await offerFrom(`${n}@flood.example`), 'accepted');
  assert.equal(await offerFrom('more@flood.example'), 'rate-limited');
  assert.equal(await offerFrom(bob), 'accepted');
  state.nowMs += DAY;
  assert.equal(await offerFrom('more@flood.example'), 'accepted');
});
