/**
 * One answer on its way from a form to a sealed file: text, then each file, synced at the end. For the portal and for webmail.
 *
 * The form's parser announces a next file while octets of the one before still wait in that one's stream (it parses
 * a whole chunk of the network at once). So files stand in a queue here, and each is read to its end before the next
 * one begins; a file that nobody reads yet makes the parser wait, and so the browser.
 */
import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import type { SealedHeader } from '#node/storage/spool/incoming-mail.ts';
import type { SpoolWriter } from '#node/storage/spool/spool-writer.ts';
import { SpoolError } from '#node/storage/spool/spool-writer.ts';
import type { ComposeLimits, UploadProblem } from './compose-form.ts';
import { MessageBuilder, type MessageHead } from './message-builder.ts';

/** An answer as a sealed file of a spool (AnswerUpload). */
const HEADER_BYTES_MAX = 64 * 1024; // Of the sealed file: some addresses and facts.

export function spoolFile(
  spool: SpoolWriter,
  name: string,
  header: (sizeBytes: number, files: number) => SealedHeader,
): UploadFile {
  const incoming = spool.incoming(name, HEADER_BYTES_MAX);
  return {
    get sizeBytes() {
      return incoming.sizeBytes;
    },
    push: (bytes) => incoming.push(bytes),
    commit: (files) => spool.commit(incoming, header(incoming.sizeBytes, files)),
    abort: () => incoming.abort(),
  };
}

/** Fields of a form in memory: one text may be long, and nothing else is, however many there are. */
const CHARS_MAX = 2_000; // An address, a subject, a token.

export function appendField(fields: URLSearchParams, name: string, value: string): void {
  if (name === 'message' && fields.has(name)) return;
  fields.append(name, name === 'message' ? value : value.slice(0, CHARS_MAX));
}

/** Where the sealed octets go. */
export interface UploadFile {
  readonly sizeBytes: number;
  /** A promise asks to wait with the next piece; it never rejects. */
  push(bytes: Uint8Array): Promise<unknown> | undefined;
  /** Durable when it resolves; rejects with SpoolError, and nothing of it is left. */
  commit(files: number): Promise<void>;
  abort(): void;
}

/** Goes with the answer without being uploaded: a file of the mail that is passed on. */
export interface ForwardedFile {
  readonly name: string;
  readonly type: string;
  readonly pieces: Iterable<Uint8Array>;
}

export interface UploadOptions {
  readonly file: UploadFile;
  readonly limits: ComposeLimits;
  readonly formToken: string;
  /** What stands above the text, by the other fields of the form, or why it cannot be sent. */
  readonly head: (fields: URLSearchParams) => MessageHead | UploadProblem;
  /** All fields stand in front of the files, as browsers send them: one that does not is refused. */
  readonly fieldsFirst?: boolean;
  readonly forwarded?: readonly ForwardedFile[];
  /** Something goes along that was not typed. */
  readonly mayBeEmpty?: boolean;
}

export type UploadResult =
  | {
      readonly kind: 'stored';
      readonly submission: string;
      /** Digest of text and files: the same form with another content is another answer. */
      readonly content: string;
      /** Where in the sealed file the mail begins; what stands before it belongs behind its end. */
      readonly beginsAt: number;
      readonly files: number;
      readonly message: string;
      readonly fields: URLSearchParams;
    }
  | {
      readonly kind: 'refused';
      readonly problem: UploadProblem;
      readonly message: string;
      readonly fields: URLSearchParams;
    };

const SUBMISSION = /^[0-9A-HJKMNP-TV-Z]{26}$/;

export class MessageUpload {
  readonly #options: UploadOptions;
  readonly #onRefused: (problem: UploadProblem) => void;
  readonly #mail = new MessageBuilder(newBoundary());
  /** In the order of the form; what is asked for once is the first of its name. */
  readonly fields = new URLSearchParams();
  readonly #content = createHash('sha256');
  #begun = false;
  #files = 0;
  #bytes = 0;
  #reading: Promise<void> = Promise.resolve();
  #problem: UploadProblem | null = null;

