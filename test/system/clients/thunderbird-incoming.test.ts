/** Messages written in Thunderbird, and what the internal user's Thunderbird shows after the gateway has opened them. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import type { DisplayedMessage } from '#test/support/clients/thunderbird.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import {
  assertIcons,
  assertIncludes,
  assertStatus,
  LINK,
  NO_ICONS,
  PDF,
  SMIME_SIGNED,
  SUBJECT,
  TEXT,
} from './messages.ts';
import { ALICE } from './stage.ts';
import { PAT, SAM, type ThunderbirdStage, thunderbirdStage } from './thunderbird-stage.ts';

const BOTH = { sign: true, encrypt: true } as const;

let stage: ThunderbirdStage;

before(async () => {
  stage = await thunderbirdStage();
  await stage.thunderbird.importCertificates(stage.issuingCas);
  await stage.thunderbird.importCertificates(await stage.createKeys(ALICE, 'smime'));
  await stage.thunderbird.importOpenpgpKey(await stage.createKeys(ALICE, 'openpgp'));
});
beforeEach(() => stage.publishRules());
after(() => stage?.remove());

function assertContent({ subject, text, attachments }: DisplayedMessage): void {
  assert.equal(subject, SUBJECT);
  assertIncludes(text, TEXT);
  assert.deepEqual(
    attachments.filter(({ name }) => !name.startsWith('OpenPGP_0x')),
    [PDF],
  );
}

for (const [technology, from] of [
  ['S/MIME', SAM],
  ['OpenPGP', PAT],
] as const)
  describe(`incoming ${technology}`, () => {
    it('is verified and keeps its signature if it is signed', async (t) => {
      const delivered = await stage.writeToAlice({ from, technology, sign: true });
      assertStatus(delivered, 'verified');
      const displayed = await stage.show(t, delivered);
      // The signature stays intact. It is `ok` for OpenPGP too, because this Thunderbird has the sender's secret key.
      assertIcons(displayed, { ...SMIME_SIGNED, technology });
      assertContent(displayed);
      assert.deepEqual(displayed.links, [LINK]);
    });

    it('is verified and loses its signature under a rule that removes signatures', async (t) => {
      const verify = { do: 'verify', tagSubject: 'problems', removeSignature: true } as const;
      await stage.publishRules({ incoming: [{ do: 'decrypt' }, verify] });
      const delivered = await stage.writeToAlice({ from, technology, sign: true });
      assertStatus(delivered, 'verified');
      const displayed = await stage.show(t, delivered);
      assert.equal(displayed.signature, null);
      assert.equal(displayed.encryption, null);
      assertContent(displayed);
    });

    it('is decrypted if it is only encrypted, and unauthenticated HTML is disarmed', async (t) => {
      const delivered = await stage.writeToAlice({ from, technology, encrypt: true });
      assertStatus(delivered, 'decrypted');
      const displayed = await stage.show(t, delivered);
      assertIcons(displayed, NO_ICONS);
      // Nothing protects unsigned S/MIME with AES-CBC from tampering, so its HTML is disarmed and the original attached.
      const isDisarmed = technology === 'S/MIME';
      assertIncludes(displayed.text, TEXT);
      assert.equal(displayed.subject, SUBJECT);
      assert.deepEqual(displayed.links, isDisarmed ? [] : [LINK]);
      assert.deepEqual(displayed.attachments[0], PDF);
      assert.deepEqual(
        displayed.attachments.slice(1).map(({ name }) => name),
        isDisarmed ? ['original.html.txt'] : [],
      );
    });

    it('is decrypted and verified if it is signed and encrypted', async (t) => {
      const delivered = await stage.writeToAlice({ from, technology, ...BOTH });
      assertStatus(delivered, 'decrypted-verified');
      const displayed = await stage.show(t, delivered);
      assertIcons(displayed, NO_ICONS);
      assertContent(displayed);
      assert.deepEqual(displayed.links, [LINK]);
    });

    it('is decrypted and verified if its body is plain text', async (t) => {
      const delivered = await stage.writeToAlice({ from, technology, ...BOTH, html: undefined, text: TEXT });
      assertStatus(delivered, 'decrypted-verified');
      assertContent(await stage.show(t, delivered));
    });
  });

describe('incoming S/MIME with elliptic curves', () => {
  it('is verified if it is signed with a P-256 key', async (t) => {
    const from = 'curve@partner.example';
    await stage.addSmimeUser(from, 'P-256');
    const delivered = await stage.writeToAlice({ from, technology: 'S/MIME', ...BOTH });
    assertStatus(delivered, 'decrypted-verified');
    assertContent(await stage.show(t, delivered));
  });

  it('is decrypted if it is encrypted to a P-256 key', async (t) => {
    const domain = 'curve.example.org';
    const to = `alice@${domain}`;
    await addOurDomain(stage.gateway, domain);
    const sealgate = cli('--config', stage.gateway.settingsFile);
    await expectSuccess(sealgate('profiles', 'set', domain, '--key', 'p-256', '--reason', 'test'));
    await stage.thunderbird.importCertificates(await stage.createKeys(to, 'smime'));
    const delivered = await stage.writeToAlice({ from: SAM, to, technology: 'S/MIME', ...BOTH });
    assertStatus(delivered, 'decrypted-verified');
    assertContent(await stage.show(t, delivered));
  });
});
