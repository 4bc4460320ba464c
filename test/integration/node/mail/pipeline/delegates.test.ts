/**
 * What a delegate receives of an absent user's mail.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { organisationDecider, organisationStream } from '#domain/users/organisation.ts';
import { userListDecider, userListStream } from '#domain/users/user-list.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { readByPython } from '#test/support/mail-reader.ts';
import { meta } from '#test/support/node/pki/ca/scratch-gateway.ts';
import { alice, type SendingStage, type SendResult, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example';
const dora = 'dora@example.org';
const emil = 'emil@example.org';
const inner = 'Content-Type: text/plain\r\n\r\nthe secret plan\r\n';

let stage: SendingStage;
let partner: OpensslPartner;
let client: OpensslPartner;

before(async () => {
  stage = await sendingStage();
  partner = opensslPartner(bob);
  client = opensslPartner(dora);
  await stage.publish(createRuleSet());
  // Alice's first signed message creates the certificates that the gateway holds for her.
  await stage.send(`From: ${alice}\nTo: ${bob}\nSubject: first\n\nhello\n`, [bob]);
});
after(async () => {
  partner?.remove();
  client?.remove();
  await stage?.stop();
});

const createRuleSet = (...extraActions: object[]) => ({
  rules: [
    {
      name: 'in',
      when: { direction: 'incoming' },
      passes: [{ actions: [{ do: 'decrypt' }, { do: 'verify' }, ...extraActions] }],
    },
    { name: 'rest', when: { always: true }, passes: [{ actions: [{ do: 'sign' }] }] },
  ],
});

/** Encrypted to the certificate that the gateway holds for Alice. */
function encryptForAlice(subject: string, headers = ''): string {
  const { encryption } =
    stage.models.users.findEnrolled(alice)?.smime ?? assert.fail('the user was not provisioned');
  partner.file(
    'alice.der',
    Buffer.from(fromBase64Url(stage.models.certificates.get(encryption.certificate)!.facts.der)),
  );
  partner.run(['x509', '-inform', 'DER', '-in', 'alice.der', '-out', 'alice.pem']);
  const message = partner.run(
    ['cms', '-encrypt', '-aes256', '-from', bob, '-to', alice, '-subject', subject, 'alice.pem'],
    inner,
  );
  return `${headers}${message.toString('latin1')}`;
}

const receiveFromBob = (message: string, to: readonly string[] = [alice]): Promise<SendResult> =>
  stage.send(message, to, bob, 'outside');
const listRecipients = ({ mails }: SendResult): string[] => mails.map(({ to }) => to);

