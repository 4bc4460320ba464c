/**
 * The rule book a new gateway starts with: nothing leaves in clear, everything that comes in is opened and checked.
 */
import type { RuleSet } from './rule-set.ts';

/** The same in the words of format 2 of the log, for a gateway that reads no newer one. */
export function defaultRuleSetIn(format: number): RuleSet {
  if (format > 2) return DEFAULT_RULE_SET;
  const text = JSON.stringify(DEFAULT_RULE_SET);
  return JSON.parse(text.replaceAll('"isBounce"', '"nullSender"').replaceAll('"problems"', 'false'));
}

export const DEFAULT_RULE_SET: RuleSet = {
  version: 1,
  commands: {},
  rules: [
    {
      // A bounce of the own mail server may quote what we decrypted: it never leaves in clear by itself.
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
      // Readers look at the subject, not at our header fields.
      passes: [{ actions: [{ do: 'decrypt' }, { do: 'verify', tagSubject: 'problems' }] }],
    },
    {
      name: 'Internal',
      when: { direction: 'internal' },
      passes: [{ actions: [{ do: 'nothing' }] }],
    },
  ],
};
