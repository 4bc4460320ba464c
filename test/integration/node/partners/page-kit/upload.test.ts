/** Every upload arrives byte for byte: any number, size and order of files and fields, however the network fragments the form. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import * as fc from 'fast-check';
import { listAttachments } from '#domain/formats/mime/attachment.ts';
import { joinOctets, sliceOctets } from '#domain/formats/mime/octets.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import type { PortalBackend, Submission } from '#node/partners/portal/backend/port.ts';
import { openWithPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import {
  type DemoPortal,
  demoBranding,
  demoPortal,
  MESSAGE_KEY,
  valid,
} from '#test/support/node/partners/portal/demo-portal.ts';

const FILES_MAX = 12;
const BYTES_MAX = 3_000_000;

let submissions: Submission[] = [];
const backend: PortalBackend = {
  open: async () => ({
    kind: 'reply',
    branding: demoBranding,
    language: 'en',
    sender: '',
    charactersMin: 12,
    chosenAtMs: null,
  }),
  signIn: async () => ({ kind: 'wrong' }),
  confirm: async () => ({ kind: 'wrong' }),
  register: async () => ({ kind: 'registered' }),
  view: async () => ({ ...valid, language: 'en' }),
  changePassword: async () => ({ kind: 'registered' }),
  setLanguage: async () => {},
  listReplies: async () => [],
  signOut: async () => ({ kind: 'ended' }),
  submit: async (submission) => {
    submissions.push(submission);
    return { kind: 'sent' };
  },
};

let portal: DemoPortal;
before(async () => {
  portal = await demoPortal(backend, { filesMax: FILES_MAX, attachmentsBytesMax: BYTES_MAX });
});
after(() => portal.dispose());

interface Part {
  readonly name: string;
  readonly filename?: string;
  readonly bytes: Uint8Array;
}

const field = (name: string, text: string): Part => ({ name, bytes: Buffer.from(text) });
const file = (filename: string, bytes: Uint8Array): Part => ({ name: 'file', filename, bytes });
const TOKEN = field('token', valid.formToken);
const SUBMISSION = field('submission', '01JD8Z3V4YQ6T5N2K7M9P0R1S2');

/** As browsers write it (HTML Standard, multipart/form-data encoding algorithm). */
function buildForm(parts: readonly Part[]): Buffer {
  const pieces = parts.flatMap(({ name, filename, bytes }) => {
    const escaped = filename?.replaceAll('"', '%22').replaceAll('\n', '%0A').replaceAll('\r', '%0D');
    const type =
      filename === undefined ? '' : `; filename="${escaped}"\r\nContent-Type: application/octet-stream`;
    const head = `--edge\r\nContent-Disposition: form-data; name="${name}"${type}\r\n\r\n`;
    return [Buffer.from(head), bytes, Buffer.from('\r\n')];
  });
  return Buffer.concat([...pieces, Buffer.from('--edge--\r\n')]);
}

/** Sends the body in chunks that cycle through these sizes, and returns the status and the page. */
function post(body: Buffer, pieceBytes: readonly number[]): Promise<{ status: number; page: string }> {
  return new Promise((resolve, reject) => {
    const headers = {
      cookie: `sealgate-portal-${MESSAGE_KEY}=good`,
      'content-type': 'multipart/form-data; boundary=edge',
      'content-length': body.length,
    };
    const outgoing = request(
      `${portal.url}/letter/${MESSAGE_KEY}/reply`,
      { method: 'POST', headers },
      (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () =>
          resolve({ status: response.statusCode ?? 0, page: Buffer.concat(chunks).toString() }),
        );
      },
    );
    outgoing.on('error', reject);
    outgoing.setNoDelay(true);
    const writeNextPiece = (offset: number, turn: number): void => {
      if (offset >= body.length) return void outgoing.end();
      const end = offset + (pieceBytes[turn % pieceBytes.length] ?? 1);
      outgoing.write(body.subarray(offset, end), () => writeNextPiece(end, turn + 1));
    };
    writeNextPiece(0, 0);
  });
}

async function readSubmission(): Promise<{ text: string; files: [string, Buffer][] }> {
  const [submission] = submissions;
  assert.ok(submission);
  const path = join(portal.folder, 'ready', `${submission.upload}.sgf`);
  const upload = await openSealedFile(path, async (box) => openWithPrivateKey(portal.privateKey, box));
  try {
    const { octets } = upload;
    const { startOffset } = submission;
    const message = joinOctets([
      sliceOctets(octets, startOffset, octets.sizeBytes),
      sliceOctets(octets, 0, startOffset),
    ]);
    const parsed = parseMime(message);
    if (parsed.kind !== 'continue') return assert.fail('the upload is not a MIME message');
    const [text, ...files] = parsed.value.children.map((part) =>
      Buffer.concat([...decodedBody(message, part)]),
    );
    const names = listAttachments(parsed.value).map(({ name }) => name ?? '');
    assert.equal(files.length, names.length);
    assert.equal(submission.attachments, names.length);
    return { text: text!.toString(), files: files.map((bytes, i) => [names[i]!, bytes]) };
  } finally {
    upload.close();
    rmSync(path);
  }
}

