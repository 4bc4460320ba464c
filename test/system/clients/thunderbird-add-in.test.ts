/** The extension that a gateway serves, in the real Thunderbird, from its button to what the recipient gets. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import { createZip } from '#node/formats/zip/zip-file.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { startThunderbird, type Thunderbird } from '#test/support/clients/thunderbird.ts';
import {
  type ComposeWindow,
  installAddIn,
  type NewMessage,
  type ThunderbirdAddIn,
} from '#test/support/clients/thunderbird-add-in.ts';
import { type AddInClient, runAddInGateway } from '#test/support/gateway/add-in.ts';
import { until } from '#test/support/gateway/until.ts';
import { ALICE, type ClientStage, clientStage, PKCS12_PASSWORD, type SmimeUser } from './stage.ts';
import { PAT, SAM } from './thunderbird-stage.ts';

/** Signs in to the add-in, unlike Alice. */
const BEA = 'bea@example.org';
/** Has no key. */
const TOM = 'tom@partner.example';
const PRIVATE = 'alice@home.example';
const SECRET = 'The price is 4711 euros.';
const HEADER = 'x-sealgate-encrypt';
const AUTOMATIC = 'Sealgate: automatic';
const ENCRYPT = 'Sealgate: encrypt';

let stage: ClientStage;
let thunderbird: Thunderbird;
let sam: SmimeUser;
let client: AddInClient;
let addIn: ThunderbirdAddIn;

before(async () => {
  const running = await runAddInGateway();
  client = running;
  stage = await clientStage(running.gateway);
  sam = stage.issueCertificate(SAM);
  await stage.importKey(sam.certificate);
  thunderbird = await startThunderbird();
  const xpi = Buffer.from(await (await fetch(`${client.base}sealgate.xpi`)).arrayBuffer());
  addIn = await installAddIn(thunderbird, xpi, stage.gateway.insidePort);
  assert.deepEqual(addIn.warnings, []);
});
afterEach(() => addIn?.closeWindows());
after(async () => {
  await thunderbird?.stop();
  await stage?.remove();
});

const compose = (message: NewMessage): Promise<ComposeWindow> =>
  addIn.compose({ from: ALICE, to: SAM, subject: 'Our offer', text: SECRET, ...message });

async function pressEncrypt(window: ComposeWindow): Promise<void> {
  await window.openPopup();
  await window.waitForPopup(/rules decide/);
  await window.click('encrypt');
  await window.waitForPopup(/The gateway encrypts it/);
  await window.closePopup();
  await window.waitForButton(ENCRYPT);
}

const sendWithoutPrompt = (window: ComposeWindow, recipient = SAM): Promise<Buffer> =>
  stage.nextMessage(recipient, async () => assert.equal(await window.send(), null));

function assertEncrypted(message: Buffer, recipient = sam): void {
  const keyFile = join(stage.gateway.folder, 'recipient.key');
  writeFileSync(keyFile, recipient.key);
  const decrypted = execFileSync('openssl', ['cms', '-decrypt', '-inkey', keyFile], { input: message });
  assert.ok(!message.includes(SECRET));
  assert.ok(decrypted.includes(SECRET));
  assert.doesNotMatch(`${message}${decrypted}`, /sealgate-encrypt/i);
}

/** Freezes the portal, which then accepts connections but never responds. */
async function withStoppedPortal(action: () => Promise<void>): Promise<void> {
  const { pid } = readLockHolder(stage.gateway.layout.root, 'portal')!;
  process.kill(pid, 'SIGSTOP');
  try {
    await action();
  } finally {
    process.kill(pid, 'SIGCONT');
  }
}

