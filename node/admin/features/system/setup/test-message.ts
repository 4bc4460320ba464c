/** The test mail of the first run: it takes the way of all mail, so it begins at the own mail server. */
import { randomUUID } from 'node:crypto';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { rowFinder } from '#node/mail/routing/mailer-table.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { found } from './findings.ts';
import { internalListener } from './mail-server-config.ts';
import { handOver, type Server, serverName } from './probe-server.ts';
import type { SentTestMail } from './setup-types.ts';

function firstServer(settings: Settings, sender: string): Server | null {
  if (settings.tryOut) {
    const listener = internalListener({ ...settings, hostname: '127.0.0.1' });
    return listener && { ...listener, tls: 'none' };
  }
  const row = rowFinder(settings.send.routes)(sender);
  // The route for all others leads away: the mail would leave past the gateway.
  return row === null || row.domain === '*' || row.host.startsWith('mx:') ? null : row;
}

export async function sendTestMail(
  { settings, models }: ServiceDeps,
  input: { readonly sender: string; readonly recipient: string },
): Promise<SentTestMail> {
  const [sender, recipient] = [addressOf(input.sender), addressOf(input.recipient)];
  if (models.people.domainOf(sender) === null || models.people.domainOf(recipient) !== null)
    throw new AdminRefusal(
      'not-allowed',
      'The sender has to be in one of your mail domains, the recipient outside.',
    );
  const sinceMs = Date.now();
  const lines = [
    `From: <${sender}>`,
    `To: <${recipient}>`,
    'Subject: Test of the mail gateway',
    `Date: ${new Date(sinceMs).toUTCString().replace('GMT', '+0000')}`,
    `Message-ID: <${randomUUID()}@${settings.hostname}>`,
    'MIME-Version: 1.0',
    'Content-Type: text/plain; charset=us-ascii',
    '',
    'This mail tests a new mail gateway. Nothing is to be done.',
  ];
  const server = firstServer(settings, sender);
  if (!server) return { sinceMs, finding: found('send-yourself', sender, 'no route names it') };
  const refusal = await handOver(server, settings, { sender, recipient, lines });
  const finding =
    refusal === null ? found('handed-over', serverName(server)) : found('send-yourself', sender, refusal);
  return { sinceMs, finding };
}
