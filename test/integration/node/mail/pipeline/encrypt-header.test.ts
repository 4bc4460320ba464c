/** The header fields of the Encrypt button, the preview and confirmations, from the spool to the outgoing copies. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { formatPreviewedValue } from '#domain/mail/encrypt-header.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { alice, type SendingStage, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example'; // Has a certificate.
const carol = 'carol@partner.example';
const colleague = 'dave@example.org';
const SECRET = 'the price is 4711';

const rule = (name: string, when: object, action: object) => ({
  name,
  when,
  passes: [{ actions: [action] }],
});
const ENCRYPT = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };
const ON_REQUEST = rule('On request', { all: [{ direction: 'outgoing' }, { command: 'secure' }] }, ENCRYPT);
const CATCH_ALL = rule('Rest', { always: true }, { do: 'nothing' });
const COMMANDS = { secure: ['secure', '[secure]'], mistyped: '~secure' };

let stage: SendingStage;
const partner = opensslPartner(bob);

const buildMessage = (values: string | string[], subject = 'Offer', fields = ''): string =>
  `From: ${alice}\nSubject: ${subject}\n${fields}${[values]
    .flat()
    .map((value) => `x-sealgate-encrypt: ${value}\n`)
    .join('')}\n${SECRET}\n`;

/** What becomes of the message for each recipient. */
async function sendAndClassify(...input: Parameters<SendingStage['send']>): Promise<string[]> {
  const { mails, mail } = await stage.send(...input);
  return input[1].map((address) => {
    const text = mails.find(({ to }) => to === address)?.bytes.toString();
    if (text === undefined)
      return mail.bounced.find(({ recipient }) => recipient.address === address)!.failure;
    return text.includes(SECRET) ? 'plain' : 'encrypted';
  });
}

before(async () => {
  stage = await sendingStage();
  await stage.importCertificate(partner.certificate);
});
after(async () => {
  partner.remove();
  await stage.stop();
});

describe('a password command in a rule set without the command secure', () => {
  it('bounces a copy that would leave unencrypted with the command removed', async () => {
    await stage.publish({ rules: [rule('Bob', { recipient: bob }, ENCRYPT), CATCH_ALL] });
    for (const command of ['{pdf-reset}', '{PDF-Password = long enough}'])
      assert.deepEqual(await sendAndClassify(buildMessage([], `Offer ${command}`), [bob, carol, colleague]), [
        'encrypted',
        'encryption-unavailable',
        'plain',
      ]);
  });

  it('stays in the subject for the next gateway if no rule encrypts', async () => {
    await stage.publish({ rules: [CATCH_ALL] });
    const { mails } = await stage.send(buildMessage([], 'Offer {expires=7}'), [carol]);
    assert.match(mails[0]!.bytes.toString(), /^Subject: Offer \{expires=7\}/m);
  });
});

