/**
 * The wire format between the processes of one gateway.
 *
 * A frame is `u32 length | u32 jsonLength | json | blobs`, big-endian. In the JSON, each Uint8Array is replaced by
 * `{"$b":[offset,length]}`, pointing into the blobs, and each bigint by `{"$n":"…"}`. V8 serialisation is not used,
 * because `keys` must never deserialise the output of a process that handles untrusted input.
 */
import { readSync } from 'node:fs';

export const FRAME_BYTES_MAX = 64 * 1024 * 1024; // Fits an imported PKCS #12 file or a log segment.

/** The size of each length field. */
const LENGTH_BYTES = 4;

interface Blobs {
  readonly arrays: Uint8Array[];
  totalBytes: number;
}

export function encodeFrame(message: unknown): Buffer {
  const blobs: Blobs = { arrays: [], totalBytes: 0 };
  const json = Buffer.from(JSON.stringify(extractBlobs(message, blobs)));
  const head = Buffer.allocUnsafe(2 * LENGTH_BYTES);
  head.writeUInt32BE(LENGTH_BYTES + json.length + blobs.totalBytes, 0);
  head.writeUInt32BE(json.length, LENGTH_BYTES);
  return Buffer.concat([head, json, ...blobs.arrays]);
}

/**
 * Moves the message's byte arrays into `blobs`. A JSON.stringify replacer would see a Buffer only after toJSON has
 * turned it into an array of numbers.
 */
function extractBlobs(value: unknown, blobs: Blobs): unknown {
  if (typeof value === 'bigint') return { $n: value.toString() };
  if (value === null || typeof value !== 'object') return value;
  if (value instanceof Uint8Array) {
    const offset = blobs.totalBytes;
    blobs.arrays.push(value);
    blobs.totalBytes += value.length;
    return { $b: [offset, value.length] };
  }
  if (Array.isArray(value)) return value.map((item) => extractBlobs(item, blobs));
  if ('toJSON' in value) return value;
  const out: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(value)) out[name] = extractBlobs(field, blobs);
  return out;
}

/** Decodes a frame after its length field. Throws if it is malformed. */
export function decodeFrame(frame: Buffer): unknown {
  const jsonLength = frame.readUInt32BE(0);
  const blobs = frame.subarray(LENGTH_BYTES + jsonLength);
  return JSON.parse(frame.toString('utf8', LENGTH_BYTES, LENGTH_BYTES + jsonLength), (_key, value) => {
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
  let neededBytes = LENGTH_BYTES;
  return (chunk) => {
    pending.push(chunk);
    bufferedBytes += chunk.length;
    while (bufferedBytes >= neededBytes) {
      const buffered = pending.length === 1 ? (pending[0] as Buffer) : Buffer.concat(pending);
      const length = buffered.readUInt32BE(0);
      if (length > bytesMax() || length < LENGTH_BYTES) throw new Error(`frame: ${length} bytes`);
      if (buffered.length < LENGTH_BYTES + length) {
        pending = [buffered];
        neededBytes = LENGTH_BYTES + length;
        return;
      }
      const rest = buffered.subarray(LENGTH_BYTES + length);
      pending = rest.length > 0 ? [rest] : [];
      bufferedBytes = rest.length;
      neededBytes = LENGTH_BYTES;
      onMessage(decodeFrame(buffered.subarray(LENGTH_BYTES, LENGTH_BYTES + length)));
    }
  };
}

/** Blocks until a trusted writer has sent a frame, and returns it without its length field. Null once the writer has gone. */
export function readFrameSync(fd: number): Buffer | null {
  const length = readExactly(fd, LENGTH_BYTES);
  return length && readExactly(fd, length.readUInt32BE(0));
}

function readExactly(fd: number, sizeBytes: number): Buffer | null {
  const bytes = Buffer.allocUnsafeSlow(sizeBytes);
  for (let offset = 0; offset < sizeBytes;) {
    const bytesRead = readSync(fd, bytes, offset, sizeBytes - offset, null);
    if (bytesRead === 0) return null;
    offset += bytesRead;
  }
  return bytes;
}
