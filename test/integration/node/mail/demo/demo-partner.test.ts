/** The demo partner: it has persistent keys, and reads and replies to mail like other programs (OpenSSL, GnuPG). */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import {
  DEMO_PARTNER,
  DEMO_PARTNER_PGP,
  DEMO_USER,
  demoCertificateFile,
  demoOpenPgpFile,
} from '#node/mail/demo/demo-material.ts';
import { type DemoPartner, loadDemoPartner } from '#node/mail/demo/demo-partner.ts';
import { type PartnerTrustStore, readAsPartner } from '#node/mail/demo/read-as-partner.ts';
import { replyAsPartner } from '#node/mail/demo/reply-as-partner.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';

const root = mkdtempSync(join(tmpdir(), 'sealgate-mailbox-'));
const layout = dataLayout(root);
const nowMs = Date.now();
const EMPTY_TRUST_STORE: PartnerTrustStore = { caCertificates: [], openPgpKeys: [] };
const CONTENT = 'Content-Type: text/plain; charset=utf-8\r\n\r\nGrüße, the plans\r\n';
const THREE_YEARS_MS = 3 * 365 * 86_400_000;

let partner: DemoPartner;
/** The gateway's side, played by the real OpenSSL. */
let alice: OpensslPartner;

before(async () => {
  partner = await loadDemoPartner(layout, nowMs);
  alice = opensslPartner(DEMO_USER);
  certifyAlice();
  const pem = alice.run(['x509', '-inform', 'der', '-in', demoCertificateFile(layout)]);
  alice.file('bob.pem', pem);
});
after(() => {
  alice?.remove();
  rmSync(root, { recursive: true, force: true });
});

/** Certified by a CA, like the gateway's users. */
function certifyAlice(): void {
  const ca = ['-subj', '/CN=Test CA', '-addext', 'keyUsage=critical,keyCertSign,cRLSign', '-days', '30'];
  alice.run(['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', 'ca.key', '-out', 'ca.pem', ...ca]);
  const issuer = ['-CA', 'ca.pem', '-CAkey', 'ca.key', '-days', '30'];
  alice.run(['req', '-x509', '-key', 'key.pem', '-config', 'config', '-out', 'cert.pem', ...issuer]);
}

const trustStoreWithCa = () => ({
  caCertificates: [alice.run(['x509', '-in', 'ca.pem', '-outform', 'der'])],
  openPgpKeys: [],
});

const toCrlf = (bytes: Buffer): Buffer =>
  Buffer.from(bytes.toString('latin1').replace(/\r?\n/g, '\r\n'), 'latin1');

function signedByAlice(): Buffer {
  alice.file('content', CONTENT);
  return alice.run(['cms', '-sign', '-in', 'content', '-signer', 'cert.pem', '-inkey', 'key.pem']);
}

function mailFromAlice(signed: Buffer, from = DEMO_USER): Buffer {
  alice.file('signed', signed);
  const header = ['-from', from, '-to', DEMO_PARTNER, '-subject', 'Plans'];
  return toCrlf(alice.run(['cms', '-encrypt', '-aes256', '-in', 'signed', ...header, 'bob.pem']));
}

const read = (raw: Buffer, trustStore = EMPTY_TRUST_STORE, recipients = [DEMO_PARTNER]) =>
  readAsPartner(layout, partner, { raw, recipients, trustStore, atMs: Date.now() });

describe('the partner', () => {
  it('has a certificate that OpenSSL accepts for signing and encrypting mail', () => {
    const text = alice.run(['x509', '-in', 'bob.pem', '-noout', '-purpose', '-email']).toString();
    assert.match(text, /S\/MIME signing : Yes/);
    assert.match(text, /S\/MIME encryption : Yes/);
    assert.ok(text.includes(DEMO_PARTNER));
  });

  it('keeps its keys private, and has the same ones after a restart', async () => {
    assert.equal(statSync(layout.mailbox).mode & 0o777, 0o700);
    for (const name of ['smime-private.pem', 'openpgp-private.pgp']) {
      assert.equal(statSync(join(layout.mailbox, name)).mode & 0o777, 0o600, name);
    }
    const restarted = await loadDemoPartner(layout, nowMs + 60_000);
    assert.equal(restarted.smime.certificate.sha256, partner.smime.certificate.sha256);
    assert.deepEqual(restarted.openPgp.publicKey, partner.openPgp.publicKey);
  });

  it('gets new keys when the certificate has expired', async () => {
    const otherLayout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-mailbox-')));
    try {
      const old = await loadDemoPartner(otherLayout, nowMs - THREE_YEARS_MS);
      const renewed = await loadDemoPartner(otherLayout, nowMs);
      assert.notEqual(renewed.smime.certificate.sha256, old.smime.certificate.sha256);
    } finally {
      rmSync(otherLayout.root, { recursive: true, force: true });
    }
  });
});

