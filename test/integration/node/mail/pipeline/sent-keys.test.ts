/**
 * OpenPGP keys that arrive with mail from external users.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { mustRun } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import {
  bob,
  buildMessage,
  type DecryptionStage,
  decryptionStage,
  dora,
  multipart,
} from './decryption-stage.ts';

const PART = 'Content-Type: text/plain\r\n\r\nhello alice\r\n';
const toCrlf = (text: Buffer): string => text.toString().replace(/\r?\n/g, '\r\n');

let stage: DecryptionStage;
before(async () => {
  stage = await decryptionStage();
});
after(() => stage?.remove());
beforeEach(() => stage.sentKeys.splice(0));

const armouredKey = (address: string): string => toCrlf(stage.gpg(['--armor', '--export', address]));
const withKey = (address: string): string =>
  multipart('multipart/mixed', PART, `Content-Type: application/pgp-keys\r\n\r\n${armouredKey(address)}`);

function buildSigned(entity: string, address = bob): string {
  const content = entity.replace(/\r\n$/, '');
  const signature = stage.gpg(['--local-user', address, '--armor', '--detach-sign'], content);
  const part = `Content-Type: application/pgp-signature\r\n\r\n${toCrlf(signature)}`;
  return multipart('multipart/signed; protocol="application/pgp-signature"', content, part);
}

describe('a key in an unsigned message', () => {
  let known: Buffer;
  before(() => {
    known = stage.openPgpKeys.get(dora) ?? assert.fail();
    stage.openPgpKeys.delete(dora);
  });
  after(() => stage.openPgpKeys.set(dora, known));
  const autocryptFields = (): string => {
    const encoded = mustRun(
      'sq',
      ['autocrypt', 'encode-sender', '--email', dora],
      stage.gpg(['--export', dora]),
    );
    return `From: ${dora}\r\n${toCrlf(encoded).trimEnd()}`;
  };

  it('is stored for review, from the header or from an attachment', async () => {
    await stage.read(buildMessage(PART, autocryptFields()));
    await stage.read(buildMessage(withKey(dora), `From: ${dora}`));
    const reported = stage.sentKeys.map(({ address, origin, signed }) => ({ address, origin, signed }));
    assert.deepEqual(reported, [
      { address: dora, origin: 'autocrypt', signed: false },
      { address: dora, origin: 'mail', signed: false },
    ]);
  });

  it('is recognised by its file name, as Outlook sends it', async () => {
    const file = withKey(dora).replace('pgp-keys', 'octet-stream; name="dora.asc"');
    await stage.read(buildMessage(file, `From: ${dora}`));
    assert.deepEqual(
      stage.sentKeys.map(({ address }) => address),
      [dora],
    );
  });

  it('is ignored if it belongs to someone else, is only gossip, or comes in an automatic reply', async () => {
    await stage.read(buildMessage(PART, autocryptFields().replace(`From: ${dora}`, `From: ${bob}`)));
    await stage.read(buildMessage(withKey(dora), `From: ${bob}`));
    await stage.read(buildMessage(PART, `${autocryptFields()}\r\nAuto-Submitted: auto-replied`));
    await stage.read(buildMessage(PART, autocryptFields().replace('Autocrypt:', 'Autocrypt-Gossip:')));
    assert.deepEqual(stage.sentKeys, []);
  });
});

describe('a newer copy of a known key', () => {
  it('has no effect if it is identical', async () => {
    const read = await stage.read(buildMessage(buildSigned(withKey(bob))));
    assert.equal(read.status, 'verified');
    assert.deepEqual(stage.sentKeys, []);
  });

  it('takes effect at once if the known one had expired', async () => {
    const greta = 'greta@partner.example';
    const longAgo = ['--faked-system-time', '20260101T000000!'];
    stage.gpg([...longAgo, '--quick-generate-key', greta, 'ed25519', 'default', '10d']);
    stage.openPgpKeys.set(greta, stage.gpg(['--export', greta]));
    const fingerprint = /^fpr:+([0-9A-F]+)/m.exec(
      stage.gpg(['--with-colons', '--list-keys', greta]).toString(),
    )?.[1];
    stage.gpg(['--quick-set-expire', fingerprint ?? '', '1y']);
    const from = `From: ${greta}`;
    const old = await stage.read(buildMessage(buildSigned(PART, greta), from));
    assert.equal(old.version.verdict.problem, 'expired');
    const read = await stage.read(buildMessage(buildSigned(withKey(greta), greta), from));
    assert.equal(read.status, 'verified', read.report);
    const [receivedKey] = stage.sentKeys;
    assert.ok(receivedKey?.signed && (receivedKey.facts.expiresAt ?? 0) > Date.now());
  });

  it('is ignored if the message was altered', async () => {
    const fingerprint = /^fpr:+([0-9A-F]+)/m.exec(
      stage.gpg(['--with-colons', '--list-keys', bob]).toString(),
    )?.[1];
    stage.gpg(['--quick-set-expire', fingerprint ?? '', '1y']);
    await stage.read(buildMessage(buildSigned(withKey(bob)).replace('hello alice', 'hello carol')));
    assert.deepEqual(stage.sentKeys, []);
    await stage.read(buildMessage(buildSigned(withKey(bob))));
    assert.equal(stage.sentKeys.length, 1);
  });
});