describe('the Encrypt button', () => {
  it('acts as the command secure, and is removed outside and inside the encryption', async () => {
    await stage.publish({ commands: COMMANDS, rules: [ON_REQUEST, CATCH_ALL] });
    const { mails, mail } = await stage.send(buildMessage('yes'), [bob]);
    assert.equal(mail.plans[0]?.rule, 'On request');
    const { bytes } = mails[0]!;
    const decrypted = partner.run(['cms', '-decrypt', '-inkey', 'key.pem'], bytes).toString();
    assert.ok(decrypted.includes(SECRET));
    assert.doesNotMatch(`${bytes}${decrypted}`, /sealgate-encrypt/i);
  });

  it('requests encryption with any value except "no", and "no" does not cancel a second field', async () => {
    await stage.publish({ commands: COMMANDS, rules: [ON_REQUEST, CATCH_ALL] });
    for (const values of ['Yes', 'true', '', 'previewed; unknown', ['no', 'yes'], ['yes', 'no']])
      assert.deepEqual(await sendAndClassify(buildMessage(values), [bob]), ['encrypted'], String(values));
    const { mails } = await stage.send(buildMessage('No'), [bob]);
    assert.ok(mails[0]!.bytes.includes(SECRET));
    assert.doesNotMatch(mails[0]!.bytes.toString(), /sealgate-encrypt/i);
  });

  it('bounces what the rules would send unencrypted, but only to external recipients', async () => {
    const lenient = rule('Lenient', { command: 'secure' }, { ...ENCRYPT, otherwise: 'clear' });
    await stage.publish({ commands: COMMANDS, rules: [lenient, CATCH_ALL] });
    assert.deepEqual(await sendAndClassify(buildMessage('yes'), [bob, carol, colleague]), [
      'encrypted',
      'encryption-unavailable',
      'plain',
    ]);
    await stage.publish({ rules: [CATCH_ALL] });
    assert.deepEqual(await sendAndClassify(buildMessage('yes'), [bob]), ['encryption-unavailable']);
  });

  it('bounces a message whose command selects a rule without encryption, even with commandsMayUnprotect', async () => {
    const optOut = rule('Opt out', { command: 'secure' }, { do: 'nothing' });
    const rules = [optOut, rule('Always', { always: true }, ENCRYPT)];
    await stage.publish({ commands: COMMANDS, commandsMayUnprotect: true, rules });
    assert.deepEqual(await sendAndClassify(buildMessage('yes'), [bob]), ['encryption-unavailable']);
  });

  it('overrides a mistyped command', async () => {
    const typo = rule('Typo', { command: 'mistyped' }, { do: 'backToSender' });
    await stage.publish({ commands: COMMANDS, rules: [typo, ON_REQUEST, CATCH_ALL] });
    assert.deepEqual(await sendAndClassify(buildMessage('yes', '{secrue} Offer'), [bob]), ['encrypted']);
  });

  it('allows an unencrypted copy for the archive, unless the sender addressed the archive', async () => {
    const archive = 'journal@archive.example';
    const journal = {
      name: 'Journal',
      when: { recipient: archive },
      passes: [{ deliverTo: archive, actions: [{ do: 'nothing' }] }],
    };
    await stage.publish({ commands: COMMANDS, rules: [journal, ON_REQUEST, CATCH_ALL] });
    const recipients = [{ address: bob }, { address: archive, notify: ['NEVER'] }];
    const alwaysBcc = { envelope: { sender: alice, recipients, dsn: {} } };
    assert.deepEqual(await sendAndClassify(buildMessage('yes'), [bob, archive], alice, 'inside', alwaysBcc), [
      'encrypted',
      'plain',
    ]);
    assert.deepEqual(await sendAndClassify(buildMessage('yes'), [archive]), ['encryption-unavailable']);
    const addressed = buildMessage('yes', 'Offer', `Cc: ${archive}\n`);
    assert.deepEqual(await sendAndClassify(addressed, [archive], alice, 'inside', alwaysBcc), [
      'encryption-unavailable',
    ]);
  });

  it('lets a rule redirect the message unencrypted only to internal recipients', async () => {
    async function listReaders(pass: object | object[], recipient = carol): Promise<string[]> {
      const redirect = { name: 'Redirect', when: { recipient: '*@partner.example' }, passes: [pass].flat() };
      await stage.publish({ commands: COMMANDS, rules: [redirect, ON_REQUEST, CATCH_ALL] });
      const { mails } = await stage.send(buildMessage('yes'), [recipient]);
      return mails.filter(({ bytes }) => bytes.includes(SECRET)).map(({ to }) => to);
    }
    const forward = (address: string) => ({
      actions: [{ do: 'nothing' }, { do: 'forward', to: [address], instead: true }],
    });
    assert.deepEqual(await listReaders({ deliverTo: 'carol@new.example', actions: [{ do: 'nothing' }] }), []);
    assert.deepEqual(await listReaders(forward('carol@new.example')), []);
    const diverted = { deliverTo: 'carol@new.example', actions: [{ do: 'nothing' }] };
    assert.deepEqual(await listReaders([diverted, { actions: [{ do: 'delete' }] }]), []);
    assert.deepEqual(
      await listReaders({ deliverTo: carol, actions: [{ do: 'sign' }] }, 'Carol@partner.example'),
      [],
    );
    assert.deepEqual(await listReaders({ deliverTo: colleague, actions: [{ do: 'nothing' }] }), [colleague]);
    assert.deepEqual(await listReaders(forward(colleague)), [colleague]);
  });

  it('is ignored and removed in mail from outside', async () => {
    const quarantineRule = rule('Held', { command: 'secure' }, { do: 'hold' });
    await stage.publish({ commands: COMMANDS, rules: [quarantineRule, CATCH_ALL] });
    const { mails } = await stage.send(buildMessage('yes').replace(alice, bob), [alice], bob, 'outside');
    assert.ok(mails[0]!.bytes.includes(SECRET));
    assert.doesNotMatch(mails[0]!.bytes.toString(), /sealgate-encrypt/i);
  });

  it('still applies if a colleague redirects the message', async () => {
    await stage.publish({ commands: COMMANDS, rules: [ON_REQUEST, CATCH_ALL] });
    const { mails } = await stage.send(buildMessage('yes'), [colleague]);
    assert.deepEqual(await sendAndClassify(mails[0]!.bytes.toString(), [bob]), ['encrypted']);
  });
});

