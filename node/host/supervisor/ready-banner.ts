/** Prints the gateway's addresses to standard output, once all processes are ready. */

import { loopbackUrl, readPairingOffer } from '#node/partners/webmail/protocol/built-in-offer.ts';
import { usesTls } from '#node/pki/tls/shared-certificate-file.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { isProcessEnabled } from './process-table.ts';

export function printReadyBanner({ settings, layout }: ProcessContext): void {
  const { listeners } = settings.receive;
  const lines = [
    `Sealgate is ready.`,
    `  Admin page   ${formatUrl(settings.web, usesTls(settings, layout, 'web'))}`,
    ...listeners.map(
      (listener) => `  Mail ${listener.zone.padEnd(8)}${bracketHost(listener.address)}:${listener.port}`,
    ),
  ];
  if (settings.portal)
    lines.push(`  Portal       ${formatUrl(settings.portal, usesTls(settings, layout, 'portal'))}`);
  if (settings.webmail)
    lines.push(`  Webmail      ${formatUrl(settings.webmail, usesTls(settings, layout, 'webmail'))}`);
  const demoWebmail =
    settings.hasDemoWebmail && isProcessEnabled('webmail', settings, layout) && readPairingOffer(layout);
  if (demoWebmail) lines.push(`  Webmail      ${loopbackUrl(demoWebmail.port)}`);
  if (settings.tryOut)
    lines.push('  Demo mode: no mail leaves this machine. Sent messages appear in the demo mailbox.');
  console.log(lines.join('\n'));
}

function formatUrl({ address, port }: Pick<Settings['web'], 'address' | 'port'>, isTls: boolean): string {
  return `${isTls ? 'https' : 'http'}://${bracketHost(address)}:${port}/`;
}
