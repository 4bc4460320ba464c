/** The message of a dry run, and the request that evaluates it. */

import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';
import type { DryRunDecision } from '#ui/api/types.ts';
import { fileAsBase64 } from '#ui/components/files.ts';
import { fromWallTime } from '#ui/components/time-zone.ts';
import { splitList } from '#ui/components/use-form.ts';

export interface TestMessage {
  /** A message file. If set, it supplies everything except the connection details and the envelope. */
  readonly file: File | null;
  readonly zone: 'inside' | 'outside';
  readonly tls: boolean;
  /** In the gateway's time zone, as given by the input. Empty means now. */
  readonly receivedAt: string;
  readonly sender: string;
  readonly recipients: string;
  readonly subject: string;
  readonly text: string;
  readonly sizeKb: number;
  readonly attachment: string;
  readonly priority: string;
  /** Empty if the message has no Sensitivity field. */
  readonly sensitivity: string;
  readonly encrypted: boolean;
  readonly signed: boolean;
  readonly calendar: boolean;
}

const KILOBYTE = 1024;
const DEFAULT_SIZE_KB = 20;
const FILE_BYTES_MAX = 10 * KILOBYTE * KILOBYTE; // The server's limit.
const SNIFF_BYTES = 1000; // Enough for the first field's name, and an mbox `From ` line before it.

export const EMPTY_MESSAGE: TestMessage = {
  file: null,
  zone: 'inside',
  tls: false,
  receivedAt: '',
  sender: '',
  recipients: '',
  subject: '',
  text: '',
  sizeKb: DEFAULT_SIZE_KB,
  attachment: '',
  priority: 'normal',
  sensitivity: '',
  encrypted: false,
  signed: false,
  calendar: false,
};

export async function evaluateMessage(
  message: TestMessage,
  /** The rule set to evaluate. */
  target: { readonly book: 'published' | 'draft'; readonly organisation?: string },
): Promise<readonly DryRunDecision[]> {
  const { file, zone, tls, receivedAt, subject, encrypted, signed, calendar } = message;
  const receivedTime = receivedAt === '' ? {} : { receivedAtMs: fromWallTime(receivedAt) };
  const connection = { zone, listener: zone, tls, ...receivedTime };
  const envelope = {
    sender: message.sender.trim(),
    recipients: splitList(message.recipients),
  };
  if (file !== null) {
    if (file.size > FILE_BYTES_MAX) throw new TextError('dryRun.tooBig');
    if (!(await startsWithHeaderField(file))) throw new TextError('dryRun.noMail');
    const base64 = await fileAsBase64(file);
    return api.policy.explainFile.mutate({ ...target, file: { ...connection, ...envelope, base64 } });
  }
  const attachment = message.attachment.trim();
  const headers = [
    { name: 'Importance', value: message.priority },
    { name: 'Sensitivity', value: message.sensitivity },
  ];
  return api.policy.explain.mutate({
    ...target,
    mail: {
      ...connection,
      ...envelope,
      subject,
      ...(message.text !== '' && { text: message.text }),
      sizeBytes: message.sizeKb * KILOBYTE,
      encrypted,
      signed,
      calendar,
      headers: headers.filter(({ value }) => value !== '' && value !== 'normal'),
      attachments: attachment === '' ? [] : [{ name: attachment, type: '' }],
    },
  });
}

/** A quick check that the file starts with a header field. The server validates it fully. */
async function startsWithHeaderField(file: File): Promise<boolean> {
  const start = await file.slice(0, SNIFF_BYTES).text();
  return /^(?:>?From [^\r\n]*\r?\n)?[!-9;-~]+[ \t]*:/.test(start);
}
