/**
 * Reads the form of an answer while it comes in; what it holds goes to AnswerUpload, which writes it.
 *
 * Shape:  multipart/form-data (RFC 7578) with `token`, `submission`, `message` and files in any order.
 * Limits: files and octets by setting, and the length of the text. Whatever is wrong drops what was written and gives
 *         the text back: without a script the browser has no other copy of it.
 */
import type { Readable } from 'node:stream';
import { Busboy, type BusboyConfig, type BusboyHeaders } from '@fastify/busboy';
import type { UploadProblem } from './compose-form.ts';
import { appendField, MessageUpload, type UploadOptions, type UploadResult } from './message-upload.ts';

/** A text that is too long comes back whole, to be shortened: a thousand pages. */
const FIELD_BYTES_MAX = 4 * 1024 * 1024;
const FIELDS_MAX = 200; // Recipients are one each.
const EMPTY_INPUTS_MAX = 20; // Each input without a file counts as one.

type Headers = Record<string, string | string[] | undefined>;

function formOf(headers: Headers, limits: BusboyConfig['limits']): ReturnType<typeof Busboy> | null {
  try {
    const all = { fieldSize: FIELD_BYTES_MAX, fields: FIELDS_MAX, ...limits };
    return Busboy({ headers: headers as BusboyHeaders, limits: all });
  } catch {
    return null; // No form, or one without a boundary.
  }
}

export function receiveUpload(
  body: Readable,
  headers: Headers,
  options: UploadOptions,
): Promise<UploadResult> {
  const { filesMax, bytesMax, messageBytesMax } = options.limits;
  const form = formOf(headers, { files: filesMax + EMPTY_INPUTS_MAX, fileSize: bytesMax });
  if (form === null) {
    return Promise.resolve({
      kind: 'refused',
      problem: 'cutOff',
      message: '',
      fields: new URLSearchParams(),
    });
  }
  return new Promise((resolve, reject) => {
    let settled = false;
    const settle = (): void => {
      if (settled) return;
      settled = true;
      body.unpipe(form);
      body.resume(); // What still comes is read and forgotten, so that the answer reaches the browser.
      const { problem, message, fields } = upload;
      if (problem === null) upload.finish().then(resolve, reject);
      else resolve({ kind: 'refused', problem, message: message ?? '', fields });
    };
    const upload = new MessageUpload(options, (problem) => {
      // A text that stands behind the files is still to come.
      if (upload.message !== null || problem === 'cutOff') settle();
    });
    const refuse = (problem: UploadProblem): void => {
      if (!settled) upload.refuse(problem); // What has come whole is not dropped when the browser leaves.
    };
    form.on('field', (name, value, _cutName, cut) => {
      upload.field(name, value);
      if (name !== 'message') return;
      if (cut || Buffer.byteLength(value) > messageBytesMax) refuse('textTooLong');
      else if (upload.problem !== null) settle();
    });
    form.on('file', (_name, stream, filename, _encoding, type) => {
      stream.on('limit', () => refuse('tooLarge'));
      stream.on('error', () => refuse('cutOff'));
      upload.file(stream, originalName(filename), type);
    });
    form.on('filesLimit', () => refuse('tooMany'));
    form.on('fieldsLimit', () => refuse('cutOff'));
    form.on('finish', settle);
    form.on('error', () => refuse('cutOff'));
    body.on('aborted', () => refuse('cutOff'));
    body.on('error', () => refuse('cutOff'));
    if (body.destroyed) refuse('cutOff'); // The browser left before anybody read.
    body.pipe(form);
  });
}

/** Browsers write a quotation mark in a name as %22, and line ends alike (HTML Standard, multipart/form-data). */
function originalName(filename: string | undefined): string {
  return (filename ?? '').replace(/%(22|0D|0A)/g, (_whole, hex) => (hex === '22' ? '"' : ' '));
}

/** Only the fields of a form, without its files: to give a text back that cannot be sent, or to keep it. */
export function readFields(body: Readable, headers: Headers): Promise<URLSearchParams> {
  const fields = new URLSearchParams();
  const form = formOf(headers, { files: 0 });
  if (form === null) return Promise.resolve(fields);
  return new Promise((resolve) => {
    const settle = (): void => {
      body.unpipe(form);
      body.resume();
      resolve(fields);
    };
    form.on('field', (name, value) => appendField(fields, name, value));
    for (const end of ['finish', 'error'] as const) form.on(end, settle);
    for (const end of ['aborted', 'error']) body.on(end, settle);
    if (body.destroyed) settle();
    body.pipe(form);
  });
}
