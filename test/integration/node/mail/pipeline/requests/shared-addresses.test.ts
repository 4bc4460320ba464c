/** Who may sign as which From address, and what happens to a message that may not be signed. OpenSSL names the signer. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { formatReason } from '#domain/policy/reasons.ts';
import { groupAddressKey } from '#domain/users/aliases.ts';
import { findStandardAttribute } from '#domain/users/attribute-names.ts';
import type { ListEntry } from '#domain/users/list-entry.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import { userListDecider, userListStream } from '#domain/users/user-list.ts';
import { findFromSigners } from '#node/mail/pipeline/requests/sender-addresses.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import {
  alice,
  type SendingStage,
  type SendResult,
  sendingStage,
} from '#test/integration/node/mail/pipeline/sending-stage.ts';
import { mustRun } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { meta } from '#test/support/node/pki/ca/scratch-gateway.ts';

const bob = 'bob@partner.example';
const boss = 'boss@example.org';
const sales = 'sales@example.org';
const alias = 'a.smith@example.org';
/** Listed, but without a seat. */
const application = 'erp@example.org';
const team = 'team@example.org';

let stage: SendingStage;

const publish = (...actions: object[]): Promise<void> =>
  stage.publish({ rules: [{ name: 'all', when: { always: true }, passes: [{ actions }] }] });

const send = (mailFrom: string, from: string, to = bob, fields = ''): Promise<SendResult> =>
  stage.send(`From: ${from}\nTo: ${to}\nSubject: offer\n${fields}\nhello\n`, [to], mailFrom);

/** Notices are limited per user. */
async function createUser(name: string): Promise<string> {
  const address = `${name}@example.org`;
  await publish({ do: 'sign', method: 'openpgp' });
  await send(address, address);
  return address;
}

before(async () => {
  stage = await sendingStage();
  const entry = (name: string, details: Partial<ListEntry>): ListEntry => ({
    name,
    also: [],
    attributes: {},
    groups: [],
    ...details,
  });
  const set = [
    entry(alice, {
      also: [alias],
      attributes: { [findStandardAttribute('Sign as')!]: ['Sales@example.org', 'info@example.org'] },
    }),
    entry(application, {}),
    entry(team, { also: [groupAddressKey('Team')] }),
  ];
  const list = { list: 'people', kind: 'people', version: 0, set, gone: [], size: set.length } as const;
  const command = { type: 'ImportUserList', ...list, losing: 0, confirmed: true, at: Date.now() } as const;
  await execute(stage.gateway.ports.ledger, userListDecider, userListStream('people'), command, meta());
  const address = 'boss+news@example.org'; // As if it had sent a message; a seat from an operator would make it another user.
  const enrol = { type: 'EnrolPerson', address, name: '', language: 'en', at: Date.now() } as const;
  await execute(
    stage.gateway.ports.ledger,
    userDecider,
    userStream(address),
    enrol,
    meta({ actor: 'system' }),
  );
  await publish({ do: 'sign' });
  for (const user of [alice, boss, alias]) await send(user, user); // Creates their certificates.
});
after(() => stage?.stop());

async function findSigner(mailFrom: string, from: string, options: object = {}): Promise<string | null> {
  await publish({ do: 'sign', ...options });
  const { bytes } = (await send(mailFrom, from)).mails[0]!;
  if (!bytes.includes('multipart/signed')) return null;
  const signature = mustRun('openssl', ['smime', '-pk7out'], bytes);
  const certificates = mustRun('openssl', ['pkcs7', '-print_certs', '-text'], signature).toString();
  return [...new Set(certificates.match(/(?<=email:)[^\s,]+/g))].join();
}

