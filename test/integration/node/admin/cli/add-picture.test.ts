/** `sealgate policy add-picture` with real messages. The rule set is kept in memory. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, beforeEach, it } from 'node:test';
import type { KnownPicture } from '#domain/policy/content/known-pictures.ts';
import { createDocumentProcesses } from '#node/formats/inspection/document-processes.ts';
import { findPictures } from '#node/mail/pipeline/dry-run/find-pictures.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';
import { encodedPart, multipart, part } from '#test/support/node/formats/inspection/messages.ts';
import { drawWriting, toPng } from '#test/support/node/formats/inspection/pictures.ts';

interface RuleSetDraft {
  readonly knownPictures?: readonly KnownPicture[];
}

const ICON = toPng(drawWriting(60, 60, 1, 2));
const LOGO = toPng(drawWriting(240, 80, 2, 12));
const SCREENSHOT = toPng(drawWriting(620, 400, 9, 50));

const folder = mkdtempSync(join(tmpdir(), 'sealgate-add-picture-'));
const { read, stop } = createDocumentProcesses({ ocr: 'no-such-program' });
let draft: RuleSetDraft | null;

beforeEach(() => {
  draft = null;
});
after(stop);
after(() => rmSync(folder, { recursive: true }));

const shortId = (picture: Buffer): string => hash('sha256', picture).slice(0, 12);

async function respond(procedure: string, input: { base64: string; book: RuleSetDraft }): Promise<unknown> {
  if (procedure === 'policy.state')
    return { version: 1, draft: draft && { book: draft }, published: { book: {} } };
  if (procedure === 'policy.saveDraft') {
    draft = input.book;
    return null;
  }
  const result = await findPictures({ file: Buffer.from(input.base64, 'base64') }, read);
  assert.equal(result.kind, 'pictures');
  return result.pictures;
}

function addPicture(content: Buffer | string, ...options: string[]): ReturnType<typeof runWith> {
  const path = join(folder, 'chosen');
  writeFileSync(path, content);
  return runWith(respond, 'policy', 'add-picture', path, ...options);
}

function messageWithPictures(...pictures: Buffer[]): string {
  const html = pictures.map((_, index) => `<img src="cid:${index}">`).join('');
  const parts = pictures.map((picture, index) =>
    encodedPart(`Content-Type: image/png; name=image${index}.png\r\nContent-ID: <${index}>`, picture),
  );
  return `From: alice@example.org\r\n${multipart('related', part('Content-Type: text/html', html), ...parts)}`;
}

it('does not choose among several pictures, even if only one is unreadable', async () => {
  for (const logo of [LOGO, ICON]) {
    const { isOk, text } = await addPicture(messageWithPictures(logo, SCREENSHOT), '--description', 'Logo');
    assert.equal(isOk, false);
    assert.match(text, new RegExp(`^${shortId(logo)} +\\d+ × \\d+ +readable +image0\\.png$`, 'm'));
    assert.match(text, new RegExp(`^${shortId(SCREENSHOT)} +620 × 400 +unreadable +image1\\.png$`, 'm'));
    assert.equal(draft, null);
  }
});

it('names the file and the size of the picture that it adds', async () => {
  const chosen = await addPicture(
    messageWithPictures(LOGO, SCREENSHOT),
    '--id',
    shortId(LOGO),
    '--description',
    'Logo',
  );
  assert.match(chosen.text, /^added image0\.png \(240 × 80 pixels, ID \w{12}\) .* as 'Logo'$/m);
  assert.deepEqual(draft, { knownPictures: [{ sha256: hash('sha256', LOGO), description: 'Logo' }] });
  assert.match(
    (await addPicture(messageWithPictures(SCREENSHOT))).text,
    /^added image0\.png \(620 × 400 pixels/,
  );
  assert.match((await addPicture(ICON)).text, /^added chosen \(60 × 60 pixels/);
});

it('says that a picture is already known, and changes nothing', async () => {
  await addPicture(LOGO, '--description', 'Logo');
  const before = draft;
  assert.match((await addPicture(LOGO)).text, /^chosen \(.*\) is already listed as 'Logo'/);
  assert.match(
    (await addPicture(messageWithPictures(LOGO, SCREENSHOT))).text,
    /240 × 80 +already known +image0\.png/,
  );
  assert.equal(draft, before);
});

it('adds nothing from a message whose pictures are all readable', async () => {
  await assert.rejects(addPicture(messageWithPictures(LOGO)), /No picture makes this message unreadable/);
});

it('suggests --draft when it lists the published pictures and a draft exists', async () => {
  const list = async (...options: string[]) =>
    (await runWith(respond, 'policy', 'pictures', ...options)).text;
  assert.doesNotMatch(await list(), /--draft/);
  await addPicture(LOGO);
  assert.match(await list(), /add --draft/);
  assert.doesNotMatch(await list('--draft'), /--draft/);
});
