/**
 * HSM keys (SoftHSM) on a running gateway: a message is signed in the HSM, waits while the HSM is unavailable, and is
 * sent automatically when it returns.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { CertificateDetail } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { HsmKeysOverview } from '#node/admin/features/pki/hsm-keys/hsm-keys-service.ts';
import { keepProcessDown } from '#test/support/gateway/keep-process-down.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { exportOwnCas } from '#test/support/gateway/own-cas.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { faultyModule } from '#test/support/node/pki/hsm/faulty-module.ts';
import { type SoftHsm, softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const WAIT_MS = 60_000;
const CKM_RSA_X_509 = 3;
const CKM_RSA_PKCS_OAEP = 9;
const reason = 'test';
let soft: SoftHsm;
let gateway: Gateway;
let partner: OpensslPartner;

before(async () => {
  soft = softHsm();
  const { module, setFaults } = faultyModule(soft);
  setFaults(`lacks ${CKM_RSA_X_509}`, `lacks ${CKM_RSA_PKCS_OAEP}`);
  gateway = await runGateway({ hsm: { ...soft.makeToken('gateway-1').settings, module, timeoutMs: 2000 } });
  partner = opensslPartner(bob);
  const file = { fileName: 'bob.pem', base64: partner.certificate.toString('base64'), password: '', reason };
  await gateway.admin.mutate('certificates.import', file);
  const choice = { authorities: true, signing: true, decryption: false, dkim: false };
  await gateway.admin.mutate('residentKeys.choose', { ...choice, reason });
  await gateway.admin.mutate('authorities.createIssuing', { purpose: 'people', reason });
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason });
});
after(async () => {
  await gateway?.remove();
  partner?.remove();
  soft?.remove();
});

const send = (subject: string, to: string): Promise<string> =>
  submit(gateway.insidePort, {
    from: alice,
    to: [to],
    mail: `From: Alice <${alice}>\r\nTo: ${to}\r\nSubject: ${subject}\r\nMessage-ID: <${subject}@example.org>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\nhello\r\n`,
  });

describe('a user whose signing key is in an HSM', () => {
  it('sends messages that OpenSSL verifies, under a CA whose key is also in the HSM', async () => {
    await send('first', bob);
    const { raw } = await gateway.arrival(bob);
    partner.file('first.eml', raw);
    const keyArgs = ['-recip', 'cert.pem', '-inkey', 'key.pem'];
    partner.file('signed.eml', partner.run(['cms', '-decrypt', '-in', 'first.eml', ...keyArgs]));
    partner.file('root.pem', (await exportOwnCas(gateway)).root);
    const trust = ['-CAfile', 'root.pem', '-purpose', 'smimesign'];
    assert.match(partner.run(['cms', '-verify', '-in', 'signed.eml', ...trust]).toString(), /hello/);
    const { keys } = await gateway.admin.query<HsmKeysOverview>('residentKeys.read');
    const usages = keys.map(({ owner, usage }) => `${owner} ${usage}`).sort();
    assert.deepEqual(usages, [`${alice} sign`, 'people-2 authority']);
  });

  it('cannot have the key exported, and the audit log records no export', async () => {
    const { rows } = await gateway.admin.query<{ rows: { id: string }[] }>('certificates.list', {
      search: alice,
    });
    const readDetails = () =>
      Promise.all(rows.map(({ id }) => gateway.admin.query<CertificateDetail>('certificates.get', { id })));
    const unexportable = (await readDetails()).filter(({ exports }) => !exports.includes('p12'));
    assert.equal(rows.length, 2);
    assert.equal(unexportable.length, 1);
    const input = { id: unexportable[0]?.id, password: 'seven green pianos on a hill', reason };
    await assert.rejects(gateway.admin.mutate('certificates.exportPrivate', input), /is stored in the HSM/);
    assert.doesNotMatch(JSON.stringify(await readDetails()), /PrivateKeyExported/);
  });

  it('cannot have a decryption key in an HSM that cannot decrypt with RSA', async () => {
    const choice = { authorities: true, signing: true, decryption: true, dkim: false, reason };
    await assert.rejects(gateway.admin.mutate('residentKeys.choose', choice), /The HSM lacks CKM_RSA_X_509/);
    assert.equal(
      (await gateway.admin.query<HsmKeysOverview>('residentKeys.read')).residence.decryption,
      false,
    );
  });

  it('has mail deferred while the HSM is unavailable, and sent when it returns', async () => {
    const restoreHsm = keepProcessDown(gateway, 'hsm');
    assert.match(await send('second', bob), /^250/);
    const listWaitReasons = async (): Promise<string[]> => {
      const { status } = await gateway.admin.query<{ status: GatewayStatus }>('status.overview');
      return status.line.waits.map((wait) => wait.reason);
    };
    await until(
      async () => (await listWaitReasons()).some((reason) => /the HSM cannot be used/.test(reason)),
      WAIT_MS,
      () => gateway.output(),
    );
    await assert.rejects(
      gateway.admin.mutate('authorities.requestAuthority', { reason: 'test' }),
      /The HSM is unavailable/,
    );
    // Mail that needs no HSM key is not affected.
    const plain = `From: ${bob}\r\nTo: ${alice}\r\nSubject: plain\r\nMessage-ID: <p@partner.example>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\nhello\r\n`;
    await submit(gateway.outsidePort, { from: bob, to: [alice], mail: plain });
    await gateway.arrival(alice);
    const isSecond = ({ text }: { text: string }): boolean => text.includes('Subject: second');
    assert.equal(gateway.delivered.filter(isSecond).length, 0);
    restoreHsm();
    const mail = await gateway.arrival(bob, isSecond);
    assert.match(mail.text, /smime-type=enveloped-data/);
  });
});
