/** TLS options for verifying a server against CAs that an operator has configured. */

import { isIP } from 'node:net';
import {
  type ConnectionOptions,
  createSecureContext,
  getCACertificates,
  type SecureContext,
  type SecureContextOptions,
} from 'node:tls';
import { LRUCache } from 'lru-cache';

const CONTEXTS_MAX = 20;

/**
 * `trust` is PEM, and defaults to the built-in CAs. An intermediate CA is accepted without its root, because companies
 * often distribute only that.
 */
export const trustOptions = (trust: string | undefined): SecureContextOptions =>
  trust === undefined ? {} : { ca: trust, allowPartialTrustChain: true };

/** All values are PEM. */
export interface TlsTrust {
  /** The only CAs to trust. */
  readonly only?: string | undefined;
  /** CAs to trust in addition to the built-in ones. Ignored if `only` is set. */
  readonly also: readonly string[];
  readonly identity?: { readonly certificate: string; readonly key: string } | undefined;
}

/** Cached, because loading the built-in CAs takes about 30 ms. */
const contexts = new LRUCache<string, SecureContext>({ max: CONTEXTS_MAX });

export function tlsOptions(host: string, { only, also, identity }: TlsTrust): ConnectionOptions {
  const server = { host, ...(!isIP(host) && { servername: host.replace(/\.$/, '') }) };
  const client = identity && { cert: identity.certificate, key: identity.key };
  if (only !== undefined || also.length === 0) return { ...server, ...trustOptions(only), ...client };
  const key = also.join('\n');
  const options = (): SecureContextOptions => trustOptions([...getCACertificates(), key].join('\n'));
  if (client) return { ...server, ...options(), ...client };
  const secureContext = contexts.get(key) ?? createSecureContext(options());
  contexts.set(key, secureContext);
  return { ...server, secureContext };
}

/** Whether a TLS error code means that the issuer is not trusted. */
export const isUnknownCa = (code: string | undefined): boolean =>
  /SELF_SIGNED|UNABLE_TO_(?:GET_ISSUER|VERIFY)/.test(code ?? '');

/** Removes Node.js's advice about a command-line option that operators cannot set. */
export const withoutNodeAdvice = (message: string): string => message.replace(/; if the root CA is .*/s, '');
