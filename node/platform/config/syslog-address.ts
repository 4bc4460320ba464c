/** Parses the address of a syslog server: `udp://host`, `tcp://host:601`, `tls://host` or `unix:/dev/log`. */

/** RFC 5426 §3.3, RFC 5425 §4.1. Plain TCP has no assigned port, but most servers use 514 (RFC 6587 §3.3). */
const PORTS = { udp: 514, tcp: 514, tls: 6514 } as const;
const SYSLOG_URL = /^(udp|tcp|tls):\/\/(?:\[([0-9a-f:.]+)\]|([a-z0-9_.-]+))(?::(\d{1,5}))?$/i;

export type SyslogAddress =
  | { readonly transport: keyof typeof PORTS; readonly host: string; readonly port: number }
  | { readonly transport: 'unix'; readonly path: string };

export function parseSyslogAddress(text: string): SyslogAddress | null {
  if (text.startsWith('unix:/')) return { transport: 'unix', path: text.slice('unix:'.length) };
  const [, scheme, bracketed, name, portText] = SYSLOG_URL.exec(text) ?? [];
  if (scheme === undefined) return null;
  const transport = scheme.toLowerCase() as keyof typeof PORTS;
  const port = portText === undefined ? PORTS[transport] : Number(portText);
  return port < 1 || port > 65_535 ? null : { transport, host: bracketed ?? name ?? '', port };
}
