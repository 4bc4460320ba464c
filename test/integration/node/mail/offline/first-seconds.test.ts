/** Messages that arrive after the majority is lost, but before offline operation begins. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { after, afterEach, before, it } from 'node:test';
import { retryUntilOffline } from '#node/mail/protect/partners/await-offline.ts';
import { createPdfPasswordHandler } from '#node/mail/protect/partners/pdf/pdf-passwords.ts';
import { createMailboxHandler } from '#node/mail/protect/partners/webmail/mailbox-requests.ts';
import { exportRawPublicKey, importBoxPrivateKey, newBoxKey } from '#node/storage/spool/sealed-box.ts';
import { type CutPair, cutPair, LIMIT_MS } from '#test/support/node/mail/offline/cut-pair.ts';
import { SENDER } from './both-sides.ts';

let pair: CutPair;
let serial = 0;

const ports = () => ({ ...pair.standby, outbox: { has: () => false } }) as never;
const firstMessage = () => ({
  spoolId: `standby.1.M${++serial}`,
  sender: SENDER,
  recipient: `client-${serial}@partner.example`,
  pairSender: null,
  messageId: '',
  subject: '',
  receivedAtMs: pair.voter.nowMs(),
  reset: false,
  commands: { reset: false, password: null },
  addresses: { replyTo: [], others: [] },
  signIn: ['password'],
});

before(async () => {
  pair = await cutPair();
  const { queuePublicKey } = pair.standby.layout;
  mkdirSync(dirname(queuePublicKey), { recursive: true });
  writeFileSync(queuePublicKey, exportRawPublicKey(importBoxPrivateKey(newBoxKey().privateKey)));
});
afterEach(() => pair.heal());
after(() => pair?.stop());

it('a message gets a first PDF password or webmail account without being deferred', async () => {
  const pdf = createPdfPasswordHandler(ports());
  const mailbox = createMailboxHandler(ports());
  await pair.cut({ isFresh: true });
  assert.equal((await pdf(firstMessage())).kind, 'deferred');
  const responses = await Promise.all([
    retryUntilOffline(pair.standby, pdf)(firstMessage()),
    retryUntilOffline(pair.standby, mailbox)(firstMessage()),
  ]);
  for (const response of responses) assert.partialDeepStrictEqual(response, { kind: 'ready', isNew: true });
});

it('a message is deferred at once if offline operation has ended', async () => {
  await pair.cut();
  pair.real.advance(LIMIT_MS);
  let calls = 0;
  const response = await retryUntilOffline(pair.standby, () => {
    calls++;
    return createPdfPasswordHandler(ports())(firstMessage());
  })(null);
  assert.equal(response.kind, 'deferred');
  assert.equal(calls, 1);
});
