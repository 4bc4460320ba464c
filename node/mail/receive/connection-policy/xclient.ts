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
  const client: MutableClient = {};
  const seen = new Set<string>();
  for (const token of tokens.slice(1)) {
    const separator = token.indexOf('=');
    const name = token.slice(0, separator).toUpperCase();
    const value = separator === -1 ? undefined : decodeXtext(token.slice(separator + 1));
    if (value === undefined || seen.has(name) || !setAttribute(client, name, value)) return null;
    seen.add(name);
  }
  return seen.size === 0 ? null : client;
}

type MutableClient = { -readonly [K in keyof XclientAttributes]: XclientAttributes[K] };

function setAttribute(client: MutableClient, name: string, value: string | null): boolean {
  switch (name) {
    case 'NAME':
      client.name = value !== null && isHostName(value) ? value : null;
      return true;
    case 'ADDR':
      client.address = value === null ? null : parseAddress(value);
      return client.address !== undefined;
    case 'DESTADDR':
      client.localAddress = value === null ? null : parseAddress(value);
      return client.localAddress !== undefined;
    case 'PORT':
      client.port = value === null ? null : Number(value);
      return isPort(value);
    case 'DESTPORT':
      client.localPort = value === null ? null : Number(value);
      return isPort(value);
    case 'PROTO':
      client.isExtended = value?.toUpperCase() === 'ESMTP';
      return value === null || /^E?SMTP$/i.test(value);
    case 'HELO':
      client.helo = value;
      return true;
    case 'LOGIN':
      client.login = value === '' ? null : value;
      return true;
    default:
      return false;
  }
}

function parseAddress(value: string): string | undefined {
  const address = value.replace(/^IPV6:/i, '').replace(/^::ffff:(?=\d+\.)/i, '');
  return isIP(address) === 0 ? undefined : address;
}

const isPort = (value: string | null): boolean =>
  value === null || (/^\d{1,5}$/.test(value) && Number(value) <= 65_535);

/** Decodes `xtext` (RFC 3461 §4). Returns null for an unavailable value and undefined for an invalid one. */
function decodeXtext(encoded: string): string | null | undefined {
  if (NOT_AVAILABLE.test(encoded)) return null;
  const value = encoded.replace(/\+([0-9A-F]{2})/g, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  if (NOT_AVAILABLE.test(value)) return null;
  return value.length > VALUE_CHARS_MAX || /[\x00-\x20\x7f-\x9f]/.test(value) ? undefined : value;
}
