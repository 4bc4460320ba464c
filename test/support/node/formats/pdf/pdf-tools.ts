/** Messages for PDF tests, and the verdicts of other programs on the PDF: qpdf, poppler, MuPDF and pdf.js. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { standardTemplate } from '#domain/partners/pdf/standard-texts.ts';
import { makePdf } from '#node/formats/pdf/make-pdf.ts';
import type { PdfRequest } from '#node/formats/pdf/port.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';

export const PASSWORD = 'Grüße-from-42';

const folder = new URL('../../../fixtures/pdf/', import.meta.url);
export const pdfFixture = (name: string): Buffer => readFileSync(new URL(name, folder));

/** A MIME part from header lines and content. Binary content is encoded as base64. */
export function part(headers: readonly string[], content: string | Buffer): string {
  if (typeof content === 'string') return `${headers.join('\r\n')}\r\n\r\n${content}\r\n`;
  const base64 = content.toString('base64').replace(/.{76}/g, '$&\r\n');
  return `${headers.join('\r\n')}\r\nContent-Transfer-Encoding: base64\r\n\r\n${base64}\r\n`;
}

const HEAD = [
  'From: "Dr. Ada Sender" <ada@clinic.example>',
  'To: Bo Reader <bo@partner.example>',
  'Date: Sat, 28 Nov 2026 14:03:00 +0100',
  'MIME-Version: 1.0',
];

export function multipartMail(subject: string, type: string, parts: readonly string[]): Buffer {
  const head = [...HEAD, `Subject: ${subject}`, `Content-Type: ${type}; boundary=bound`];
  return Buffer.from(
    `${head.join('\r\n')}\r\n\r\n${parts.map((entity) => `--bound\r\n${entity}`).join('')}--bound--\r\n`,
  );
}

export function textMail(subject: string, text: string, type = 'text/plain; charset=utf-8'): Buffer {
  const head = [...HEAD, `Subject: ${subject}`, `Content-Type: ${type}`, 'Content-Transfer-Encoding: 8bit'];
  return Buffer.from(`${head.join('\r\n')}\r\n\r\n${text}`);
}

/** HTML with the fixture images as related parts: `cid:logo@clinic`, `cid:photo@clinic`, `cid:dot@clinic`. */
export function htmlMail(subject: string, html: string): Buffer {
  const picture = (name: string, type: string) =>
    part([`Content-Type: image/${type}`, `Content-ID: <${name.split('.')[0]}@klinik>`], pdfFixture(name));
  return multipartMail(subject, 'multipart/related', [
    part(['Content-Type: text/html; charset=utf-8', 'Content-Transfer-Encoding: 8bit'], html),
    picture('logo.png', 'png'),
    picture('photo.jpg', 'jpeg'),
    picture('dot.gif', 'gif'),
  ]);
}

export function pdfRequest(mail: Buffer, changes: Partial<PdfRequest> = {}): PdfRequest {
  const octets = toOctets(mail);
  return {
    octets,
    entity: parseEntity(octets),
    template: standardTemplate('Lake Clinic', 'en'),
    language: 'en',
    password: PASSWORD,
    algorithm: 'aes-256',
    recipient: 'bo@partner.example',
    reply: { url: 'https://reply.clinic.example/r/token-1', untilMs: Date.UTC(2027, 0, 31) },
    attachOriginal: false,
    nowMs: Date.UTC(2026, 10, 28),
    ...changes,
  };
}

export function renderPdf(mail: Buffer, changes: Partial<PdfRequest> = {}): Buffer {
  const result = makePdf(pdfRequest(mail, changes));
  assert.ok('chunks' in result, 'refused');
  return Buffer.concat([...result.chunks].map((piece) => Uint8Array.from(piece)));
}

/** A PDF as a file, for external programs. `close` removes it with its folder. */
export class PdfOnDisk {
  readonly folder = mkdtempSync(join(tmpdir(), 'sealgate-pdf-'));
  readonly path = join(this.folder, 'mail.pdf');
  readonly #password: string;

  constructor(pdf: Buffer, password = PASSWORD) {
    writeFileSync(this.path, pdf);
    this.#password = password;
  }

  close(): void {
    rmSync(this.folder, { recursive: true });
  }

  run(
    program: string,
    args: readonly string[],
    password = this.#password,
  ): { status: number; out: string; err: string } {
    const option =
      program === 'qpdf' ? [`--password=${password}`] : [program === 'mutool' ? '-p' : '-upw', password];
    const all = program === 'mutool' ? [args[0]!, ...option, ...args.slice(1)] : [...option, ...args];
    const done = spawnSync(program, all, { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
    return { status: done.status ?? -1, out: done.stdout, err: done.stderr };
  }

  /** Asserts that qpdf reads every object, and poppler and MuPDF render every page (`draw`), without a warning. */
  check(draw = true): void {
    const qpdf = this.run('qpdf', ['--check', this.path]);
    assert.equal(qpdf.status, 0, qpdf.out + qpdf.err);
    assert.doesNotMatch(qpdf.out + qpdf.err, /WARNING|ERROR/);
    if (!draw) return;
    const poppler = this.run('pdftoppm', ['-r', '20', '-png', this.path, join(this.folder, 'page')]);
    assert.equal(poppler.err, '');
    const mupdf = this.run('mutool', ['draw', '-r', '20', '-o', join(this.folder, 'mu-%d.png'), this.path]);
    assert.equal(mupdf.status, 0, mupdf.err);
    assert.doesNotMatch(mupdf.err, /^(?!.*ICC support).*(?:warning|error)/m);
  }

  text(): string {
    const done = this.run('pdftotext', ['-enc', 'UTF-8', this.path, '-']);
    assert.equal(done.status, 0, done.err);
    return done.out;
  }

  /** Each link with the text that poppler finds under it, in page order. */
  links(): { text: string; url: string }[] {
    const { out } = this.run('pdftohtml', ['-xml', '-i', '-stdout', this.path]);
    return [...out.matchAll(/<a href="((?:https?|mailto|tel):[^"]+)">(.*?)<\/a>/g)].map(
      ([, url = '', text = '']) => ({
        text: text.replace(/<[^>]+>/g, '').trim(),
        url,
      }),
    );
  }

  /** Names of the attachments, in the reader's order. */
  attachments(): string[] {
    const { out } = this.run('pdfdetach', ['-list', this.path]);
    return [...out.matchAll(/^\d+: (.*)$/gm)].map((match) => match[1]!);
  }

  attachment(name: string): Buffer {
    const index = this.attachments().indexOf(name) + 1;
    assert.ok(index > 0, `no attachment ${name}`);
    const target = join(this.folder, 'attachment');
    const done = this.run('pdfdetach', ['-save', String(index), '-o', target, this.path]);
    assert.equal(done.status, 0, done.err);
    return readFileSync(target);
  }

  /** The whole document decrypted, with every object readable, for inspection. */
  decryptedSource(): string {
    const target = join(this.folder, 'clear.pdf');
    const args = ['--decrypt', '--qdf', '--object-streams=disable', this.path, target];
    assert.equal(this.run('qpdf', args).status, 0);
    return readFileSync(target, 'latin1');
  }
}

/** Runs `inspect` on the PDF of a message. */
export function withPdf<T>(pdf: Buffer, inspect: (disk: PdfOnDisk) => T, password = PASSWORD): T {
  const disk = new PdfOnDisk(pdf, password);
  try {
    return inspect(disk);
  } finally {
    disk.close();
  }
}
