/** The results of previews, through the API. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { ruleChoicesSchema, ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { FIRST_ORGANISATION, organisationDecider, organisationStream } from '#domain/users/organisation.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { recordHiddenSubject } from '#node/mail/pipeline/requests/hidden-subjects.ts';
import type { Draft } from '#node/partners/add-in/port.ts';
import { EMPTY_DRAFT } from '#test/support/gateway/add-in.ts';
import { root, userCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { type AddInStage, addInStage } from './add-in-stage.ts';

const alice = 'alice@example.org';
const keyHolder = 'kim@partner.example';
const stranger = 'sam@stranger.example';

const OUTGOING = { direction: 'outgoing' };
const PLAIN = [{ do: 'nothing' }];

let stage: AddInStage;
let token: string;

async function trustCertificate(address: string): Promise<void> {
  const validity = { notBefore: 0, notAfter: Date.now() * 2 };
  const { certificate } = userCertificate(root(validity), {
    ...validity,
    mail: [address],
    usage: ['keyAgreement'],
  });
  const stream = certificateStream(certificate.sha256);
  const details = toCertificateDetails(certificate, null);
  const command = { type: 'ImportCertificate', ...details, origin: 'operator', keyKnownFor: [] } as const;
  await perform(stage.parts, certificateDecider, stream, command, stage.asActor());
  await perform(stage.parts, certificateDecider, stream, { type: 'TrustCertificate' }, stage.asActor());
}

beforeEach(async () => {
  stage = await addInStage();
  await stage.setPreview(true);
  await trustCertificate(keyHolder);
  token = await stage.signIn(alice);
});
afterEach(() => stage.stop());

const preview = (draft: Partial<Draft>) =>
  stage.preview(token, { from: alice, to: [keyHolder, stranger], ...draft });

const getError = async (draft: unknown) => (await stage.post('preview', draft, token)).json();
/** By default for the key holder and the stranger. */
const previewResults = async (draft: Partial<Draft> = {}): Promise<string> =>
  (await preview(draft)).recipients.map(({ result }) => result).join(' ');

const publishChoices = (choices: object) =>
  stage.publish(ruleSetFromChoices(ruleChoicesSchema.parse({ withoutKey: 'pdf', ...choices })));

const encrypt = (methods: string[], otherwise = 'back-to-sender') => [{ do: 'encrypt', methods, otherwise }];

const publishRules = (...rules: [when: object, actions: object[]][]) =>
  stage.publish({
    rules: rules.map(([when, actions], i) => ({ name: `Secret rule ${i}`, when, passes: [{ actions }] })),
  });

it('lets other work run between the scenarios of a preview', async () => {
  await publishChoices({ always: true });
  let isOtherWorkPending = false;
  let turns = 0;
  // Each scenario asks for the stranger's key sources.
  Object.defineProperty(stage.world, 'keySources', {
    get() {
      if (!isOtherWorkPending) {
        turns += 1;
        setImmediate(() => {
          isOtherWorkPending = false;
        });
      }
      isOtherWorkPending = true;
      return [];
    },
  });
  await preview({ encrypt: true, reply: true });
  assert.ok(turns >= 3, `${turns} turns`);
});

it('predicts encryption for a subject that contains a subject that was hidden earlier', async () => {
  await publishChoices({});
  const draft = { to: [stranger], subject: 'About Jane Wombat HIV clinic' };
  assert.equal(await previewResults(draft), 'unencrypted');
  const original = {
    spoolId: 'original',
    organisation: FIRST_ORGANISATION,
    sender: alice,
    recipients: [keyHolder],
  };
  const hidden = {
    ...original,
    subject: 'Jane Wombat HIV clinic',
    reach: 'everyone',
    isRepeated: false,
  } as const;
  await recordHiddenSubject(stage.ports.conversations, hidden, Date.now());
  assert.equal(await previewResults(draft), 'pdf');
});

describe("under the wizard's rules", () => {
  it('encrypts on request only, by default', async () => {
    await publishChoices({});
    assert.equal(await previewResults(), 'unencrypted unencrypted');
    assert.equal((await preview({})).header, null);
    assert.equal(await previewResults({ encrypt: true }), 'smime pdf');
    assert.equal((await preview({ encrypt: true })).header, 'yes');
    assert.equal(await previewResults({ subject: '[secure] Grüße' }), 'smime pdf');
    assert.equal(await previewResults({ subject: '[secrue] Hello' }), 'bounce bounce');
  });

  it('lists the visible recipients without a lock as exceptions, and encrypts for Bcc', async () => {
    await publishChoices({ otherMail: 'encrypt-if-possible' });
    assert.deepEqual(
      await preview({ cc: ['Bob@example.org', 'Sales team'], bcc: ['bea@stranger.example'] }),
      {
        recipients: [
          { address: keyHolder, result: 'smime' },
          { address: stranger, result: 'unencrypted' },
          { address: 'Bob@example.org', result: 'internal' },
          { address: 'Sales team', result: 'undecided' },
          { address: 'bea@stranger.example', result: 'pdf' },
        ],
        header: `previewed; except=${stranger}`,
        questions: [],
      },
    );
  });

  it('does not call a reply unencrypted, because its conversation may be protected', async () => {
    await publishChoices({ otherMail: 'encrypt-if-possible' });
    for (const draft of [{ subject: 'AW: Hello' }, { reply: true }])
      assert.equal(await previewResults(draft), 'smime undecided');
  });

  it('does not call a message unencrypted that its content may protect', async () => {
    await publishChoices({ otherMail: 'encrypt-if-possible', content: ['health', 'finance'] });
    assert.equal(await previewResults(), 'smime undecided');
    assert.equal(await previewResults({ encrypt: true }), 'smime pdf');
  });

  it('reports as undecided what a key lookup may change', async () => {
    stage.world.keySources = ['wkd'];
    await publishChoices({ otherMail: 'encrypt-if-possible', withoutKey: 'bounce' });
    assert.equal(await previewResults(), 'smime undecided');
    assert.equal(await previewResults({ encrypt: true }), 'smime undecided');
    await publishChoices({});
    assert.equal(await previewResults(), 'unencrypted unencrypted');
    assert.equal(await previewResults({ encrypt: true }), 'smime encrypted');
  });

  it('records nothing, and sends nothing', async () => {
    await publishChoices({ always: true });
    const head = await stage.parts.ledger.head();
    assert.equal(await previewResults(), 'smime pdf');
    assert.deepEqual(await stage.parts.ledger.head(), head);
    assert.equal(stage.delivered.length, 1);
  });
});