describe('the partner as a reader', () => {
  it('decrypts and verifies what OpenSSL signed and encrypted, and trusts the configured CA', async () => {
    const raw = mailFromAlice(signedByAlice());
    const { view } = await read(raw, trustStoreWithCa());
    assert.equal(view.subject, 'Plans');
    assert.equal(view.text, 'Grüße, the plans\n');
    assert.equal(view.encryption, 'opened');
    assert.equal(view.signature, 'valid');
    assert.equal(view.problem, null);
    assert.equal(view.signerAddress, DEMO_USER);
  });

  it('reports an unknown signer, a signature by another sender, and altered text', async () => {
    const unknownSigner = await read(mailFromAlice(signedByAlice()));
    assert.equal(unknownSigner.view.signature, 'not-verified');
    assert.equal(unknownSigner.view.problem, 'not-trusted');
    const known = trustStoreWithCa();
    const forged = await read(mailFromAlice(signedByAlice(), 'carol@example.org'), known);
    assert.equal(forged.view.problem, 'address-mismatch');
    const altered = signedByAlice().toString('latin1').replace('the plans', 'the plots');
    const changed = await read(mailFromAlice(Buffer.from(altered, 'latin1')), known);
    assert.equal(changed.view.problem, 'bytes-altered');
  });

  it('decrypts nothing that is addressed to someone else', async () => {
    const { view } = await read(mailFromAlice(signedByAlice()), EMPTY_TRUST_STORE, [
      'carol@elsewhere.example',
    ]);
    assert.equal(view.encryption, 'not-opened');
    assert.equal(view.text, '');
  });

  it('accepts an unencrypted message, and input that is not a message', async () => {
    const unencrypted = await read(Buffer.from(`From: a@example.org\r\nSubject: Hi\r\n${CONTENT}`));
    assert.equal(unencrypted.view.encryption, 'none');
    assert.equal(unencrypted.view.signature, 'none');
    assert.equal(unencrypted.view.subject, 'Hi');
    const broken = await read(Buffer.from([0, 255, 13, 10]));
    assert.equal(broken.view.encryption, 'none');
  });
});

describe('a reply from the partner', () => {
  it('is signed and encrypted to the enclosed certificate, and OpenSSL decrypts it', async () => {
    const raw = mailFromAlice(signedByAlice());
    const request = { raw, recipients: [DEMO_PARTNER], trustStore: EMPTY_TRUST_STORE, atMs: nowMs };
    const reply = await replyAsPartner(layout, partner, DEMO_USER, request);
    assert.equal(reply.from, DEMO_PARTNER);
    assert.equal(reply.to, DEMO_USER);
    assert.match(Buffer.from(reply.raw).toString('latin1'), /^Subject: Re: Plans\r$/m);
    alice.file('answer.eml', Buffer.from(reply.raw));
    const decrypted = alice.run([
      'cms',
      '-decrypt',
      '-in',
      'answer.eml',
      '-recip',
      'cert.pem',
      '-inkey',
      'key.pem',
    ]);
    alice.file('opened.eml', decrypted);
    const trust = ['-CAfile', 'bob.pem', '-partial_chain', '-purpose', 'smimesign'];
    const text = alice.run(['cms', '-verify', '-in', 'opened.eml', ...trust]).toString();
    assert.match(text, /This reply is signed and encrypted, too/);
  });

  it('uses OpenPGP with the given key, and GnuPG decrypts and verifies it', async () => {
    const gpg = new Gnupg('gpg');
    try {
      const key = gpg.makeKey(DEMO_USER, ['Key-Type: RSA', 'Key-Length: 2048', 'Key-Usage: sign,encrypt']);
      gpg.mustRun(['--import', demoOpenPgpFile(layout)]);
      writeFileSync(join(root, 'content'), CONTENT);
      const message = gpg.mustRun(
        ['--armor', '--sign', '--encrypt', '--recipient', DEMO_PARTNER_PGP],
        readFileSync(join(root, 'content')),
      );
      const raw = Buffer.from(
        `From: ${DEMO_USER}\r\nTo: ${DEMO_PARTNER_PGP}\r\nSubject: Plans\r\nMIME-Version: 1.0\r\n` +
          'Content-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=b\r\n\r\n' +
          '--b\r\nContent-Type: application/pgp-encrypted\r\n\r\nVersion: 1\r\n' +
          `--b\r\nContent-Type: application/octet-stream\r\n\r\n${message.toString('latin1')}\r\n--b--\r\n`,
        'latin1',
      );
      const trustStore = { caCertificates: [], openPgpKeys: [key] };
      const request = { raw, recipients: [DEMO_PARTNER_PGP], trustStore, atMs: nowMs };
      const { view } = await readAsPartner(layout, partner, request);
      assert.equal(view.encryption, 'opened');
      assert.equal(view.signature, 'valid');
      assert.equal(view.text, 'Grüße, the plans\n');
      const reply = Buffer.from((await replyAsPartner(layout, partner, DEMO_USER, request)).raw);
      const armour = /-----BEGIN PGP MESSAGE[\s\S]*END PGP MESSAGE-----/.exec(reply.toString('latin1'))?.[0];
      const { status, stdout, stderr } = gpg.run(['--decrypt'], armour ?? '');
      assert.equal(status, 0, stderr);
      assert.match(stdout.toString(), /This reply is signed and encrypted, too/);
      assert.match(stderr, /Good signature from "Bob Partner/);
    } finally {
      gpg.close();
    }
  });

  it('is refused if the recipient is not the partner, or the sender or their key is unknown', async () => {
    const unencrypted = Buffer.from(`From: ${DEMO_USER}\r\nSubject: Hi\r\n${CONTENT}`);
    const request = {
      raw: unencrypted,
      recipients: [DEMO_PARTNER],
      trustStore: EMPTY_TRUST_STORE,
      atMs: nowMs,
    };
    const notAnswerable = { code: 'not-answerable' };
    await assert.rejects(replyAsPartner(layout, partner, DEMO_USER, request), notAnswerable);
    await assert.rejects(replyAsPartner(layout, partner, null, request), notAnswerable);
    const forOthers = { ...request, recipients: ['carol@elsewhere.example'] };
    await assert.rejects(replyAsPartner(layout, partner, DEMO_USER, forOthers), notAnswerable);
    const byPgp = { ...request, recipients: [DEMO_PARTNER_PGP] };
    await assert.rejects(replyAsPartner(layout, partner, DEMO_USER, byPgp), notAnswerable);
  });
});
