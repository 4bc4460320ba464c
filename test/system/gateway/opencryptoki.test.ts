/**
 * A gateway with openCryptoki's software token, a second real PKCS#11 module: the cluster key, generated and imported
 * keys, S/MIME with OpenSSL and OpenPGP with GnuPG. Only RSA is used, because Debian 12's version has no curves.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import type { HsmKeysOverview } from '#node/admin/features/pki/hsm-keys/hsm-keys-service.ts';
import type { MasterKeyStatus } from '#node/admin/features/pki/master-key/master-key-service.ts';
import { describeInOwnNetwork } from '#test/support/cluster/own-network.ts';
import { cli, succeeds } from '#test/support/cluster/run-cluster.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { exportOwnCas } from '#test/support/gateway/own-cas.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { openCryptoki } from '#test/support/node/pki/hsm/opencryptoki.ts';

const ALICE = 'alice@example.org';
const IVO = 'ivo@example.org';
const BOB = 'bob@smime.example';
const CAROL = 'carol@openpgp.example';
const reason = 'test';
const WAIT_MS = 60_000;

describeInOwnNetwork('a gateway with openCryptoki', import.meta.filename, {}, () => {
  let gateway: Gateway;
  let bob: OpensslPartner;
  let ivo: OpensslPartner;
  let carol: GnupgPartner;
  let messageCount = 0;

  const hsm = (...args: string[]) => cli(gateway.settingsFile, 'hsm', ...args);
  const listHsmKeys = async () => (await gateway.admin.query<HsmKeysOverview>('residentKeys.read')).keys;
  const importFile = (file: Buffer, password = '') =>
    gateway.admin.mutate('certificates.import', {
      fileName: 'file',
      base64: file.toString('base64'),
      password,
      reason,
    });
  const cms = (args: string, input: string | Buffer): Buffer => bob.run(['cms', ...args.split(' ')], input);

  async function sendAndReceive(
    from: string,
    to: string,
    entity = 'Content-Type: text/plain\n\nthe results\n',
  ): Promise<string> {
    const deliveredBefore = gateway.delivered.length;
    const subject = `Subject: message-${++messageCount}`;
    const mail = `From: ${from}\nTo: ${to}\n${subject}\n${entity}`.replace(/\r?\n/g, '\r\n');
    await submit(from.endsWith('@example.org') ? gateway.insidePort : gateway.outsidePort, {
      from,
      to: [to],
      mail,
    });

    await until(() => gateway.delivered.length > deliveredBefore, WAIT_MS, gateway.output);
    return gateway.delivered.at(-1)!.text;
  }

  /** The user signs for Bob, who replies to `certificate`. */
  async function exchangeSmime(
    user: string,
    trusted: string | Buffer,
    certificate: string | Buffer,
  ): Promise<void> {
    const signed = cms('-decrypt -recip cert.pem -inkey key.pem', await sendAndReceive(user, BOB));
    bob.file('trusted.pem', trusted);
    assert.match(cms('-verify -CAfile trusted.pem -purpose smimesign', signed).toString(), /the results/);
    bob.file('user.pem', certificate);
    const reply = cms('-encrypt -aes256 user.pem', 'Content-Type: text/plain\r\n\r\nthank you\r\n');
    assert.match(await sendAndReceive(BOB, user, reply.toString()), /thank you/);
  }

  async function exportKey(id: string | undefined, format: string): Promise<Buffer> {
    const { base64 } = await gateway.admin.query<{ base64: string }>('certificates.export', { id, format });
    return Buffer.from(base64, 'base64');
  }

  before(async () => {
    gateway = await runGateway({ hsm: openCryptoki('gateway-1') });
    bob = opensslPartner(BOB);
    ivo = opensslPartner(IVO);
    carol = gnupgPartner(CAROL);
    await addOurDomain(gateway, 'example.org');
    await importFile(bob.certificate);
    await importFile(carol.run(['--export', CAROL]));
  });
  after(async () => {
    await gateway?.remove();
    for (const partner of [bob, ivo, carol]) partner?.remove();
  });

  it('passes the check for sealing, RSA and imports', async () => {
    const { out } = await hsm('check');
    for (const name of [
      'seal secrets',
      'guard the sealing key',
      'sign with RSA',
      'decrypt with RSA',
      'import a private key',
    ])
      assert.match(out, new RegExp(`^${name} +works`, 'm'));
  });

  it('moves the cluster key into the token', async () => {
    const readKeyStatus = () => gateway.admin.query<MasterKeyStatus>('keyHome.status');
    await until(async () => (await readKeyStatus()).missing.length === 0, WAIT_MS, gateway.output);
    await succeeds(hsm('move-in', '--reason', reason));
    await until(async () => (await readKeyStatus()).home === 'token', WAIT_MS, gateway.output);
  });

  it('imports a key from a PKCS#12 file and the key of the issuing CA, but nothing in a dry run', async () => {
    const p12 = ivo.run([
      'pkcs12',
      '-export',
      '-in',
      'cert.pem',
      '-inkey',
      'key.pem',
      '-passout',
      'pass:secret',
    ]);
    await importFile(p12, 'secret');
    await gateway.admin.mutate('authorities.createIssuing', { purpose: 'people', reason });
    assert.match(
      (await succeeds(hsm('import', 'imported', 'people-2', '--dry-run'))).out,
      /can be imported: 2 of 2 keys/,
    );
    assert.deepEqual(await listHsmKeys(), []);
    const { out } = await succeeds(hsm('import', 'imported', 'people-2', '--reason', reason));
    assert.match(
      out,
      /imported and tested: 2 of 2 keys\nThe event log and backups still contain a sealed copy/,
    );
    assert.deepEqual(
      (await listHsmKeys()).map(({ sealedCopy }) => sealedCopy),
      [true, true],
    );
    assert.match(
      (await succeeds(hsm('erase-copies', 'all', '--reason', reason))).out,
      /copy erased: 2 of 2 keys/,
    );
    assert.deepEqual(
      (await listHsmKeys()).map(({ sealedCopy }) => sealedCopy),
      [false, false],
    );
  });

  it('signs and decrypts with the imported key after a restart', async () => {
    await gateway.stop();
    await gateway.start();
    await exchangeSmime(IVO, ivo.certificate, ivo.certificate);
  });

  it('generates S/MIME keys, which the imported CA key certifies', async () => {
    await succeeds(hsm('new-keys', 'signing,decryption,openpgp', '--reason', reason));
    await gateway.admin.mutate('certificates.createKeys', { address: ALICE, technology: 'smime' });
    const search = { search: ALICE, kind: 'own' };
    const { rows } = await gateway.admin.query<{ rows: { id: string; usage: string[] }[] }>(
      'certificates.list',
      search,
    );
    assert.equal((await listHsmKeys()).filter(({ owner }) => owner === ALICE).length, rows.length);
    const certificate = await exportKey(rows.find(({ usage }) => usage.includes('encrypt'))?.id, 'pem');
    await exchangeSmime(ALICE, (await exportOwnCas(gateway)).root, certificate);
  });

  it('generates an OpenPGP key and the company key, and exchanges mail with GnuPG', async () => {
    const [id] = await gateway.admin.mutate<string[]>('certificates.createKeys', {
      address: ALICE,
      technology: 'openpgp',
    });
    const owners = (await listHsmKeys())
      .filter(({ technology }) => technology === 'openpgp')
      .map(({ owner }) => owner);
    assert.deepEqual(owners.sort(), [ALICE, 'openpgp']);
    carol.run(['--import'], await exportKey(id, 'openpgp-armored'));
    const { output, status } = carol.decrypt(await sendAndReceive(ALICE, CAROL));
    assert.match(output, /the results/);
    assert.match(status, /GOODSIG \w+ .*alice@example\.org/);
    const encrypted = carol.run(
      ['--armor', '--encrypt', '--recipient', ALICE],
      'Content-Type: text/plain\r\n\r\nthank you\r\n',
    );
    const entity =
      'MIME-Version: 1.0\nContent-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=b\n\n' +
      '--b\nContent-Type: application/pgp-encrypted\n\nVersion: 1\n\n' +
      `--b\nContent-Type: application/octet-stream\n\n${encrypted}\n--b--\n`;
    assert.match(await sendAndReceive(CAROL, ALICE, entity), /thank you/);
    const request = { id, password: 'seven green pianos on a hill', reason };
    await assert.rejects(gateway.admin.mutate('certificates.exportPrivate', request), /is stored in the HSM/);
  });
});