describe('a delegate', () => {
  it('gets a decrypted copy that names the absent user, and delivery reports do not name the delegate', async () => {
    await stage.publish(createRuleSet());
    assert.deepEqual(listRecipients(await receiveFromBob(encryptForAlice('before'))), [alice]);
    await stage.appointDeputy({ address: alice, deputy: dora });
    const result = await receiveFromBob(encryptForAlice('plan'));
    assert.deepEqual(listRecipients(result), [alice, dora]);
    const [aliceCopy, delegateCopy] = readByPython(result.mails.map(({ bytes }) => bytes));
    assert.deepEqual(aliceCopy?.fields.Subject, ['plan']);
    assert.deepEqual(delegateCopy?.fields.Subject, [`[for ${alice}] plan`]);
    for (const shown of [aliceCopy, delegateCopy]) assert.match(shown?.texts.join() ?? '', /the secret plan/);
    assert.match(result.mails[1]!.bytes.toString('latin1'), /^X-Sealgate-Status: .*status=decrypted;/m);
    const copy = result.mail.outgoing.find(({ recipients }) => recipients[0]?.address === dora);
    assert.equal(copy?.recipients[0]?.knownAs, alice, 'a report names the original recipient');
    assert.match(
      result.mail.plans[0]!.reasons.map(formatReason).join('\n'),
      /^copy for the delegate dora@example\.org/m,
    );
  });

  it('gets no extra copy of private mail, of mail addressed to both, or of mail that the gateway cannot decrypt', async () => {
    assert.deepEqual(listRecipients(await receiveFromBob(encryptForAlice('p', 'Sensitivity: private\n'))), [
      alice,
    ]);
    assert.deepEqual(listRecipients(await receiveFromBob(encryptForAlice('both'), [alice, dora])).sort(), [
      alice,
      dora,
    ]);
    const encrypted = partner.run(
      ['cms', '-encrypt', '-aes256', '-from', bob, '-to', alice, 'cert.pem'],
      inner,
    );
    assert.deepEqual(listRecipients(await receiveFromBob(encrypted.toString('latin1'))), [alice]);
  });

  it('gets private mail if so configured', async () => {
    await stage.appointDeputy({ address: alice, deputy: dora, withPrivate: true });
    assert.deepEqual(listRecipients(await receiveFromBob(encryptForAlice('p', 'Sensitivity: Personal\n'))), [
      alice,
      dora,
    ]);
  });

  it('is the only recipient if so configured, except of private mail', async () => {
    await stage.appointDeputy({ address: alice, deputy: dora, keepsMail: false });
    assert.deepEqual(listRecipients(await receiveFromBob(encryptForAlice('alone'))), [dora]);
    assert.deepEqual(listRecipients(await receiveFromBob(encryptForAlice('p', 'Sensitivity: private\n'))), [
      alice,
    ]);
  });

  it('receives mail to any address of the absent user, including tagged and former ones', async () => {
    const users = [
      [alice, 'alice.born@example.org'],
      ['fay@example.org', 'fay.born@example.org'],
    ] as const;
    const set = users.map(([name, formerAddress]) => ({
      name,
      also: [formerAddress, 'CN=X,DC=example'],
      attributes: {},
      groups: [],
    }));
    const list = { list: 'people', kind: 'people', version: 0, set, gone: [], size: 2 } as const;
    const rest = { losing: 0, confirmed: false, at: Date.now() };
    const command = { type: 'ImportUserList', ...list, ...rest } as const;
    await execute(stage.gateway.ports.ledger, userListDecider, userListStream('people'), command, meta());
    const unencrypted = `From: ${bob}\nSubject: hello\n\nhello\n`;
    for (const [absent, address] of [
      users[0],
      [alice, 'alice+news@example.org'],
      ['fay.born@example.org', 'fay@example.org'],
    ] as const) {
      await stage.appointDeputy({ address: absent, deputy: emil });
      assert.deepEqual(
        listRecipients(await receiveFromBob(unencrypted, [address])),
        [address, emil],
        `${absent} ${address}`,
      );
    }
  });

  it('receives nothing once the mail domain has moved to another organisation', async () => {
    const { ledger } = stage.gateway.ports;
    const at = Date.now();
    const stream = mailDomainStream('town.example');
    const settings = { enrolAtFirstNeed: true, certificatesPerPerson: 'one', language: 'en' } as const;
    const add = { type: 'AddMailDomain', domain: 'town.example', settings, at } as const;
    await execute(ledger, mailDomainDecider, stream, add, meta());
    const clerk = 'clerk@town.example';
    await stage.appointDeputy({ address: alice, deputy: clerk });
    assert.deepEqual(listRecipients(await receiveFromBob(encryptForAlice('same organisation'))), [
      alice,
      clerk,
    ]);
    const organisation = { type: 'AddOrganisation', name: 'town', at } as const;
    await execute(ledger, organisationDecider, organisationStream('town'), organisation, meta());
    const assign = { type: 'AssignOrganisation', organisation: 'town', at } as const;
    await execute(ledger, mailDomainDecider, stream, assign, meta());
    await stage.refresh();
    assert.deepEqual(listRecipients(await receiveFromBob(encryptForAlice('different organisations'))), [
      alice,
    ]);
  });

  it('receives the message encrypted to their own mail client if the rule says so', async () => {
    await stage.importCertificate(client.certificate);
    await stage.publish(
      createRuleSet({ do: 'encrypt', to: 'client', methods: ['smime'], otherwise: 'back-to-sender' }),
    );
    await stage.appointDeputy({ address: alice, deputy: dora });
    const { mails, mail } = await receiveFromBob(encryptForAlice('closed'));
    // Alice's mail client has no key, so her copy is bounced and nobody gets one.
    assert.equal(mails.length, 0);
    assert.equal(mail.bounced.length, 1);
    await stage.publish(
      createRuleSet({ do: 'encrypt', to: 'client', methods: ['smime'], otherwise: 'clear' }),
    );
    const result = await receiveFromBob(encryptForAlice('closed'));
    assert.deepEqual(listRecipients(result), [alice, dora]);
    client.file('in.eml', result.mails[1]!.bytes);
    const decrypted = client.run([
      'cms',
      '-decrypt',
      '-in',
      'in.eml',
      '-recip',
      'cert.pem',
      '-inkey',
      'key.pem',
    ]);
    assert.match(decrypted.toString(), /the secret plan/);
  });

  it('passes mail on to their own delegate while absent, without loops and only within the period', async () => {
    await stage.publish(createRuleSet());
    await stage.appointDeputy({ address: dora, deputy: emil });
    await stage.appointDeputy({ address: emil, deputy: alice });
    assert.deepEqual(listRecipients(await receiveFromBob(encryptForAlice('chain'))), [alice, dora, emil]);
    // The appointments last an hour.
    const later = { zone: 'outside', listener: 'outside', receivedAtMs: Date.now() + 3_700_000, tls: null };
    const session = later as unknown as SpoolHeader['session'];
    const result = await stage.send(encryptForAlice('back'), [alice], bob, 'outside', { session });
    assert.deepEqual(listRecipients(result), [alice]);
  });
});