async function assertUploadArrives(parts: readonly Part[], pieceBytes: readonly number[]): Promise<void> {
  submissions = [];
  const { status, page } = await post(buildForm(parts), pieceBytes);
  assert.equal(status, 303, page);
  const { text, files } = await readSubmission();
  assert.equal(text, parts.find(({ name }) => name === 'message')?.bytes.toString());
  const sent = parts.filter(({ filename }) => filename !== undefined && filename !== '');
  const names = files.map(([name]) => name);
  assert.equal(new Set(names).size, sent.length);
  for (const [i, { filename }] of sent.entries()) {
    const isRepeated = sent.slice(0, i).some((earlier) => earlier.filename === filename);
    assert.equal(isRepeated ? names[i].replace(/ \(\d+\)(?=(?:\.\w+)?$)/, '') : names[i], filename);
  }
  for (const [i, { bytes }] of sent.entries()) {
    assert.ok(files[i]![1].equals(bytes), `file ${i}: ${files[i]![1].length} of ${bytes.length} bytes`);
  }
}

const patternBytes = (length: number, seed: number): Buffer =>
  Buffer.from(Uint8Array.from({ length }, (_, i) => (i * 31 + seed * 7 + (i >> 8)) & 255));

describe('an upload', () => {
  it('delivers three small text files that arrive in one chunk', async () => {
    const texts = ['one', 'two and more', 'the third'].map((text, i) => file(`${i}.txt`, Buffer.from(text)));
    await assertUploadArrives([TOKEN, SUBMISSION, field('message', 'See them.'), ...texts], [65_536]);
  });

  it('delivers files that precede the fields, and still puts the text first', async () => {
    const files = [file('a.bin', patternBytes(100_000, 1)), file('b.bin', patternBytes(10, 2))];
    await assertUploadArrives([...files, field('message', 'Behind.'), TOKEN, SUBMISSION], [16_384]);
    await assertUploadArrives(
      [TOKEN, files[0]!, SUBMISSION, field('message', 'Between.'), files[1]!],
      [1000],
    );
  });

  it('delivers any combination of files, field order and chunk sizes', async () => {
    const size = fc.oneof(
      fc.constantFrom(0, 1, 56, 57, 58, 65_535, 65_536, 65_537),
      fc.integer({ min: 0, max: 3000 }),
      fc.integer({ min: 0, max: 250_000 }),
    );
    const name = fc.oneof(
      fc.constantFrom(
        'a b.txt',
        'ä"ö".pdf',
        '日本語.docx',
        "it's; name=x.txt",
        'no-extension',
        '100%.csv',
        '.env',
      ),
      fc.stringMatching(/^[a-z][a-zA-Z0-9 ()_-]{0,60}[a-z]$/),
    );
    const files = fc.array(
      fc.record({ name, size, seed: fc.nat(250) }).map((f) => file(f.name, patternBytes(f.size, f.seed))),
      { maxLength: FILES_MAX },
    );
    // A file input without a file, as every browser sends it.
    const emptyInputs = fc.array(fc.constant(file('', Buffer.alloc(0))), { maxLength: 2 });
    const form = fc.tuple(files, emptyInputs, fc.boolean()).chain(([chosenFiles, emptyFiles, isShuffled]) => {
      const parts = [TOKEN, SUBMISSION, field('message', 'Grüße.'), ...chosenFiles, ...emptyFiles];
      return isShuffled ? fc.shuffledSubarray(parts, { minLength: parts.length }) : fc.constant(parts);
    });
    const pieces = fc.array(fc.integer({ min: 500, max: 200_000 }), { minLength: 1, maxLength: 5 });
    await fc.assert(fc.property(form, pieces, assertUploadArrives), { seed: 1, numRuns: 60 });
  });

  it('gives a name to a file that has none', async () => {
    submissions = [];
    const nameless = file('', Buffer.from('content'));
    const { status } = await post(buildForm([TOKEN, SUBMISSION, field('message', ''), nameless]), [65_536]);
    assert.equal(status, 303);
    assert.deepEqual((await readSubmission()).files, [['file', Buffer.from('content')]]);
  });

  it('has the same content digest if it is repeated, and another if its text differs', async () => {
    const contents: string[] = [];
    for (const text of ['first', 'first', 'first, and more']) {
      submissions = [];
      await post(
        buildForm([TOKEN, SUBMISSION, field('message', text), file('a', patternBytes(10, 1))]),
        [4096],
      );
      await readSubmission();
      contents.push(submissions[0]!.content);
    }
    assert.equal(contents[0], contents[1]);
    assert.notEqual(contents[1], contents[2]);
  });

  it("is rejected with the reason and the user's text, wherever the text is in the form", async () => {
    const long = `Begin ${'word '.repeat(60_000)}end`;
    const cases: [Part[], RegExp, string][] = [
      [[field('message', long)], /Your text is too long\. You can send up to 262,144/, long],
      [
        [field('message', 'Kept.'), file('big', patternBytes(BYTES_MAX + 1, 1))],
        /files are too large/,
        'Kept.',
      ],
      [
        [file('big', patternBytes(BYTES_MAX + 1, 1)), field('message', 'Kept.')],
        /files are too large/,
        'Kept.',
      ],
      [
        [file('a', patternBytes(BYTES_MAX - 5, 1)), file('b', patternBytes(6, 1)), field('message', 'Kept.')],
        /files are too large/,
        'Kept.',
      ],
      [
        [
          ...Array.from({ length: FILES_MAX + 1 }, () => file('x', patternBytes(1, 1))),
          field('message', 'Kept.'),
        ],
        /too many files/,
        'Kept.',
      ],
    ];
    for (const [parts, expectedText, keptText] of cases) {
      submissions = [];
      const { status, page } = await post(buildForm([TOKEN, SUBMISSION, ...parts]), [65_536]);
      assert.equal(status, 422);
      assert.match(page, expectedText);
      assert.ok(page.includes(`\n${keptText}</textarea>`));
      assert.equal(submissions.length, 0);
    }
  });
});
