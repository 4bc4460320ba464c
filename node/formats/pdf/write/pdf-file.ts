/**
 * Writes a PDF file sequentially in chunks, never going back to earlier output.
 *
 * Every non-stream object goes into an object stream (ISO 32000-2 §7.5.7). In an encrypted file, that hides even names,
 * numbers and the document's structure. Only string-free stream dictionaries, lengths, the encryption dictionary and the
 * cross-reference stream are unencrypted.
 */
import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import { deflateSync } from 'node:zlib';
import type { PdfSecurity } from '#node/formats/crypto/pdf/security-handler.ts';
import { name, type PdfDictionary, PdfRef, type PdfValue, serialise } from './values.ts';

/** Readers decode a whole object stream to reach any of its objects. */
const OBJECTS_PER_STREAM = 200;
/** ISO 32000-2 §7.5.2; the octets above 127 tell transfer programs that the file is binary. */
const BINARY_MARKER = '%âãÏÓ\n';
/** Five-octet offsets cover a terabyte. */
const OFFSET_BYTES = 5;
const INDEX_BYTES = 2;
const FILE_ID_BYTES = 16;
/** §7.5.8.3 */
const XREF_TYPE = { uncompressed: 1, compressed: 2 };
/** §7.5.4: the generation of object 0, which is always free. */
const FREE_LIST_GENERATION = 0xffff;
/** §7.6.4.2 and §7.6.6 */
const SECURITY_HANDLERS = {
  'aes-256': { version: 5, revision: 6, method: 'AESV3', keyBytes: 32 },
  'aes-128': { version: 4, revision: 4, method: 'AESV2', keyBytes: 16 },
};

type XrefEntry = { readonly offset: number } | { readonly stream: number; readonly index: number };

export class PdfFile {
  readonly #security: PdfSecurity | null;
  readonly #xrefEntries: (XrefEntry | undefined)[] = [undefined];
  #output: Uint8Array[] = [];
  #sizeBytes = 0;
  #pending: { readonly number: number; readonly text: string }[] = [];

  /** `security` is null for a file that is not encrypted. */
  constructor(security: PdfSecurity | null) {
    this.#security = security;
    const version = security?.algorithm === 'aes-256' ? '2.0' : '1.7';
    this.#push(Buffer.from(`%PDF-${version}\n${BINARY_MARKER}`, 'latin1'));
  }

