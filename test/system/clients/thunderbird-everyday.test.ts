/** What Thunderbird shows when webmail, filters, mailing lists and shared mailboxes take part, under the wizard's rules. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, beforeEach, describe, it, type TestContext } from 'node:test';
import type { DisplayedMessage } from '#test/support/clients/thunderbird.ts';
import { type MailCatcher, mailCatcher } from '#test/support/gateway/mail-catcher.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { SIGN } from './actions.ts';
import {
  assertIcons,
  assertIncludes,
  assertOffer,
  formatMessage,
  LOGO_HTML,
  LOGO_PART,
  multipart,
  NO_ICONS,
  OPENPGP_BOTH,
  OPENPGP_ENCRYPTED,
  SMIME_BOTH,
  SMIME_ENCRYPTED,
  SUBJECT,
  TEXT,
  textPart,
} from './messages.ts';
import { ALICE } from './stage.ts';
import { PAT, SAM, type ThunderbirdStage, thunderbirdStage } from './thunderbird-stage.ts';

const MALLORY = 'mallory@elsewhere.example';
const EMAIL_SIGNATURE = '<p><a href="https://partner.example/">Partner Ltd</a></p>';
const BANNER = textPart(
  '<p style="background:yellow">External sender. <a href="https://help.example/">Help</a></p>',
  'html',
);

let stage: ThunderbirdStage;
/** Takes what Thunderbird sends when it must not go straight to the gateway. */
let otherServer: MailCatcher;

before(async () => {
  stage = await thunderbirdStage();
  otherServer = await mailCatcher();
  const key = await stage.createKeys(ALICE, 'openpgp');
  stage.gnupg.run(['--import'], key);
  await stage.thunderbird.importOpenpgpKey(key);
});
beforeEach(() => stage.publishRules());
after(async () => {
  await stage?.remove();
  await otherServer?.close();
});

function encryptByPat(to: string, plaintext: string, isSigned: boolean): string {
  const options = ['--armor', '--encrypt', '--recipient', to, ...(isSigned ? ['--sign'] : [])];
  return stage.gnupg.run(options, plaintext).toString();
}

const toHtml = (armour: string): string => `<div>${armour.replaceAll('\n', '<br>\n')}</div>`;

/** The ways in which a text ends up beside HTML that is not encrypted. */
const WRAPPINGS: Readonly<Record<string, (encrypt: (plaintext: string) => string) => string>> = {
  'inline PGP above an email signature with a link and a logo'(encrypt) {
    const armour = encrypt(TEXT);
    const html = textPart(toHtml(armour) + EMAIL_SIGNATURE + LOGO_HTML, 'html');
    const text = textPart(`${armour}\nPartner Ltd <https://partner.example/>`);
    return multipart('related', multipart('alternative', text, html), LOGO_PART);
  },
  'inline PGP in HTML only': (encrypt) => textPart(toHtml(encrypt(TEXT)) + EMAIL_SIGNATURE, 'html'),
  'PGP/MIME below a banner'(encrypt) {
    const encrypted = multipart(
      'encrypted; protocol="application/pgp-encrypted"',
      'Content-Type: application/pgp-encrypted\r\n\r\nVersion: 1\r\n',
      `Content-Type: application/octet-stream\r\n\r\n${encrypt(textPart(TEXT)).replaceAll('\n', '\r\n')}`,
    );
    return multipart('mixed', BANNER, encrypted);
  },
};

async function receive(t: TestContext, from: string, content: string): Promise<DisplayedMessage> {
  return stage.show(t, await stage.sendIn(from, formatMessage({ from, to: ALICE, content })));
}

/** What Alice's reply to the displayed message looks like to its recipient. */
async function showReply(t: TestContext, format: 'text' | 'html'): Promise<DisplayedMessage> {
  await stage.thunderbird.reply({ port: otherServer.port, from: ALICE, [format]: 'What is this about?' });
  const displayed = await stage.show(t, otherServer.mails.at(-1)!.raw);
  assertIncludes(displayed.text, 'What is this about?');
  return displayed;
}

for (const [name, wrap] of Object.entries(WRAPPINGS))
  describe(name, () => {
    it('is shown if the sender signed it, but not as wholly valid, and a reply quotes it', async (t) => {
      const displayed = await receive(
        t,
        PAT,
        wrap((plaintext) => encryptByPat(ALICE, plaintext, true)),
      );
      assertIncludes(displayed.text, TEXT);
      assert.doesNotMatch(displayed.text, /BEGIN PGP/);
      assert.match(displayed.subject, /only partly signed/);
      assert.deepEqual(
        displayed.links.filter((link) => link.startsWith('https:')),
        [],
      );
      assertIncludes((await showReply(t, 'html')).text, TEXT);
    });

    for (const [origin, isSigned] of [
      ['it is not signed', false],
      ['somebody else signed it', true],
    ] as const)
      for (const format of ['text', 'html'] as const)
        it(`becomes an attachment if ${origin}, which a reply in ${format} does not quote`, async (t) => {
          const displayed = await receive(
            t,
            MALLORY,
            wrap((plaintext) => encryptByPat(ALICE, plaintext, isSigned)),
          );
          assert.ok(displayed.attachments.some(({ content }) => content.includes('4711')));
          const reply = await showReply(t, format);
          assert.doesNotMatch(reply.text, /4711/);
          assert.ok(!reply.attachments.some(({ content }) => content.includes('4711')));
        });
  });

