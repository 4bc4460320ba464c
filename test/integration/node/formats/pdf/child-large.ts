/**
 * Child process of large.test.ts: converts a message with one attachment of the given size to a PDF, which is only
 * hashed, and prints the memory growth.
 */
import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { makePdf } from '#node/formats/pdf/make-pdf.ts';
import { pdfRequest, textMail } from '#test/support/node/formats/pdf/pdf-tools.ts';

const sizeBytes = Number(process.argv[2]);
const LINE = Buffer.from(`${Buffer.alloc(57, 0xa5).toString('base64')}\r\n`);
const PIECE_LINES = 800;
const head = Buffer.from(
  [
    'From: ada@clinic.example\r\nTo: bo@partner.example\r\nSubject: Large\r\n',
    'Content-Type: multipart/mixed; boundary=bound\r\n\r\n--bound\r\n\r\nSee the scan.\r\n--bound\r\n',
    'Content-Type: application/dicom\r\nContent-Transfer-Encoding: base64\r\n',
    'Content-Disposition: attachment; filename="scan.dcm"\r\n\r\n',
  ].join(''),
);
const tail = Buffer.from('\r\n--bound--\r\n');
const lines = Math.ceil(sizeBytes / LINE.length);
const piece = Buffer.concat(Array.from({ length: PIECE_LINES }, () => LINE));

/** Bytes are generated on demand, so none of the message is in memory. */
const octets: Octets = {
  sizeBytes: head.length + lines * LINE.length + tail.length,
  slice: (start, end) => Buffer.concat([...octets.chunks(start, end)].map((p) => Uint8Array.from(p))),
  *chunks(start = 0, end = octets.sizeBytes) {
    let at = 0;
    function* window(part: Buffer): Generator<Uint8Array> {
      const from = Math.max(start - at, 0);
      const to = Math.min(end - at, part.length);
      if (from < to) yield part.subarray(from, to);
      at += part.length;
    }
    yield* window(head);
    for (let left = lines; left > 0; left -= PIECE_LINES) {
      yield* window(left < PIECE_LINES ? piece.subarray(0, left * LINE.length) : piece);
    }
    yield* window(tail);
  },
};

function run(): number {
  const parsed = parseMime(octets);
  if (parsed.kind === 'failed') throw new Error(parsed.detail);
  const result = makePdf({ ...pdfRequest(textMail('x', 'x')), octets, entity: parsed.value });
  if ('refused' in result) throw new Error(result.refused);
  const hash = createHash('sha256');
  let written = 0;
  for (const chunk of result.chunks) {
    hash.update(chunk);
    written += chunk.length;
    if (written % 64 === 0) peak = Math.max(peak, process.memoryUsage().rss);
  }
  peak = Math.max(peak, process.memoryUsage().rss);
  return written;
}

const warm = makePdf(pdfRequest(textMail('x', 'x')));
if ('chunks' in warm) for (const _ of warm.chunks);
let peak = process.memoryUsage().rss;
const before = peak;
const written = run();
console.log(JSON.stringify({ written, grownBytes: peak - before }));