  /** Reserves a number for an object that is written later. */
  reserve(): PdfRef {
    this.#xrefEntries.push(undefined);
    return new PdfRef(this.#xrefEntries.length - 1);
  }

  /** Writes a non-stream object. */
  put(ref: PdfRef, value: PdfValue): void {
    this.#pending.push({ number: ref.number, text: serialise(value) });
    if (this.#pending.length >= OBJECTS_PER_STREAM) this.#writeObjectStream();
  }

  add(value: PdfValue): PdfRef {
    const ref = this.reserve();
    this.put(ref, value);
    return ref;
  }

  /** Writes an object at once and uncompressed, as a signature dictionary must be (§12.8.1). */
  addUncompressed(value: PdfValue): PdfRef {
    if (this.#security) throw new Error('an uncompressed object would not be encrypted');
    const ref = this.reserve();
    this.#writePlainObject(ref, serialise(value));
    return ref;
  }

  /** Writes an in-memory stream. The dictionary is not encrypted, so it must contain no strings. */
  stream(ref: PdfRef, dictionary: PdfDictionary, content: Uint8Array, { deflate = true } = {}): void {
    const plain = deflate ? deflateSync(content) : content;
    const encryption = this.#security?.cipher(ref.number);
    const body = encryption
      ? [encryption.iv, encryption.cipher.update(plain), encryption.cipher.final()]
      : [plain];
    const Length = body.reduce((sum, chunk) => sum + chunk.length, 0);
    const Filter = deflate ? name('FlateDecode') : dictionary.Filter;
    this.#writeStreamObject(ref, unencryptedDictionary({ ...dictionary, Filter, Length }), body);
  }

  addStream(dictionary: PdfDictionary, content: Uint8Array, { deflate = true } = {}): PdfRef {
    const ref = this.reserve();
    this.stream(ref, dictionary, content, { deflate });
    return ref;
  }

  /** Writes a stream of any size incrementally, and returns the size of its content. */
  *longStream(
    ref: PdfRef,
    dictionary: PdfDictionary,
    content: Iterable<Uint8Array>,
  ): Generator<Uint8Array, number> {
    const length = this.reserve(); // Known only after the stream has been written.
    this.#beginStream(ref, unencryptedDictionary({ ...dictionary, Length: length }));
    const encryption = this.#security?.cipher(ref.number);
    const start = this.#sizeBytes;
    let contentBytes = 0;
    if (encryption) this.#push(encryption.iv);
    for (const chunk of content) {
      contentBytes += chunk.length;
      this.#push(encryption ? encryption.cipher.update(chunk) : Buffer.from(chunk));
      yield* this.take();
    }
    if (encryption) this.#push(encryption.cipher.final());
    const sizeBytes = this.#sizeBytes - start;
    this.#push(Buffer.from('\nendstream\nendobj\n'));
    this.#writePlainObject(length, String(sizeBytes));
    return contentBytes;
  }

  /** Removes and returns the output so far. */
  take(): Uint8Array[] {
    const ready = this.#output;
    this.#output = [];
    return ready;
  }

  /** Writes the pending objects, the encryption dictionary and the cross-reference stream. */
  end(root: PdfRef, metadata: PdfDictionary): Uint8Array[] {
    const info = this.add(metadata);
    this.#writeObjectStream();
    const encrypt = this.#security ? this.#writeEncryptDictionary(this.#security) : undefined;
    const xref = this.reserve();
    const start = this.#sizeBytes;
    this.#xrefEntries[xref.number] = { offset: start };
    const table = deflateSync(this.#buildXrefTable());
    const id = this.#security?.fileId ?? randomBytes(FILE_ID_BYTES);
    const dictionary = serialise({
      Type: name('XRef'),
      Size: this.#xrefEntries.length,
      W: [1, OFFSET_BYTES, INDEX_BYTES],
      Root: root,
      Info: info,
      Encrypt: encrypt,
      ID: [id, id],
      Filter: name('FlateDecode'),
      Length: table.length,
    });
    this.#writeStreamObject(xref, Buffer.from(dictionary, 'latin1'), [table]);
    this.#push(Buffer.from(`startxref\n${start}\n%%EOF\n`));
    return this.take();
  }

  #writeEncryptDictionary(security: PdfSecurity): PdfRef {
    const { version, revision, method, keyBytes } = SECURITY_HANDLERS[security.algorithm];
    const dictionary: PdfDictionary = {
      Filter: name('Standard'),
      V: version,
      R: revision,
      Length: 8 * keyBytes,
      CF: { StdCF: { AuthEvent: name('DocOpen'), CFM: name(method), Length: keyBytes } },
      StmF: name('StdCF'),
      StrF: name('StdCF'),
      EncryptMetadata: true,
      ...security.entries,
    };
    const ref = this.reserve();
    this.#writePlainObject(ref, serialise(dictionary));
    return ref;
  }

  /** §7.5.8.3: one row per object. */
  #buildXrefTable(): Buffer {
    const rowBytes = 1 + OFFSET_BYTES + INDEX_BYTES;
    const table = Buffer.alloc(this.#xrefEntries.length * rowBytes);
    this.#xrefEntries.forEach((entry, number) => {
      const rowStart = number * rowBytes;
      if (entry === undefined) {
        if (number > 0) throw new Error(`object ${number} was reserved and never written`);
        table.writeUIntBE(FREE_LIST_GENERATION, rowStart + 1 + OFFSET_BYTES, INDEX_BYTES);
      } else if ('offset' in entry) {
        table[rowStart] = XREF_TYPE.uncompressed;
        table.writeUIntBE(entry.offset, rowStart + 1, OFFSET_BYTES);
      } else {
        table[rowStart] = XREF_TYPE.compressed;
        table.writeUIntBE(entry.stream, rowStart + 1, OFFSET_BYTES);
        table.writeUIntBE(entry.index, rowStart + 1 + OFFSET_BYTES, INDEX_BYTES);
      }
    });
    return table;
  }

  #writeObjectStream(): void {
    if (this.#pending.length === 0) return;
    const objects = this.#pending;
    this.#pending = [];
    const ref = this.reserve();
    let heads = '';
    let bodies = '';
    objects.forEach(({ number, text }, index) => {
      heads += `${number} ${bodies.length} `;
      bodies += `${text}\n`;
      this.#xrefEntries[number] = { stream: ref.number, index };
    });
    const dictionary = { Type: name('ObjStm'), N: objects.length, First: heads.length };
    this.stream(ref, dictionary, Buffer.from(heads + bodies, 'latin1'));
  }

  #beginStream(ref: PdfRef, dictionary: Uint8Array): void {
    this.#xrefEntries[ref.number] = { offset: this.#sizeBytes };
    this.#push(Buffer.from(`${ref.number} 0 obj\n`));
    this.#push(dictionary);
    this.#push(Buffer.from('\nstream\n'));
  }

  #writeStreamObject(ref: PdfRef, dictionary: Uint8Array, body: readonly Uint8Array[]): void {
    this.#beginStream(ref, dictionary);
    for (const chunk of body) this.#push(chunk);
    this.#push(Buffer.from('\nendstream\nendobj\n'));
  }

  /** An object outside of object streams: a length, or the encryption or signature dictionary. */
  #writePlainObject(ref: PdfRef, text: string): void {
    this.#xrefEntries[ref.number] = { offset: this.#sizeBytes };
    this.#push(Buffer.from(`${ref.number} 0 obj\n${text}\nendobj\n`, 'latin1'));
  }

  #push(chunk: Uint8Array): void {
    this.#sizeBytes += chunk.length;
    this.#output.push(chunk);
  }
}

/** A stream's dictionary is not encrypted. A string in it would need separate encryption, so none is allowed. */
function unencryptedDictionary(dictionary: PdfDictionary): Buffer {
  const text = serialise(dictionary);
  if (/[(]|<(?!<)/.test(text.replaceAll('<<', ''))) throw new Error('text in the dictionary of a stream');
  return Buffer.from(text, 'latin1');
}
