/**
 * Encodes a message for DATA: doubles leading dots (RFC 5321 §4.5.2) and converts all line endings to CRLF. Some
 * servers treat a bare CR or LF before a dot as the end of the message, which would allow SMTP smuggling (RFC 5321
 * §2.3.8).
 */
import { endOfPlainLines, toDataView } from '#domain/formats/mime/plain-lines.ts';
import { asBuffer } from '#domain/formats/mime/text.ts';

const CR = 0x0d;
const LF = 0x0a;
const DOT = 0x2e;

export interface ContentEncoder {
  encode(chunk: Uint8Array): Buffer;
  /** The terminator: a final CRLF if it is missing, and the dot. */
  end(): Buffer;
}

export function createDotStuffer(): ContentEncoder {
  let previousOctet = LF; // The message begins at the start of a line.

  function encode(chunk: Uint8Array): Buffer {
    const octets = asBuffer(chunk);
    const view = toDataView(octets);
    const parts: Buffer[] = [];
    let from = 0;
    for (let offset = 0; offset < octets.length; offset++) {
      if (previousOctet === LF) offset = endOfPlainLines(view, offset, octets.length);
      if (offset === octets.length) break;
      const octet = octets[offset] as number;
      let inserted = '';
      if (previousOctet === CR && octet !== LF) inserted = octet === DOT ? '\n.' : '\n';
      else if (octet === LF && previousOctet !== CR) inserted = '\r';
      else if (octet === DOT && previousOctet === LF) inserted = '.';
      if (inserted !== '') {
        parts.push(octets.subarray(from, offset), Buffer.from(inserted));
        from = offset;
      }
      previousOctet = octet;
    }
    return parts.length === 0 ? octets : Buffer.concat([...parts, octets.subarray(from)]);
  }

  return {
    encode,
    end() {
      if (previousOctet === CR) return Buffer.from('\n.\r\n');
      return Buffer.from(previousOctet === LF ? '.\r\n' : '\r\n.\r\n');
    },
  };
}
