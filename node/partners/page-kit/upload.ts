/**
 * Parses the compose form as it arrives and passes its contents to MessageUpload.
 *
 * The form is multipart/form-data (RFC 7578) with `token`, `submission`, `message` and files in any order. The number
 * and size of files and the length of the text are limited. On any error the upload is discarded and the text is
 * returned, since without JavaScript the browser has no other copy.
 */
import type { Readable } from 'node:stream';
import { Busboy, type BusboyConfig, type BusboyHeaders } from '@fastify/busboy';
import type { UploadProblem } from './compose-form.ts';
import { appendField, MessageUpload, type UploadOptions, type UploadResult } from './message-upload.ts';

/** About a thousand pages, so that an overlong text can be returned in full for shortening. */
const FIELD_BYTES_MAX = 4 * 1024 * 1024;
const FIELDS_MAX = 200; // Each recipient is one field.
const EMPTY_INPUTS_MAX = 20; // Each empty file input counts as a file.

type Headers = Record<string, string | string[] | undefined>;

function createFormParser(
  headers: Headers,
  limits: BusboyConfig['limits'],
): ReturnType<typeof Busboy> | null {
  try {
    const allLimits = { fieldSize: FIELD_BYTES_MAX, fields: FIELDS_MAX, ...limits };
    return Busboy({ headers: headers as BusboyHeaders, limits: allLimits });
  } catch {
    return null; // Not a form, or no boundary.
  }
}

export function receiveUpload(
  body: Readable,
  headers: Headers,
  options: UploadOptions,
): Promise<UploadResult> {
  const { filesMax, bytesMax, messageBytesMax } = options.limits;
  const form = createFormParser(headers, { files: filesMax + EMPTY_INPUTS_MAX, fileSize: bytesMax });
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
      body.resume(); // Discard the rest, so that the response reaches the browser.
      const { problem, message, fields } = upload;
      if (problem === null) upload.finish().then(resolve, reject);
      else resolve({ kind: 'refused', problem, message: message ?? '', fields });
    };
    const upload = new MessageUpload(options, (problem) => {
      // Otherwise keep reading, since the text may come after the files.
      if (upload.message !== null || problem === 'cutOff') settle();
    });
    const rejectUpload = (problem: UploadProblem): void => {
      if (!settled) upload.reject(problem); // A complete upload is kept even if the browser disconnects.
    };
    form.on('field', (name, value, _isNameTruncated, isTruncated) => {
      upload.field(name, value);
      if (name !== 'message') return;
      if (isTruncated || Buffer.byteLength(value) > messageBytesMax) rejectUpload('textTooLong');
      else if (upload.problem !== null) settle();
    });
    form.on('file', (_name, stream, filename, _encoding, type) => {
      stream.on('limit', () => rejectUpload('tooLarge'));
      stream.on('error', () => rejectUpload('cutOff'));
      upload.file(stream, decodeFileName(filename), type);
    });
    form.on('filesLimit', () => rejectUpload('tooMany'));
    form.on('fieldsLimit', () => rejectUpload('cutOff'));
    form.on('finish', settle);
    form.on('error', () => rejectUpload('cutOff'));
    body.on('aborted', () => rejectUpload('cutOff'));
    body.on('error', () => rejectUpload('cutOff'));
    if (body.destroyed) rejectUpload('cutOff'); // The browser disconnected before reading started.
    body.pipe(form);
  });
}

/** Browsers percent-encode quotation marks and line breaks in file names (HTML Standard, multipart/form-data). */
function decodeFileName(filename: string | undefined): string {
  return (filename ?? '').replace(/%(22|0D|0A)/g, (_whole, hex) => (hex === '22' ? '"' : ' '));
}

/** Reads only a form's fields, skipping its files, in order to return or save a text that is not being sent. */
export function readFields(body: Readable, headers: Headers): Promise<URLSearchParams> {
  const fields = new URLSearchParams();
  const form = createFormParser(headers, { files: 0 });
  if (form === null) return Promise.resolve(fields);
  return new Promise((resolve) => {
    const settle = (): void => {
      body.unpipe(form);
      body.resume();
      resolve(fields);
    };
    form.on('field', (name, value) => appendField(fields, name, value));
    for (const event of ['finish', 'error'] as const) form.on(event, settle);
    for (const event of ['aborted', 'error']) body.on(event, settle);
    if (body.destroyed) settle();
    body.pipe(form);
  });
}
