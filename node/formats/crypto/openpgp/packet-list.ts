/**
 * Passes data into and out of openpgp.js.
 *
 * The library returns packet contents, and the packets after literal data, as its own streams. These are already in
 * memory and are drained here.
 */

interface Stream {
  getReader(): { read(): Promise<{ done: boolean; value?: unknown }> };
}

interface StreamedList extends Iterable<unknown> {
  /** Null when nothing is left. */
  readonly stream: Stream | null;
}

/** Rejects when the rest is malformed, against the grammar of RFC 9580 §10.3, or not authentic. */
export async function collectPackets(list: unknown): Promise<unknown[]> {
  const { stream } = list as StreamedList;
  return [...(list as StreamedList), ...(stream ? await drain(stream) : [])];
}

/** Collects data that may be an array or a stream. */
export async function collectOctets(data: unknown): Promise<Uint8Array> {
  if (data instanceof Uint8Array) return data;
  return toPlainUint8Array(Buffer.concat((await drain(data as Stream)) as Uint8Array[]));
}

/**
 * A plain Uint8Array view. A Buffer must never reach the library: its `slice` shares memory instead of copying, so OCB
 * would overwrite its own input.
 */
export function toPlainUint8Array(octets: Uint8Array): Uint8Array<ArrayBuffer> {
  return new Uint8Array(octets.buffer as ArrayBuffer, octets.byteOffset, octets.length);
}

async function drain(stream: Stream): Promise<unknown[]> {
  const items: unknown[] = [];
  const reader = stream.getReader();
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return items;
    items.push(value);
  }
}
