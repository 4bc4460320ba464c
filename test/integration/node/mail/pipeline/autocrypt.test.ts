/** The Autocrypt field of outgoing mail, read by Sequoia and GnuPG. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { firstValue } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { decryptOpenPgp } from '#node/formats/crypto/openpgp/open.ts';
import { listOwnOpenPgpKeys } from '#node/pki/keyring/own-keys.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { Gnupg, mustRun } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { alice, type SendingStage, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example';
const buildMessage = (from = alice, fields = ''): string =>
  `From: Alice <${from}>\nTo: ${bob}\nSubject: plans\n${fields}MIME-Version: 1.0\nContent-Type: text/plain\n\nhello\n`;
const createRuleSet = (...actions: object[]): object => ({
  rules: [{ name: 'all', when: { always: true }, passes: [{ actions }] }],
});

let stage: SendingStage;
let gpg: Gnupg;
/** The message for which the sender's key was created. */
let firstMessage: Buffer;
before(async () => {
  stage = await sendingStage();
  gpg = new Gnupg('gpg');
  await stage.publish(createRuleSet({ do: 'sign', method: 'openpgp' }));
  firstMessage = await sendAndReceive(buildMessage());
});
after(async () => {
  gpg?.close();
  await stage?.stop();
});

async function sendAndReceive(message: string): Promise<Buffer> {
  const { mails } = await stage.send(message, [bob]);
  return mails[0]?.bytes ?? assert.fail('nothing was sent');
}
const getAutocryptField = (message: Buffer): string | null => {
  const parsed = parseMime(toOctets(message));
  assert.ok(parsed.kind === 'continue');
  return firstValue(parsed.value.header, 'autocrypt');
};

describe('the Autocrypt field', () => {
  it('carries the key that replies are encrypted to, from the first message on', async () => {
    const message = firstMessage;
    const key = mustRun('sq', ['autocrypt', 'decode'], message);
    gpg.mustRun(['--import'], key);
    const packets = gpg.mustRun(['--list-packets'], key).toString();
    assert.deepEqual(packets.match(/^:[a-zA-Z ]+packet/gm), [
      ':public key packet',
      ':user ID packet',
      ':signature packet',
      ':public sub key packet',
      ':signature packet',
    ]);
    const encryptedReply = gpg.mustRun(['--encrypt', '--recipient', alice], 'a reply');
    const decrypted = await decryptOpenPgp({
      message: encryptedReply,
      ownKeys: listOwnOpenPgpKeys(stage.models, alice),
      keys: stage.gateway.ports.keys,
      findSigners: async () => [],
      budget: { remainingBytes: 10_000 },
      atMs: Date.now(),
    });
    assert.equal(decrypted.kind === 'opened' && Buffer.from(decrypted.content).toString(), 'a reply');
    assert.ok(
      message
        .toString()
        .split('\r\n')
        .every((line) => line.length <= 78),
    );
  });

  it('is the same in every message', async () => {
    assert.equal(getAutocryptField(await sendAndReceive(buildMessage())), getAutocryptField(firstMessage));
  });

  it('is not added if the rule set disables it, a rule deletes it, or the message passes unchanged', async () => {
    for (const ruleSet of [
      { ...createRuleSet({ do: 'sign' }), autocrypt: false },
      createRuleSet({ do: 'sign' }, { do: 'deleteHeader', name: 'Autocrypt' }),
      createRuleSet({ do: 'nothing' }),
    ]) {
      await stage.publish(ruleSet);
      assert.equal(getAutocryptField(await sendAndReceive(buildMessage())), null);
    }
    await stage.publish(createRuleSet({ do: 'sign' }));
  });

  it('is not added to a copy that is encrypted with S/MIME, whose status it would hide in Thunderbird', async (t) => {
    const partner = opensslPartner(bob);
    t.after(partner.remove);
    t.after(() => stage.publish(createRuleSet({ do: 'sign', method: 'openpgp' })));
    await stage.importCertificate(partner.certificate);
    await stage.publish(createRuleSet({ do: 'encrypt', methods: ['smime'], otherwise: 'clear' }));
    const { mails } = await stage.send(buildMessage(), [bob, 'carol@partner.example']);
    assert.deepEqual(
      mails.map(({ to, bytes }) => ({ to, hasField: getAutocryptField(bytes) !== null })),
      [
        { to: bob, hasField: false },
        { to: 'carol@partner.example', hasField: true },
      ],
    );
  });

  it("is not added beside one from the user's mail client", async () => {
    const own = `Autocrypt: addr=${alice}; keydata=AAAA\n`;
    assert.equal(
      getAutocryptField(await sendAndReceive(buildMessage(alice, own))),
      `addr=${alice}; keydata=AAAA`,
    );
  });

  it("is not added if the user's mail client has used an OpenPGP key of its own", async () => {
    const own = 'alice@client.example';
    gpg.makeKey(own, ['Key-Type: EDDSA', 'Key-Curve: ed25519', 'Subkey-Type: ECDH', 'Subkey-Curve: cv25519']);
    const armour = (...options: string[]): string =>
      gpg.mustRun(['--armor', '--local-user', own, ...options], 'hello\n').toString();
    const encrypted = armour('--encrypt', '--recipient', own);
    for (const text of [armour('--clearsign'), encrypted, `${encrypted}\n-- \nAlice\n`])
      assert.equal(getAutocryptField(await sendAndReceive(buildMessage().replace('hello\n', text))), null);
  });

  it("is added to a user's first message if a rule attaches the user's key", async () => {
    const dora = 'dora@example.org';
    await stage.publish(createRuleSet({ do: 'attachKeys', kinds: ['openpgp'] }));
    const { mails } = await stage.send(buildMessage(dora), [bob], dora);
    assert.match(getAutocryptField(mails[0]!.bytes) ?? '', /^addr=dora@example\.org;/);
    await stage.publish(createRuleSet({ do: 'sign' }));
  });

  it('is not added for a user without a key, or for another address in From', async () => {
    assert.equal(getAutocryptField(await sendAndReceive(buildMessage('carl@example.org'))), null);
    const { mails } = await stage.send(buildMessage('stranger@elsewhere.example'), [bob]);
    assert.deepEqual(
      mails.map(({ bytes }) => getAutocryptField(bytes)),
      [null],
    );
  });
});