describe('the Encrypt button', () => {
  beforeEach(() => stage.publishRules({ choices: { otherMail: 'unchanged' } }));

  it('encrypts the message of its own window, without sign-in, and keeps other header fields', async () => {
    const other = await compose({ subject: 'Lunch' });
    const window = await compose({ headers: { 'X-Project': 'Apollo' } });
    await pressEncrypt(window);
    await other.waitForButton(AUTOMATIC);
    const delivered = await sendWithoutPrompt(window);
    assert.match(delivered.toString(), /^X-Project: Apollo/im);
    assertEncrypted(delivered);
    assert.ok((await sendWithoutPrompt(other)).includes(SECRET));
  });

  it('stays on in a reopened draft and through the Outbox, and in a forward', async () => {
    const window = await compose({ subject: 'Unfinished' });
    await pressEncrypt(window);
    const saved = await window.save('Draft');
    const forward = await addIn.reopen(saved, 'ForwardInline');
    await forward.waitForButton(ENCRYPT);
    assert.deepEqual((await forward.read()).headers, { [HEADER]: 'yes' });
    const draft = await addIn.reopen(saved, 'Draft');
    assertEncrypted(await stage.nextMessage(SAM, () => draft.sendLater()));
  });

  it('stays on in a message from a template, or edited as new', async () => {
    const window = await compose({ subject: 'Monthly' });
    await pressEncrypt(window);
    const saved = await window.save('Template');
    for (const as of ['Template', 'EditAsNew'] as const) {
      const copy = await addIn.reopen(saved, as);
      await copy.waitForButton(ENCRYPT);
      const { headers, isModified } = await copy.read();
      assert.deepEqual({ headers, isModified }, { headers: { [HEADER]: 'yes' }, isModified: false });
    }
  });

  it('is withdrawn for a private address, and the user is asked before sending', async () => {
    const window = await compose({});
    await pressEncrypt(window);
    await window.edit({ from: PRIVATE });
    await window.waitForButton('Sealgate: unavailable');
    await window.openPopup();
    await window.waitForPopup(/alice@home\.example does not send through the gateway/);
    await window.screenshot('private account');
    await window.closePopup();
    assert.equal(await window.send(), `Sealgate cannot guarantee encryption for messages from ${PRIVATE}.`);
    await window.answer('close');
    await window.edit({ from: ALICE });
    await window.waitForButton(ENCRYPT);
  });

  it("lets a message with Thunderbird's own encryption through", async () => {
    const partner = 'eva@partner.example';
    // The gateway has neither certificate.
    const eva = stage.issueCertificate(partner);
    await thunderbird.trustRoots(Buffer.concat(stage.roots));
    for (const { pkcs12 } of [stage.issueCertificate(ALICE), eva])
      await thunderbird.importPkcs12(pkcs12, PKCS12_PASSWORD);
    const window = await compose({ to: partner, technology: 'S/MIME', encrypt: true });
    await pressEncrypt(window);
    assertEncrypted(await sendWithoutPrompt(window, partner), eva);
  });

  it('works while the portal is stopped', async () => {
    await (await compose({})).waitForButton(AUTOMATIC);
    await withStoppedPortal(async () => {
      const window = await compose({});
      await pressEncrypt(window);
      assertEncrypted(await sendWithoutPrompt(window));
    });
  });
});

