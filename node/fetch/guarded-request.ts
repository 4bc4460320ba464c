/**
 * One guarded HTTP(S) request: address checked after resolution, size and time capped; redirects of a GET followed by
 * hand, those of others not at all.
 *
 * See: RFC 2585 §3 (CRL by HTTP), RFC 9110 §15.4 (redirects).
 */
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { BlockList } from 'node:net';
import { bounded } from './bounded.ts';
import { guardedLookup, Refused, refuseInside } from './guarded-lookup.ts';
import type { ExchangeEnd, FetchEnd } from './port.ts';
import { trustOptions } from './trust-options.ts';

const REDIRECTS_MAX = 3; // A CRL behind a move or two is common; a longer chain is an attempt.

interface GetRequest {
  readonly url: string;
  readonly timeoutMs: number;
  readonly bytesMax: number;
  /** How many moves are followed; absent = some. */
  readonly redirectsMax?: number;
}

interface Sending {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | undefined;
  /** PEM; whom the server's certificate must be from, instead of the built-in authorities. */
  readonly trust?: string | undefined;
  /** PEM; who asks. */
  readonly identity?: { readonly certificate: string; readonly key: string } | undefined;
}

const READING: Sending = { method: 'GET', headers: {} };

export function guardedPost(
  wanted: GetRequest & Pick<Required<Sending>, 'headers' | 'body'>,
  also: BlockList | null,
): Promise<FetchEnd> {
  return bounded(wanted.timeoutMs, async (signal) => {
    const { headers, body: sent } = wanted;
    const answer = await once(new URL(wanted.url), also, signal, { method: 'POST', headers, body: sent });
    const status = answer.statusCode ?? 0;
    if (status < 200 || status > 299) {
      answer.destroy();
      return { kind: 'failed', detail: `status ${status}` };
    }
    return body(answer, wanted.bytesMax);
  });
}

/** The whole answer, whatever its status. */
export function guardedExchange(wanted: GetRequest & Sending, also: BlockList | null): Promise<ExchangeEnd> {
  return bounded(wanted.timeoutMs, async (signal) => {
    const answer = await once(new URL(wanted.url), also, signal, wanted);
    const end = await body(answer, wanted.bytesMax);
    if (end.kind !== 'ok') return end;
    const headers = Object.fromEntries(
      Object.entries(answer.headersDistinct).map(([name, values]) => [name, values ?? []]),
    );
    return { kind: 'ok', status: answer.statusCode ?? 0, headers, bytes: end.bytes };
  });
}

export function guardedGet(wanted: GetRequest, also: BlockList | null): Promise<FetchEnd> {
  return bounded(wanted.timeoutMs, async (signal) => {
    const redirectsMax = wanted.redirectsMax ?? REDIRECTS_MAX;
    let url = new URL(wanted.url);
    for (let hop = 0; hop <= redirectsMax; hop++) {
      const answer = await once(url, also, signal, READING);
      const status = answer.statusCode ?? 0;
      if (status >= 300 && status < 400 && answer.headers.location) {
        answer.destroy();
        url = new URL(answer.headers.location, url);
        continue;
      }
      if (status !== 200) {
        answer.destroy();
        return { kind: 'failed', detail: `status ${status}` };
      }
      return await body(answer, wanted.bytesMax);
    }
    return { kind: 'refused', detail: `more than ${redirectsMax} redirects` };
  });
}

function once(
  url: URL,
  also: BlockList | null,
  signal: AbortSignal,
  { method, headers, body: sent, trust, identity }: Sending,
): Promise<IncomingMessage> {
  const secure = url.protocol === 'https:';
  if (!secure && url.protocol !== 'http:') throw new Refused(`scheme ${url.protocol}`);
  if (url.username || url.password) throw new Refused('credentials in the address');
  refuseInside(url.hostname, also);
  const open = secure ? httpsRequest : httpRequest;
  return new Promise((resolve, reject) => {
    // One connection, no agent: nothing of one stranger's request may serve another's.
    const request = open(
      url,
      {
        method,
        lookup: guardedLookup(also),
        agent: false,
        signal,
        headers: { accept: '*/*', ...headers },
        ...trustOptions(trust),
        ...(identity && { cert: identity.certificate, key: identity.key }),
      },
      resolve,
    );
    request.on('error', reject);
    request.end(sent);
  });
}

async function body(answer: IncomingMessage, bytesMax: number): Promise<FetchEnd> {
  const pieces: Buffer[] = [];
  let size = 0;
  for await (const piece of answer as AsyncIterable<Buffer>) {
    size += piece.length;
    if (size > bytesMax) {
      answer.destroy();
      return { kind: 'too-large', detail: `more than ${bytesMax} octets` };
    }
    pieces.push(piece);
  }
  if (!answer.complete) return { kind: 'failed', detail: 'cut off' };
  return { kind: 'ok', bytes: Buffer.concat(pieces), mediaType: answer.headers['content-type'] ?? '' };
}
