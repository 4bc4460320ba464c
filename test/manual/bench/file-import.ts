/**
 * The file import benchmark: previews and imports a PowerShell export of users with 20 groups each, on a complete
 * gateway that is polled meanwhile.
 */

import assert from 'node:assert/strict';
import { gzipSync } from 'node:zlib';
import type { FileImport } from '#node/admin/features/users/directory/import-types.ts';
import { benchGateway, listProcesses, NO_NEXT_HOP, PASS_THROUGH } from './bench-gateway.ts';
import { type BenchRow, figureRow } from './bench-row.ts';
import { peakMb, resetPeak } from './process-memory.ts';
import { scaled } from './scale.ts';
import { elapsedMs, slowestDuring } from './stopwatch.ts';

const POLL_MS = 100;
const USERS = scaled(20_000);

/** No two users have the same set of groups, which would be stored only once. */
function userLine(n: number): string {
  const teams = Array.from({ length: 19 }, (_, i) => `Team ${(n + 25 * i) % 500}`);
  const groups = [...teams, `Site ${Math.floor(n / 500)}`].map(
    (name) => `CN=${name},OU=Groups,DC=example,DC=org`,
  );
  return `"Person ${n}","person.${n}@example.org","Department ${n % 40}","Title ${n % 500}","${groups.join(';')}"\r\n`;
}

export async function bench(): Promise<BenchRow[]> {
  const text = `"Name","mail","Department","Title","memberOf"\r\n${Array.from({ length: USERS }, (_, n) => userLine(n)).join('')}`;
  const base64 = gzipSync(text).toString('base64');
  await using gateway = await benchGateway(NO_NEXT_HOP, PASS_THROUGH);
  const { admin } = gateway;
  const web = listProcesses(gateway).get('web')!;

  async function measureStep(step: string, act: () => Promise<unknown>): Promise<BenchRow[]> {
    resetPeak(web);
    const acting = elapsedMs(act);
    const slowest = await slowestDuring(
      acting,
      () => admin.query('people.locate', { name: 'example.org' }),
      POLL_MS,
    );
    const what = `file of ${USERS.toLocaleString('en')} users, ${step}`;
    return [
      figureRow('P32', `${what}: duration`, 's', [(await acting) / 1000]),
      figureRow('P32', `${what}: peak of \`web\``, 'MB', [peakMb(web)]),
      figureRow('P32', `${what}: slowest API call`, 's', [slowest]),
    ];
  }
  const expectAdded = (procedure: string, count: number) => async () =>
    assert.equal((await admin.mutate<FileImport>(procedure, { base64 })).added.count, count);
  return [
    ...(await measureStep('preview', expectAdded('directory.preview', USERS))),
    ...(await measureStep('import', expectAdded('directory.import', USERS))),
    ...(await measureStep('repeated import', expectAdded('directory.import', 0))),
    ...(await measureStep('search', () => admin.query('people.search', { search: 'Team 499' }))),
    ...(await measureStep('sorted search', () =>
      admin.query('people.search', { search: 'Team', order: 'name' }),
    )),
  ];
}
