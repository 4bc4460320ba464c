/** The CLI's output about a token and its PIN, without a gateway. */
import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { formatHsmStatus } from '#node/admin/cli/commands/hsm-output.ts';
import type { HsmState } from '#node/pki/hsm/port.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-hsm-words-'));
const file = join(folder, 'pin');
after(() => rmSync(folder, { recursive: true }));

const format = (state: HsmState, pin?: { file: string } | { credential: string }): string =>
  formatHsmStatus(
    { state, token: null, lacks: [], sessions: { inUse: 0, max: 8 } },
    { token: 'gw-1', pin },
  ).join('\n');

describe('hsm status', () => {
  it('names the missing token', () => assert.match(format('absent'), /^gw-1: token not found/));

  it('explains why the configured PIN is unavailable, and never shows it', () => {
    assert.match(format('no-pin', { credential: 'hsm-pin' }), /no PIN from the credential hsm-pin/);
    writeFileSync(file, '123456\nmore\n');
    assert.match(format('no-pin', { file }), /pin has several lines/);
    writeFileSync(file, '123456\n');
    assert.match(format('no-pin', { file }), /user of the gateway must be able to read/);
    assert.doesNotMatch(format('no-pin', { file }), /123456/);
  });

  it('says where the rejected PIN is configured', () =>
    assert.ok(format('wrong-pin', { file }).includes(`correct the PIN in ${file}`)));

  it('gives no advice on a PIN that is typed in or correct', () => {
    assert.doesNotMatch(format('no-pin'), /!/);
    assert.doesNotMatch(format('ready', { file }), /!/);
  });
});

describe('config check', () => {
  it('reports a world-readable PIN', async () => {
    const config = join(folder, 'sealgate.yaml');
    writeFileSync(join(folder, 'module.so'), '');
    writeFileSync(config, 'hsm: {module: module.so, token: gw-1, pin: {file: pin}}\n');
    writeFileSync(file, '123456\n');
    chmodSync(file, 0o644);
    const { code, out } = await cli('--config', config)('config', 'check');
    assert.equal(code, 1);
    assert.match(out, /every user may read the PIN: chmod 600/);
    chmodSync(file, 0o600);
    assert.equal(
      await expectSuccess(cli('--config', config)('config', 'check')),
      `No problems found in ${config}.\n`,
    );
  });
});