  /** `onRefused`: at once, also in the middle of a file. */
  constructor(options: UploadOptions, onRefused: (problem: UploadProblem) => void) {
    this.#options = options;
    this.#onRefused = onRefused;
  }

  /** Null while it has not come. */
  get message(): string | null {
    return this.fields.get('message');
  }

  field(name: string, value: string): void {
    appendField(this.fields, name, value);
  }

  /** Why it is refused; the first reason counts. */
  get problem(): UploadProblem | null {
    return this.#problem;
  }

  /** Behind those that came before it. */
  file(stream: Readable, name: string, type: string): void {
    this.#reading = this.#reading
      .then(() => this.#read(stream, name, type))
      .catch(() => this.refuse('cutOff')); // The stream ended too early.
  }

  /** Drops what was written. */
  refuse(problem: UploadProblem): void {
    if (this.#problem !== null) return;
    this.#problem = problem;
    this.#options.file.abort();
    this.#onRefused(problem);
  }

  /** Call when the form has ended. A full disk is reported as `unavailableText`. */
  async finish(): Promise<UploadResult> {
    await this.#reading;
    const { file, formToken } = this.#options;
    const { fields } = this;
    const message = this.message ?? '';
    const submission = fields.get('submission') ?? '';
    if (fields.get('token') !== formToken) this.refuse('otherLetter');
    else if (!SUBMISSION.test(submission)) this.refuse('formTooOld');
    else if (message.trim() === '' && this.#files === 0 && !this.#options.mayBeEmpty) this.refuse('empty');
    const beginsAt = this.#problem === null ? await this.#end(message) : 0;
    if (this.#problem !== null) return { kind: 'refused', problem: this.#problem, message, fields };
    try {
      await file.commit(this.#files);
    } catch (error) {
      if (!(error instanceof SpoolError)) throw error;
      return { kind: 'refused', problem: 'unavailableText', message, fields };
    }
    const content = this.#content.update(message).digest('base64url');
    return { kind: 'stored', submission, content, beginsAt, files: this.#files, message, fields };
  }

  async #read(stream: Readable, name: string, type: string): Promise<void> {
    let sizeBytes = 0;
    if (name !== '') this.#beginFile(name, type);
    for await (const piece of stream as AsyncIterable<Buffer>) {
      if (this.#problem !== null) continue; // Read to its end: the parser waits for that.
      if (name === '' && sizeBytes === 0) this.#beginFile(name, type);
      sizeBytes += piece.length;
      this.#bytes += piece.length;
      if (this.#bytes > this.#options.limits.bytesMax) this.refuse('tooLarge');
      this.#content.update(piece);
      await this.#options.file.push(this.#mail.piece(piece));
    }
    if (name === '' && sizeBytes === 0) return; // An input without a file.
    this.#content.update(`${sizeBytes}`);
    this.#options.file.push(this.#mail.endFile());
  }

  #beginFile(name: string, type: string): void {
    this.#files += 1;
    if (this.#files > this.#options.limits.filesMax) this.refuse('tooMany');
    if (this.#files === 1 && this.message !== null) this.#begin(this.message);
    if (!this.#begun && this.#options.fieldsFirst) this.refuse('cutOff');
    this.#content.update(JSON.stringify([name, type]));
    this.#options.file.push(this.#mail.beginFile(name, type));
  }

  #begin(message: string): void {
    const head = this.#options.head(this.fields);
    if (typeof head === 'string') {
      this.refuse(head);
      return;
    }
    this.#begun = true;
    this.#options.file.push(this.#mail.begin(head, message));
  }

  /** A text that came behind the files is written behind them; gives where the mail begins then. */
  async #end(message: string): Promise<number> {
    const { file, forwarded = [] } = this.#options;
    if (!this.#begun && this.#files === 0) this.#begin(message);
    for (const { name, type, pieces } of forwarded) {
      file.push(this.#mail.beginFile(name, type));
      for (const piece of pieces) await file.push(this.#mail.piece(piece));
      file.push(this.#mail.endFile());
    }
    file.push(this.#mail.end());
    if (this.#begun) return 0;
    const beginsAt = file.sizeBytes;
    this.#begin(message);
    return beginsAt;
  }
}
