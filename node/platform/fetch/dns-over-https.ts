/** Resolves names by DNS over HTTPS (RFC 8484), for a gateway that reaches the Internet only through a proxy. */
import type { IncomingMessage } from 'node:http';
import { decode, encode, RECURSION_DESIRED } from 'dns-packet';

export const DNS_MESSAGE = 'application/dns-message';
const MESSAGE_BYTES_MAX = 65_535; // §6

type Post = (query: Buffer) => Promise<IncomingMessage>;

/** Returns an empty list if the name has no address. Rejects if the lookup fails. */
export async function resolveOverHttps(name: string, post: Post): Promise<string[]> {
  try {
    return (await Promise.all([queryAddresses(name, 'A', post), queryAddresses(name, 'AAAA', post)])).flat();
  } catch (error) {
    // Drop the error code, which would refer to the resolver's own host.
    throw new Error(`fetch.proxy.dnsOverHttps gives no answer for ${name}: ${(error as Error).message}`);
  }
}

async function queryAddresses(name: string, type: 'A' | 'AAAA', post: Post): Promise<string[]> {
  const response = await post(
    encode({ type: 'query', id: 0, flags: RECURSION_DESIRED, questions: [{ name, type }] }),
  );
  let message = Buffer.alloc(0);
  for await (const chunk of response as AsyncIterable<Buffer>) {
    message = Buffer.concat([message, chunk]);
    if (message.length > MESSAGE_BYTES_MAX) throw new Error('the response is too large');
  }
  if (response.statusCode !== 200) throw new Error(`status ${response.statusCode}`);
  const { answers = [], rcode } = decode(message) as ReturnType<typeof decode> & { rcode: string };
  if (rcode !== 'NOERROR' && rcode !== 'NXDOMAIN') throw new Error(rcode);
  return answers.flatMap((record) => (record.type === type ? [record.data] : []));
}
