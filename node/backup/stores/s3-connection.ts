/**
 * One request to an S3 store, over a connection of its own. The address is judged as `fetch` judges it, after the name was resolved.
 *
 * Errors: rejects with `Refused` for an address that was not tried, else with the error of the network or of TLS.
 */
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { allowedRanges, mayConnect } from '#node/fetch/address-guard.ts';
import { lookupAmong, refuseUnless } from '#node/fetch/guarded-lookup.ts';
import { trustOptions } from '#node/fetch/trust-options.ts';

const SILENCE_MS = 5 * 60_000; // A store may think for minutes before it has joined the parts of an upload.

/** Link-local, and where the clouds of Amazon, Google, Alibaba, Oracle and Microsoft tell a machine its credentials. */
const NEVER = allowedRanges([
  ...['169.254.0.0/16', 'fe80::/10'],
  ...['fd00:ec2::254', 'fd20:ce::254', '100.100.100.200', '192.0.0.192', '168.63.129.16'],
]);

export interface S3Way {
  /** Ranges of the own network in which the store may be, as `fetch.allowPrivate` has them. */
  readonly allowPrivate: readonly string[];
  /** PEM; whom its certificate must be from, instead of the built-in authorities. */
  readonly trust?: string | undefined;
}

export interface SignedRequest {
  readonly url: URL;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer | undefined;
  readonly signal: AbortSignal;
}

export function mayBeStore(address: string, allowPrivate: readonly string[]): boolean {
  const [bare = ''] = address.split('%'); // Without the name of an interface.
  return (
    mayConnect(bare, allowedRanges(allowPrivate)) && !NEVER?.check(bare, bare.includes(':') ? 'ipv6' : 'ipv4')
  );
}

export function sendToStore(
  { allowPrivate, trust }: S3Way,
  { url, method, headers, body, signal }: SignedRequest,
): Promise<IncomingMessage> {
  const may = (address: string): boolean => mayBeStore(address, allowPrivate);
  const open = url.protocol === 'https:' ? httpsRequest : httpRequest;
  return new Promise((resolve, reject) => {
    refuseUnless(url.hostname, may);
    const way = { lookup: lookupAmong(may), agent: false, timeout: SILENCE_MS, ...trustOptions(trust) };
    const request = open(url, { method, headers, signal, ...way }, resolve);
    request.on('timeout', () => request.destroy(Object.assign(new Error('silence'), { code: 'ETIMEDOUT' })));
    request.on('error', reject).end(body);
  });
}