describe('confirmation codes', () => {
  const subject = '{confirm:2ABCDEFG} Offer';
  const confirming = buildMessage([], subject, `Thread-Topic: ${subject}\nX-Sealgate-Confirm: 3ABCDEFG\n`);

  it('are removed outside and inside the encryption, under the rule "nothing", and from incoming mail', async () => {
    await stage.publish({ commands: COMMANDS, rules: [rule('Bob', { recipient: bob }, ENCRYPT), CATCH_ALL] });
    const outgoing = await stage.send(confirming, [bob, carol]);
    const incoming = await stage.send(confirming.replace(alice, bob), [alice], bob, 'outside');
    const copies = [...outgoing.mails, ...incoming.mails];
    const encrypted = copies.find(({ to }) => to === bob)!.bytes;
    const decrypted = partner.run(['cms', '-decrypt', '-inkey', 'key.pem'], encrypted);
    assert.equal(copies.length, 3);
    assert.ok(decrypted.includes(SECRET));
    for (const bytes of [...copies.map((copy) => copy.bytes), decrypted])
      assert.doesNotMatch(bytes.toString(), /confirm|ABCDEFG/i);
  });
});

describe('the header field that the preview sets', () => {
  it('leaves the decision to the rules while they encrypt', async () => {
    const withKey = rule('With key', { direction: 'outgoing' }, { ...ENCRYPT, otherwise: 'clear' });
    await stage.publish({ commands: COMMANDS, rules: [ON_REQUEST, withKey] });
    const previewed = buildMessage(formatPreviewedValue(['Carol@partner.example']));
    assert.deepEqual(await sendAndClassify(previewed, [bob, carol]), ['encrypted', 'plain']);
    assert.equal((await stage.send(previewed, [bob])).mail.plans[0]?.rule, 'With key');
  });

  it('applies the command secure if the rules no longer encrypt, except to the listed recipients', async () => {
    await stage.publish({ commands: COMMANDS, rules: [ON_REQUEST, CATCH_ALL] });
    const previewed = buildMessage(formatPreviewedValue([carol]));
    assert.deepEqual(await sendAndClassify(previewed, [bob, carol, 'added@partner.example']), [
      'encrypted',
      'plain',
      'recipient-key-missing',
    ]);
  });

  it('can be folded, and exempts only those whom every field lists', async () => {
    await stage.publish({ commands: COMMANDS, rules: [ON_REQUEST, CATCH_ALL] });
    const folded = `previewed;\n except=${carol},\n ${bob}`;
    assert.deepEqual(await sendAndClassify(buildMessage(folded), [bob, carol]), ['plain', 'plain']);
    const withTwoFields = buildMessage([folded, formatPreviewedValue([carol])]);
    assert.deepEqual(await sendAndClassify(withTwoFields, [bob, carol]), ['encrypted', 'plain']);
  });

  it('fits into one line, and lists no address that could be read as another', () => {
    const many = Array.from({ length: 100 }, (_, i) => `recipient-${i}@partner.example`);
    assert.ok(`X-Sealgate-Encrypt: ${formatPreviewedValue(many)}`.length <= 998);
    assert.equal(formatPreviewedValue([`"a, ${bob}, b"@x.example`, 'é@x.example']), 'previewed');
  });
});
