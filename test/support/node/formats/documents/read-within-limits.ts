/** Reads a document that may be damaged, and asserts what holds for any input. */
import assert from 'node:assert/strict';
import { readDocument } from '#node/formats/documents/read-document.ts';
import type { DocumentLimits } from '#node/formats/documents/reader-context.ts';

const LIMITS: DocumentLimits = { unpackedBytes: 2_000_000, files: 60, characters: 500_000, depthMax: 3 };

export interface Reading {
  readonly text: string;
  readonly causes: readonly string[];
}

/** With `filesOnly`, as before a virus scan. */
export async function readWithinLimits(bytes: Buffer, filesOnly = false): Promise<Reading> {
  const remaining = { ...LIMITS };
  const causes: string[] = [];
  let text = '';
  let files = 0;
  await readDocument(bytes, remaining, {
    filesOnly,
    text(chunk) {
      text += chunk;
    },
    message() {},
    reportUnreadable: (cause) => causes.push(cause),
    file() {
      files += 1;
    },
  });
  // A negative size would raise a limit, and NaN would disable it.
  for (const name of ['unpackedBytes', 'files', 'characters'] as const)
    assert.ok(remaining[name] >= 0 && remaining[name] <= LIMITS[name], `${name}: ${remaining[name]}`);
  assert.ok(files <= LIMITS.files + 1, `${files} files`);
  // The reader adds a line end before and after each file.
  assert.ok(text.length <= LIMITS.characters + 2 * files, `${text.length} characters`);
  return { text, causes };
}

/** A file that counts as read must have yielded `marker`. */
export function assertReadOrReported({ text, causes }: Reading, marker: string): void {
  assert.ok(
    causes.length > 0 || text.includes(marker),
    `counts as read: ${JSON.stringify(text.slice(0, 300))}`,
  );
}