describe('a saved message', () => {
  beforeEach(() => stage.publishRules({ choices: { otherMail: 'unchanged' } }));

  const buildMessage = (from: string, to: string, subject: string, ...fields: string[]): string =>
    [`From: ${from}`, `To: ${to}`, `Subject: ${subject}`, ...fields, '', SECRET, ''].join('\r\n');
  const readHeader = async (window: ComposeWindow): Promise<string | undefined> => {
    await window.openPopup();
    await window.waitForPopup(/rules decide|The gateway encrypts it/);
    await window.closePopup();
    return (await window.read()).headers[HEADER];
  };

  // Replies and drafts take their sender from the identity, which `compose` sets.
  before(() => compose({}));

  for (const as of ['Reply', 'ForwardInline', 'EditAsNew'] as const) {
    it(`keeps Encrypt on in a draft that began as ${as}`, async () => {
      const original = await addIn.store('Received', buildMessage(SAM, ALICE, `Question ${as}`));
      const window = await addIn.reopen(original, as);
      await window.edit({ from: ALICE, to: SAM });
      await pressEncrypt(window);
      assertEncrypted(await sendWithoutPrompt(await addIn.reopen(await window.save('Draft'), 'Draft')));
    });
  }

  it('keeps Encrypt on through a template, autosave, a second save and the Outbox', async () => {
    const template = await (await compose({ subject: 'Größere Änderung' })).save('Template');
    let window = await addIn.reopen(template, 'Template');
    await pressEncrypt(window);
    for (const kind of ['AutoSave', 'Draft'] as const) {
      window = await addIn.reopen(await window.save(kind), 'Draft');
      await window.waitForButton(ENCRYPT);
    }
    assertEncrypted(await sendWithoutPrompt(await addIn.reopen(await window.save('Outbox'), 'EditAsNew')));
  });

  it('keeps Encrypt on in a draft from another computer, also if another draft looks the same', async () => {
    await addIn.store('Drafts', buildMessage(ALICE, SAM, 'Elsewhere'));
    const uri = await addIn.store('Drafts', buildMessage(ALICE, SAM, 'Elsewhere', `${HEADER}: yes`));
    await addIn.store('Drafts', buildMessage(ALICE, SAM, 'Elsewhere'));
    assert.equal(await readHeader(await addIn.reopen(uri, 'Draft')), 'yes');
  });

  it('keeps Encrypt on in a draft that is in no Drafts folder', async () => {
    const uri = await addIn.store('Received', buildMessage(ALICE, SAM, 'Moved', `${HEADER}: yes`));
    assert.equal(await readHeader(await addIn.reopen(uri, 'Draft')), 'yes');
  });

  it('keeps Encrypt on in a draft without To, beside a similar one', async () => {
    await addIn.store('Drafts', buildMessage(ALICE, SAM, 'Copied'));
    const marked = buildMessage(ALICE, SAM, 'Copied', `${HEADER}: yes`).replace('To:', 'Cc:');
    assert.equal(await readHeader(await addIn.reopen(await addIn.store('Drafts', marked), 'Draft')), 'yes');
  });

  it('inherits Encrypt from any of the messages that it forwards as attachments', async () => {
    const plain = await addIn.store('Received', buildMessage(SAM, ALICE, 'First'));
    const marked = await addIn.store('Received', buildMessage(SAM, ALICE, 'Second', `${HEADER}: yes`));
    assert.equal(await readHeader(await addIn.reopen([plain], 'ForwardAsAttachment')), undefined);
    assert.equal(await readHeader(await addIn.reopen([plain, marked], 'ForwardAsAttachment')), 'yes');
  });

  it('inherits Encrypt from a message that was opened from a file, and from no other file', async () => {
    for (const command of ['cmd_forwardInline', 'cmd_reply', 'cmd_editAsNew']) {
      const marked = buildMessage(SAM, ALICE, `Saved for ${command}`, `${HEADER}: yes`);
      assert.equal(await readHeader(await addIn.reopenFile(marked, command)), 'yes', command);
    }
    const plain = await addIn.reopenFile(buildMessage(SAM, ALICE, 'Unmarked'), 'cmd_forwardInline');
    assert.equal(await readHeader(plain), undefined);
  });

  it('inherits Encrypt from the message that it replies to, but not from another draft', async () => {
    await addIn.store('Drafts', buildMessage(ALICE, TOM, 'Re: Marked', `${HEADER}: yes`));
    const marked = await addIn.store('Received', buildMessage(SAM, ALICE, 'Other', `${HEADER}: yes`));
    assert.equal(await readHeader(await addIn.reopen(marked, 'Reply')), 'yes');
    const original = await addIn.store(
      'Received',
      buildMessage(SAM, ALICE, 'Marked', `${HEADER}: previewed`),
    );
    const reply = await addIn.reopen(original, 'Reply');
    assert.equal(await readHeader(await addIn.reopen(await reply.save('Draft'), 'Draft')), undefined);
  });
});

