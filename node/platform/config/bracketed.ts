/** A host as it stands in front of `:port`. */
import { isIP } from 'node:net';

export const bracketed = (host: string): string => (isIP(host) === 6 ? `[${host}]` : host);
