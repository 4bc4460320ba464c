/**
 * Marks copies sent to a cloud mail server, so that they are recognised if it routes them back to the gateway.
 * The loop mark is a MAC that `send` adds in a header field.
 */

import { HEADER_BYTES_MAX, type Header, parseHeader } from '#domain/formats/mime/header.ts';
import { prependChunks } from '#domain/formats/mime/text.ts';
import { type CloudRouting, findCloudDestination } from '#domain/mail/cloud/cloud-routes.ts';
import { createLoopMark } from '#domain/mail/cloud/loop-mark.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';

const LINE_END = '\r\n';
const HEADER_END = '\r\n\r\n';

export async function addLoopMarks(
  copies: readonly OutgoingCopy[],
  routing: CloudRouting | undefined,
  keys: Pick<KeysPort, 'mac'>,
): Promise<readonly OutgoingCopy[]> {
  if (!routing) return copies;
  return Promise.all(
    copies.map(async (copy) => {
      const { followedBy } = copy;
      const marked = await withLoopMarks(copy, routing, keys);
      return followedBy ? { ...marked, followedBy: await addLoopMarks(followedBy, routing, keys) } : marked;
    }),
  );
}

async function withLoopMarks(
  copy: OutgoingCopy,
  routing: CloudRouting,
  keys: Pick<KeysPort, 'mac'>,
): Promise<OutgoingCopy> {
  const { recipients } = copy.header.envelope;
  const destinations = new Set(
    recipients.flatMap(({ address, comesBack }) =>
      comesBack ? [] : (findCloudDestination(address, routing) ?? []),
    ),
  );
  if (destinations.size === 0) return copy;
  const { header, chunks } = peekHeader(copy.chunks);
  const marks: Record<string, string> = {};
  if (header !== null) {
    for (const destination of destinations) {
      marks[destination] = await createLoopMark(destination, header, Date.now(), (data) =>
        keys.mac({ purpose: 'status-header', data }),
      );
    }
  }
  return { ...copy, header: { ...copy.header, cloud: { out: routing.out, marks } }, chunks };
}

/** Reads the header from a lazily generated message, and returns it with an iterable over the whole message. */
function peekHeader(chunks: Iterable<Uint8Array>): { header: Header | null; chunks: Iterable<Uint8Array> } {
  const rest = chunks[Symbol.iterator]();
  let head = Buffer.alloc(0);
  while (head.length < HEADER_BYTES_MAX && !head.includes(HEADER_END)) {
    const next = rest.next();
    if (next.done) break;
    head = Buffer.concat([head, next.value]);
  }
  const end = head.indexOf(HEADER_END);
  return {
    header: end < 0 ? null : parseHeader(head.subarray(0, end + LINE_END.length), 0),
    chunks: prependChunks([head], rest),
  };
}