describe('another extension that replaces the custom headers', () => {
  const ID = 'labels@client.example';
  /** The subject of a message selects when the extension replaces its headers. */
  const SCRIPT = `
    const details = { customHeaders: [{ name: 'X-Label', value: 'internal' }] };
    const { onBeforeSend } = messenger.compose;
    onBeforeSend.addListener((_tab, { subject }) => {
      if (subject === 'Last word') onBeforeSend.addListener(() => ({ details }));
      return subject === 'On sending' ? { details } : {};
    });
    const timer = setInterval(async () => {
      for (const { id } of await messenger.tabs.query({ type: 'messageCompose' })) {
        if ((await messenger.compose.getComposeDetails(id)).subject !== 'While writing') continue;
        clearInterval(timer);
        await messenger.compose.setComposeDetails(id, details);
      }
    }, 200);
  `;

  before(async () => {
    await stage.publishRules({ choices: { otherMail: 'unchanged' } });
    const manifest = JSON.stringify({
      manifest_version: 2,
      name: 'Labels',
      version: '1',
      browser_specific_settings: { gecko: { id: ID } },
      permissions: ['compose'],
      background: { scripts: ['background.js'] },
    });
    const files = Object.entries({ 'manifest.json': manifest, 'background.js': SCRIPT });
    await addIn.installExtension(
      await createZip(files.map(([name, text]) => ({ name, bytes: Buffer.from(text) }))),
    );
  });
  after(() => addIn.uninstallExtension(ID));

  it('does not turn the button off while the user writes', async () => {
    const window = await compose({});
    await pressEncrypt(window);
    await window.edit({ subject: 'While writing' });
    await until(
      async () => {
        const { headers } = await window.read();
        return headers['x-label'] === 'internal' && headers[HEADER] === 'yes';
      },
      30_000,
      () => 'the header was not set again',
    );
    assertEncrypted(await sendWithoutPrompt(window));
  });

  it('does not remove the header after the check before sending', async () => {
    const window = await compose({ subject: 'On sending' });
    await pressEncrypt(window);
    const delivered = await sendWithoutPrompt(window);
    assert.match(delivered.toString(), /^X-Label: internal/im);
    assertEncrypted(delivered);
  });

  it('causes a warning if it removes the header after the last check', async () => {
    const window = await compose({ subject: 'Last word' });
    await pressEncrypt(window);
    assert.ok((await sendWithoutPrompt(window)).includes(SECRET));
    assert.match(await addIn.dismissWarning(), /^Another extension removed .* “Last word”/);
  });
});

