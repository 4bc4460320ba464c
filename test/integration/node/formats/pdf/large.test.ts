/** A 50 MB message is converted to a PDF with constant memory, measured in a child process. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';

const MB = 1024 * 1024;
/** A process may use 150 MB more than when idle. V8 collects off-heap buffers only once they reach 64 MB. */
const GROWN_BYTES_MAX = 128 * MB;

const child = fileURLToPath(new URL('child-large.ts', import.meta.url));

function renderInChild(sizeBytes: number): { written: number; grownBytes: number } {
  return JSON.parse(execFileSync(process.execPath, [child, String(sizeBytes)], { encoding: 'utf8' }));
}

describe('a message of 50 MB', () => {
  it('is converted to a PDF in chunks, and 150 MB needs no more memory', () => {
    for (const size of [50 * MB, 150 * MB]) {
      const { written, grownBytes } = renderInChild(size);
      assert.ok(written > size * 0.7 && written < size, `${written} octets`);
      assert.ok(grownBytes < GROWN_BYTES_MAX, `grew by ${grownBytes} bytes`);
    }
  });
});
