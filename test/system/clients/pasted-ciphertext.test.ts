/** What Thunderbird shows and quotes of content that was decrypted beside other content, with its most permissive settings. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { withConversionNotice } from '#node/mail/pipeline/rewrite/body-notices.ts';
import {
  bob,
  buildMessage,
  type DecryptionStage,
  decryptionStage,
  multipart,
  pgpEncrypted,
} from '#test/integration/node/mail/pipeline/decryption-stage.ts';
import { startThunderbird, type Thunderbird } from '#test/support/clients/thunderbird.ts';
import { type MailCatcher, mailCatcher } from '#test/support/gateway/mail-catcher.ts';
import { readByPython } from '#test/support/mail-reader.ts';

const QUESTION =
  'Content-Type: text/html\r\n\r\n<p>What time is it?</p><a href="https://evil.example/">Site</a>';

let stage: DecryptionStage;
let thunderbird: Thunderbird;
let catcher: MailCatcher;
before(async () => {
  stage = await decryptionStage();
  catcher = await mailCatcher();
  thunderbird = await startThunderbird({
    'mail.inline_attachments': true,
    'mail.inline_attachments.text': true,
    'mail.reply_quote_inline': true,
  });
});
after(async () => {
  await thunderbird?.stop();
  await catcher?.close();
  stage?.remove();
});

async function deliver(...gpgOptions: string[]): Promise<string> {
  const content = 'Content-Type: text/plain\r\n\r\nsecret plans\r\n';
  const encrypted = pgpEncrypted(stage.gpg(['--armor', '--encrypt', ...gpgOptions], content));
  const { version } = await stage.read(buildMessage(multipart('multipart/mixed', QUESTION, encrypted)));
  return Buffer.concat([...withConversionNotice(version, 'en').octets.chunks()]).toString();
}

async function replyAndReadText(): Promise<string> {
  await thunderbird.reply({ port: catcher.port, from: 'alice@example.org', text: 'Ten.' });
  return readByPython([Buffer.from(catcher.mails.at(-1)?.text ?? '', 'latin1')])[0]!.texts.join();
}

it('offers unsigned plaintext as a file, and does not quote it', async () => {
  const message = await deliver();
  const { text, links, attachments } = await thunderbird.show(message, 'pasted-ciphertext');
  assert.match(text, /is attached: decrypted-message\.txt.*What time is it/s);
  assert.doesNotMatch(text, /secret plans/);
  assert.deepEqual(links, []);
  assert.match(
    String(attachments.find(({ name }) => name === 'decrypted-message.txt')?.content),
    /secret plans/,
  );
  const reply = await replyAndReadText();
  assert.match(reply, /What time is it/);
  assert.doesNotMatch(reply, /secret plans/);

  await thunderbird.show(message.replace('application/x-octet-stream', 'application/octet-stream'));
  assert.match(await replyAndReadText(), /secret plans/, 'the usual type would not be enough');
});

it('shows signed plaintext above a separator', async () => {
  const { text } = await thunderbird.show(
    await deliver('--sign', '--local-user', bob),
    'signed-beside-banner',
  );
  assert.match(text, /secret plans.*End of the encrypted and signed text.*What time is it/s);
});
