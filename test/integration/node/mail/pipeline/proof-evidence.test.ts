/**
 * Which copies get evidence for a proof of delivery, and what it states.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { hash, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { ProofEvidence } from '#domain/mail/proof-evidence.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { ruleChoicesSchema, ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import { buildProofMessageId } from '#node/mail/pipeline/content/proof-message-id.ts';
import { openEvidence, sealEvidence } from '#node/mail/pipeline/content/sealed-evidence.ts';
import type { RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { EvidenceCollector } from '#node/mail/pipeline/protect/collect-evidence.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import { simpleTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';
import { winmailPart } from '#test/support/domain/formats/tnef/unpacked.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { readByPython } from '#test/support/mail-reader.ts';
import { alice, type SendingStage, type SendResult, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example';
const carol = 'carol@partner.example';
const NOTHING = { do: 'nothing' };
const PROOF = { do: 'proof' };
const ENCRYPT = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };
const WIZARD_RULE_SET = ruleSetFromChoices(ruleChoicesSchema.parse({ withoutKey: 'bounce' }));

let stage: SendingStage;
let partners: OpensslPartner[];

before(async () => {
  stage = await sendingStage();
  partners = [bob, carol].map((address) => opensslPartner(address));
  for (const { certificate } of partners) await stage.importCertificate(certificate);
});
after(async () => {
  for (const partner of partners) partner.remove();
  await stage?.stop();
});

const ruleForAll = (...actions: object[]) => ({
  name: 'always',
  when: { always: true },
  passes: [{ actions }],
});

const compose = (subject: string, rest = '\ntext\n'): string =>
  `From: ${alice}\nTo: ${bob}, ${carol}\nSubject: ${subject}\nMIME-Version: 1.0\n${rest}`;

async function readEvidence(sending: Promise<SendResult>): Promise<ProofEvidence[]> {
  const sealed = (await sending).mail.outgoing.flatMap(({ proof }) => proof?.evidence ?? []);
  const decrypted = await Promise.all(sealed.map((evidence) => openEvidence(stage.ports, evidence)));
  return decrypted.map((evidence) => evidence ?? assert.fail('not authentic'));
}

const buildProofId = (atMs = Date.now()): Promise<string> =>
  buildProofMessageId(stage.ports.pdfKeys, 'abc', 'gw.example.org', atMs);

const listProofRecipients = async (sending: Promise<SendResult>): Promise<string[]> =>
  (await readEvidence(sending)).flatMap(({ recipients }) => recipients.map(({ address }) => address));

describe('the command {proof}', () => {
  it('neither causes nor prevents encryption under the wizard’s rules, and is removed', async () => {
    await stage.publish(WIZARD_RULE_SET);
    const subjects = {
      '{proof} Offer': 'none',
      '{proof} {secure} Offer': 'smime',
      '[secure] Offer {PROOF}': 'smime',
      '{Nachweis} {sicher} Offer': 'smime',
      '{bewijs} Offer': 'none',
      '{preuve} Offer': 'none',
      '{proof} SECURE Offer': 'smime',
      'Offer - secure {proof}': 'smime',
    };
    for (const [subject, method] of Object.entries(subjects)) {
      const sending = stage.send(compose(subject), [bob]);
      const [evidence] = await readEvidence(sending);
      assert.equal(evidence?.protection.method, method, subject);
      assert.doesNotMatch(evidence.message.subject ?? '', /[{[]/);
      assert.doesNotMatch((await sending).mails[0]!.bytes.toString(), /\{proof/i);
    }
  });

  it('is recognised in square brackets only if the rule set lists that form', async () => {
    await stage.publish(WIZARD_RULE_SET);
    const sending = stage.send(compose('[Proof] brochure'), [bob]);
    assert.deepEqual(await listProofRecipients(sending), []);
    assert.match((await sending).mails[0]!.bytes.toString(), /^Subject: \[Proof\] brochure\r$/m);
    await stage.publish({
      commands: { proof_of_delivery: ['proof', '[proof]'] },
      rules: [ruleForAll(NOTHING)],
    });
    assert.deepEqual(await listProofRecipients(stage.send(compose('[Proof] brochure'), [bob])), [bob]);
  });

  it('notifies the sender if a delivered message gets no proof', async () => {
    const listNotified = async (sending: Promise<SendResult>): Promise<string[]> =>
      (await sending).mails.flatMap(({ to, bytes }) =>
        readByPython([bytes])[0]!.texts.join().includes('You will not get a proof of delivery') ? [to] : [],
      );
    const forward = { do: 'forward', to: [carol], instead: true };
    await stage.publish({ rules: [ruleForAll(NOTHING, forward)] });
    assert.deepEqual(await listNotified(stage.send(compose('{proof}'), [bob])), [alice]);
    assert.deepEqual(await listNotified(stage.send(compose('Offer'), [bob])), []);
    await stage.publish({ rules: [ruleForAll(NOTHING)] });
    assert.deepEqual(await listNotified(stage.send(compose('{proof}'), [bob])), []);
    const externalFrom = compose('{proof}').replace(alice, 'alice@club.example');
    assert.deepEqual(await listNotified(stage.send(externalFrom, [bob])), [alice]);
    assert.deepEqual(await listNotified(stage.send(externalFrom, [bob], 'alice@club.example')), []);
  });

  it('can be renamed, and is ignored in mail from outside', async () => {
    await stage.publish({
      commands: { proof_of_delivery: 'nachweis', proof: 'proof' },
      rules: [ruleForAll(NOTHING)],
    });
    assert.deepEqual(await listProofRecipients(stage.send(compose('{nachweis}'), [bob])), [bob]);
    assert.deepEqual(await listProofRecipients(stage.send(compose('{proof}'), [bob])), []);
    const reply = stage.send(compose('Re: {nachweis} Offer'), [alice], alice, 'outside');
    assert.deepEqual(await listProofRecipients(reply), []);
    assert.match((await reply).mails[0]!.bytes.toString(), /^Subject: Re: Offer\r$/m);
  });
});

describe('the action proof', () => {
  it('needs version 8 of the rule set schema', async () => {
    await stage.publish({ rules: [ruleForAll(NOTHING, PROOF)] });
    assert.equal(ruleSetSchemaVersion(stage.models.policy.published!.book), 8);
  });

  it('also applies, with its timestamp, to a message that asks for protection', async () => {
    const requested = { name: 'secure', when: { command: 'secure' }, passes: [{ actions: [ENCRYPT] }] };
    const rules = [requested, ruleForAll(NOTHING, { ...PROOF, timeStamp: 'required' })];
    await stage.publish({ commands: { secure: 'secure' }, rules });
    assert.partialDeepStrictEqual(await readEvidence(stage.send(compose('{secure}'), [bob])), [
      { protection: { method: 'smime' }, recipients: [{ timeStamp: 'required' }] },
    ]);
  });

  it('skips automatic replies, bounces, forwarded proofs and incoming mail, but not an application’s message', async () => {
    await stage.publish({ rules: [ruleForAll(NOTHING, PROOF)] });
    const send = (field: string, subject = 'Offer', from: string | null = alice): Promise<string[]> =>
      listProofRecipients(stage.send(compose(subject, `${field}\n\ntext\n`), [bob], from));
    const forwardsProof = `References: <1@example.org> ${await buildProofId()}`;
    assert.deepEqual(await send('Auto-Submitted: auto-generated'), [bob]);
    assert.deepEqual(await send('Auto-Submitted: auto-replied', '{proof}'), []);
    assert.deepEqual(await send(`X-MS-Exchange-Inbox-Rules-Loop: ${alice}`), []);
    assert.deepEqual(await send('Comments: none', '{proof}', null), []);
    assert.deepEqual(await send(forwardsProof), []);
    assert.deepEqual(await send(forwardsProof, '{proof}'), [bob]);
    assert.deepEqual(await listProofRecipients(stage.send(compose('Offer'), [alice], bob, 'outside')), []);
  });

  it('cannot be switched off by the Message-IDs in an outsider’s message', async () => {
    await stage.publish({ rules: [ruleForAll(NOTHING, PROOF)] });
    const genuine = await buildProofId();
    const references = [
      '<sealgate-proof.x@partner.example>',
      genuine.replace('.abc.', '.abd.'),
      await buildProofId(Date.now() - 2 * DAY_MS),
      `${genuine} <1@partner.example>`,
    ];
    for (const ids of references) {
      const reply = compose('Re: Offer', `References: ${ids}\n\ntext\n`);
      assert.deepEqual(await listProofRecipients(stage.send(reply, [bob])), [bob], ids);
    }
  });

  it('does not disable the encryption of later rules in the manual’s example, and gives their messages evidence', async () => {
    const manual = readFileSync('docs/reference/proof-of-delivery.md', 'utf8');
    const { value: example } = readYaml(/```yaml\n(.*?)```/s.exec(manual)![1]!) as { value: object[] };
    const hidesSubject = { ...ruleForAll({ ...ENCRYPT, headers: 'hidden' }), when: { recipient: carol } };
    await stage.publish({ ...WIZARD_RULE_SET, rules: [...example, hidesSubject, ...WIZARD_RULE_SET.rules] });
    const send = (subject: string, to: string): Promise<ProofEvidence[]> =>
      readEvidence(stage.send(compose(subject), [to]));
    assert.partialDeepStrictEqual(await send('{secure} Notice of termination', bob), [
      { protection: { method: 'smime' } },
    ]);
    assert.partialDeepStrictEqual(await send('Notice of termination', carol), [
      { protection: { method: 'smime' }, message: { subject: null } },
    ]);
  });

  it('gives no evidence for archive, forwarded or delegate copies', async () => {
    const archive = 'archive@example.org';
    const forward = { do: 'forward', to: ['legal@example.org'] };
    const passes = [{ deliverTo: archive, actions: [NOTHING] }, { actions: [NOTHING, forward, PROOF] }];
    await stage.publish({ rules: [{ ...ruleForAll(), passes }] });
    await stage.appointDeputy({ address: 'emil@example.org', deputy: 'dora@example.org' });
    const recipients = [
      { address: bob, notify: ['NEVER'] },
      { address: 'emil@example.org' },
      { address: 'always-bcc@example.org', notify: ['NEVER'] },
    ];
    const spooled = { envelope: { sender: alice, recipients, dsn: {} } } as unknown as SpoolHeader;
    const proved = await listProofRecipients(stage.send(compose('Offer'), [], alice, 'inside', spooled));
    assert.deepEqual(proved.sort(), [bob, 'emil@example.org']);
  });
});

const ALTERNATIVES = `Content-Type: multipart/mixed; boundary=m

--m
Content-Type: multipart/alternative; boundary=a

--a
Content-Type: multipart/related; boundary=r

--r
Content-Type: text/plain

We terminate the contract.
--r
Content-Type: application/pdf; name=hidden.pdf

termination
--r--
--a
Content-Type: text/html

Happy new year
--a--
--m
Content-Type: application/pdf; name=card.pdf

card
--m--
`;

describe('the parts in the evidence', () => {
  const listParts = ({ message }: ProofEvidence): unknown[] => [
    ...message.texts.map(({ type, isAlternative }) => ({ type, isAlternative })),
    ...message.attachments.map(({ name, isAlternative }) => ({ name, isAlternative })),
  ];

  const rewrite = async (message: string): Promise<RewrittenMail> =>
    (await stage.send(message, [bob])).mail as unknown as RewrittenMail;

  const createCollector = (message: RewrittenMail): EvidenceCollector =>
    new EvidenceCollector(message, new Set(), stage.ports);

  it('are marked if the mail client chooses between them', async () => {
    await stage.publish({ rules: [ruleForAll(NOTHING, PROOF)] });
    const [evidence] = await readEvidence(stage.send(compose('Offer', ALTERNATIVES), [bob]));
    assert.deepEqual(listParts(evidence!), [
      { type: 'text/plain', isAlternative: true },
      { type: 'text/html', isAlternative: true },
      { name: 'card.pdf', isAlternative: undefined },
      { name: 'hidden.pdf', isAlternative: true },
    ]);
  });

  it('are only those that a PDF or webmail shows', async () => {
    await stage.publish({ rules: [ruleForAll(NOTHING, PROOF)] });
    const message = await rewrite(compose('Offer', ALTERNATIVES));
    const collector = createCollector(message);
    const { copy } = message.groups[0]!;
    for (const encrypt of ['pdf', 'webmail'] as const) {
      const group = { ...message.groups[0]!, copy: { ...copy, protection: { ...copy.protection, encrypt } } };
      const { proof } = await collector.forDelivery(group, false, new Map());
      const { openingEvidence } = await collector.forOpening(group, false);
      for (const sealed of [proof!.evidence, openingEvidence![0]!])
        assert.deepEqual(listParts((await openEvidence(stage.ports, sealed))!), [
          { type: 'text/html', isAlternative: undefined },
          { name: 'card.pdf', isAlternative: undefined },
        ]);
    }
  });

  it('are those of the copy, without names, if the gateway decrypted the message', async () => {
    await stage.publish({ rules: [ruleForAll(NOTHING, PROOF)] });
    const headers = ['-from', alice, '-to', bob];
    const encrypted = partners[0]!.run(['cms', '-encrypt', '-aes256', ...headers, 'cert.pem'], ALTERNATIVES);
    const received = await rewrite(encrypted.toString('latin1'));
    const { version } = (await rewrite(compose('Offer', ALTERNATIVES))).groups[0]!;
    const group = { ...received.groups[0]!, version: { ...version, isUnwrapped: true } };
    const { proof } = await createCollector(received).forDelivery(group, false, new Map());
    assert.partialDeepStrictEqual(await openEvidence(stage.ports, proof!.evidence), {
      message: { attachments: [{ name: null, sha256: hash('sha256', 'card') }] },
      protection: { isEncryptedBySender: false },
    });
  });

  it('are those inside an opaque signature', async () => {
    await stage.publish({ rules: [ruleForAll(NOTHING, PROOF)] });
    const signer = ['-signer', 'cert.pem', '-inkey', 'key.pem', '-from', alice, '-to', bob];
    const signed = partners[0]!.run(['smime', '-sign', '-nodetach', ...signer], ALTERNATIVES);
    const [evidence] = await readEvidence(stage.send(signed.toString('latin1'), [bob]));
    assert.partialDeepStrictEqual(evidence, {
      message: { attachments: [{ name: 'card.pdf', sha256: hash('sha256', 'card') }] },
      protection: { isEncryptedBySender: false },
    });
  });

  it('have no names if the rule hides the subject', async () => {
    await stage.publish({ rules: [ruleForAll({ ...ENCRYPT, headers: 'hidden' }, PROOF)] });
    const [evidence] = await readEvidence(stage.send(compose('Results', ALTERNATIVES), [bob]));
    assert.deepEqual(evidence?.message.attachments[0], {
      name: null,
      sha256: hash('sha256', 'card'),
      sizeBytes: 4,
    });
    assert.doesNotMatch(JSON.stringify(evidence), /\.pdf/);
  });
});

describe('the evidence', () => {
  it('names each recipient’s own certificate, and no subject that the rule hides', async () => {
    await stage.publish({ rules: [ruleForAll({ do: 'sign' }, { ...ENCRYPT, headers: 'hidden' }, PROOF)] });
    const [evidence] = await readEvidence(stage.send(compose('Merger'), [bob, carol]));
    assert.deepEqual(
      evidence?.recipients,
      partners.map(({ address, certificate }) => ({
        address,
        keyFingerprints: [hash('sha256', new X509Certificate(certificate).raw)],
      })),
    );
    assert.equal(evidence.message.subject, null);
    assert.equal(evidence.protection.signature, 'smime');
  });

  it('lists the files in winmail.dat', async () => {
    await stage.publish({ rules: [ruleForAll(NOTHING, PROOF)] });
    const content = Buffer.from('the contract');
    const winmail = winmailPart(simpleTnef('text', [{ title: 'deal.pdf', content }]));
    const [unpacked] = await readEvidence(stage.send(compose('Offer', winmail), [bob]));
    assert.deepEqual(unpacked?.message.attachments, [
      { name: 'deal.pdf', sha256: hash('sha256', content), sizeBytes: content.length },
    ]);
  });

  it('lists 100 attachments, and counts the rest', async () => {
    const parts = '--b\nContent-Type: application/pdf\n\nx\n'.repeat(103);
    const gallery = compose('Offer', `Content-Type: multipart/mixed; boundary=b\n\n${parts}--b--\n`);
    const [{ message }] = (await readEvidence(stage.send(gallery, [bob]))) as [ProofEvidence];
    assert.equal(message.attachments.length, 100);
    assert.equal(message.unlistedParts, 3);
  });

  it('says that the sender encrypted the message', async () => {
    const headers = ['-from', alice, '-to', bob];
    const encrypted = partners[0]!.run(['cms', '-encrypt', '-aes256', ...headers, 'cert.pem'], '\r\ntext');
    assert.partialDeepStrictEqual(await readEvidence(stage.send(encrypted.toString('latin1'), [bob])), [
      { protection: { method: 'none', isEncryptedBySender: true } },
    ]);
  });

  it('is rejected unless the pipeline wrote it', async () => {
    const [evidence] = await readEvidence(stage.send(compose('Offer'), [bob]));
    const withoutKey = { signInSecret: async () => new Uint8Array(32) };
    const forged = await sealEvidence(
      withoutKey,
      evidence!,
      readFileSync(stage.gateway.layout.spoolPublicKey),
    );
    assert.equal(await openEvidence(stage.ports, forged), null);
  });
});
