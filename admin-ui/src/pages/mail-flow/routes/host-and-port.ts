/** Formats a route's server. `host` may be an IPv6 address, or already include the port. */
export function formatHostAndPort({ host, port }: { host: string; port?: number }): string {
  if (port === undefined) return host;
  if (/^[\da-f]*:[\da-f.]*:[\da-f:.]*$/i.test(host)) return `[${host}]:${port}`;
  return host.endsWith(`:${port}`) ? host : `${host}:${port}`;
}
