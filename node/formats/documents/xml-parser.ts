/** Parses XML as a stream of elements. Entities that the document declares are neither expanded nor fetched. */
import { Parser } from 'htmlparser2';
import { detectTextEncoding } from './plain-text.ts';
import { UnreadableError } from './reader-context.ts';

/** The parser's cost per element grows with the depth. */
const DEPTH_MAX = 1_000;
const CHUNK_BYTES = 64 * 1024;

export type Attributes = Readonly<Record<string, string>>;

/** Element names have no namespace prefix. */
export interface XmlHandler {
  open?(name: string, attributes: Attributes, prefix: string): void;
  text?(text: string): void;
  comment?(text: string): void;
  /** `text` is the content of the element that has just ended. */
  close?(name: string, text: string): void;
}

export const localName = (name: string): string => name.slice(name.indexOf(':') + 1);

/** Ignores the attribute's namespace prefix. */
export function getAttribute(attributes: Attributes, name: string): string | undefined {
  for (const key in attributes) if (localName(key) === name) return attributes[key];
  return undefined;
}

export function createXmlParser(handler: XmlHandler): Parser {
  let text = '';
  let depth = 0;
  return new Parser(
    {
      onopentag(name, attributes) {
        text = '';
        if (++depth > DEPTH_MAX) throw new UnreadableError('too-deep');
        handler.open?.(localName(name), attributes, name.slice(0, Math.max(0, name.indexOf(':'))));
      },
      ontext(chunk) {
        text += chunk;
        handler.text?.(chunk);
      },
      oncomment: (comment) => handler.comment?.(comment),
      onclosetag(name) {
        depth -= 1;
        handler.close?.(localName(name), text);
      },
    },
    { xmlMode: true },
  );
}

/** Parses a part of an office document, which is in UTF-8 or UTF-16, without decoding all of it at once. */
export function parseXml(bytes: Buffer, handler: XmlHandler): void {
  const parser = createXmlParser(handler);
  const decoder = new TextDecoder(detectTextEncoding(bytes) ?? 'utf-8');
  for (let offset = 0; offset < bytes.length; offset += CHUNK_BYTES)
    parser.write(decoder.decode(bytes.subarray(offset, offset + CHUNK_BYTES), { stream: true }));
  parser.end();
}
