/** A join token can be passed without exposing it to other users of the machine. */
import assert from 'node:assert/strict';
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { freePort } from '#test/support/free-port.ts';
import { PROGRAM } from '#test/support/program.ts';

describe('the join command', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-token-'));
  const file = join(folder, 'token.txt');
  let address: string;
  before(async () => {
    address = `127.0.0.1:${await freePort()}`; // Nothing listens there, and an invalid token is never sent.
    writeFileSync(file, 'SG1.none\n');
  });
  after(() => rmSync(folder, { recursive: true }));

  const sealgate = (input: string, ...args: string[]): SpawnSyncReturns<string> =>
    spawnSync(process.execPath, [PROGRAM, ...args, '--data', folder], { encoding: 'utf8', input });

  for (const topic of ['cluster', 'witness']) {
    it(`"${topic} join" reads its token from a file, standard input or the command line`, () => {
      const fromArgument = sealgate('', topic, 'join', address, 'SG1.none');
      assert.equal(fromArgument.status, 1, fromArgument.stderr);
      assert.match(fromArgument.stderr, /token/);
      for (const result of [
        sealgate('', topic, 'join', address, '--token-file', file),
        sealgate('SG1.none\n', topic, 'join', address, '--token-file', '-'),
        sealgate('SG1.none\n', topic, 'join', address),
      ]) {
        assert.equal(result.status, 1);
        assert.equal(result.stderr, fromArgument.stderr);
      }
      assert.match(sealgate('', topic, 'join', address).stderr, /a token is required/);
    });
  }
});
