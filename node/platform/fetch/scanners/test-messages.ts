/** The messages with which the gateway checks a scanner. None has harmful content. */
import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import type { ScanRequest } from './port.ts';

/** The EICAR test file, in two halves so that no scanner flags this program. */
const EICAR = ['X5O!P%@AP[4\\PZX54(P^)7CC)7}$EICAR-', 'STANDARD-ANTIVIRUS-TEST-FILE!$H+H*'];
/** A ZIP file that holds the word "harmless" under the password "secret". Its last two bytes are the length of a comment. */
const ENCRYPTED_ZIP =
  'UEsDBAoACQAAABssnl3uwiQwFQAAAAkAAAAFAAAAaC50eHT9t0D7m5VqVZSLlmihGz6vHdBdO1pQSwcI7sIkMBUAAAAJAAAAUEsBAh4DCgAJAAAAGyyeXe7CJDAVAAAACQAAAAUAAAAAAAAAAQAAAKSBAAAAAGgudHh0UEsFBgAAAAABAAEAMwAAAEgAAAAAAA==';
/** ClamAV's MaxRecursion is 17 by default, and at most 100. */
const NESTING_DEPTH = 110;

/** Differs each time, because scanners cache their results. */
const uniqueText = (): Buffer => Buffer.from(`A harmless file, made at ${Date.now()}.`);

export const harmlessMessage = (): ScanRequest => buildMessage(uniqueText());

export const eicarMessage = (): ScanRequest => buildMessage(Buffer.from(EICAR.join('')));

export function encryptedMessage(): ScanRequest {
  const comment = uniqueText();
  const zip = Buffer.from(ENCRYPTED_ZIP, 'base64');
  zip.writeUInt16LE(comment.length, zip.length - 2);
  return buildMessage(Buffer.concat([zip, comment]));
}

export const encryptedOfficeMessage = (): ScanRequest =>
  buildMessage(readFileSync(new URL('./assets/locked.xls', import.meta.url)));

export function deeplyNestedMessage(): ScanRequest {
  let file = uniqueText();
  for (let level = 0; level < NESTING_DEPTH; level += 1) file = gzipSync(file);
  return buildMessage(file);
}

function buildMessage(attachment: Buffer): ScanRequest {
  const lines = [
    'Return-Path: <>',
    'From: test@sealgate.invalid',
    'Subject: Scanner test',
    'MIME-Version: 1.0',
    'Content-Type: multipart/mixed; boundary=b',
    '',
    '--b',
    'Content-Type: application/octet-stream',
    'Content-Disposition: attachment; filename=test.bin',
    'Content-Transfer-Encoding: base64',
    '',
    ...(attachment.toString('base64').match(/.{1,76}/g) ?? []),
    '--b--',
    '',
  ];
  const bytes = Buffer.from(lines.join('\r\n'));
  return { body: Readable.from([bytes]), sizeBytes: bytes.length };
}
