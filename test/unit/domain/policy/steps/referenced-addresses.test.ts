/** The additional recipients that a rule set names. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ruleSetSchema } from '#domain/policy/rules/rule-set.ts';
import { copyRecipients } from '#domain/policy/steps/referenced-addresses.ts';

it('lists each target of copies, forwarding and alerts once', () => {
  const ruleSet = ruleSetSchema.parse({
    version: 1,
    rules: [
      {
        name: 'Archive',
        when: { always: true },
        passes: [
          { deliverTo: 'archive@example.org', actions: [{ do: 'nothing' }] },
          {
            actions: [
              { do: 'nothing' },
              { do: 'forward', to: ['boss@example.org'] },
              { do: 'alert', to: ['archive@example.org'] },
              { do: 'alert', to: ['dpo@example.org'] },
            ],
          },
        ],
      },
    ],
  });
  assert.deepEqual(copyRecipients(ruleSet), ['archive@example.org', 'boss@example.org', 'dpo@example.org']);
});
