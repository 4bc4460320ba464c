/** `sealgate policy exempt`: exempts senders or recipients from rules that encrypt. In the API, `book` is a rule set. */

import { splitAddressInput } from '#domain/formats/address/address-input.ts';
import { isSameJson } from '#domain/kernel/canonical-json.ts';
import { SECURE } from '#domain/policy/commands/subject-commands.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { command, flag, option, optionalReason, optionalVariadicArg, UsageError } from '../core/command.ts';
import { printable } from '../core/output.ts';
import { splitList } from '../core/values.ts';
import { organisation } from './policy-explain.ts';

const quoteNames = (names: readonly string[]): string =>
  names.map((name) => `'${printable(name)}'`).join(', ');

/** Drops display names. Other text may have a regular expression, which only `splitList` leaves intact. */
const splitAddresses = (text: string): string[] =>
  text.includes('<') ? splitAddressInput(text) : splitList(text);

export const exemptCommand = command({
  summary: 'Exempt senders or recipients from rules that encrypt or check recipients, in the draft',
  details:
    'RULE names a rule to exempt them from; without one, the command lists the choices. They are no longer exempt from any other rule. A subject command, the Encrypt button and a protected conversation always override an exemption from encryption.',
  args: { rules: optionalVariadicArg('RULE') },
  options: {
    sender: option('ADDRESSES', 'Senders whose mail is exempt', ''),
    recipient: option('ADDRESSES', 'Recipients or domains whose mail is exempt', ''),
    remove: flag('End the exemption'),
    organisation,
    reason: optionalReason,
  },
  async run({ api, print }, { rules = [], sender, recipient, remove, organisation, reason }) {
    const addresses = splitAddresses(sender || recipient);
    if (addresses.length === 0 || (sender && recipient))
      throw new UsageError('give either --sender or --recipient');
    if (remove && rules.length > 0) throw new UsageError('--remove takes no RULE');
    const { version, draft, published } = await api.policy.state.query({ organisation });
    const current = (draft ?? published)?.book;
    if (!current) throw new CommandFailed('No rules are published. Start with `policy template`.');
    const choices = await api.policy.exemptableRules.mutate({ book: current });
    if (!remove && rules.length === 0)
      throw new CommandFailed(
        choices.length > 0
          ? `Name the rules to exempt them from: ${quoteNames(choices.map(({ name }) => name))}.`
          : 'These rules encrypt only on request, so there is nothing to exempt anyone from.',
      );
    const kind = sender ? 'exceptSender' : 'exceptRecipient';
    const { book } = await api.policy.withExemption.mutate({ book: current, kind, addresses, rules });
    if (isSameJson(book, current))
      throw new CommandFailed(remove ? 'There is no such exemption.' : 'This exemption already exists.');
    await api.policy.saveDraft.mutate({ organisation, book, version, reason });
    const mail = `mail ${sender ? 'from' : 'to'} ${printable(addresses.join(', '))}`;
    const encrypting = choices.filter(({ asksSender }) => !asksSender);
    const liftsEncryption = encrypting.some(({ name }) => rules.includes(name));
    const remaining = encrypting.filter(({ name, isMonitor }) => !isMonitor && !rules.includes(name));
    print(
      { saved: true, rules },
      `saved as draft: ${mail} is ${remove ? 'no longer exempt' : `exempt from ${quoteNames(rules)}`}`,
      liftsEncryption &&
        remaining.length > 0 &&
        `These rules can still encrypt it: ${quoteNames(remaining.map(({ name }) => name))}.`,
      liftsEncryption &&
        !Object.hasOwn(book.commands, SECURE) &&
        'These rules do not define the keyword [secure], so it will not encrypt these messages.',
      'To apply it, run sealgate policy publish.',
    );
  },
});
