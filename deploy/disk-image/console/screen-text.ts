/** Renders the console screen as 80 columns by 24 lines of ASCII. */
import type { AdminUiEndpoint, ConsoleStatus } from './status.ts';

const ADDRESSES_MAX = 4; // More would push the top off the screen.
const FINGERPRINT_LINE_CHARS = 48; // 16 of the fingerprint's 32 bytes.

const bracketIpv6 = (host: string): string => (host.includes(':') ? `[${host}]` : host);

function formatAdminUiLines(
  { address, port, fingerprint }: AdminUiEndpoint,
  addresses: readonly string[],
): string[] {
  const hosts = ['0.0.0.0', '::'].includes(address) ? addresses.slice(0, ADDRESSES_MAX) : [address];
  const scheme = fingerprint ? 'https' : 'http';
  const urls = hosts.map((host) => `    ${scheme}://${bracketIpv6(host)}:${port}/`);
  if (!fingerprint) return ['Admin page:', ...urls];
  return [
    'Admin page:',
    ...urls,
    '',
    'If the browser warns, compare the SHA-256 fingerprint of the certificate:',
    `    ${fingerprint.slice(0, FINGERPRINT_LINE_CHARS)}`,
    `    ${fingerprint.slice(FINGERPRINT_LINE_CHARS)}`,
  ];
}

function formatStatusLines(status: ConsoleStatus | null): string[] {
  if (!status) return ['Waiting for the network (DHCP).'];
  const { addresses, page: adminUi, firstPassword } = status;
  if (addresses.length === 0) return ['This machine has no network address.'];
  const addressLine = `Address: ${addresses.slice(0, ADDRESSES_MAX).join(', ')}`;
  if (status.isWebmailOnly)
    return [
      addressLine,
      '',
      'This machine is in webmail-only mode. To check it, log in and run:',
      '    sealgate status',
    ];
  if (!adminUi)
    return [
      addressLine,
      '',
      'Waiting for the gateway. If this persists, log in and run:',
      "    journalctl -u 'sealgate*'",
    ];
  if (!firstPassword) return formatAdminUiLines(adminUi, addresses);
  return [
    ...formatAdminUiLines(adminUi, addresses),
    '',
    `First sign-in: name admin, password ${firstPassword}`,
    'You will be asked to choose a new password. The setup wizard follows.',
  ];
}

export function renderScreen(status: ConsoleStatus | null, hasRootPassword: boolean): string {
  const choices = hasRootPassword
    ? ['l  log in (then change the network with: sealgate-console network)']
    : ['n  change the network', 'p  set a password for root, which locks this menu'];
  const lines = ['Sealgate email encryption gateway', '', ...formatStatusLines(status), '', ...choices, ''];
  // Some of this text comes from gateway processes, which must not be able to send control sequences to root's
  // terminal.
  return lines.map((line) => `${line.replace(/[^ -~]/g, '?')}\n`).join('');
}
