/** Signing while renewal is impossible: keys that are still valid are used, and mail that needs new ones waits. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { LogError } from '#consensus/event-log.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { ensureSigningKeys, type ProvisionKeys, resolveSigningKeys } from '#node/pki/keyring/signing-keys.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  meta,
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
} from '#test/support/node/pki/ca/scratch-gateway.ts';

const DAY_MS = 86_400_000;
const ALICE = 'alice@example.org';
const models = new ReadModels();
let gateway: ScratchGateway;
let expiresAtMs: number;

before(async () => {
  gateway = await scratchGateway();
  const ca = createCertificateAuthority(gateway.ports, SETTINGS);
  await ca.ensure(meta());
  await ca.enrol({ address: ALICE, name: 'Alice', isOnDemand: false }, meta());
  for (const event of await gateway.events()) models.apply(event);
  expiresAtMs = models.users.findEnrolled(ALICE)?.smime?.notAfter ?? 0;
});
after(() => gateway.stop());

/** A renewal that fails in this way. */
const failingProvision =
  (error: Error): ProvisionKeys =>
  () =>
    Promise.reject(error);
const noQuorum = failingProvision(new LogError('no-quorum', 'cut off'));

describe('a certificate that is due for renewal', () => {
  for (const [problem, provision] of [
    ['no changes can be made', noQuorum],
    ['its renewal fails', failingProvision(new Error('a fault'))],
  ] as const) {
    it(`is used until it expires while ${problem}`, async () => {
      const beforeExpiry = (): number => expiresAtMs - 10 * DAY_MS;
      const afterExpiry = (): number => expiresAtMs + DAY_MS;
      const { smime } = await ensureSigningKeys({ models, provision, nowMs: beforeExpiry }, ALICE, 'smime');
      assert.ok(smime);
      await assert.rejects(
        ensureSigningKeys({ models, provision, nowMs: afterExpiry }, ALICE, 'smime'),
        /cut off|a fault/,
      );
    });
  }
});

it('a message waits for a quorum if its sender has no certificate yet', async () => {
  const nowMs = (): number => expiresAtMs - 10 * DAY_MS;
  const pending = ensureSigningKeys({ models, provision: noQuorum, nowMs }, 'bert@example.org', 'smime');
  await assert.rejects(pending, { code: 'no-quorum' });
});

describe('keys that a rule requests because of an incoming message', () => {
  it('are created only for known addresses, so that an outsider cannot use up seats', async () => {
    const requests: string[] = [];
    const provision: ProvisionKeys = async (address) => void requests.push(address);
    const domainWithCheck = (recipientCheck: string) => () => ({ recipientCheck }) as never;
    for (const recipientCheck of ['none', 'mail-server']) {
      const users = { findEnrolled: () => null, findDomain: domainWithCheck(recipientCheck) };
      const ports = { models: { ...models, users } as never, provision, nowMs: () => expiresAtMs };
      const address = `${recipientCheck}@example.org`;
      await resolveSigningKeys(ports, { address, method: 'smime', isExternalSender: true });
    }
    assert.deepEqual(requests, ['mail-server@example.org']);
  });
});
