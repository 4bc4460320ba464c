/** Builds the container image twice, each time from a fresh Debian base. Run manually: it takes minutes and needs root. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { buildImage } from '../../../deploy/container/build-image.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-twice-'));
after(() => rmSync(folder, { recursive: true }));

async function buildOnce(name: string): Promise<{ digest: string; sums: string }> {
  const out = join(folder, name);
  const { digest } = await buildImage({ out, quick: true });
  return { digest, sums: readFileSync(join(out, 'SHA256SUMS'), 'utf8') };
}

it('builds the same layout, archive, SBOM and provenance at another time, path and time zone', async (test) => {
  const first = await buildOnce('first');
  process.env.TZ = 'Asia/Tokyo';
  process.umask(0o077);
  assert.deepEqual(await buildOnce('second-build'), first);
  assert.match(first.sums, /\.tar\n.*\.cdx\.json\n.*\.intoto\.json\n/);
  test.diagnostic(`${first.digest}\n${first.sums}`);
});
