/** Anyone can send a message whose Message-ID looks like a visitor's, and another firm's gateway makes real ones. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { contactSetting } from '#domain/partners/contact/contact-settings.ts';
import { visitorMessageId } from '#domain/policy/planning/conversation-marks.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { meta } from '#test/support/node/pki/ca/scratch-gateway.ts';
import { alice, sendingStage } from './sending-stage.ts';

it("a reply to a visitor's message is never sent unencrypted once upload links have been enabled", async (t) => {
  const stage = await sendingStage();
  t.after(() => stage.stop());
  const actions = [{ do: 'nothing' }];
  await stage.publish({
    commands: {},
    rules: [{ name: 'all', when: { direction: 'outgoing' }, passes: [{ actions }] }],
  });
  const to = 'mia@client.example';
  const id = visitorMessageId('A'.repeat(26), 'example.org');
  async function isSentUnencrypted(): Promise<boolean> {
    const { mails } = await stage.send(`From: ${alice}\nTo: ${to}\nIn-Reply-To: ${id}\n\nHello\n`, [to]);
    return mails.some((message) => message.to === to);
  }
  assert.equal(await isSentUnencrypted(), true);

  for (const uploadLinks of [true, false]) {
    const settings = { ...contactSetting.initialState, uploadLinks };
    const command = { value: settings, at: Date.now() };
    await execute(stage.gateway.ports.ledger, contactSetting, contactSetting.stream, command, meta());
    await stage.refresh();
    assert.equal(await isSentUnencrypted(), false);
  }
});
