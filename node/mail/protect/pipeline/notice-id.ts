/** Message-IDs of the notices about one mail: the same on a second run, so that a mail program shows no second one. */
import { createHash } from 'node:crypto';
import type { ReceivedMail } from '#domain/mail/line.ts';
import type { LinePorts } from './line-ports.ts';

export function noticeId(
  { header }: Pick<ReceivedMail, 'header'>,
  key: string,
  to: string,
  { settings }: Pick<LinePorts, 'settings'>,
): string {
  const digest = createHash('sha256').update(`${header.spoolId}|${key}|${to}`).digest('hex');
  return `<${digest.slice(0, 32)}@${settings.hostname}>`;
}
