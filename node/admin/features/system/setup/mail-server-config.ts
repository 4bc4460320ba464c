/** Generates the commands that make the internal mail server send all outgoing mail to the gateway. */
import { isIPv6 } from 'node:net';
import type { Answers } from '#domain/admin/setup/first-run.ts';
import type { Settings } from '#node/platform/config/settings.ts';

interface Listener {
  readonly host: string;
  readonly port: number;
}

/** The gateway's internal listener, as another host addresses it. */
export function internalListener({ receive, hostname }: Settings): Listener | null {
  const listener = receive.listeners.find(({ zone }) => zone === 'inside');
  if (!listener) return null;
  return {
    host: ['0.0.0.0', '::'].includes(listener.address) ? hostname : listener.address,
    port: listener.port,
  };
}

export function mailServerConfig({ mailServer }: Answers, { host, port }: Listener): string | null {
  if (mailServer?.kind === 'postfix')
    return [
      `postconf -e 'relayhost = [${isIPv6(host) ? 'ipv6:' : ''}${host}]:${port}'`,
      `postconf -e 'smtp_tls_security_level = may'`,
      'postfix reload',
    ].join('\n');
  if (mailServer?.kind !== 'exchange') return null;
  return [
    `New-SendConnector -Name 'Sealgate' -Usage Custom -AddressSpaces 'SMTP:*;1' -DNSRoutingEnabled $false -SmartHosts '${host}' -Port ${port} -SmartHostAuthMechanism None`,
    '# Mail can bypass the gateway through any other connector in this list. Disable those that you do not need:',
    'Get-SendConnector | Format-Table Name, AddressSpaces, Enabled',
  ].join('\n');
}
