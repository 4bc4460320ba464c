/** Confirmation codes on a gateway without an answer page, which bounces a message to a doubtful recipient at once. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, it } from 'node:test';
import { runAddInGateway } from '#test/support/gateway/add-in.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { alice, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const bea = 'bea@example.org';

let stage: Awaited<ReturnType<typeof runAddInGateway>>;
let token: string;

interface Message {
  readonly from?: string;
  readonly to: readonly string[];
  readonly subject?: string;
  readonly code?: string;
}

/** Resolves with the first recipient's copy, or with the bounce. */
async function send({
  from = alice,
  to,
  subject = 'Results',
  code,
}: Message): Promise<{ isDelivered: boolean; text: string }> {
  const { gateway } = stage;
  const id = `<${randomUUID()}@example.org>`;
  const fields = [`From: ${from}`, `To: ${to.join(', ')}`, `Subject: ${subject}`, `Message-ID: ${id}`];
  if (code) fields.push(`X-Sealgate-Confirm: ${code}`);
  await submit(gateway.insidePort, { from, to: [...to], mail: `${fields.join('\r\n')}\r\n\r\nText\r\n` });
  const find = () =>
    gateway.delivered.find(
      ({ recipients, text }) =>
        text.includes(id) && (recipients.includes(to[0]!) || text.includes('Action: failed')),
    );
  await until(
    () => find() !== undefined,
    60_000,
    () => gateway.output(),
  );
  const { recipients, text } = find()!;
  return { isDelivered: recipients.includes(to[0]!), text: decodeQuotedPrintable(text) };
}

const isDelivered = async (message: Message): Promise<boolean> => (await send(message)).isDelivered;

/** The code of Alice's only question. */
async function previewCode(...to: string[]): Promise<string> {
  let codes: string[] | undefined;
  await until(
    async () => {
      codes = (await stage.preview(token, { from: alice, to })).questions?.map(({ code }) => code);
      return codes !== undefined;
    },
    60_000,
    () => 'the history is unavailable',
  );
  assert.equal(codes?.length, 1);
  return codes[0]!;
}

before(async () => {
  stage = await runAddInGateway();
  const when = { any: [{ lookAlike: true }, { visibleRecipientsOver: 2 }] };
  await pdfStage(stage.gateway).publish([
    { name: 'Ask', when, passes: [{ actions: [{ do: 'askSender', about: 'all' }] }] },
    { name: 'Rest', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
  ]);
  token = await stage.signIn(alice);
});
after(() => stage?.gateway.remove());

it('delivers with the command from the bounce, and removes it', async () => {
  const to = ['anna.berg@gmial.com'];
  const bounce = await send({ to });
  assert.equal(bounce.isDelivered, false);
  const [command = ''] = /\{confirm:\w+\}/.exec(bounce.text) ?? [];
  const copy = await send({ to, subject: `Results ${command.toLowerCase()}` });
  assert.equal(copy.isDelivered, true);
  assert.match(copy.text, /^Subject: Results\r$/m);
});

it('accepts the code of a preview only from its author, for its recipient', async () => {
  const to = ['tom.berg@hotmial.com'];
  const code = await previewCode(...to);
  assert.equal(await isDelivered({ from: bea, to, code }), false);
  assert.equal(await isDelivered({ to: ['eva.berg@hotmial.com'], code }), false);
  const bounce = await send({ to, subject: 'Results {confirm:2ABCDEFG}' });
  assert.equal(bounce.isDelivered, false);
  assert.doesNotMatch(bounce.text.split('text/rfc822-headers')[0]!, /2ABCDEFG/);
  assert.equal(await isDelivered({ to, code }), true);
});

it('accepts the code of a list in any order, but not for a changed list', async () => {
  const to = ['ida@north.example', 'omar@south.example', 'yuki@west.example'];
  const code = await previewCode(...to);
  assert.equal(await isDelivered({ to: [...to, 'zoe@orient.example'], code }), false);
  assert.equal(await isDelivered({ to: to.toReversed(), code }), true);
});

it('learns nothing from a valid code in a message from outside', async () => {
  const typo = 'kim.berg@outlok.com';
  const code = await previewCode(typo);
  const mail = `From: ${alice}\r\nTo: ${bea}, ${typo}\r\nSubject: Forged {confirm:${code}}\r\nX-Sealgate-Confirm: ${code}\r\n\r\nText\r\n`;
  await submit(stage.gateway.outsidePort, { from: typo, to: [bea], mail });
  const { text } = await stage.gateway.arrival(bea, (arrived) => arrived.text.includes('Forged'));
  assert.ok(!text.includes(code));
  assert.equal(await isDelivered({ to: [typo] }), false);
});
