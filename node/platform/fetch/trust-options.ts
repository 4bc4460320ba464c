/** How TLS checks a server whose CA an operator has named. */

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

/** `trust`: PEM; absent: the built-in authorities. It counts also without the root above it: companies hand out the issuing one. */
export const trustOptions = (trust: string | undefined): SecureContextOptions =>
  trust === undefined ? {} : { ca: trust, allowPartialTrustChain: true };

/** All PEM. */
export interface TlsTrust {
  /** The only CAs that count. */
  readonly only?: string | undefined;
  /** Without `only`: CAs that count in addition to the built-in ones. */
  readonly also: readonly string[];
  readonly identity?: { readonly certificate: string; readonly key: string } | undefined;
}

/** Reading the built-in CAs takes some 30 ms. */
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

/** Whether an error code of TLS says that no trusted CA issued the server's certificate. */
export const isUnknownCa = (code: string | undefined): boolean =>
  /SELF_SIGNED|UNABLE_TO_(?:GET_ISSUER|VERIFY)/.test(code ?? '');

/** Node goes on about an option of its own, which no operator can give. */
export const withoutNodeAdvice = (message: string): string => message.replace(/; if the root CA is .*/s, '');
