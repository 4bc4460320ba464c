/** TLS options for verifying a server against the public roots, or CAs that an operator has configured. */

import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { LRUCache } from 'lru-cache';
import { publicTlsOptions } from './public-cas.ts';

const CONTEXTS_MAX = 20;

/** All values are PEM. */
export interface TlsTrust {
  /** The only CAs to trust. */
  readonly exclusiveCas?: string | undefined;
  /** CAs to trust in addition to the public roots. Ignored if `exclusiveCas` is set. */
  readonly extraCas: readonly string[];
  readonly identity?: { readonly certificate: string; readonly key: string } | undefined;
}

const contexts = new LRUCache<string, () => ConnectionOptions>({ max: CONTEXTS_MAX });

/** A configured intermediate CA is accepted without its root, because companies often distribute only that. */
export function buildTlsOptions(
  host: string,
  { exclusiveCas, extraCas, identity }: TlsTrust,
): ConnectionOptions {
  const server = { host, ...(!isIP(host) && { servername: host.replace(/\.$/, '') }) };
  const client = identity && { cert: identity.certificate, key: identity.key };
  if (exclusiveCas) return { ...server, ca: exclusiveCas, allowPartialTrustChain: true, ...client };
  const context = { allowPartialTrustChain: extraCas.length > 0, ...client };
  if (client) return { ...server, ...publicTlsOptions(extraCas, context)() };
  const key = extraCas.join('\n');
  const getOptions = contexts.get(key) ?? publicTlsOptions(extraCas, context);
  contexts.set(key, getOptions);
  return { ...server, ...getOptions() };
}

/** Whether a TLS error code means that the issuer is not trusted. */
export const isUnknownCa = (code: string | undefined): boolean =>
  /SELF_SIGNED|UNABLE_TO_(?:GET_ISSUER|VERIFY)/.test(code ?? '');

/** Removes Node.js's advice about a command-line option that operators cannot set. */
export const withoutNodeAdvice = (message: string): string => message.replace(/; if the root CA is .*/s, '');
