/** The keys, grants and rows that keep a weaker sign-in method from opening what needs a stronger one. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import { deriveSignInKeys } from '#node/formats/crypto/sign-in-keys.ts';
import { buildMessageAccess } from '#node/mail/pipeline/protect/mailbox-access.ts';
import { Keyring } from '#node/partners/webmail/mailbox/keyring.ts';
import { decryptLinkPayload, isAuthenticGrant } from '#node/partners/webmail/protocol/message-link.ts';
import { type ItemRow, mergeItemRows } from '#node/partners/webmail/store/mailbox-rows.ts';
import {
  exportRawPublicKey,
  newBoxKey,
  openWithPrivateKey,
  sealToPublicKey,
} from '#node/storage/spool/sealed-box.ts';

const account = newBoxKey();
const keys = deriveSignInKeys('password', account.privateKey);
const linkKey = randomBytes(32);

function sessionWith(...methods: SignInMethod[]): Keyring {
  const keyring = new Keyring();
  for (const method of methods) keyring.add(method, keys.get(method) ?? assert.fail());
  return keyring;
}

/** The methods whose sessions hold the key. */
function getReaders(publicKey: Uint8Array): SignInMethod[] {
  const box = sealToPublicKey(publicKey, Buffer.from('text'));
  return [...keys.keys()].filter((method) =>
    sessionWith(method).keys.some((key) => {
      try {
        return openWithPrivateKey(key, box).length > 0;
      } catch {
        return false;
      }
    }),
  );
}

function deliver(signIn: SignInMethod[], key: Uint8Array | null = linkKey) {
  const passwordSession = sessionWith('password');
  const publicKeys = {
    sms: exportRawPublicKey(passwordSession.getKey('sms')),
    email: exportRawPublicKey(passwordSession.getKey('email')),
  };
  const record = { mailbox: 'a'.repeat(32), publicKey: account.publicKey.toString('base64url') };
  const response = { record, linkKey: key, opened: 1, numericPassword: 0, codes: { publicKeys } };
  const names = { address: 'mia@client.example', sender: 'anna@example.org', senderName: 'Anna Berg' };
  return buildMessageAccess(response as never, { item: 'm.1', signIn, ...names });
}

describe('a message', () => {
  it('is sealed so that no weaker method than its rule allows has the key', () => {
    assert.deepEqual(getReaders(deliver(['password']).publicKey), ['password']);
    assert.deepEqual(getReaders(deliver(['password', 'sms']).publicKey), ['password', 'sms']);
    assert.deepEqual(getReaders(deliver(['sms', 'email']).publicKey), ['password', 'sms', 'email']);
  });

  it('has no new fields for an older server, and cannot be sent to one if it allows a code', () => {
    assert.deepEqual(deliver(['password'], null).fields, {});
    assert.throws(() => deliver(['sms'], null));
  });

  it('has the same link on every attempt, whose payload only its token decrypts and whose grant cannot be altered', () => {
    const { token = '', fields } = deliver(['sms']);
    assert.equal(deliver(['sms']).token, token);
    const sealed = fields.link?.card ?? '';
    assert.equal(decryptLinkPayload(sealed, 'A'.repeat(20)), null);
    const { grant } = decryptLinkPayload(sealed, token) ?? assert.fail();
    assert.ok(isAuthenticGrant(linkKey, grant));
    const changes = [
      { signIn: ['email' as const] },
      { mailbox: 'b'.repeat(32) },
      { opened: 2 },
      { sender: 'x@y' },
    ];
    for (const change of changes) assert.ok(!isAuthenticGrant(linkKey, { ...grant, ...change }));
  });

  it("keeps its methods and link when an older server replicates it, and loses the link's payload when it is deleted", () => {
    const stripped: ItemRow = { name: 'm.1', version: 1, atMs: 1, expiresAtMs: null, sizeBytes: 9 };
    const row = { ...stripped, ...deliver(['sms']).fields };
    assert.deepEqual(mergeItemRows(stripped, row), row);
    assert.deepEqual(mergeItemRows(row, stripped), row);
    const deleted = mergeItemRows(row, { ...stripped, goneAtMs: 2 });
    assert.deepEqual(mergeItemRows(row, deleted).link, { digest: row.link?.digest });
  });
});

it("a user's message is protected no less than their sign-in, or than the message that it quotes", () => {
  const cases: [proved: SignInMethod[], original: SignInMethod[] | undefined, expected: SignInMethod[]][] = [
    [['email'], undefined, ['password', 'sms', 'email']],
    [['password', 'email'], undefined, ['password']],
    [['password'], ['password', 'email'], ['password']],
    [['email'], ['password', 'email'], ['password', 'email']],
    [['password', 'sms'], ['sms'], ['sms']],
  ];
  for (const [proved, original, expected] of cases) {
    const { signIn, publicKey } = sessionWith(...proved).getSealingOptions(original);
    assert.deepEqual(signIn, expected);
    assert.equal(getReaders(publicKey).at(-1), expected.at(-1));
  }
});
