/** Parses Postfix's XCLIENT command (see its XCLIENT_README), with which a proxy identifies the original client. Pure. */
import { isIP } from 'node:net';
import { isHostName } from './client-address.ts';

/** As advertised in the EHLO reply. */
export const XCLIENT_ATTRIBUTES = ['NAME', 'ADDR', 'PORT', 'PROTO', 'HELO', 'LOGIN', 'DESTADDR', 'DESTPORT'];

/** Null means unavailable. An absent attribute keeps its current value. */
export interface XclientAttributes {
  readonly address?: string | null;
  /** The name that the proxy has verified. */
  readonly name?: string | null;
  readonly port?: number | null;
  readonly isExtended?: boolean;
  readonly helo?: string | null;
  readonly login?: string | null;
  readonly localAddress?: string | null;
  readonly localPort?: number | null;
}

const VALUE_CHARS_MAX = 255;
const NOT_AVAILABLE = /^\[(?:UNAVAILABLE|TEMPUNAVAIL)\]$/i;

/** `line` is the whole command. Returns null if any part is invalid, so that it is never applied partially. */
export function parseXclient(line: string): XclientAttributes | null {
  const tokens = line.split(' ').filter((token) => token !== '');
  let attributes: XclientAttributes = {};
  const seen = new Set<string>();
  for (const token of tokens.slice(1)) {
    const separator = token.indexOf('=');
    const name = token.slice(0, separator).toUpperCase();
    const value = separator === -1 ? undefined : decodeXtext(token.slice(separator + 1));
    const attribute = value === undefined || seen.has(name) ? null : parseAttribute(name, value);
    if (attribute === null) return null;
    attributes = { ...attributes, ...attribute };
    seen.add(name);
  }
  return seen.size === 0 ? null : attributes;
}

/** Returns null if the name is unknown or the value is invalid. */
function parseAttribute(name: string, value: string | null): XclientAttributes | null {
  switch (name) {
    case 'NAME':
      return { name: value !== null && isHostName(value) ? value : null };
    case 'ADDR': {
      const address = parseAddress(value);
      return address === undefined ? null : { address };
    }
    case 'DESTADDR': {
      const localAddress = parseAddress(value);
      return localAddress === undefined ? null : { localAddress };
    }
    case 'PORT': {
      const port = parsePort(value);
      return port === undefined ? null : { port };
    }
    case 'DESTPORT': {
      const localPort = parsePort(value);
      return localPort === undefined ? null : { localPort };
    }
    case 'PROTO':
      return value === null || /^E?SMTP$/i.test(value)
        ? { isExtended: value?.toUpperCase() === 'ESMTP' }
        : null;
    case 'HELO':
      return { helo: value };
    case 'LOGIN':
      return { login: value === '' ? null : value };
    default:
      return null;
  }
}

/** Returns undefined for an invalid address. */
function parseAddress(value: string | null): string | null | undefined {
  if (value === null) return null;
  const address = value.replace(/^IPV6:/i, '').replace(/^::ffff:(?=\d+\.)/i, '');
  return isIP(address) === 0 ? undefined : address;
}

/** Returns undefined for an invalid port. */
function parsePort(value: string | null): number | null | undefined {
  if (value === null) return null;
  return /^\d{1,5}$/.test(value) && Number(value) <= 65_535 ? Number(value) : undefined;
}

/** Decodes `xtext` (RFC 3461 §4). Returns null for an unavailable value and undefined for an invalid one. */
function decodeXtext(encoded: string): string | null | undefined {
  if (NOT_AVAILABLE.test(encoded)) return null;
  const value = encoded.replace(/\+([0-9A-F]{2})/g, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  if (NOT_AVAILABLE.test(value)) return null;
  return value.length > VALUE_CHARS_MAX || /[\x00-\x20\x7f-\x9f]/.test(value) ? undefined : value;
}
