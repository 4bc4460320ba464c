/** NeoMutt as the external user's client, in both directions, and as the internal user's for what it sent. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import type { Action } from '#domain/policy/actions.ts';
import { type Neomutt, type NeomuttDraft, neomutt } from '#test/support/clients/neomutt.ts';
import { ENCRYPT, HIDE, OPAQUE, SIGN } from './actions.ts';
import { assertIncludes, assertStatus, HIDDEN_SUBJECT, PDF, SUBJECT, TEXT, textPart } from './messages.ts';
import { ALICE, type ClientStage, clientStage } from './stage.ts';

const NED = 'ned@partner.example';
const NORA = 'nora@partner.example';
const SMIME_ENCRYPTED = '[-- The following data is S/MIME encrypted --]';
const OPENPGP_ENCRYPTED = '[-- The following data is PGP/MIME encrypted --]';

let stage: ClientStage;
let client: Neomutt;

before(async () => {
  stage = await clientStage();
  client = neomutt();
  for (const root of stage.roots) client.trustRoot(root);
  client.importCertificates(stage.issuingCas);
  client.importCertificates(await stage.createKeys(ALICE, 'smime'));
  client.importOpenpgpKey(await stage.createKeys(ALICE, 'openpgp'));
  const { certificate, key } = stage.issueCertificate(NED);
  client.importRsaKey(certificate, key);
  await stage.importKey(certificate);
  const gnupg = await stage.addOpenpgpUser(NORA, 'future-default');
  client.importOpenpgpKey(gnupg.run(['--armor', '--export-secret-keys']));
});
beforeEach(() => stage.publishRules());
after(async () => {
  client?.remove();
  await stage?.remove();
});

/** A hidden subject appears below the header. */
function assertSubject(screen: string, subject = SUBJECT): void {
  assert.equal(/^Subject: (?!\[\.{3}\])(.*)/m.exec(screen)?.[1], subject);
}

function assertContent(screen: string, subject = SUBJECT): void {
  assertSubject(screen, subject);
  assertIncludes(screen, TEXT);
  assertIncludes(screen, `: ${PDF.name} --]`);
  assertIncludes(screen, hash('sha256', PDF.content));
  assert.doesNotMatch(screen, /warning|error|\bbad\b|problem/i);
}

function assertSigner(screen: string, address: string | null): void {
  if (address === null) assert.doesNotMatch(screen, /signature/i);
  else assert.match(screen, new RegExp(`^Good signature from: .*${address}`, 'm'));
}

function itDisplaysMessage(name: string, to: string, outgoing: readonly Action[], banner: string): void {
  it(`is displayed correctly: ${name}`, async () => {
    await stage.publishRules({ outgoing });
    const subject = outgoing.includes(HIDE) ? HIDDEN_SUBJECT : SUBJECT;
    const screen = await client.show(await stage.sendOut({ to, subject }));
    assertContent(screen, subject);
    assertIncludes(screen, banner);
    assertSigner(screen, outgoing.some((action) => action.do === 'sign') ? ALICE : null);
  });
}

describe('outgoing S/MIME', () => {
  itDisplaysMessage('signed', NED, [SIGN], '[-- The following data is signed --]');
  itDisplaysMessage('signed opaquely', NED, [OPAQUE], '[-- The following data is S/MIME signed --]');
  itDisplaysMessage('encrypted', NED, [ENCRYPT], SMIME_ENCRYPTED);
  itDisplaysMessage('signed and encrypted', NED, [SIGN, ENCRYPT], SMIME_ENCRYPTED);
  itDisplaysMessage('signed opaquely and encrypted', NED, [OPAQUE, ENCRYPT], SMIME_ENCRYPTED);
  itDisplaysMessage('with a hidden subject', NED, [SIGN, HIDE], SMIME_ENCRYPTED);

  it('is reported with a bad signature if it was altered after signing', async () => {
    await stage.publishRules({ outgoing: [SIGN] });
    const signed = await stage.sendOut({ to: NED, content: textPart('Pay 4711 euros.') });
    const screen = await client.show(signed.toString().replace('Pay 4711', 'Pay 9999'));
    assertIncludes(screen, '*BAD* signature');
  });
});

