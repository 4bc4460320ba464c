/** `sealgate demo`: the mailbox that captures outgoing mail in demo mode, and the demo recipient. */
import { arg, type Commands, command, flag } from '../core/command.ts';
import { listRows, mutate } from '../core/handlers.ts';
import { formatTime, printable } from '../core/output.ts';
import { oneOf } from '../core/values.ts';

const id = arg('ID');

export const commands: Commands = {
  'demo list': command({
    summary: 'List the messages that the gateway has sent in demo mode',
    run: listRows((api) => api.mailbox.list.query(), {
      id: (r) => r.id,
      time: (r) => formatTime(r.arrivedAtMs),
      sender: (r) => r.sender,
      recipients: (r) => r.recipients.join(' '),
      protection: (r) => r.protection,
      subject: (r) => r.subject,
    }),
  }),

  'demo show': command({
    summary: 'Show a message as its recipient would read it',
    args: { id },
    options: { source: flag('Show the raw message instead') },
    async run({ api, print }, { id, source }) {
      const message = await api.mailbox.get.query({ id });
      const { subject, text, encryption, signature } = message.reading;
      print(
        message,
        source
          ? [message.source, message.truncated && '(truncated)']
          : [printable(subject), `encryption: ${encryption}, signature: ${signature}`, '', text],
      );
    },
  }),

  'demo send': command({
    summary: 'Send a sample message to the demo recipient',
    args: { technology: arg(oneOf(['smime', 'openpgp'])) },
    run: mutate((api) => api.mailbox.sendSample, 'sent; see: sealgate demo'),
  }),

  'demo reply': command({
    summary: 'Make the demo recipient send an encrypted reply',
    args: { id },
    run: mutate((api) => api.mailbox.answerEncrypted, 'replied; see: sealgate demo'),
  }),

  'demo clear': command({
    summary: 'Empty the demo mailbox',
    async run({ api, print }) {
      await api.mailbox.clear.mutate();
      print({}, 'emptied');
    },
  }),
};
