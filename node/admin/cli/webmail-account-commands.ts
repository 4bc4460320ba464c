/** `sealgate webmail accounts …`: the accounts of partners, in the words of the page. */
import type {
  WebmailAccountEventRow,
  WebmailAccountRow,
} from '#node/partners/webmail-accounts/manage-accounts.ts';
import { type Command, type CommandContext, needed, table, timeText, UsageError } from './command.ts';
import { longList, pagedRows, shownOf } from './list-options.ts';

/** What the gateway calls them → what an operator types and reads. */
const STATES: Readonly<Record<WebmailAccountRow['state'], string>> = {
  invited: 'invited',
  told: 'waiting',
  chosen: 'in-use',
  closed: 'closed',
};
const SORTS = { partner: 'address', state: 'state' };

function addressIn({ words: [address] }: CommandContext): string {
  if (!address) throw new UsageError('the address of the partner is needed');
  return address;
}

export const webmailAccounts = longList(SORTS, {
  usage: 'webmail accounts [--search TEXT] [--state WORD]',
  does: `accounts of partners, and whether they have signed in. States: ${Object.values(STATES).join(', ')}`,
  options: ['search', 'state'],
  async run(context) {
    const { print, options } = context;
    const [state = null] = Object.entries(STATES).find(([, word]) => word === options.state) ?? [];
    if (options.state !== undefined && state === null)
      throw new UsageError(`--state is one of ${Object.values(STATES).join(', ')}`);
    const search = String(options.search ?? '');
    const asked = { search, state };
    const page = await pagedRows<WebmailAccountRow>(context, SORTS, 'webmail.accounts', asked);
    const cells = page.rows.map((r) => [
      r.address,
      STATES[r.state],
      timeText(r.openedAtMs),
      timeText(r.passwordAtMs),
    ]);
    print(page, [...table(['partner', 'state', 'opened', 'password since'], cells), shownOf(page)]);
    return true;
  },
});

export const webmailHistory: Command = {
  usage: 'webmail history PARTNER',
  does: 'what happened to an account, newest first: who did it, and why',
  async run(context) {
    const address = addressIn(context);
    const events = await context.admin.query<WebmailAccountEventRow[]>('webmail.history', { address });
    const cells = events.map(({ atMs, kind, actor, reason }) => [timeText(atMs), kind, actor, reason]);
    context.print(
      events,
      events.length > 0
        ? table(['at', 'what', 'who', 'why'], cells)
        : [`${address} has never had an account.`],
    );
    return events.length > 0;
  },
};

export const webmailResetPassword: Command = {
  usage: 'webmail reset-password PARTNER --reason TEXT',
  does: 'makes a new first password and shows it once; no mail is lost',
  options: ['reason'],
  async run(context) {
    const request = { address: addressIn(context), reason: needed(context, 'reason') };
    const { password } = await context.admin.change<{ password: string }>('webmail.resetPassword', request);
    context.print({ password }, [password]);
    return true;
  },
};

export const webmailReopen: Command = {
  usage: 'webmail reopen PARTNER --reason TEXT',
  does: 'opens a closed account again, with the mails that still lie in it, and shows its new password once',
  options: ['reason'],
  async run(context) {
    const request = { address: addressIn(context), reason: needed(context, 'reason') };
    const { password } = await context.admin.change<{ password: string }>('webmail.reopen', request);
    context.print({ password }, [password]);
    return true;
  },
};

export const webmailRecall: Command = {
  usage: 'webmail recall MAIL PARTNER --reason TEXT',
  does: 'takes back an unread mail from a mailbox; MAIL is its id in `trace`. The sender is told what became of it',
  options: ['reason'],
  async run(context) {
    const [spoolId, recipient] = context.words;
    if (!spoolId || !recipient)
      throw new UsageError('the id of a mail and the address of the partner are needed');
    await context.admin.change('webmail.recall', { spoolId, recipient, reason: needed(context, 'reason') });
    context.print({ spoolId, recipient }, ['the webmail servers are asked; `trace` shows what they say']);
    return true;
  },
};

export const webmailClose: Command = {
  usage: 'webmail close PARTNER --reason TEXT',
  does: 'closes an account: nobody signs in any more; the next mail opens a new one',
  options: ['reason'],
  async run(context) {
    const address = addressIn(context);
    await context.admin.change('webmail.close', { address, reason: needed(context, 'reason') });
    context.print({ address }, ['closed']);
    return true;
  },
};

export const webmailRemoveSecondStep: Command = {
  usage: 'webmail remove-second-step PARTNER --reason TEXT',
  does: 'removes authenticator app, passkeys and recovery codes of a partner who has lost them; the password stays',
  options: ['reason'],
  async run(context) {
    const address = addressIn(context);
    await context.admin.change('webmail.removeSecondStep', { address, reason: needed(context, 'reason') });
    context.print({ address }, ['removed; the partner signs in without it, and is told by mail']);
    return true;
  },
};
