/** One request to an S3 store, by the gateway's HTTP client; rejects as that does. */
import type { IncomingMessage } from 'node:http';
import { allowedRanges, mayConnect } from '#node/platform/fetch/address-guard.ts';
import { type HttpSettings, sendHttp } from '#node/platform/fetch/http-client.ts';

const SILENCE_MS = 5 * 60_000; // A store may think for minutes before it has joined the parts of an upload.

/** Link-local, and where the clouds of Amazon, Google, Alibaba, Oracle and Microsoft tell a machine its credentials. */
const NEVER = allowedRanges([
  ...['169.254.0.0/16', 'fe80::/10'],
  ...['fd00:ec2::254', 'fd20:ce::254', '100.100.100.200', '192.0.0.192', '168.63.129.16'],
]);

export interface S3Way extends HttpSettings {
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

/** No redirect is followed: the signature holds for one host and path. */
export function sendToStore(
  { allowPrivate, trust, proxy, tlsCaFile }: S3Way,
  request: SignedRequest,
): Promise<IncomingMessage> {
  return sendHttp(
    { ...request, trust, redirects: 'none', silenceMs: SILENCE_MS },
    { proxy, tlsCaFile, may: (address) => mayBeStore(address, allowPrivate) },
  );
}
