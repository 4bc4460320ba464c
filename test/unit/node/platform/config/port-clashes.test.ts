/** Two of the gateway's own listeners that need the same port. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { findPortClashes } from '#node/platform/config/listening-ports.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { describePortProblem } from '#node/platform/config/start-problem.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-ports-'));
const file = join(folder, 'sealgate.yaml');
after(() => rmSync(folder, { recursive: true }));

function load(text: string) {
  writeFileSync(file, text);
  return loadSettings(file, undefined);
}

const listClashes = (text: string): string[] => findPortClashes(load(text)).map(({ path }) => path.join('.'));
const bothOn443 = (portal: string, webmail: string): string =>
  `portal: {address: "${portal}", port: 443}\nwebmail: {builtIn: true, address: "${webmail}", port: 443}\n`;

it('reports a clash only if the addresses overlap', () => {
  for (const [portal, webmail, count] of [
    ['0.0.0.0', '0.0.0.0', 1],
    ['192.0.2.10', '0.0.0.0', 1],
    ['::', '192.0.2.10', 1],
    ['192.0.2.10', '192.0.2.11', 0],
    ['2001:db8::1', '0.0.0.0', 0],
  ] as const)
    assert.equal(listClashes(bothOn443(portal, webmail)).length, count, `${portal} ${webmail}`);
});

it('reports clashes of the health, publish and demo ports, but ignores unused ports and port 0', () => {
  assert.deepEqual(listClashes('health: {port: 8080}'), ['web.port']);
  assert.deepEqual(listClashes('publish: {port: 389, ldapPort: 389}'), ['publish.port']);
  assert.deepEqual(listClashes('portal: {port: 2527}\ntryOut: true'), ['portal.port']);
  assert.deepEqual(listClashes('portal: {port: 2527}\nhealth: {port: 2528}'), []);
  assert.deepEqual(listClashes('portal: {port: 0}\nweb: {port: 0}'), []);
});

it('names the clash in `config check` and after a failed start, instead of blaming another program', async () => {
  const settings = load(bothOn443('0.0.0.0', '0.0.0.0'));
  const expected = /yaml:1: portal\.port: 0\.0\.0\.0:443 is in use by webmail\.port too/;
  const { code, out } = await cli('--config', file)('config', 'check');
  assert.equal(code, 1);
  assert.match(out, expected);
  const error = { syscall: 'listen', code: 'EADDRINUSE', address: '0.0.0.0', port: 443 };
  assert.match(describePortProblem(error, settings) ?? '', expected);
});
