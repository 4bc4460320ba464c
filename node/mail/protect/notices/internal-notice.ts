/** A mail of the gateway about what ends soon, to somebody inside. */

import { reportDomain } from '#domain/mail/report-domain.ts';
import type { ExpiryDeps } from '#node/pki/ca/expiries.ts';
import { noticePieces, ownMails } from './system-mail.ts';

export interface EndingMail {
  readonly to: string;
  readonly subject: string;
  readonly lines: readonly string[];
}

export async function sendEndingMail(
  { settings, layout, models, nowMs }: ExpiryDeps & { readonly nowMs: () => number },
  { to, subject, lines }: EndingMail,
): Promise<void> {
  const atMs = nowMs();
  await ownMails({ layout, hostname: settings.hostname, nowMs })({
    id: `endings ${settings.node} ${atMs} ${to}`,
    spoolId: `${settings.node}.0.endings`,
    kind: 'notice',
    sender: null,
    to,
    zone: 'inside',
    pieces: noticePieces(() => atMs, {
      from: `MAILER-DAEMON@${reportDomain(to, settings.hostname, models.people.organisationOf(to))}`,
      to,
      subject,
      text: lines.join('\n'),
    }),
  });
}
