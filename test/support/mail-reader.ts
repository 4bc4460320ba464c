/** A mail client that shares no code with Sealgate: Python's email package, which parses many messages in one run. */
import { execFileSync } from 'node:child_process';

export interface ShownMail {
  /** The decoded text of all parts without a file name. */
  readonly texts: readonly string[];
  /** `content` in base64. */
  readonly files: readonly { readonly name: string; readonly type: string; readonly content: string }[];
  readonly fields: Readonly<Record<'From' | 'To' | 'Subject', readonly string[]>>;
}

export function readByPython(mails: readonly Uint8Array[]): ShownMail[] {
  const input = JSON.stringify(mails.map((mail) => Buffer.from(mail).toString('base64')));
  const output = execFileSync('python3', [`${import.meta.dirname}/mail-reader.py`], {
    input,
    maxBuffer: 512 * 1024 * 1024,
  });
  return JSON.parse(output.toString('utf8')) as ShownMail[];
}
