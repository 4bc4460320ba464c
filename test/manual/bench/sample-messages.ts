/** The content of the benchmarks' messages. Sizes are bytes on the wire before any protection. */
import { randomBytes } from 'node:crypto';
import { seededRandom } from '#test/support/fault/seeded-random.ts';

export const KB = 1000;
export const MB = 1000 * KB;
/** The size that most targets refer to. Such a message has no attachment. */
export const TEXT_ONLY_BYTES = 10_240;

const LINE = 'A line of an ordinary message, with CRLF at its end and some text.\r\n';
const TEXT_BYTES = 2 * KB;
/** A line of 78 bytes holds 57. */
const DECODED_SHARE = 57 / 78;
/** Each size, and how many of a hundred messages have it. */
const MIX = [
  [20 * KB, 70],
  [300 * KB, 20],
  [3 * MB, 9],
  [20 * MB, 1],
] as const;
export const SMALLEST_OF_MIX = MIX[0][0];

const buildText = (sizeBytes: number): string => LINE.repeat(Math.ceil(sizeBytes / LINE.length));

export const textEntity = (sizeBytes: number): string =>
  `Content-Type: text/plain\r\n\r\n${buildText(sizeBytes)}`;

/** `named` are listed in To; all other recipients are Bcc. */
export const buildMessage = (
  from: string,
  named: readonly string[],
  entity: string,
  subject = 'Minutes',
): Buffer =>
  Buffer.from(
    `From: ${from}\r\nTo: ${named.join(',\r\n ')}\r\nSubject: ${subject}\r\nMIME-Version: 1.0\r\n${entity}`,
    'latin1',
  );

export const textMessage = (from: string, named: readonly string[]): Buffer =>
  buildMessage(from, named, textEntity(TEXT_ONLY_BYTES));

export const base64Lines = (bytes: Buffer): string => bytes.toString('base64').replace(/.{1,76}/g, '$&\r\n');

export const withCrLf = (text: string): string => text.replace(/\r?\n/g, '\r\n');

export const randomAttachment = (messageBytes: number): Buffer =>
  randomBytes(Math.round((messageBytes - TEXT_BYTES) * DECODED_SHARE));

const BINARY_FILE = { name: 'scan.bin', type: 'application/octet-stream' };

/** A text part and one attachment. */
export const entityWith = (attachment: Buffer, note = textEntity(TEXT_BYTES), file = BINARY_FILE): string =>
  [
    'Content-Type: multipart/mixed; boundary="part"\r\n',
    `--part\r\n${note}`,
    `--part\r\nContent-Type: ${file.type}\r\nContent-Transfer-Encoding: base64`,
    `Content-Disposition: attachment; filename="${file.name}"\r\n`,
    `${base64Lines(attachment)}--part--\r\n`,
  ].join('\r\n');

/** The sizes of `count` messages of the mix. Each hundred has the exact shares, in a fixed random order. */
export function mixSizes(count: number): number[] {
  const random = seededRandom(1);
  const shuffledSizes = (): number[] =>
    MIX.flatMap(([size, share]) => Array.from({ length: share }, () => ({ size, place: random() })))
      .sort((a, b) => a.place - b.place)
      .map(({ size }) => size);
  return Array.from({ length: Math.ceil(count / 100) }, shuffledSizes)
    .flat()
    .slice(0, count);
}
