/**
 * How mail goes back to the mail servers in clouds: what `protect` tells `send` in a file that is sealed to the queue's key,
 * since private keys and secret words stand in it. A storage format: a field is only ever added.
 */
import { createHash } from 'node:crypto';

export interface CloudFile {
  readonly v: 1;
  readonly servers: readonly CloudRoute[];
}

export interface CloudRoute {
  readonly name: string;
  /** Mail domains whose mailboxes are there. */
  readonly domains: readonly string[];
  /** Mail is given back there; else only tests are. */
  readonly returns: boolean;
  /** Where mail for its mailboxes goes, and where it takes mail for the world. */
  readonly host: string;
  readonly relayHost: string;
  readonly port: number;
  /** Signs in at `relayHost`. */
  readonly user: { readonly name: string; readonly password: string } | null;
  /** PEM; null: none is shown. */
  readonly identity: { readonly certificate: string; readonly key: string } | null;
  /** All that count now, for the customer's own rules. */
  readonly words: { readonly in: readonly string[]; readonly out: readonly string[] };
}

/** Names a way: another place, or another certificate shown there, is another one. */
export const routeDigest = (
  { host, relayHost, port }: Pick<CloudRoute, 'host' | 'relayHost' | 'port'>,
  certificate: string | undefined,
): string =>
  createHash('sha256')
    .update(JSON.stringify([host, relayHost, port, certificate ?? null]))
    .digest('hex');
