/**
 * The wire format between the processes of one gateway.
 *
 * A frame is `u32 length | u32 jsonLength | json | blobs`, big-endian. In the JSON, each Uint8Array is replaced by
 * `{"$b":[offset,length]}`, pointing into the blobs, and each bigint by `{"$n":"…"}`. V8 serialisation is not used,
 * because `keys` must never deserialise the output of a process that handles untrusted input.
 */
export const FRAME_BYTES_MAX = 64 * 1024 * 1024; // Fits an imported PKCS #12 file or a log segment.

export function encodeFrame(message: unknown): Buffer {
  const blobs: Uint8Array[] = [];
  const json = Buffer.from(JSON.stringify(extractBlobs(message, blobs, { offset: 0 })));
  const blobBytes = blobs.reduce((sum, blob) => sum + blob.length, 0);
  const head = Buffer.allocUnsafe(8);
  head.writeUInt32BE(4 + json.length + blobBytes, 0);
  head.writeUInt32BE(json.length, 4);
  return Buffer.concat([head, json, ...blobs]);
}

/**
 * Moves the message's byte arrays into `blobs`. A JSON.stringify replacer would see a Buffer only after toJSON has
 * turned it into an array of numbers.
 */
function extractBlobs(value: unknown, blobs: Uint8Array[], cursor: { offset: number }): unknown {
  if (typeof value === 'bigint') return { $n: value.toString() };
  if (value === null || typeof value !== 'object') return value;
  if (value instanceof Uint8Array) {
    blobs.push(value);
    cursor.offset += value.length;
    return { $b: [cursor.offset - value.length, value.length] };
  }
  if (Array.isArray(value)) return value.map((item) => extractBlobs(item, blobs, cursor));
  if ('toJSON' in value) return value;
  const out: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(value)) out[name] = extractBlobs(field, blobs, cursor);
  return out;
}

/** Decodes a frame after its length field. Throws if it is malformed. */
function decodeFrame(frame: Buffer): unknown {
  const jsonLength = frame.readUInt32BE(0);
  const blobs = frame.subarray(4 + jsonLength);
  return JSON.parse(frame.toString('utf8', 4, 4 + jsonLength), (_key, value) => {
    if (value === null || typeof value !== 'object') return value;
    if (Array.isArray(value.$b)) {
      const [offset, length] = value.$b as [number, number];
      if (!(offset >= 0 && length >= 0 && offset + length <= blobs.length))
        throw new Error('frame: blob out of range');
      return blobs.subarray(offset, offset + length);
    }
    return typeof value.$n === 'string' ? BigInt(value.$n) : value;
  });
}

/** Reassembles messages from socket chunks. Throws if a frame is too large or malformed. */
export function createFrameReader(
  onMessage: (message: unknown) => void,
  bytesMax: () => number = () => FRAME_BYTES_MAX,
): (chunk: Buffer) => void {
  let pending: Buffer[] = [];
  let bufferedBytes = 0;
  let neededBytes = 4;
  return (chunk) => {
    pending.push(chunk);
    bufferedBytes += chunk.length;
    while (bufferedBytes >= neededBytes) {
      const buffered = pending.length === 1 ? (pending[0] as Buffer) : Buffer.concat(pending);
      const length = buffered.readUInt32BE(0);
      if (length > bytesMax() || length < 4) throw new Error(`frame: ${length} bytes`);
      if (buffered.length < 4 + length) {
        pending = [buffered];
        neededBytes = 4 + length;
        return;
      }
      const rest = buffered.subarray(4 + length);
      pending = rest.length > 0 ? [rest] : [];
      bufferedBytes = rest.length;
      neededBytes = 4;
      onMessage(decodeFrame(buffered.subarray(4, 4 + length)));
    }
  };
}