describe('the preview', () => {
  before(async () => {
    const window = await compose({ from: BEA });
    await window.openPopup();
    await window.waitForPopup(/Send code/);
    await window.click('request-code');
    await window.waitForPopup(/Code requested/);
    await window.fill('code', '0000 0000');
    await window.click('sign-in');
    await window.waitForPopup(/The code is incorrect/);
    await window.screenshot('sign-in');
    // The popup closes while Bea fetches the code from her inbox.
    await window.closePopup();
    const code = await client.awaitCode(BEA);
    await window.openPopup();
    await window.waitForPopup(/Send code/);
    await window.fill('code', code);
    await window.click('sign-in');
    await window.waitForPopup(/Signed in as bea@example\.org/);
    await addIn.closeWindows();
  });
  beforeEach(() => stage.publishRules());

  it('shows the protection that each recipient then gets, including the members of a list', async () => {
    const gnupg = await stage.addOpenpgpUser(PAT, 'future-default');
    await addIn.addList('Purchasing', [PAT, TOM]);
    const to = `"Doe, Sam" <${SAM}>, Purchasing <Purchasing>`;
    const window = await compose({ from: BEA, to, cc: ALICE });
    await window.waitForButton('Sealgate: 2 of 3 encrypted');
    await window.openPopup();
    const rows = `${SAM} Encrypted with S/MIME ${PAT} Encrypted with OpenPGP ${TOM} Not encrypted ${ALICE} Internal`;
    await window.waitForPopup(new RegExp(rows));
    await window.screenshot('preview');
    await addIn.setDarkMode(true);
    await window.screenshot('preview dark');
    await addIn.setDarkMode(false);
    await window.closePopup();
    const earlier = new Set(stage.gateway.delivered);
    assert.equal(await window.send(), null);
    const waitForMessage = async (recipient: string): Promise<Buffer> =>
      (await stage.gateway.arrival(recipient, (mail) => !earlier.has(mail))).raw;
    assertEncrypted(await waitForMessage(SAM));
    const [armour = ''] =
      /-----BEGIN PGP MESSAGE.*END PGP MESSAGE-----/s.exec(`${await waitForMessage(PAT)}`) ?? [];
    assert.ok(gnupg.run(['--skip-verify', '--decrypt'], Buffer.from(armour)).includes(SECRET));
    assert.ok((await waitForMessage(TOM)).includes(SECRET));
  });

  it('updates as the recipients change, keeps half-typed input, and never names a Bcc recipient in the header', async () => {
    const window = await compose({ from: BEA, cc: TOM });
    await window.typeRecipient('half-typed');
    await window.waitForButton('Sealgate: 1 of 2 encrypted');
    const { headers, typedRecipient } = await window.read();
    assert.equal(headers[HEADER], `previewed; except=${TOM}`);
    assert.equal(typedRecipient, 'half-typed');
    await window.edit({ cc: '', bcc: TOM });
    await window.waitForButton('Sealgate: 2 of 2 encrypted');
    assert.equal((await window.read()).headers[HEADER], 'previewed');
  });

  it('asks before sending a message that would bounce', async () => {
    await stage.publishRules({ choices: { withoutKey: 'bounce' } });
    const window = await compose({ from: BEA, cc: TOM, subject: '[secure] Our offer' });
    await window.waitForButton('Sealgate: will bounce');
    assert.equal(await window.send(), `The message will bounce for: ${TOM}`);
    await window.screenshot('question');
    await window.answer('cancel');
    await window.edit({ cc: '' });
    assertEncrypted(await sendWithoutPrompt(window));
  });

  it('asks before sending to an unprotected recipient who was typed after all others were shown as encrypted', async () => {
    const window = await compose({ from: BEA });
    await window.waitForButton('Sealgate: 1 of 1 encrypted');
    await window.typeRecipient(TOM);
    assert.equal(await window.send(), `Encryption is not guaranteed for: ${TOM}`);
    await window.answer('cancel');
    await window.waitForButton('Sealgate: 1 of 2 encrypted');
  });

  it('shows "decided when sent" instead of counting such a recipient as unencrypted', async () => {
    const window = await compose({ from: BEA, to: TOM, subject: 'Re: Earlier' });
    await window.waitForButton('Sealgate: decided when sent');
  });

  it('asks before sending a reopened draft whose recipient is no longer encrypted to', async () => {
    const window = await compose({ from: BEA, subject: 'Saved with a lock' });
    await window.waitForButton('Sealgate: 1 of 1 encrypted');
    const saved = await window.save('Draft');
    await stage.publishRules({ choices: { otherMail: 'unchanged' } });
    const draft = await addIn.reopen(saved, 'Draft');
    await draft.waitForButton('Sealgate: 0 of 1 encrypted');
    assert.equal(await draft.send(), `Encryption is no longer guaranteed for: ${SAM}`);
    assert.ok((await stage.nextMessage(SAM, () => draft.answer('send'))).includes(SECRET));
  });

  it('keeps the encryption that it showed, and does not block sending, if the portal stops and the rules change', async () => {
    const window = await compose({ from: BEA });
    await window.waitForButton('Sealgate: 1 of 1 encrypted');
    await withStoppedPortal(async () => {
      await stage.publishRules({ choices: { otherMail: 'unchanged' } });
      await window.edit({ subject: 'Our new offer' });
      assertEncrypted(await sendWithoutPrompt(window));
    });
  });

  describe('with a rule that asks the sender', () => {
    const CHECK = 'Sealgate: check recipients';
    const CODES = 'x-sealgate-confirm';
    const when = { any: [{ lookAlike: true }, { visibleRecipientsOver: 2 }] };
    let earlierCount: number;

    const composeTo = (to: string, fields: NewMessage = {}) =>
      compose({ from: BEA, to, subject: '[secure] Results', ...fields });
    const listRecipients = (): string[] =>
      stage.gateway.delivered.slice(earlierCount).flatMap(({ recipients }) => recipients);

    async function answerInPopup(window: ComposeWindow, question: RegExp, button: string): Promise<void> {
      await window.waitForButton(CHECK);
      await window.openPopup();
      await window.waitForPopup(question);
      await window.screenshot(`question ${button} ${question.source}`);
      await window.click(`${button}-0`);
      await window.waitForPopup(/^(?!.*Keep).*Encrypted PDF/);
      await window.closePopup();
    }

    beforeEach(async () => {
      await stage.publishRules({
        rules: [{ name: 'Ask', when, passes: [{ actions: [{ do: 'askSender' }] }] }],
      });
      earlierCount = stage.gateway.delivered.length;
    });

    it('replaces a mistyped address with the suggestion', async () => {
      const window = await composeTo('Anna <anna.berg@gmial.com>', { cc: `"Doe, Sam" <${SAM}>` });
      await answerInPopup(window, /Did you mean anna\.berg@gmail\.com/, 'correct');
      const delivered = (await sendWithoutPrompt(window, 'anna.berg@gmail.com')).toString();
      assert.ok(!delivered.includes(SECRET));
      assert.doesNotMatch(`${delivered}${listRecipients()}`, /gmial/);
      const copy = await stage.gateway.arrival(
        SAM,
        (mail) => stage.gateway.delivered.indexOf(mail) >= earlierCount,
      );
      assert.match(copy.text, /^Cc: "Doe, Sam"/im);
    });

    it('delivers to an address that the user keeps, but does not pass that on to a template', async () => {
      const typo = 'tom.berg@hotmial.com';
      const original = await composeTo(typo);
      await answerInPopup(original, /hotmail/, 'keep');
      assert.match((await original.read()).headers[CODES] ?? '', /^\w{8}$/);
      const window = await addIn.reopen(await original.save('Template'), 'Template');
      await window.waitForButton(CHECK);
      assert.equal((await window.read()).headers[CODES], undefined);
      await answerInPopup(window, /hotmail/, 'keep');
      assert.doesNotMatch((await sendWithoutPrompt(window, typo)).toString(), /sealgate-confirm/i);
    });

    it('asks before sending, and counts only "Send anyway" as a confirmation', async () => {
      const typo = 'eva.berg@outlok.com';
      const window = await composeTo(typo);
      const question = `${typo} may be mistyped. Did you mean eva.berg@outlook.com?`;
      assert.equal(await window.send(), question);
      await window.screenshot('question before sending');
      await window.answer('cancel');
      assert.equal(await window.send(), question);
      await stage.nextMessage(typo, () => window.answer('send'));
    });

    it('moves the external members of a long list to Bcc', async () => {
      const patients = ['ida@north.example', 'omar@south.example', 'yuki@west.example'];
      await addIn.addList('Patients', [...patients, ALICE]);
      const window = await composeTo('Patients <Patients>');
      await answerInPopup(window, /3 external recipients/, 'correct');
      const delivered = (await sendWithoutPrompt(window, patients[0])).toString();
      assert.match(delivered, /^To: alice@example\.org/m);
      assert.doesNotMatch(delivered, /omar|yuki/);
      for (const patient of patients) await stage.gateway.arrival(patient);
    });
  });
});
