/** Which of the messages through a real gateway make their recipient known. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { createDeliveriesClient } from '#node/storage/trace/deliveries.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const ANNA = 'anna@example.org';

let gateway: Gateway;

before(async () => {
  gateway = await runGateway();
  await addOurDomain(gateway, 'example.org');
  const rules = [
    { name: 'Outgoing', when: { direction: 'outgoing' }, passes: [{ actions: [{ do: 'nothing' }] }] },
  ];
  const { version } = await gateway.admin.query('policy.state');
  await gateway.admin.mutate('policy.saveDraft', { book: { version: 1, commands: {}, rules }, version });
  await gateway.admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
});

after(() => gateway?.remove());

for (const [to, isKnown, envelopeSender, fields] of [
  ['written@partner.example', true, ANNA, `From: ${ANNA}\r\nIn-Reply-To: <1@partner.example>`],
  ['invoice@partner.example', true, 'bounces@example.org', `From: ${ANNA}\r\nAuto-Submitted: auto-generated`],
  ['absence@partner.example', false, '', `From: ${ANNA}\r\nAuto-Submitted: auto-generated`],
  ['auto-reply@partner.example', false, ANNA, `From: ${ANNA}\r\nAuto-Submitted: auto-replied`],
  [
    'ticket@partner.example',
    false,
    ANNA,
    `From: ${ANNA}\r\nAuto-Submitted: auto-generated\r\nIn-Reply-To: <2@partner.example>`,
  ],
  ['vacation@partner.example', false, ANNA, `From: ${ANNA}\r\nPrecedence: auto_reply`],
  ['redirect@partner.example', false, ANNA, 'From: stranger@elsewhere.example'],
] as const)
  it(`${isKnown ? 'knows' : 'does not know'} ${to} after the delivery`, async (t) => {
    const mail = `${fields}\r\nTo: ${to}\r\nSubject: Hello\r\n\r\nHello\r\n`;
    const reply = await submit(gateway.insidePort, { from: envelopeSender, to: [to], mail });
    const spoolId = reply.slice(reply.lastIndexOf(' ') + 1);
    await until(
      async () => (await gateway.admin.query('mails.get', { spoolId })).mail?.status === 'delivered',
      30_000,
      gateway.output,
    );

    const client = createDeliveriesClient(gateway.layout);
    t.after(() => client.close());
    const recipients = [to, `x${to}`];
    const found = await client.findCorrespondents({
      organisation: FIRST_ORGANISATION,
      author: ANNA,
      recipients,
    });
    assert.deepEqual(found?.recipients, [
      { isKnown },
      isKnown ? { isKnown: false, lookAlike: { suggestion: to } } : { isKnown },
    ]);
  });
