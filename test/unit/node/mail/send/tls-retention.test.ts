/** How long `send` keeps TLS results. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import pino from 'pino';
import { openTlsStatistics } from '#node/mail/send/tls/tls-statistics.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { listResultDays, tlsResultsFile, tlsResultsFolder } from '#node/storage/queue/tls-results.ts';

it('deletes TLS results after 30 days, but not when the clock jumps ahead by a year', async (t) => {
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-tls-results-')));
  t.after(() => rmSync(layout.root, { recursive: true }));
  mkdirSync(tlsResultsFolder(layout), { recursive: true });
  for (const day of ['2030-02-28', '2030-03-01']) writeFileSync(tlsResultsFile(layout, day), '{}');
  for (const today of ['2030-03-31', '2031-03-31']) {
    await openTlsStatistics(layout, () => Date.parse(today), pino({ level: 'silent' })).stop();
    assert.deepEqual(listResultDays(layout), ['2030-03-01'], today);
  }
});
