/** A gateway is stopped while a message waits for OCR. A script stands in for Tesseract, so that it can hang. */
import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { withInlinePicture } from '#test/support/node/formats/inspection/picture-messages.ts';
import { drawWriting, toPng } from '#test/support/node/formats/inspection/pictures.ts';

const from = 'alice@example.org';
const to = 'bob@partner.example';
const addHeader = (value: string) => [{ actions: [{ do: 'addHeader', name: 'X-Rule', value }] }];
const RULES = [
  {
    name: 'Content',
    when: { content: { words: ['biopsy'], unreadable: 'match' } },
    passes: addHeader('content'),
  },
  { name: 'Rest', when: { always: true }, passes: addHeader('rest') },
];

it('shuts down in time while OCR hangs, and inspects the waiting message after the restart', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-ocr-'));
  chmodSync(folder, 0o777); // Under root, Tesseract runs as another user.
  const program = join(folder, 'tesseract');
  const marker = join(folder, 'started');
  // It needs to write the marker, so it gets no sandbox.
  const installFakeTesseract = (script: string): void =>
    writeFileSync(
      program,
      `#!/bin/sh\n: > ${folder}/probe || exit\n[ "$1" = --list-langs ] && echo eng && exit\n${script}\n`,
      { mode: 0o755 },
    );
  installFakeTesseract(`: > ${marker}; exec sleep 600`);
  const gateway = await runGateway({ protect: { ocr: program } });
  t.after(async () => {
    await gateway.remove();
    rmSync(folder, { recursive: true });
  });
  await addOurDomain(gateway, 'example.org');
  const readPolicyVersion = async () =>
    (await gateway.admin.query<{ version: number }>('policy.state')).version;
  await gateway.admin.mutate('policy.saveDraft', {
    book: { version: 1, rules: RULES },
    version: await readPolicyVersion(),
  });
  await gateway.admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });

  const mail = `From: ${from}\r\nTo: ${to}\r\n${withInlinePicture(toPng(drawWriting(240, 80, 1, 8)))}`;
  await submit(gateway.insidePort, { from, to: [to], mail });
  await until(() => existsSync(marker), 60_000, gateway.output);
  const { stdout, stderr } = gateway.process();
  let output = '';
  for (const stream of [stdout, stderr]) stream.on('data', (chunk) => (output += chunk));
  await gateway.stop();
  assert.doesNotMatch(output, /did not stop in time/);
  assert.equal(gateway.delivered.length, 0);

  installFakeTesseract('exit 1'); // The picture is then unreadable.
  await gateway.start();
  assert.match((await gateway.arrival(to)).text, /^X-Rule: content\r$/m);
});