describe('outgoing S/MIME profile', () => {
  const chooseProfile = (profile: string) =>
    stage.gateway.admin.mutate('certificates.chooseProfile', { address: NED, profile, reason: 'test' });
  afterEach(() => chooseProfile('automatic'));

  for (const profile of ['compatible', 'post-quantum'])
    it(`${profile} is decrypted, and its signature is good`, async () => {
      await chooseProfile(profile);
      const screen = await client.show(await stage.sendOut({ to: NED }));
      assertContent(screen);
      assertIncludes(screen, SMIME_ENCRYPTED);
      assertSigner(screen, ALICE);
    });

  // If these fail, NeoMutt and gpgsm may have learnt the algorithms: update docs/reference/mail-clients.md.
  for (const [profile, complaint] of [
    ['strong', 'application/pkcs7-mime is unsupported'],
    ['energy-market', 'application/pkcs7-mime is unsupported'],
    ['energy-market-cbc', 'decryption failed'],
  ])
    it(`${profile} cannot be decrypted, but its signature is good`, async () => {
      await chooseProfile(profile);
      assertIncludes(await client.show(await stage.sendOut({ to: NED })), complaint);
      await stage.publishRules({ outgoing: [SIGN] });
      const screen = await client.show(await stage.sendOut({ to: NED }));
      assertContent(screen);
      assertSigner(screen, ALICE);
    });
});

describe('outgoing OpenPGP', () => {
  itDisplaysMessage('signed', NORA, [{ ...SIGN, method: 'openpgp' }], '[-- The following data is signed --]');
  itDisplaysMessage('encrypted', NORA, [ENCRYPT], OPENPGP_ENCRYPTED);
  itDisplaysMessage('signed and encrypted', NORA, [SIGN, ENCRYPT], 'encrypted --]');
  itDisplaysMessage('with a hidden subject', NORA, [SIGN, HIDE], 'encrypted --]');
});

describe('the message that carries a PDF', () => {
  it('has a good signature', async () => {
    await stage.publishRules({ outgoing: [SIGN, { ...ENCRYPT, methods: ['pdf'] }] });
    const screen = await client.show(await stage.sendOut({ to: 'reader@no-key.example' }));
    assertSigner(screen, ALICE);
    assertIncludes(screen, 'Type: application/pdf');
    assert.ok(!screen.includes(TEXT));
  });
});

const PROTECTIONS = [
  { name: 'signed', sign: true, encrypt: false, status: 'verified' },
  { name: 'encrypted', sign: false, encrypt: true, status: 'decrypted' },
  { name: 'signed and encrypted', sign: true, encrypt: true, status: 'decrypted-verified' },
];

function writeToAlice(draft: Partial<NeomuttDraft> & { from: string }): Promise<Buffer> {
  const defaults = { port: stage.gateway.outsidePort, to: ALICE, subject: SUBJECT, text: TEXT };
  return stage.nextMessage(ALICE, () => client.compose({ ...defaults, ...draft }));
}

for (const [technology, from] of [
  ['S/MIME', NED],
  ['OpenPGP', NORA],
] as const)
  describe(`incoming ${technology}`, () => {
    for (const { name, sign, encrypt, status } of PROTECTIONS)
      it(`is delivered readable, with the status ${status}: ${name}`, async () => {
        const delivered = await writeToAlice({ from, technology, sign, encrypt, attachments: [PDF] });
        assertStatus(delivered, status);
        const screen = await client.show(delivered);
        assertContent(screen);
        assert.doesNotMatch(screen, /encrypted --\]/);
        if (!encrypt) assertSigner(screen, from);
      });
  });

describe('incoming inline PGP', () => {
  for (const { name, sign, encrypt, status } of PROTECTIONS)
    it(`is delivered readable, with the status ${status}: ${name}`, async () => {
      const delivered = await writeToAlice({
        from: NORA,
        technology: 'OpenPGP',
        inline: true,
        sign,
        encrypt,
      });
      assertStatus(delivered, status);
      const screen = await client.show(delivered);
      assertSubject(screen);
      assertIncludes(screen, TEXT);
      assert.doesNotMatch(screen, /PGP MESSAGE/);
    });
});
