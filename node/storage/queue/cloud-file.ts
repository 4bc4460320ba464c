/**
 * The routes back to cloud mail servers. `protect` passes them to `send` in a file sealed to the queue's key, since
 * they include private keys and shared secrets. A storage format: fields may only be added.
 */
import { createHash } from 'node:crypto';

export interface CloudFile {
  readonly v: 1;
  readonly servers: readonly CloudRoute[];
}

export interface CloudRoute {
  readonly name: string;
  /** The mail domains whose mailboxes it hosts. */
  readonly domains: readonly string[];
  /** Whether mail is returned to this server. If false, only test messages are. */
  readonly returns: boolean;
  /** `host` takes mail for its mailboxes, and `relayHost` mail for the internet. */
  readonly host: string;
  readonly relayHost: string;
  readonly port: number;
  /** The credentials for `relayHost`. */
  readonly user: { readonly name: string; readonly password: string } | null;
  /** The TLS client identity (PEM), if any. */
  readonly identity: { readonly certificate: string; readonly key: string } | null;
  /** The currently valid shared secrets, for the customer's own rules. */
  readonly words: { readonly in: readonly string[]; readonly out: readonly string[] };
}

/** Identifies a route. It changes with the hosts, the port or the client certificate. */
export const routeDigest = (
  { host, relayHost, port }: Pick<CloudRoute, 'host' | 'relayHost' | 'port'>,
  certificate: string | undefined,
): string =>
  createHash('sha256')
    .update(JSON.stringify([host, relayHost, port, certificate ?? null]))
    .digest('hex');