describe('the signer of a message', () => {
  for (const [description, mailFrom, from, signer] of [
    ['a shared address that the sender may use', alice, sales, sales],
    ['the shared address even if the sender uses an alias', alias, sales, sales],
    ["the sender's alias", alice, alias, alias],
    ["the sender's plus address that has a seat", boss, 'boss+news@example.org', 'boss+news@example.org'],
    ['nobody for a plus address that would need a new seat', boss, 'boss+4711@example.org', null],
    ['the user for whom a listed application sends', application, boss, boss],
    [
      'the user in From if an application sends from a plus address',
      'alice+bob=partner.example@example.org',
      boss,
      boss,
    ],
    ['the sender, whatever the letter case of From', boss, 'Boss@Example.ORG', boss],
    ['the first of several From addresses', boss, `${boss}, ${sales}`, boss],
    ['the author of a message that a list distributes', team, boss, boss],
    ['nobody if the sender may not use the shared address', boss, sales, null],
    ['nobody if From is a colleague', alice, boss, null],
    ['nobody if a colleague is the first From address', alice, `${boss}, ${alice}`, null],
    ['nobody if a malformed From shows a colleague', alice, `Boss <${boss}`, null],
  ] as const)
    it(`is ${description}`, async () => assert.equal(await findSigner(mailFrom, from), signer));

  it("is the sender's own certificate if that names the From address too", (t) => {
    const { models } = stage;
    const other = 'chief@example.org';
    const certificates = models.certificates.listByAddress(boss);
    t.mock.method(models.certificates, 'listByAddress', () => certificates);
    assert.deepEqual(findFromSigners(models, '', boss, other), { smime: boss, openpgp: other });
  });

  it('is nobody if the shared address cannot have a seat', async () => {
    await stage.withdraw('info@example.org');
    assert.equal(await findSigner(alice, 'info@example.org'), null);
  });

  it('is the domain if the rule allows that and the sender may not use From', async () => {
    const domain = await findSigner(boss, boss, { as: 'domain' });
    assert.ok(domain && domain !== boss);
    for (const as of ['domain', 'domain-if-needed'])
      assert.equal(await findSigner(boss, sales, { as }), domain);
  });

  it('offers the OpenPGP key of the shared address for replies', async () => {
    await publish({ do: 'sign', method: 'openpgp' });
    assert.match(
      (await send(alice, sales)).mails[0]!.bytes.toString(),
      /^Autocrypt: addr=sales@example\.org;/m,
    );
  });
});

describe('the author, whose rules and PDF passwords apply,', () => {
  for (const [description, mailFrom, from, author] of [
    ['the user who sends as a shared address', alice, sales, alice],
    ['the user who sends as an alias', alice, alias, alice],
    ['the user for whom a listed application sends', application, boss, boss],
    ['From if the envelope sender has a BATV tag', `prvs=0815ab=${alice}`, boss, boss],
  ] as const)
    it(`is ${description}`, async () => assert.equal((await send(mailFrom, from)).mail.facts.author, author));

  it('has their encryption rule applied to a message that an application sends in their name', async () => {
    const actions = [{ do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' }];
    const rules = [
      { name: 'boss', when: { sender: [boss] }, passes: [{ actions }] },
      { name: 'others', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
    ];
    await stage.publish({ rules });
    const { mails } = await send(application, boss, alias);
    assert.match(mails[0]!.bytes.toString(), /smime-type=enveloped-data/);
  });
});

describe('a message that its sender may not sign', () => {
  const encrypt = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };

  it('is still encrypted, and the trace and a notice say that it is not signed', async () => {
    const carl = await createUser('carl');
    await publish({ do: 'sign' }, encrypt);
    const { mails, mail } = await send(carl, sales, alias);
    assert.match(mails[0]!.bytes.toString(), /smime-type=enveloped-data/);
    assert.equal(mail.outgoing[0]!.copy.protection.sign, null);
    const trace = mail.plans[0]!.reasons.map(formatReason).join('\n');
    assert.match(trace, /not signed: carl@example\.org may not sign as the From address sales@example\.org/);
    assert.equal(mails[1]?.to, carl);
    assert.match(mails[1].bytes.toString(), /^Subject: Your message was not signed/m);
    assert.match(mails[1].bytes.toString().replaceAll('=\r\n', ''), /sent without a signature/);
  });

  it('causes one notice a day, and none for a forwarded meeting or an automatic message', async () => {
    const dora = await createUser('dora');
    const countNotices = async (from: string, fields = ''): Promise<number> =>
      (await send(dora, from, bob, fields)).mail.notices.length;
    assert.equal(
      await countNotices(boss, `Sender: ${dora}\nContent-Type: text/calendar; method=REQUEST\n`),
      0,
    );
    assert.equal(await countNotices(sales, 'Auto-Submitted: auto-replied\n'), 0);
    assert.equal(await countNotices(sales), 1);
    assert.equal(await countNotices(sales), 0);
    assert.equal(await countNotices(boss), 0);
  });

  it('causes no notice if the rule signs only where clients accept it', async () => {
    const erin = await createUser('erin');
    await publish({ do: 'sign', onlyIfTrusted: true }, encrypt);
    const { mails } = await send(erin, sales, alias);
    assert.deepEqual(
      mails.map(({ to }) => to),
      [alias],
    );
  });

  it('is bounced if the rule requires a timestamp', async () => {
    await publish({ do: 'sign', timeStamp: 'required' });
    const { mails, mail } = await send(boss, sales);
    assert.deepEqual(mails, []);
    assert.deepEqual(
      mail.bounced.map(({ failure }) => failure),
      ['sender-key-missing'],
    );
  });
});