describe('a message that webmail encrypted inline, as text and HTML', () => {
  it('is not encrypted again', async (t) => {
    const armour = encryptByPat(PAT, TEXT, false);
    const content = multipart('alternative', textPart(armour), textPart(toHtml(armour), 'html'));
    const displayed = await stage.show(t, await stage.sendOut({ to: PAT, content }));
    assertIcons(displayed, OPENPGP_ENCRYPTED);
    assert.equal(displayed.text, TEXT);
  });
});

describe('a message sent as a shared address', () => {
  it('is valid if the user may sign as that address', async (t) => {
    const list = join(stage.gateway.folder, 'shared.csv');
    writeFileSync(list, 'Email,Sign as\nbea@example.org,info@example.org\n');
    const sealgate = cli('--config', stage.gateway.settingsFile);
    await expectSuccess(sealgate('users', 'import', list, '--list', 'shared', '--yes', '--reason', 'test'));
    const message = await stage.sendOut({ from: 'info@example.org', mailFrom: 'bea@example.org', to: SAM });
    assertOffer(await stage.show(t, message), SMIME_BOTH);
  });

  it('is not signed if the user may not sign as that address, and so causes no mismatch warning', async (t) => {
    await stage.sendOut({ to: SAM });
    const message = await stage.sendOut({ from: 'sales@example.org', mailFrom: ALICE, to: SAM });
    const displayed = await stage.show(t, message);
    assert.equal(displayed.from, 'sales@example.org');
    assertOffer(displayed, SMIME_ENCRYPTED);
  });
});

describe("a user's reply to an encrypted message", () => {
  it('is encrypted, although new messages are not', async (t) => {
    await stage.publishRules({ choices: { otherMail: 'unchanged' } });
    assertOffer(await stage.show(t, await stage.sendOut({ to: PAT })), NO_ICONS);
    const subject = 'Vertrag';
    await stage.show(
      t,
      await stage.writeToAlice({ from: PAT, subject, technology: 'OpenPGP', sign: true, encrypt: true }),
    );
    const reply = { port: stage.gateway.insidePort, from: ALICE, text: 'Agreed.' };
    const displayed = await stage.show(t, await stage.nextMessage(PAT, () => stage.thunderbird.reply(reply)));
    assertIcons(displayed, OPENPGP_BOTH);
    assert.equal(displayed.subject, `Re: ${subject}`);
    assertIncludes(displayed.text, 'Agreed.');
  });
});

describe("a filter's marker in the subject", () => {
  it('stays when the protected subject is restored', async (t) => {
    const draft = { port: otherServer.port, from: PAT, to: ALICE, subject: SUBJECT, text: TEXT };
    await stage.thunderbird.compose({ ...draft, technology: 'OpenPGP', sign: true, encrypt: true });
    const sent = otherServer.mails.at(-1)!.text;
    assertIncludes(sent, '\r\nSubject: ...\r\n');
    const displayed = await stage.show(
      t,
      await stage.sendIn(PAT, sent.replace('\r\nSubject: ', '$&[EXTERNAL] ')),
    );
    assert.equal(displayed.subject, `[EXTERNAL] ${SUBJECT}`);
    assertIncludes(displayed.text, TEXT);
  });
});

describe("a user's own post, from a list that rewrites From", () => {
  it('is tagged differently from an altered message', async (t) => {
    const list = 'list@lists.example';
    await stage.publishRules({ outgoing: [SIGN] });
    const post = (await stage.sendOut({ to: list, content: textPart('Pay 4711 euros.') })).toString();
    const rewritten = post
      .slice(post.indexOf('From: '))
      .replace(`From: ${ALICE}`, `From: Alice via List <${list}>`);
    const intact = await stage.show(t, await stage.sendIn(list, rewritten));
    assertIncludes(intact.text, 'Pay 4711 euros.');
    assert.equal(intact.signature, null);
    assert.equal(intact.subject, `[signer is not the sender] ${SUBJECT}`);
    const altered = await stage.show(t, await stage.sendIn(list, rewritten.replace('Pay 4711', 'Pay 9999')));
    assert.equal(altered.subject, `[signature NOT valid] ${SUBJECT}`);
  });
});
