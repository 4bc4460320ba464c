/** `sealgate demo`: the mailbox that captures outgoing mail in demo mode, and the demo recipient. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { arg, type CommandContext, type Commands, command, flag, option, required } from '../core/command.ts';
import { listRows, mutate } from '../core/handlers.ts';
import { formatTime, type Lines, printable, singleLines } from '../core/output.ts';
import { list, oneOf, readBase64, valueType } from '../core/values.ts';

type Message = Output<'mailbox.get'>;

const id = arg('ID');
const ID_DETAILS = 'The first four or more characters of the ID are enough.';
const attachmentFile = valueType('FILE', (path) => ({ name: basename(path), base64: readBase64(path) }));

function printOutcome({ print }: CommandContext, sent: Output<'mailbox.send'>, input: object = {}): void {
  const outcomes = sent.outcomes.map(({ recipient, status, protections, rule }) =>
    [`${recipient}: ${status}`, ...protections, ...(rule === null ? [] : [`rule '${rule}'`])].join('; '),
  );
  print({ ...input, ...sent }, singleLines(outcomes), `see: sealgate demo, sealgate trace ${sent.spoolId}`);
}

function formatMessage({ reading, protection, pdfPassword, spoolId }: Message): Lines {
  const { subject, text, encryption, signature, attachments } = reading;
  const isPdf = protection === 'pdf-encrypted';
  return [
    singleLines(
      subject,
      `encryption: ${isPdf ? 'pdf' : encryption}, signature: ${signature}`,
      pdfPassword && `PDF password: ${pdfPassword.password} (from message ${pdfPassword.noticeId})`,
      attachments.map(({ name, type }) => `attachment: ${name} (${type})`),
      spoolId !== null && `trace: ${spoolId}`,
    ),
    '',
    text,
  ];
}

/** Returns the paths. Never overwrites a file, because the sender chose the names. */
async function saveFiles(
  api: Api,
  message: Message,
  folder: string,
  content: 'source' | 'attachments',
): Promise<string[]> {
  // A download without an attachment's index is the raw message.
  const attachments = content === 'source' ? [undefined] : [...message.reading.attachments.keys()];
  if (attachments.length === 0) throw new CommandFailed('The message has no attachments.');
  const paths: string[] = [];
  for (const attachment of attachments) {
    const { fileName, base64 } = await api.mailbox.download.query({ id: message.id, attachment });
    const path = join(folder, basename(fileName));
    try {
      mkdirSync(folder, { recursive: true });
      writeFileSync(path, Buffer.from(base64, 'base64'), { mode: 0o600, flag: 'wx' });
    } catch (error) {
      throw new CommandFailed(printable(`Cannot save ${path}: ${(error as Error).message}`));
    }
    paths.push(path);
  }
  return paths;
}

/** `mailbox.get` returns only the beginning of a large message. */
async function withFullSource(api: Api, message: Message): Promise<Message> {
  if (!message.truncated) return message;
  const { base64 } = await api.mailbox.download.query({ id: message.id });
  return { ...message, source: Buffer.from(base64, 'base64').toString('latin1'), truncated: false };
}

export const commands: Commands = {
  'demo list': command({
    summary: 'List the messages that the gateway has sent in demo mode',
    run: listRows((api) => api.mailbox.list.query(), {
      id: (r) => r.id,
      time: (r) => formatTime(r.arrivedAtMs),
      sender: (r) => r.sender,
      recipients: (r) => r.recipients.join(' '),
      protection: (r) => r.protection,
      kind: (r) => r.kind,
      subject: (r) => r.subject,
    }),
  }),

  'demo show': command({
    summary: 'Show a message as its recipient would read it',
    details: ID_DETAILS,
    args: { id },
    options: {
      source: flag('Show the raw message instead'),
      save: option('DIR', 'Save the attachments in this directory or, with --source, the raw message'),
    },
    async run({ api, print }, { id, source, save }) {
      const message = await api.mailbox.get.query({ id });
      if (save !== undefined) {
        const saved = await saveFiles(api, message, save, source ? 'source' : 'attachments');
        print({ saved }, singleLines(saved.map((path) => `saved ${path}`)));
      } else if (source) {
        const fullMessage = await withFullSource(api, message);
        print(fullMessage, fullMessage.source);
      } else print(message, formatMessage(message));
    },
  }),

  'demo send': command({
    summary: 'Send a sample message, and show what the rules did with it',
    details: 'Each kind has its own recipient. `content` has health data in an attachment.',
    args: { technology: arg(oneOf(['smime', 'openpgp', 'pdf', 'webmail', 'content'])) },
    async run(context, input) {
      printOutcome(context, await context.api.mailbox.runSample.mutate(input), input);
    },
  }),

  'demo compose': command({
    summary: 'Send your own message, and show what the rules did with it',
    options: {
      from: option('ADDRESS', 'Sender', 'alice@example.org'),
      to: required(list('ADDRESS'), 'Recipients'),
      subject: option('TEXT', 'Subject', ''),
      text: option('TEXT', 'Body', ''),
      attach: option(attachmentFile, 'File to attach'),
    },
    async run(context, { attach, ...message }) {
      printOutcome(context, await context.api.mailbox.send.mutate({ ...message, attachment: attach }));
    },
  }),

  'demo reply': command({
    summary: 'Make the demo recipient send an encrypted reply',
    details: ID_DETAILS,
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
