/** OpenPGP end to end through a running gateway, with the real GnuPG as the external user. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';

const alice = 'alice@example.org';
const bob = 'bob@pgp.example';
let gateway: Gateway;
let partner: GnupgPartner;

before(async () => {
  gateway = await runGateway();
  partner = gnupgPartner(bob);
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  const report = await gateway.admin.mutate<ImportReport>('certificates.import', {
    fileName: 'bob.asc',
    base64: partner.run(['--armor', '--export', bob]).toString('base64'),
    password: '',
    reason: 'test',
  });
  assert.equal(report.entries[0]?.outcome, 'imported', JSON.stringify(report));
  const ids = await gateway.admin.mutate<string[]>('certificates.createKeys', {
    address: alice,
    technology: 'openpgp',
  });
  const key = await gateway.admin.query<{ base64: string }>('certificates.export', {
    id: ids[0],
    format: 'openpgp-armored',
  });
  partner.run(['--import'], Buffer.from(key.base64, 'base64'));
});
after(async () => {
  await gateway?.remove();
  partner?.remove();
});

const buildMessage = (id: string, from: string, to: string, rest: string): string =>
  `From: ${from}\r\nTo: ${to}\r\nSubject: ${id}\r\nMessage-ID: <${id}@mail.example>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\nMIME-Version: 1.0\r\n${rest}`;

/** Body of the second part of a multipart/encrypted. */
const extractArmour = (text: string): string => {
  const found = /-----BEGIN PGP MESSAGE-----[\s\S]*-----END PGP MESSAGE-----/.exec(text);
  assert.ok(found, text.slice(0, 2000));
  return found[0];
};

describe('a message to an external user with an OpenPGP key', () => {
  it('is signed and encrypted, and GnuPG decrypts and verifies it', async () => {
    const mail = buildMessage(
      'pgp-out',
      alice,
      bob,
      'Content-Type: text/plain; charset=utf-8\r\n\r\nsecret plans\r\n',
    );
    await submit(gateway.insidePort, { from: alice, to: [bob], mail });
    const outgoing = await gateway.arrival(bob);
    assert.match(outgoing.text, /multipart\/encrypted; protocol="application\/pgp-encrypted"/);
    assert.ok(!outgoing.text.includes('secret plans'));
    const { output, status } = partner.decrypt(extractArmour(outgoing.text));
    assert.match(output, /secret plans/);
    assert.match(status, /GOODSIG/);
  });
});

describe('an incoming OpenPGP message', () => {
  const getStatus = (text: string): string =>
    /X-Sealgate-Status: [\s\S]*?status=([a-z-]+)/.exec(text)?.[1] ?? 'none';

  it('is decrypted and verified (PGP/MIME)', async () => {
    const inner = 'Content-Type: text/plain\r\n\r\nan answer by PGP/MIME\r\n';
    const armour = partner
      .run(['--armor', '--sign', '--encrypt', '--recipient', alice], inner)
      .toString()
      .replace(/\n/g, '\r\n');
    const parts = `--b\r\nContent-Type: application/pgp-encrypted\r\n\r\nVersion: 1\r\n\r\n--b\r\nContent-Type: application/octet-stream\r\n\r\n${armour}\r\n--b--\r\n`;
    const type =
      'Content-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=b\r\n\r\n';
    await submit(gateway.outsidePort, {
      from: bob,
      to: [alice],
      mail: buildMessage('pgp-in', bob, alice, type + parts),
    });
    const arrived = await gateway.arrival(alice, (m) => m.text.includes('Subject: pgp-in'));
    assert.match(arrived.text, /an answer by PGP\/MIME/);
    assert.equal(getStatus(arrived.text), 'decrypted-verified');
  });

  it('is decrypted and verified (inline PGP)', async () => {
    const armour = partner
      .run(['--armor', '--sign', '--encrypt', '--recipient', alice], 'inline answer\n')
      .toString();
    const body = `Content-Type: text/plain\r\n\r\n${armour.replace(/\n/g, '\r\n')}`;
    await submit(gateway.outsidePort, {
      from: bob,
      to: [alice],
      mail: buildMessage('pgp-inline', bob, alice, body),
    });
    const arrived = await gateway.arrival(alice, (m) => m.text.includes('Subject: pgp-inline'));
    assert.match(arrived.text, /inline answer/);
    assert.equal(getStatus(arrived.text), 'decrypted-verified');
  });

  it('is not shown as verified if the signer is not the sender', async () => {
    const inner = 'Content-Type: text/plain\r\n\r\nI am the director\r\n';
    const armour = partner
      .run(['--armor', '--sign', '--encrypt', '--recipient', alice], inner)
      .toString()
      .replace(/\n/g, '\r\n');
    const parts = `--b\r\nContent-Type: application/pgp-encrypted\r\n\r\nVersion: 1\r\n\r\n--b\r\nContent-Type: application/octet-stream\r\n\r\n${armour}\r\n--b--\r\n`;
    const type =
      'Content-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=b\r\n\r\n';
    const mail = buildMessage('pgp-forged', 'director@pgp.example', alice, type + parts);
    await submit(gateway.outsidePort, { from: bob, to: [alice], mail });
    const arrived = await gateway.arrival(alice, (m) => m.text.includes(' pgp-forged\r\n'));
    assert.match(getStatus(arrived.text), /^decrypted-(?!verified)/);
  });

  it('is never decrypted without integrity protection (EFAIL)', async () => {
    const message = partner.withoutIntegrity(alice, 'Content-Type: text/plain\r\n\r\nold plaintext\r\n');
    writeFileSync(join(partner.folder, 'old.asc'), message);
    const parts = `--b\r\nContent-Type: application/pgp-encrypted\r\n\r\nVersion: 1\r\n\r\n--b\r\nContent-Type: application/octet-stream\r\n\r\n${message.toString().replace(/\r?\n/g, '\r\n')}\r\n--b--\r\n`;
    const type =
      'Content-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=b\r\n\r\n';
    await submit(gateway.outsidePort, {
      from: bob,
      to: [alice],
      mail: buildMessage('pgp-old', bob, alice, type + parts),
    });
    const arrived = await gateway.arrival(alice, (m) => m.text.includes(' pgp-old\r\n'));
    assert.ok(!arrived.text.includes('old plaintext'));
  });
});
