/** Sends the setup's test message. It starts at the internal mail server, like all other mail. */

import { randomUUID } from 'node:crypto';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { createRowFinder } from '#node/mail/routing/mailer-table.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { isWildcard } from '#node/platform/config/wildcard-address.ts';
import { createFinding } from './findings.ts';
import { formatServerName, type Server, submitMessage } from './probe-server.ts';
import type { SentTestMail } from './setup-types.ts';

export async function sendTestMail(
  { settings, models }: ServiceDeps,
  input: { readonly sender: string; readonly recipient: string },
  { hasKeyword }: { readonly hasKeyword: boolean },
): Promise<SentTestMail> {
  const sender = parseAddressInput(input.sender);
  const recipient = parseAddressInput(input.recipient);
  if (models.users.findDomain(sender) === null || models.users.findDomain(recipient) !== null)
    throw new AdminRefusal('not-allowed', 'setup.testDirection');
  const sinceMs = Date.now();
  const lines = [
    `From: <${sender}>`,
    `To: <${recipient}>`,
    `Subject: ${hasKeyword ? '[secure] ' : ''}Test of the mail gateway`,
    `Date: ${new Date(sinceMs).toUTCString().replace('GMT', '+0000')}`,
    `Message-ID: <${randomUUID()}@${settings.hostname}>`,
    'MIME-Version: 1.0',
    'Content-Type: text/plain; charset=us-ascii',
    '',
    'This message tests a new mail gateway. No action is needed.',
  ];
  const server = findSubmissionServer(settings, sender);
  if (!server) return { sinceMs, finding: createFinding('send-yourself', sender, 'no route matches it') };
  const refusal = await submitMessage(server, settings, { sender, recipient, lines });
  const finding =
    refusal === null
      ? createFinding('handed-over', formatServerName(server))
      : createFinding('send-yourself', sender, refusal);
  return { sinceMs, finding };
}

function findSubmissionServer(settings: Settings, sender: string): Server | null {
  if (settings.tryOut) {
    const listener = settings.receive.listeners.find(({ zone }) => zone === 'inside');
    if (!listener) return null;
    return {
      host: isWildcard(listener.address) ? '127.0.0.1' : listener.address,
      port: listener.port,
      tls: 'none',
    };
  }
  const row = createRowFinder(settings.send.routes)(sender);
  // The default route leads outside, so the message would bypass the gateway.
  return row === null || row.domain === '*' || row.host.startsWith('mx:') ? null : row;
}
