/**
 * Key recovery for a user who has left: all of that user's decryption keys in one file that OpenSSL, NSS (Thunderbird) and GnuPG
 * can read, with four-eyes approval. With a real log and real keys.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { createApprovalsService } from '#node/admin/features/access/approvals/approvals-service.ts';
import type { CertificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import type { RecoverableKey } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { ACCESS_RULES } from '#node/admin/server/admin-router.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const ALICE = 'alice@example.org';
const PASSWORD = 'old mail, new laptop';
let gateway: RealParts;
let certificates: CertificatesService;
let folder = '';
const path = (name: string): string => join(folder, name);
const run = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'], cwd: folder });

before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'sealgate-recovery-'));
  gateway = await realParts();
  certificates = certificatesService(gateway.parts);
  for (const operator of ['anna', 'otto']) await gateway.addOperator(operator, 'ca-operator');
});
after(async () => {
  await gateway?.stop();
  rmSync(folder, { recursive: true, force: true });
});

const createKeys = (technology: 'smime' | 'openpgp', address = ALICE): Promise<string[]> =>
  certificates.createKeys({ address, technology }, gateway.asActor('anna'));
const listRecoverable = (): Promise<readonly RecoverableKey[]> =>
  certificates.recoverable({ address: ALICE });
const recover = (keyIds: readonly string[], operator = 'anna') =>
  certificates.recover(
    { address: ALICE, keyIds, password: PASSWORD },
    gateway.asActor(operator, 'Alice has left'),
  );

describe("a user's decryption keys", () => {
  it('include retired keys and domain keys', async () => {
    await createKeys('smime');
    await createKeys('openpgp');
    const [first] = await listRecoverable();
    assert.ok(first);
    const retire = { type: 'RetireKey' as const, at: Date.now() };
    await perform(gateway.parts, keyRecordDecider, keyStream(first.keyId), retire, gateway.asActor('anna'));
    await createKeys('smime'); // New keys, because no signing key was left.
    const [office = ''] = (await createKeys('smime', 'office@example.org')).slice(-1);
    await certificates.assign({ id: office, to: 'example.org' }, gateway.asActor('anna'));
    await certificates.unassign({ id: office, to: 'example.org' }, gateway.asActor('anna'));
    const keys = await listRecoverable();
    assert.deepEqual(
      keys.map(({ id, state, reach, alsoFor }) => ({ technology: id.split('/')[0], state, reach, alsoFor })),
      [
        { technology: 'smime', state: 'retired', reach: 'person', alsoFor: [] },
        { technology: 'smime', state: 'active', reach: 'person', alsoFor: [] },
        { technology: 'openpgp', state: 'active', reach: 'person', alsoFor: [] },
        { technology: 'smime', state: 'active', reach: 'domain', alsoFor: ['office@example.org'] },
      ],
    );
    const keysOfOtherUser = await certificates.recoverable({ address: 'nobody@example.org' });
    assert.equal(keysOfOtherUser.length, 1, 'only the domain key');
  });

  it('are exported in one file that OpenSSL, NSS and GnuPG can read', async () => {
    const keys = await listRecoverable();
    const { fileName, bytes } = await recover(keys.map(({ keyId }) => keyId));
    assert.equal(fileName, `${ALICE}.zip`);
    writeFileSync(path('keys.zip'), bytes);
    run('unzip', '-q', 'keys.zip');
    const p12 = `${ALICE}.p12`;
    const output = run('openssl', 'pkcs12', '-in', p12, '-passin', `pass:${PASSWORD}`, '-nodes');
    assert.equal(output.match(/BEGIN PRIVATE KEY/g)?.length, 3);
    assert.equal(output.match(/BEGIN CERTIFICATE/g)?.length, 5, 'three user certificates and their CAs');
    run('mkdir', 'nss');
    run('certutil', '-N', '-d', 'nss', '--empty-password');
    run('pk12util', '-i', p12, '-d', 'nss', '-W', PASSWORD);
    assert.equal(run('certutil', '-K', '-d', 'nss').match(/^< *\d+>/gm)?.length, 3);
    const home = path('gnupg');
    run('mkdir', '-m', '700', home);
    const gpg = ['--homedir', home, '--batch', '--pinentry-mode', 'loopback', '--passphrase', PASSWORD];
    try {
      run('gpg', ...gpg, '--import', `${ALICE}.secret.asc`);
      assert.match(run('gpg', ...gpg, '--list-secret-keys'), /alice@example.org/);
    } finally {
      run('gpgconf', '--homedir', home, '--kill', 'all');
    }
  });

  it('have public parts that are exported for a whole domain, as a P7B file and a key ring', async () => {
    const { bytes } = await certificates.exportMany({ search: '@example.org', kind: 'own' });
    writeFileSync(path('public.zip'), bytes);
    run('unzip', '-q', 'public.zip');
    const output = run('openssl', 'pkcs7', '-inform', 'DER', '-in', 'certificates.p7b', '-print_certs');
    assert.match(output, /alice@example\.org[\s\S]*office@example\.org/);
    assert.match(run('gpg', '--show-keys', 'openpgp-keys.asc'), /alice@example\.org/);
    await assert.rejects(
      certificates.exportMany({ search: 'nobody', kind: 'partner' }),
      /No usable certificate or key matches/,
    );
  });

  it('show in their history when they were created and exported', async () => {
    const [key] = await listRecoverable();
    const record = await certificates.get(key?.id ?? '');
    const kinds = record?.history.map(({ kind }) => kind);
    assert.deepEqual(kinds, ['PrivateKeyExported', 'KeyRetired', 'CertificateIssued', 'KeyGenerated']);
    assert.equal(record?.history[0]?.reason, 'Alice has left');
    assert.equal(record?.importedAtMs, record?.history.at(-1)?.atMs);
  });

  it('are exported as PKCS#12 if none is an OpenPGP key, and unrelated keys are rejected', async () => {
    const keys = await listRecoverable();
    const smime = keys.filter(({ id }) => id.startsWith('smime/')).map(({ keyId }) => keyId);
    assert.equal((await recover(smime)).fileName, `${ALICE}.p12`);
    await assert.rejects(recover([...smime, 'another']), /Some of these keys were never/);
  });

  it('need four-eyes approval, if required, for exactly these keys', async () => {
    const approvals = createApprovalsService(gateway.parts, ACCESS_RULES);
    await approvals.setPolicy({ acts: ['export-private-key'] }, gateway.asActor('anna'));
    const ids = (await listRecoverable()).map(({ keyId }) => keyId);
    await assert.rejects(recover(ids), { code: 'needs-consent' });
    const permittedActions = ['export-private-key'] as const;
    const [request] = await approvals.list({ actor: 'operator/otto', permittedActions, canViewAll: false });
    await approvals.decide(
      { id: request?.id ?? '', decision: 'approve', permittedActions },
      gateway.asActor('otto'),
    );
    await assert.rejects(recover(ids.slice(1)), { code: 'needs-consent' });
    assert.ok((await recover(ids.toReversed())).bytes.length > 0, 'in any order');
  });
});
