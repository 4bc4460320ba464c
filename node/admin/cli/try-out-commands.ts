/** `sealgate try-out …`: the mails that left a gateway in try-out, and its demonstration partner. */

import type { MailboxMail, MailboxRow } from '#node/admin/features/mail/demo/mailbox-service.ts';
import { type Command, type CommandContext, printable, table, timeText, UsageError } from './command.ts';

function idOf({ words: [id] }: CommandContext): string {
  if (!id) throw new UsageError('the id of a mail is needed, as `sealgate try-out` lists it');
  return id;
}

const mailboxList: Command = {
  usage: 'try-out',
  does: 'in the try-out: the mails that left the gateway',
  async run({ admin, print }) {
    const rows = await admin.query<MailboxRow[]>('mailbox.list');
    const cells = rows.map((r) => [
      r.id,
      timeText(r.arrivedAtMs),
      r.sender,
      r.recipients.join(' '),
      r.protection,
      r.subject,
    ]);
    print(rows, table(['id', 'at', 'sender', 'recipients', 'protection', 'subject'], cells));
    return true;
  },
};

const mailboxShow: Command = {
  usage: 'try-out show ID [--source]',
  does: 'a mail as its recipient reads it; `--source`: as it arrived',
  switches: ['source'],
  async run(context) {
    const mail = await context.admin.query<MailboxMail>('mailbox.get', { id: idOf(context) });
    const { subject, text, encryption, signature } = mail.reading;
    const read = [printable(subject), `encryption: ${encryption}, signature: ${signature}`, '', text];
    context.print(
      mail,
      context.options.source ? [mail.source, ...(mail.truncated ? ['(cut off here)'] : [])] : read,
    );
    return true;
  },
};

const mailboxSend: Command = {
  usage: 'try-out send smime|openpgp',
  does: 'sends a sample mail through the gateway to the demonstration partner',
  async run({ admin, print, words: [technology] }) {
    if (technology !== 'smime' && technology !== 'openpgp')
      throw new UsageError('smime or openpgp is needed');
    await admin.change('mailbox.sendSample', { technology });
    print({ technology }, ['sent; see: sealgate try-out']);
    return true;
  },
};

const mailboxAnswer: Command = {
  usage: 'try-out answer ID',
  does: 'lets the demonstration partner answer a mail, encrypted',
  async run(context) {
    const id = idOf(context);
    await context.admin.change('mailbox.answerEncrypted', { id });
    context.print({ id }, ['answered; see: sealgate try-out']);
    return true;
  },
};

const mailboxClear: Command = {
  usage: 'try-out clear',
  does: 'empties the mailbox of the try-out',
  async run({ admin, print }) {
    await admin.change('mailbox.clear', {});
    print({}, ['emptied']);
    return true;
  },
};

export const TRY_OUT_COMMANDS: Readonly<Record<string, Command>> = {
  'try-out': mailboxList,
  'try-out show': mailboxShow,
  'try-out send': mailboxSend,
  'try-out answer': mailboxAnswer,
  'try-out clear': mailboxClear,
};