describe('under custom rules', () => {
  it('says that the button bounces a message that no rule can encrypt', async () => {
    await publishRules([OUTGOING, encrypt(['smime'], 'clear')]);
    assert.equal(await previewResults({ encrypt: true }), 'smime bounce');
  });

  it('reports as undecided whatever depends on the rest of the message, but only for the recipients concerned', async () => {
    const conditions = [
      { sizeOver: 1_000_000 },
      { not: { sizeOver: 1_000_000 } },
      { attachment: { name: '*.xlsx' } },
      { label: 'Confidential' },
      { header: { name: 'X-Project' } },
      { listener: 'scanners' },
    ];
    for (const condition of conditions) {
      await publishRules(
        [{ all: [{ recipient: stranger }, condition] }, encrypt(['pdf'])],
        [OUTGOING, PLAIN],
      );
      assert.equal(await previewResults(), 'unencrypted undecided', JSON.stringify(condition));
    }
  });

  it('keeps the lock if only the method is undecided, but not if the message may leave unencrypted', async () => {
    const isLarge = { sizeOver: 1_000_000 };
    await publishRules([isLarge, encrypt(['pdf'])], [OUTGOING, encrypt(['smime', 'pdf'])]);
    assert.equal(await previewResults(), 'encrypted pdf');
    await publishRules([isLarge, PLAIN], [OUTGOING, encrypt(['smime', 'pdf'])]);
    assert.equal(await previewResults(), 'undecided undecided');
  });

  it('reports only a lock or "undecided" if very many rules depend on the rest of the message', async () => {
    const sizeRules = Array.from({ length: 31 }, (_, i): [object, object[]] => [
      { sizeOver: i + 1 },
      encrypt(['smime'], 'clear'),
    ]);
    await publishRules(...sizeRules, [OUTGOING, encrypt(['smime'], 'clear')]);
    assert.equal(await previewResults(), 'encrypted undecided');
  });

  it('does not reveal a quarantine or a deletion', async () => {
    await publishRules([{ recipient: keyHolder }, [{ do: 'hold' }]], [OUTGOING, [{ do: 'delete' }]]);
    assert.equal(await previewResults(), 'undecided undecided');
  });

  it('shows verified TLS, and does not wait for a slow lookup', async () => {
    await publishRules([OUTGOING, encrypt(['smime', 'tls'], 'clear')]);
    assert.equal(await previewResults(), 'smime unencrypted');
    stage.world.lookUpTls = async () => ({ level: 'mta-sts', cause: '' });
    assert.equal(await previewResults(), 'smime tls');
    stage.world.lookUpTls = () => new Promise(() => {});
    assert.equal(await previewResults(), 'smime undecided');
  });
});

it("reveals neither another organisation's correspondents nor its users", async () => {
  const { parts, asActor } = stage;
  await perform(
    parts,
    organisationDecider,
    organisationStream('other'),
    { type: 'AddOrganisation', name: 'other' },
    asActor(),
  );
  const settings = { enrolAtFirstNeed: true, certificatesPerPerson: 'two', language: 'en' } as const;
  const add = { type: 'AddMailDomain', domain: 'other.example', settings, organisation: 'other' } as const;
  await perform(parts, mailDomainDecider, mailDomainStream('other.example'), add, asActor());
  await publishChoices({ otherMail: 'encrypt-if-possible' });
  const known = 'known@partner.example';
  await trustCertificate(known);
  stage.world.correspondents.add(known);
  const to = [keyHolder, stranger, 'olga@other.example', known];
  assert.equal(await previewResults({ to }), 'undecided undecided undecided smime');
  assert.equal(await previewResults({ to, encrypt: true }), 'encrypted encrypted encrypted smime');
});

it('accepts any subject and up to 100 recipients', async () => {
  const to = Array.from({ length: 100 }, (_, i) => `recipient-${i}@stranger.example`);
  await publishChoices({});
  const subject = `ü\r\nX-Sealgate-Encrypt: yes\r\n\r\n\ud800${'x'.repeat(3000)}`;
  assert.deepEqual(new Set((await previewResults({ to, subject })).split(' ')), new Set(['unencrypted']));

  assert.deepEqual(await getError({ ...EMPTY_DRAFT, from: alice, to, bcc: [keyHolder] }), {
    error: 'too-many-recipients',
  });
});

it('rejects a request that is not a draft', async () => {
  for (const draft of [null, [], 'text', { from: alice }, { ...EMPTY_DRAFT, from: alice, to: [1] }])
    assert.deepEqual(await getError(draft), { error: 'invalid' });
});
