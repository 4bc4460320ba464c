/** An external user with a PDF reader: extracts the file from a carrier message and opens it with qpdf and poppler. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { parseMime, walkEntities } from '#domain/formats/mime/tree.ts';
import type { CapturedMail } from './mail-catcher.ts';

export interface PdfPartner {
  /** Whether the password opens it. */
  canOpen(pdf: Uint8Array, password: string): boolean;
  /** The output of `qpdf --show-encryption`. */
  encryption(pdf: Uint8Array, password: string): string;
  /** The pages as text. */
  text(pdf: Uint8Array, password: string): string;
  /** The target of the only button. */
  link(pdf: Uint8Array, password: string): string;
  /** The names of the attachments, in order. */
  attachments(pdf: Uint8Array, password: string): string[];
  /** The content of one attachment, counted from 1. */
  attachment(pdf: Uint8Array, password: string, number: number): Buffer;
  remove(): void;
}

export function pdfPartner(): PdfPartner {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-pdf-partner-'));
  const file = join(folder, 'message.pdf');
  const run = (program: string, args: readonly string[], pdf: Uint8Array) => {
    writeFileSync(file, pdf);
    return spawnSync(program, [...args], { encoding: 'utf8' });
  };
  return {
    canOpen: (pdf, password) => run('qpdf', [`--password=${password}`, '--check', file], pdf).status === 0,
    encryption: (pdf, password) =>
      run('qpdf', [`--password=${password}`, '--show-encryption', file], pdf).stdout,
    text(pdf, password) {
      const out = join(folder, 'text');
      const done = run('pdftotext', ['-upw', password, '-layout', file, out], pdf);
      assert.equal(done.status, 0, done.stderr);
      return readFileSync(out, 'utf8');
    },
    link(pdf, password) {
      const clear = join(folder, 'clear.pdf');
      const args = [`--password=${password}`, '--decrypt', '--qdf', '--object-streams=disable', file, clear];
      assert.equal(run('qpdf', args, pdf).status, 0);
      const addresses = readFileSync(clear, 'latin1').match(/\/URI \(([^)]+)\)/g) ?? [];
      assert.equal(addresses.length, 1, 'one link');
      return /\(([^)]+)\)/.exec(addresses[0] ?? '')?.[1] ?? '';
    },
    attachments: (pdf, password) =>
      [...run('pdfdetach', ['-upw', password, '-list', file], pdf).stdout.matchAll(/^\d+: (.*)$/gm)].map(
        ([, name]) => name ?? '',
      ),
    attachment(pdf, password, number) {
      const out = join(folder, 'attachment');
      const done = run('pdfdetach', ['-upw', password, '-save', String(number), '-o', out, file], pdf);
      assert.equal(done.status, 0, done.stderr);
      return readFileSync(out);
    },
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}

/** The decoded parts of a message. */
export function decodeParts(mail: CapturedMail): { type: string; body: Buffer }[] {
  const octets = toOctets(mail.raw);
  const parsed = parseMime(octets);
  if (parsed.kind !== 'continue') return assert.fail('a mail that cannot be read');
  return [...walkEntities(parsed.value)].map((entity) => ({
    type: entity.contentType.value,
    body: Buffer.from(concatChunks(decodedBody(octets, entity))),
  }));
}

export function extractPdf(mail: CapturedMail): Buffer {
  const part = decodeParts(mail).find(({ type }) => type === 'application/pdf');
  return part?.body ?? assert.fail(`no PDF in\n${mail.text.slice(0, 2000)}`);
}

export function extractText(mail: CapturedMail): string {
  const part = decodeParts(mail).find(({ type }) => type === 'text/plain');
  return part?.body.toString('utf8') ?? assert.fail('no text');
}

export function extractSubject(mail: CapturedMail): string {
  const parsed = parseMime(toOctets(mail.raw));
  return parsed.kind === 'continue'
    ? decodeEncodedWords(firstValue(parsed.value.header, 'subject') ?? '')
    : assert.fail();
}

/** That recipient's password in a notice to a sender, in any of the four languages. */
export function extractPdfPassword(notice: CapturedMail, recipient: string): string {
  const about = extractText(notice).split(recipient)[1] ?? '';
  return (
    /(?:Password|Passwort|Wachtwoord|passe)\s?: (\S+)/.exec(about)?.[1] ?? assert.fail(extractText(notice))
  );
}
