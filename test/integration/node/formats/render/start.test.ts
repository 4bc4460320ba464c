/** Starting the process that prints with Chromium. */
import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { start } from '#node/formats/render/start.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';

it("keeps Chromium's sandbox if the first print only takes too long", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-render-start-'));
  chmodSync(folder, 0o755); // As root, the browser runs as `nobody`.
  const program = join(folder, 'slow-browser');
  writeFileSync(program, '#!/bin/sh\nexec sleep 60\n', { mode: 0o755 });
  const logged = Promise.withResolvers<string>();
  const record = (_: object, message: string): void => logged.resolve(message);
  const render = await start({
    settings: { render: { program, timeoutMs: 100, memoryMb: 1000 } },
    layout: dataLayout(folder),
    log: { info: record, warn: record, error: record },
  } as unknown as ProcessContext);
  t.after(() => render.stop().finally(() => rmSync(folder, { recursive: true })));
  assert.match(await logged.promise, /keeps its own sandbox/);
});
