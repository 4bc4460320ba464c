/** The token of a join is taken from where no other user of the machine reads it. */
import assert from 'node:assert/strict';
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { freePort } from '../../../../support/free-port.ts';
import { PROGRAM } from '../../../../support/program.ts';

describe('a join', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-token-'));
  const file = join(folder, 'token.txt');
  let address: string;
  before(async () => {
    address = `127.0.0.1:${await freePort()}`; // Nobody listens there, and a token that is none goes nowhere.
    writeFileSync(file, 'SG1.none\n');
  });
  after(() => rmSync(folder, { recursive: true }));

  const sealgate = (input: string, ...words: string[]): SpawnSyncReturns<string> =>
    spawnSync(process.execPath, [PROGRAM, ...words, '--data', folder], { encoding: 'utf8', input });

  for (const who of ['cluster', 'witness']) {
    it(`of a ${who} takes its token from a file, from standard input, or from the command`, () => {
      const asBefore = sealgate('', who, 'join', address, 'SG1.none');
      assert.equal(asBefore.status, 1, asBefore.stderr);
      assert.match(asBefore.stderr, /token/);
      for (const end of [
        sealgate('', who, 'join', address, '--token-file', file),
        sealgate('SG1.none\n', who, 'join', address, '--token-file', '-'),
        sealgate('SG1.none\n', who, 'join', address),
      ])
        assert.deepEqual([end.status, end.stderr], [1, asBefore.stderr]);
      assert.match(sealgate('', who, 'join', address).stderr, /a token is required/);
    });
  }
});
