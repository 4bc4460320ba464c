/**
 * What the commands say about OCR on a real gateway. A script stands in for Tesseract, so that it can break and disappear.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';

const MISSING_OCR_WARNING =
  /OCR is off on test-gateway, so content rules can miss a small screenshot\. Tesseract was not found\. Install/;

const folder = mkdtempSync(join(tmpdir(), 'sealgate-ocr-'));
const program = join(folder, 'tesseract');
let gateway: Gateway;

before(async () => {
  chmodSync(folder, 0o755); // Under root, Tesseract runs as another user.
  gateway = await runGateway({ protect: { ocr: program } });
  await addOurDomain(gateway, 'clinic.example');
});
after(async () => {
  await gateway?.remove();
  rmSync(folder, { recursive: true });
});

/** Fails unless the command exits with 0. */
const sealgate = (...args: string[]): Promise<string> =>
  expectSuccess(cli('--config', gateway.settingsFile)(...args));

const installFakeTesseract = (script: string): void =>
  writeFileSync(program, `#!/bin/sh\n${script}\n`, { mode: 0o755 });

function loadAnswers(content: string[]): Promise<string> {
  const file = join(folder, 'answers.yaml');
  writeFileSync(file, JSON.stringify({ encryption: { content, withoutKey: 'pdf' } }));
  return sealgate('setup', 'load', file);
}

it('does not mention OCR if there is no content rule', async () => {
  assert.doesNotMatch(await sealgate('status'), /^ocr|OCR/m);
  assert.doesNotMatch(await loadAnswers([]), /OCR/);
  assert.doesNotMatch(await sealgate('setup', 'apply', '--dry-run'), /OCR/);
});

it('warns that OCR is off in every command that adds or publishes a content rule', async () => {
  assert.match(await loadAnswers(['health']), MISSING_OCR_WARNING);
  assert.match(await sealgate('setup', 'apply', '--dry-run'), MISSING_OCR_WARNING);
  assert.match(await sealgate('policy', 'add-template', 'finance'), MISSING_OCR_WARNING);
  assert.match(await sealgate('policy', 'add-template', 'health'), /can miss short notes/);
  assert.match(await sealgate('policy', 'publish', '--reason', 'test'), MISSING_OCR_WARNING);
});

it('shows the current state of OCR in the status, which still exits with 0', async () => {
  assert.match(await sealgate('status'), MISSING_OCR_WARNING);
  installFakeTesseract('echo eng');
  assert.match(await sealgate('status'), /^ocr {4}on$/m);
  assert.doesNotMatch(await sealgate('policy', 'add-template', 'legal'), /OCR/);
  rmSync(program);
  assert.match(await sealgate('status'), MISSING_OCR_WARNING);
  installFakeTesseract('exit 1');
  assert.match(
    await sealgate('status'),
    /^ocr {4}OCR is off .* Tesseract does not start or has no language/m,
  );
});
