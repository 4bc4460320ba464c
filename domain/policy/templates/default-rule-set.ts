/** The rule set of a new gateway: nothing is sent unencrypted, and all incoming mail is decrypted and verified. */
import type { RuleSet } from '../rules/rule-set.ts';

/** The default rule set, restricted to what log format 2 supports if the gateway cannot read a newer format. */
export function defaultRuleSetForFormat(format: number): RuleSet {
  if (format > 2) return DEFAULT_RULE_SET;
  const text = JSON.stringify(DEFAULT_RULE_SET);
  return JSON.parse(text.replaceAll('"isBounce"', '"nullSender"').replaceAll('"problems"', 'false'));
}

export const DEFAULT_RULE_SET: RuleSet = {
  version: 1,
  commands: {},
  rules: [
    {
      // A bounce from the internal mail server may quote decrypted content, so it is never sent unencrypted
      // automatically.
      name: 'Bounces to the outside',
      when: { all: [{ direction: 'outgoing' }, { isBounce: true }] },
      passes: [
        { actions: [{ do: 'encrypt', methods: ['smime', 'openpgp'], otherwise: 'hold', headers: 'copied' }] },
      ],
    },
    {
      name: 'Outgoing',
      when: { direction: 'outgoing' },
      passes: [
        {
          actions: [
            { do: 'sign', form: 'clear' },
            { do: 'encrypt', methods: ['smime', 'openpgp'], otherwise: 'back-to-sender', headers: 'copied' },
          ],
        },
      ],
    },
    {
      name: 'Incoming',
      when: { direction: 'incoming' },
      // Users look at the subject, not at the gateway's header fields.
      passes: [{ actions: [{ do: 'decrypt' }, { do: 'verify', tagSubject: 'problems' }] }],
    },
    {
      name: 'Internal',
      when: { direction: 'internal' },
      passes: [{ actions: [{ do: 'nothing' }] }],
    },
  ],
};
