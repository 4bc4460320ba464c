/**
 * Outgoing mail is adapted to the recipient: Outlook's `winmail.dat` becomes ordinary parts, encrypted with the
 * extension cipher that the recipient's profile specifies. Incoming `winmail.dat` is unpacked for internal users.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import {
  appointment,
  simpleTnef,
  votingButtons,
  writeTnef,
} from '#test/support/domain/formats/tnef/tnef-file.ts';
import { outlookMail } from '#test/support/domain/formats/tnef/unpacked.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { readByPython } from '#test/support/mail-reader.ts';

const alice = 'alice@example.org';
const paul = 'paul@partner.example';
const EXTENSION = fileURLToPath(new URL('../../../docs/examples/more-ciphers.mjs', import.meta.url));
const ATTACHMENT = { title: 'LIST~1.PDF', longName: 'The list.pdf', content: Buffer.from('%PDF the list') };
const WINMAIL = simpleTnef('See the list.', [ATTACHMENT]);

let gateway: Gateway;
let partner: OpensslPartner;
before(async () => {
  const sha256 = createHash('sha256').update(readFileSync(EXTENSION)).digest('hex');
  gateway = await runGateway({}, undefined, (_, file) =>
    appendFileSync(file, `extensions:\n  - file: ${EXTENSION}\n    sha256: ${sha256}\n`),
  );
  await addOurDomain(gateway, 'example.org');
  partner = opensslPartner(paul);
  await gateway.admin.mutate('certificates.import', {
    fileName: 'paul.pem',
    base64: partner.certificate.toString('base64'),
    password: '',
    reason: 'test',
  });
});
after(async () => {
  await gateway?.remove();
  partner?.remove();
});

interface Found {
  readonly rows: readonly { readonly spoolId: string }[];
}

async function readReasons(recipient: string): Promise<string> {
  const { rows } = await gateway.admin.query<Found>('mails.list', { search: recipient });
  return JSON.stringify(await gateway.admin.query('mails.get', { spoolId: rows[0]?.spoolId }));
}

const readdress = (mail: Buffer, sender: string, to: string): Buffer =>
  Buffer.from(
    mail.toString('latin1').replace(/^From:.*\r\nTo:.*\r\nCc:.*\r\n/, `From: ${sender}\r\nTo: ${to}\r\n`),
    'latin1',
  );

describe('a message from Outlook', () => {
  it("is sent with ordinary parts, in the cipher that the recipient domain's profile specifies", async () => {
    const choice = { address: 'partner.example', profile: 'own-camellia', reason: 'test' };
    await gateway.admin.mutate('certificates.chooseProfile', choice);
    const mail = readdress(outlookMail(WINMAIL, 'See the list.'), alice, paul);
    await submit(gateway.insidePort, { from: alice, to: [paul], mail });
    const { text } = await gateway.arrival(paul);
    const structure = partner.run(['cms', '-cmsout', '-print', '-noout'], text).toString();
    assert.match(structure, /contentEncryptionAlgorithm:\s+algorithm: camellia-256-cbc/);
    const decrypted = partner.run(['cms', '-decrypt', '-inkey', 'key.pem', '-recip', 'cert.pem'], text);
    const [shown] = readByPython([decrypted]);
    assert.match(shown?.texts.join() ?? '', /See the list/);
    assert.ok(shown?.files.some(({ name }) => name === 'The list.pdf'));
    assert.match(await readReasons(paul), /winmail\.dat was unpacked/);
  });

  it('reaches internal users with its files, and with a meeting as iCalendar', async () => {
    const startMs = Date.UTC(2026, 11, 1, 9);
    const meeting = writeTnef({
      messageClass: 'IPM.Microsoft Schedule.MtgReq',
      subject: 'Plan',
      properties: appointment({ startMs, endMs: startMs + 3_600_000, location: 'Room 7' }),
      files: [ATTACHMENT],
    });
    await submit(gateway.outsidePort, {
      from: paul,
      to: [alice],
      mail: readdress(outlookMail(meeting, 'Come'), paul, alice),
    });
    const { text } = await gateway.arrival(alice);
    assert.match(text, /Content-Type: text\/calendar; charset=utf-8; method=REQUEST/);
    assert.doesNotMatch(text, /ms-tnef/);
    assert.ok(
      readByPython([Buffer.from(text, 'latin1')])[0]?.files.some(({ name }) => name === 'The list.pdf'),
    );
  });

  it('reaches internal users with its voting options in the text, and the original attached', async () => {
    const poll = writeTnef({ text: Buffer.from('Lunch?'), properties: [votingButtons(['Pizza', 'Sushi'])] });
    const mail = readdress(outlookMail(poll, 'Lunch?'), paul, alice);
    await submit(gateway.outsidePort, { from: paul, to: [alice], mail });
    const { text } = await gateway.arrival(alice, (message) => message.text.includes('Lunch?'));
    const { texts, files } = readByPython([Buffer.from(text, 'latin1')])[0]!;
    assert.match(texts.join(), /only Outlook can display.* Voting options: "Pizza", "Sushi"\.\s+Lunch\?/);
    assert.deepEqual(
      files.map(({ name, content }) => ({ name, content })),
      [{ name: 'winmail.dat', content: poll.toString('base64') }],
    );
    assert.match(text, /converted=winmail/);
  });
});
