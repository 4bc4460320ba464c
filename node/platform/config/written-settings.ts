/** Settings that hold lists or names as people write them: routes by domain, ranges of addresses, hosts. */
import { isIP, isIPv4 } from 'node:net';
import { addressKey, canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';

/**
 * Domain of a route in the form that addresses have here: `@Example.org` → `example.org`, `*.example.net` → `.example.net`.
 * An address and a text with `*` in its middle are taken, too. Null when it can never fit an address.
 */
export function routeDomain(written: string): string | null {
  if (written === '*' || written === '*@*') return '*';
  const [, below, rest = ''] = /^(?:\*?@)?(\*?\.)?(.*)$/.exec(written) ?? [];
  const dot = below === undefined ? '' : '.';
  if (rest.includes('@')) {
    const mailbox = parseMailbox(written);
    return mailbox.ok && !written.includes('*') ? addressKey(mailbox.address.text) : null;
  }
  if (!rest.includes('*')) {
    const domain = canonicalDomain(rest);
    return domain === null ? null : `${dot}${domain}`;
  }
  // Any letter stands for what is left open: the text around it must be one of a domain.
  const isOne = /^[\x21-\x7e]+$/.test(rest) && canonicalDomain(rest.replaceAll('*', 'x')) !== null;
  return isOne ? `${dot === '' ? '' : '*.'}${rest.toLowerCase()}` : null;
}

/** `10.0.0.0/8, 192.0.2.1` in one text is a list, too. What is no text is left to the schema. */
export function rangeList(value: unknown): unknown {
  const items = typeof value === 'string' ? [value] : value;
  if (!Array.isArray(items)) return value;
  return items.flatMap((item) =>
    typeof item === 'string' ? item.split(/[,;\s]+/).filter((part) => part !== '') : [item],
  );
}

export function isRange(text: string): boolean {
  const [address = '', prefix, ...more] = text.split('/');
  const bits = isIP(address) === 6 ? 128 : 32;
  return (
    isIP(address) !== 0 &&
    more.length === 0 &&
    (prefix === undefined || (/^\d{1,3}$/.test(prefix) && +prefix <= bits))
  );
}

const PROXY_NAMES = ['loopback', 'linklocal', 'uniquelocal'];

/** As the web framework takes them: ranges, also with a mask in full, and three names. It does not start with any other. */
export function isProxyRange(text: string): boolean {
  if (PROXY_NAMES.includes(text)) return true;
  const [address = '', mask = ''] = text.split('/');
  if (isIPv4(mask)) {
    const bits = mask.split('.').map((byte) => Number(byte).toString(2).padStart(8, '0'));
    return isIPv4(address) && /^1+0*$/.test(bits.join('')) && text === `${address}/${mask}`;
  }
  return isRange(text) && !/\/0+$/.test(text);
}

export interface WrittenHost {
  readonly host: string;
  readonly port: number | null;
}

/** `relay.example:2525`, `[192.0.2.1]:25`, `smtp://relay.example`. Null when no host name or address is in it. */
export function writtenHost(written: string): WrittenHost | null {
  const text = written.trim();
  if (isIP(text) !== 0) return { host: text, port: null };
  // smtp:[host]:port is how the transport table of Postfix says it.
  const parts =
    /^(?:smtp:\/\/|smtp:(?=\[))?(?:\[(?:IPv6:)?([^\s/@[\],;]+)\]|([^\s:/@[\],;]+))(?::(\d{1,5}))?\/?$/i.exec(
      text,
    );
  const [, bracketed = '', plain = '', port] = parts ?? [];
  if (parts === null || (bracketed.includes(':') && isIP(bracketed) === 0)) return null;
  if (port !== undefined && (Number(port) === 0 || Number(port) > 65_535)) return null;
  return { host: bracketed || plain, port: port === undefined ? null : Number(port) };
}

/** As `writtenHost`, and `mx:example.net` or `mx:*` for the MX hosts of a domain. */
export function writtenHop(written: string): WrittenHost | null {
  const [, domain = '', port] =
    /^mx:(\*|[^\s:/@[\],;*]*[^\s:/@[\],;*\d][^\s:/@[\],;*]*)(?::(\d{1,5}))?$/i.exec(written.trim()) ?? [];
  if (domain === '') return writtenHost(written);
  const name = domain === '*' ? domain : canonicalDomain(domain);
  if (name === null || Number(port ?? 25) === 0 || Number(port ?? 25) > 65_535) return null;
  return { host: `mx:${name}`, port: port === undefined ? null : Number(port) };
}

/** Only this machine can reach what listens there. */
export const isLoopback = (address: string): boolean =>
  (isIPv4(address) && address.startsWith('127.')) || address === '::1' || address === 'localhost';
