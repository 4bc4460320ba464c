/**
 * What senders request in a subject while there is no majority, and the notices that they get after the merge. Of the pair,
 * the voter keeps the majority and the standby is cut off.
 */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { senderAnswersStream } from '#domain/mail/quarantine/sender-answers.ts';
import { uploadLinkDecider, uploadLinkStream } from '#domain/partners/contact/upload-link.ts';
import { DEFAULT_PDF_POLICY, pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import { phoneNumberStream, phoneRecordDecider } from '#domain/partners/sms/phone-record.ts';
import type { Answer } from '#domain/policy/questions.ts';
import { issueUploadLinks } from '#node/mail/protect/partners/contact/upload-links.ts';
import { createPdfPasswordHandler } from '#node/mail/protect/partners/pdf/pdf-passwords.ts';
import { voidUndisclosedPasswords } from '#node/mail/protect/partners/pdf/undisclosed-passwords.ts';
import { storeNumber } from '#node/mail/protect/partners/sms/store-number.ts';
import { readAnswers, recordAnswer } from '#node/mail/questions/answers.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import { importBoxPrivateKey, newBoxKey, openWithPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import { type CutPair, cutPair } from '#test/support/node/mail/offline/cut-pair.ts';
import { bothSides, SENDER, type Side } from './both-sides.ts';

const OTHER_SENDER = 'carol@example.org';
const NUMBERS = ['+447700900123', '+447700900456'];
const queueKey = newBoxKey();

let pair: CutPair;
let sides: ReturnType<typeof bothSides>;
let serial = 0;

before(async () => {
  pair = await cutPair();
  sides = bothSides(pair);
  const { queuePublicKey, queueReady } = pair.standby.layout;
  for (const folder of [dirname(queuePublicKey), queueReady]) mkdirSync(folder, { recursive: true });
  writeFileSync(queuePublicKey, queueKey.publicKey);
});
after(() => pair?.stop());

const ports = (side: Side, more = {}) =>
  ({
    ...pair[side],
    settings: settingsSchema.parse({}),
    hostname: 'gateway.example.org',
    write: async () => {},
    outbox: { has: () => false },
    directory: { prefetch: async () => {}, getUserFacts: () => ({ attributes: {} }) },
    ...more,
  }) as never;

async function heal(): Promise<void> {
  await pair.heal();
  await sides.caughtUp('voter');
  assert.equal(await pair.standby.journal.read(), null);
}

describe('an upload link made offline', () => {
  const issue = (side: Side, recipients: string[], spoolId = `standby.1.M${++serial}`) =>
    issueUploadLinks(ports(side), {
      spoolId,
      sender: SENDER,
      recipients,
      subject: '',
      messageId: '',
    } as never);
  const listLinkIds = (side: Side, address: string) => pair[side].models.contact.listLinkIds(address);

  it('works at once, cannot be revoked yet, and is merged unless its address was erased', async () => {
    await pair.cut();
    await issue('standby', ['kept@partner.example', 'erased@partner.example']);
    const [id] = listLinkIds('standby', 'kept@partner.example');
    const revoke = { type: 'RevokeUploadLink', at: pair.voter.nowMs() } as const;
    await assert.rejects(
      execute(pair.standby.ledger, uploadLinkDecider, uploadLinkStream(id), revoke, pair.real.asActor('cli')),
      { code: 'no-quorum' },
    );
    await sides.pdf('voter', 'erased@partner.example');
    await sides.erase('erased@partner.example');
    await heal();
    assert.deepEqual(listLinkIds('voter', 'kept@partner.example'), [id]);
    assert.deepEqual(listLinkIds('voter', 'erased@partner.example'), []);
  });

  it('stays revoked if the other side made and revoked it for the same message', async () => {
    await pair.cut();
    for (const side of ['standby', 'voter'] as const)
      await issue(side, ['both@partner.example'], 'voter.1.M');
    const [id] = listLinkIds('voter', 'both@partner.example');
    const revoke = { type: 'RevokeUploadLink', at: pair.voter.nowMs() } as const;
    await execute(
      pair.voter.ledger,
      uploadLinkDecider,
      uploadLinkStream(id),
      revoke,
      pair.real.asActor('cli'),
    );
    await heal();
    assert.equal(pair.standby.models.contact.links.get(id)?.revokedAt, revoke.at);
  });
});

describe('a mobile number given offline', () => {
  const storeNumberOn = (side: Side, recipient: string, number: string, sender = SENDER) =>
    storeNumber(ports(side), { spoolId: `${side}.1.M${++serial}`, sender, recipient, number });

  async function readStoredNumber(address: string) {
    const record = pair.voter.models.phoneNumbers.getState(address);
    if (!record) return record;
    const number = await pair.voter.keys.openPhoneNumber({ address, secret: record.secret });
    return { number, senders: [...record.senders] };
  }

  /** Takes the queued notices, and returns their recipients. */
  async function listNotified(): Promise<string[]> {
    const { queueReady } = pair.standby.layout;
    const recipients = [];
    for (const name of readdirSync(queueReady)) {
      const file = await openSealedFile<QueueHeader>(join(queueReady, name), async (box) =>
        openWithPrivateKey(importBoxPrivateKey(queueKey.privateKey), box),
      );
      recipients.push(file.header.envelope.recipients[0].address);
      file.close();
      rmSync(join(queueReady, name));
    }
    return recipients;
  }

  it('is stored at once and merged, also if another sender gave the same one meanwhile', async () => {
    await pair.cut();
    assert.equal((await storeNumberOn('standby', 'one@partner.example', NUMBERS[0]))?.kind, 'stored');
    await storeNumberOn('standby', 'two@partner.example', NUMBERS[0]);
    await storeNumberOn('voter', 'two@partner.example', NUMBERS[0], OTHER_SENDER);
    await heal();
    assert.deepEqual(await readStoredNumber('one@partner.example'), {
      number: NUMBERS[0],
      senders: [SENDER],
    });
    assert.deepEqual(await readStoredNumber('two@partner.example'), {
      number: NUMBERS[0],
      senders: [OTHER_SENDER, SENDER],
    });
    assert.deepEqual(await listNotified(), []);
  });

  it('neither replaces a different number nor brings back a removed one, and its sender is notified', async () => {
    await storeNumberOn('voter', 'four@partner.example', NUMBERS[0], OTHER_SENDER);
    await sides.caughtUp('standby');
    await pair.cut();
    for (const name of ['three', 'four'])
      await storeNumberOn('standby', `${name}@partner.example`, NUMBERS[0]);
    await storeNumberOn('voter', 'three@partner.example', NUMBERS[1], OTHER_SENDER);
    const remove = { type: 'RemovePhoneNumber', at: pair.voter.nowMs() } as const;
    const stream = phoneNumberStream('four@partner.example');
    await execute(pair.voter.ledger, phoneRecordDecider, stream, remove, pair.real.asActor('cli'));
    await heal();
    assert.deepEqual(await readStoredNumber('three@partner.example'), {
      number: NUMBERS[1],
      senders: [OTHER_SENDER],
    });
    assert.equal(await readStoredNumber('four@partner.example'), null);
    assert.deepEqual(await listNotified(), [SENDER, SENDER]);
  });

  it('is destroyed if the address was erased meanwhile', async () => {
    await pair.cut();
    await storeNumberOn('standby', 'five@partner.example', NUMBERS[0]);
    await sides.pdf('voter', 'five@partner.example');
    await sides.erase('five@partner.example');
    await heal();
    assert.equal(await readStoredNumber('five@partner.example'), null);
    assert.deepEqual(await listNotified(), []);
  });
});

describe('the notice about a PDF', () => {
  async function sendPdf(side: Side, recipient: string, more = {}, spoolId = `${side}.1.M${++serial}`) {
    const response = await createPdfPasswordHandler(ports(side, more))({
      spoolId,
      sender: SENDER,
      recipient,
      pairSender: null,
      messageId: '',
      subject: '',
      receivedAtMs: pair.voter.nowMs(),
      commands: { reset: false, password: null },
      addresses: { replyTo: [], others: [] },
      signIn: ['password'],
    });
    assert.ok(response.kind === 'ready', `the message to ${recipient} is deferred`);
    return response;
  }
  const isNoticeDue = (recipient: string) =>
    pair.voter.models.pdf.getPair(SENDER, recipient).pendingNoticeVersion !== null;

  it('gives the date of the password after both sides have issued one, and the sender gets the password again', async () => {
    await pair.cut();
    await sendPdf('voter', 'six@partner.example');
    const { since: issuedAtMs } = await sides.current('voter', 'six@partner.example');
    pair.real.advance(1000);
    for (const name of ['six', 'seven']) await sendPdf('standby', `${name}@partner.example`);
    await heal();
    assert.equal((await sendPdf('standby', 'six@partner.example')).issuedAtMs, issuedAtMs);
    assert.equal((await sendPdf('standby', 'seven@partner.example')).issuedAtMs, undefined);
    assert.equal(isNoticeDue('six@partner.example'), true);
    assert.equal(isNoticeDue('seven@partner.example'), false);
    await sides.voidPassword('voter', 'six@partner.example');
    await sides.caughtUp('voter');
    await sendPdf('voter', 'six@partner.example');
    assert.equal((await sendPdf('voter', 'six@partner.example')).issuedAtMs, undefined);
  });

  it('gives the date of the password while another gateway may have issued one', async () => {
    const gateways = { mayHaveUnmergedChanges: async () => true };
    await sendPdf('voter', 'ten@partner.example');
    assert.ok((await sendPdf('voter', 'ten@partner.example', { gateways })).issuedAtMs);
  });

  it("does not send the recipient's own password to the sender", async () => {
    await pair.cut();
    await sides.choose('voter', 'eight@partner.example', 'Seven green boats 42');
    await sendPdf('standby', 'eight@partner.example');
    await heal();
    assert.equal(isNoticeDue('eight@partner.example'), false);
  });

  it('discloses a password whose first message is still deferred', async () => {
    await sendPdf('voter', 'nine@partner.example', {}, 'voter.1.FIRST');
    const state = { reasons: new Map([['voter.1.FIRST', 'no time stamp yet']]) };
    assert.equal((await sendPdf('voter', 'nine@partner.example', { state })).isNew, true);
    assert.equal((await sendPdf('voter', 'nine@partner.example')).isNew, false);
  });

  it('discloses a new password after the first message was abandoned, for its pending recipients only', async () => {
    const pending = 'Pending@partner.example';
    const served = 'served@partner.example';
    const abandon = (spoolId: string) =>
      voidUndisclosedPasswords(ports('standby'), {
        spoolId,
        envelope: { recipients: [{ address: pending }] },
      } as never);
    await pair.cut();
    const first = await sendPdf('standby', pending, {}, 'standby.1.GONE');
    await sendPdf('standby', served, {}, 'standby.1.GONE');
    await abandon('standby.1.OTHER');
    assert.equal((await sendPdf('standby', pending)).isNew, false);
    await abandon('standby.1.GONE');
    const next = await sendPdf('standby', pending);
    assert.equal(next.isNew, true);
    assert.notEqual(next.version, first.version);
    assert.equal((await sendPdf('standby', served)).isNew, false);
    await heal();
    assert.equal((await sendPdf('voter', pending)).version, next.version);
  });

  it("does not disclose a deferred message's password that all senders share", async (t) => {
    async function setPolicy(value: object): Promise<void> {
      const command = { value, hasWebmail: false, at: pair.voter.nowMs() } as never;
      await execute(
        pair.voter.ledger,
        pdfPolicySetting,
        pdfPolicySetting.stream,
        command,
        pair.real.asActor('cli'),
      );
      for (const side of ['voter', 'standby'] as const) await sides.caughtUp(side);
    }
    t.after(() => setPolicy(DEFAULT_PDF_POLICY));
    await setPolicy({ ...DEFAULT_PDF_POLICY, passwordPer: 'recipient' });
    await sendPdf('voter', 'shared@partner.example', {}, 'voter.1.SHARED');
    const state = { reasons: new Map([['voter.1.SHARED', 'no time stamp yet']]) };
    const second = await sendPdf('voter', 'shared@partner.example', { state });
    assert.equal(second.isNew, false);
    assert.notEqual(second.issuedAtMs, undefined);
  });
});

describe('an answer about a recipient', () => {
  const answer = (side: Side, spoolId: string, question: string, value: Answer) =>
    recordAnswer(pair[side], { spoolId, question, answer: value, author: SENDER });

  it('counts at once offline, and is merged unless the log has another', async () => {
    const spoolId = `standby.1.M${++serial}`;
    await pair.cut();
    await answer('voter', spoolId, 'both', 'discard');
    assert.equal(await answer('standby', spoolId, 'both', 'send'), 'send');
    assert.equal(await answer('standby', spoolId, 'offline', 'discard'), 'discard');
    assert.equal(await answer('standby', spoolId, 'offline', 'send'), 'discard');
    await heal();
    for (const side of ['voter', 'standby'] as const)
      assert.deepEqual(Object.fromEntries(await readAnswers(pair[side].ledger, spoolId)), {
        both: 'discard',
        offline: 'discard',
      });
  });

  it('loses its author in an erasure, whether it was in the log or made offline', async () => {
    const spoolId = `standby.1.M${++serial}`;
    const author = 'leaver@example.org';
    await pair.cut();
    for (const side of ['voter', 'standby'] as const)
      await recordAnswer(pair[side], { spoolId, question: side, answer: 'send', author });
    await sides.erase(author);
    await heal();
    const events = await pair.voter.ledger.readStream(senderAnswersStream(spoolId));
    assert.equal(events.length, 2);
    for (const { actor } of events) assert.doesNotMatch(actor, /leaver/);
  });
});
