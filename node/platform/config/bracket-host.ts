/** Puts an IPv6 address in brackets, for use before `:port`. */
import { isIP } from 'node:net';

export const bracketHost = (host: string): string => (isIP(host) === 6 ? `[${host}]` : host);
