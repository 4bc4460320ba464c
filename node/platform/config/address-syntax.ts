/** Parses hand-written route domains, address ranges and hosts. */
import { isIP, isIPv4 } from 'node:net';
import { addressKey, canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';

/**
 * Normalises a route's domain: `@Example.org` → `example.org`, `*.example.net` → `.example.net`. Also accepts an
 * address, or a pattern containing `*`. Returns null if it can never match.
 */
export function parseRouteDomain(input: string): string | null {
  if (input === '*' || input === '*@*') return '*';
  const [, subdomainPrefix, rest = ''] = /^(?:\*?@)?(\*?\.)?(.*)$/.exec(input) ?? [];
  const dot = subdomainPrefix === undefined ? '' : '.';
  if (rest.includes('@')) {
    const mailbox = parseMailbox(input);
    return mailbox.ok && !input.includes('*') ? addressKey(mailbox.address.text) : null;
  }
  if (!rest.includes('*')) {
    const domain = canonicalDomain(rest);
    return domain === null ? null : `${dot}${domain}`;
  }
  // Substitute a letter for the wildcard to check that the rest is a valid domain.
  const isValid = /^[\x21-\x7e]+$/.test(rest) && canonicalDomain(rest.replaceAll('*', 'x')) !== null;
  return isValid ? `${dot === '' ? '' : '*.'}${rest.toLowerCase()}` : null;
}

/** Splits a string such as `10.0.0.0/8, 192.0.2.1` into a list. Other values are left for the schema to reject. */
export function splitRangeList(value: unknown): unknown {
  const items = typeof value === 'string' ? [value] : value;
  if (!Array.isArray(items)) return value;
  return items.flatMap((item) =>
    typeof item === 'string' ? item.split(/[,;\s]+/).filter((part) => part !== '') : [item],
  );
}

export function isRange(text: string): boolean {
  const [address = '', prefix, ...extra] = text.split('/');
  const bits = isIP(address) === 6 ? 128 : 32;
  return (
    isIP(address) !== 0 &&
    extra.length === 0 &&
    (prefix === undefined || (/^\d{1,3}$/.test(prefix) && Number(prefix) <= bits))
  );
}

const SMTP_PORT = 25;
const PORT_MAX = 65_535;
const PROXY_NAMES = ['loopback', 'linklocal', 'uniquelocal'];

/**
 * Whether Fastify accepts it: a range, a range with a dotted netmask, or one of three names. Anything else stops it
 * from starting.
 */
export function isProxyRange(text: string): boolean {
  if (PROXY_NAMES.includes(text)) return true;
  const [address = '', mask = ''] = text.split('/');
  if (isIPv4(mask)) {
    const bits = mask.split('.').map((byte) => Number(byte).toString(2).padStart(8, '0'));
    return isIPv4(address) && /^1+0*$/.test(bits.join('')) && text === `${address}/${mask}`;
  }
  return isRange(text) && !/\/0+$/.test(text);
}

export interface HostAndPort {
  readonly host: string;
  readonly port: number | null;
}

/** Parses `relay.example:2525`, `[192.0.2.1]:25` or `smtp://relay.example`. Returns null if there is no host name or address. */
export function parseHost(input: string): HostAndPort | null {
  const text = input.trim();
  if (isIP(text) !== 0) return { host: text, port: null };
  // `smtp:[host]:port` is the syntax of Postfix's transport table.
  const parts =
    /^(?:smtp:\/\/|smtp:(?=\[))?(?:\[(?:IPv6:)?([^\s/@[\],;]+)\]|([^\s:/@[\],;]+))(?::(\d{1,5}))?\/?$/i.exec(
      text,
    );
  const [, bracketed = '', plain = '', port] = parts ?? [];
  if (parts === null || (bracketed.includes(':') && isIP(bracketed) === 0)) return null;
  if (port !== undefined && (Number(port) === 0 || Number(port) > PORT_MAX)) return null;
  return { host: bracketed || plain, port: port === undefined ? null : Number(port) };
}

/** Like `parseHost`, but also accepts `mx:example.net` and `mx:*` for a domain's MX hosts. */
export function parseNextHop(input: string): HostAndPort | null {
  const [, domain = '', port] =
    /^mx:(\*|[^\s:/@[\],;*]*[^\s:/@[\],;*\d][^\s:/@[\],;*]*)(?::(\d{1,5}))?$/i.exec(input.trim()) ?? [];
  if (domain === '') return parseHost(input);
  const name = domain === '*' ? domain : canonicalDomain(domain);
  if (name === null || Number(port ?? SMTP_PORT) === 0 || Number(port ?? SMTP_PORT) > PORT_MAX) return null;
  return { host: `mx:${name}`, port: port === undefined ? null : Number(port) };
}

/** For a host name or address as it is configured. For a client's address, use `isLoopbackPeer`. */
export const isLoopback = (address: string): boolean =>
  (isIPv4(address) && address.startsWith('127.')) || address === '::1' || address === 'localhost';
