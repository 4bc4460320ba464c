/** The keys that an OpenPGP message passes on for a reply to all, read by GnuPG. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { fieldsNamed, parseHeader } from '#domain/formats/mime/header.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { alice, type SendingStage, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example';
const carol = 'carol@other.example';
const bccRecipient = 'hidden@third.example';
const colleague = 'dora@example.org';
const ENCRYPT = [
  { do: 'sign', method: 'openpgp' },
  { do: 'encrypt', methods: ['openpgp'], otherwise: 'hold' },
];
const createRuleSet = (...actions: object[]): object => ({
  rules: [{ name: 'all', when: { always: true }, passes: [{ actions }] }],
});
const buildMessage = (fields: string, from = alice): string =>
  `From: ${from}\nTo: ${bob}\n${fields}Subject: plans\n\nhello\n`;

let stage: SendingStage;
const partners = new Map<string, GnupgPartner>();
before(async () => {
  stage = await sendingStage();
  for (const address of [bob, carol, bccRecipient]) {
    const partner = gnupgPartner(address);
    partners.set(address, partner);
    await stage.trust(partner.run(['--export']));
  }
  await stage.publish(createRuleSet(...ENCRYPT));
  await stage.send(buildMessage('', colleague), [bob], colleague); // Creates the colleague's key.
});
after(async () => {
  for (const partner of partners.values()) partner.remove();
  await stage?.stop();
});

/** The keys that `reader` finds inside the encryption, by address. */
async function readGossip(
  message: string,
  recipients: readonly string[],
  reader = bob,
  ruleSet = createRuleSet(...ENCRYPT),
): Promise<Map<string, Buffer>> {
  await stage.publish(ruleSet);
  const { mails } = await stage.send(message, recipients);
  const sent = mails.find(({ to }) => to === reader)?.bytes.toString() ?? assert.fail('nothing was sent');
  assert.doesNotMatch(sent, /gossip/i);
  const [armour = ''] = /-----BEGIN PGP MESSAGE[\s\S]*END PGP MESSAGE-----/.exec(sent) ?? [];
  const { output } = partners.get(reader)!.decrypt(armour);
  assert.match(output, /hello/);
  const fields = fieldsNamed(parseHeader(Buffer.from(output), 0)!, 'autocrypt-gossip');
  return new Map(
    fields.map(({ value }) => {
      const [, address = '', keydata = ''] = /^addr=(\S+); keydata=(.*)$/s.exec(value) ?? assert.fail(value);
      return [address, Buffer.from(keydata, 'base64')];
    }),
  );
}

describe('Autocrypt-Gossip', () => {
  it('lets one recipient encrypt to another', async () => {
    const keys = await readGossip(buildMessage('Cc: Carol <Carol@Other.Example>\n'), [bob, carol]);
    assert.deepEqual([...keys.keys()], [bob, carol]);
    partners.get(bob)!.run(['--import'], keys.get(carol));
    const encrypt = ['--trust-model', 'always', '--armor', '--encrypt', '--recipient', carol];
    const reply = partners.get(bob)!.run(encrypt, 'a reply');
    assert.equal(partners.get(carol)!.decrypt(reply.toString()).output, 'a reply');
  });

  it('has the existing keys of colleagues in Cc or Reply-To, who are not in the envelope', async () => {
    for (const name of ['Cc', 'Reply-To']) {
      const keys = await readGossip(buildMessage(`${name}: ${colleague}, keyless@example.org\n`), [bob]);
      assert.deepEqual([...keys.keys()], [colleague]);
    }
    assert.equal(stage.models.users.findEnrolled('keyless@example.org'), null);
  });

  it('reveals no Bcc recipient', async () => {
    const message = buildMessage(`Cc: ${carol}\nBcc: ${bccRecipient}, ${colleague}\n`);
    assert.deepEqual([...(await readGossip(message, [bob, carol, bccRecipient])).keys()], [bob, carol]);
    assert.equal((await readGossip(message, [bob, carol, bccRecipient], bccRecipient)).size, 0);
  });

  it('reveals no recipient whom a rule has removed from the header', async () => {
    const ruleSet = createRuleSet(...ENCRYPT, { do: 'deleteHeader', name: 'Cc' });
    const keys = await readGossip(buildMessage(`Cc: ${carol}, ${colleague}\n`), [bob, carol], bob, ruleSet);
    assert.deepEqual([...keys.keys()], [bob]);
  });

  it('is omitted for a single recipient', async () => {
    assert.equal((await readGossip(buildMessage(''), [bob])).size, 0);
  });

  it('is omitted if the header lists more than 20 recipients', async () => {
    const list = Array.from({ length: 19 }, (_, i) => `member${i}@other.example`).join(',\n ');
    assert.equal((await readGossip(buildMessage(`Cc: ${carol}, ${list}\n`), [bob, carol])).size, 0);
  });

  it('is omitted if the rule set disables Autocrypt, or a rule deletes that field', async () => {
    const message = buildMessage(`Cc: ${carol}\nAutocrypt: addr=${alice}; keydata=AAAA\n`);
    for (const ruleSet of [
      { ...createRuleSet(...ENCRYPT), autocrypt: false },
      createRuleSet(...ENCRYPT, { do: 'deleteHeader', name: 'Autocrypt' }),
    ])
      assert.equal((await readGossip(message, [bob, carol], bob, ruleSet)).size, 0);
  });
});
