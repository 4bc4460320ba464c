/** Processes that may read only their own files start with the supervisor's settings, whatever paths those contain. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { stringify } from 'yaml';
import { buildPermissionArgs } from '#node/host/supervisor/process-table.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-confined-'));
const startedFrom = join(folder, 'started-from');
const originalCwd = process.cwd();
after(() => {
  process.chdir(originalCwd);
  rmSync(folder, { recursive: true });
});

const LOADER = new URL('../../../../../node/platform/config/load-settings.ts', import.meta.url).href;
const PRINT_SETTINGS_SCRIPT = `import { loadSettings } from '${LOADER}'; console.log(JSON.stringify(loadSettings(process.argv[1])));`;

for (const [what, portalKey, program] of [
  ['absolute', join(folder, 'portal.key'), process.execPath],
  ['beside the file', 'portal.key', './tools/browser'],
  ['where the gateway was started', 'here.key', 'tools/here'],
  ['nonexistent', 'missing.key', '/nowhere/browser'],
] as const) {
  it(`a confined process loads the same settings as the supervisor, with file paths: ${what}`, () => {
    mkdirSync(join(startedFrom, 'tools'), { recursive: true });
    mkdirSync(join(folder, 'tools'), { recursive: true });
    for (const file of ['portal.key', 'tools/browser', 'started-from/here.key', 'started-from/tools/here'])
      writeFileSync(join(folder, file), '');
    process.chdir(startedFrom);
    const file = join(folder, 'sealgate.yaml');
    const tls = { tlsCertificate: portalKey, tlsKey: portalKey };
    const values = {
      receive: tls,
      send: {
        tlsCaFile: 'anchors.pem',
        routes: [{ domain: '*', host: 'relay.example', passwordFile: 'relay.txt' }],
      },
      web: tls,
      portal: { port: 8443, ...tls },
      publish: { port: 8444, ...tls },
      render: { program },
      cluster: { etcd: { binary: program } },
    };
    writeFileSync(file, stringify(values));
    const settings = loadSettings(file, undefined);
    const layout = dataLayout(settings.data);
    for (const name of ['receive', 'send', 'portal', 'publish'] as const) {
      const options = buildPermissionArgs(name, settings, layout);
      assert.ok(options.includes('--permission'));
      const args = [...options, '--input-type=module', '-e', PRINT_SETTINGS_SCRIPT, file];
      const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
      assert.ok(stdout, `${name}: ${stderr}`);
      assert.deepEqual(JSON.parse(stdout)[name], JSON.parse(JSON.stringify(settings[name])), name);
    }
  });
}
