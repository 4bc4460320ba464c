/** Editing `sealgate.yaml`, and the units that its numbers take. */
import assert from 'node:assert/strict';
import {
  chmodSync,
  lstatSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import {
  draftSettings,
  restorePreviousSettings,
  writeSettings,
} from '#node/platform/config/edit-settings.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';

const root = mkdtempSync(join(tmpdir(), 'sealgate-edit-'));
after(() => rmSync(root, { recursive: true }));

const COMMENTED_FILE = `# Ours.

hostname: old.example.org # as in DNS
send:
  routes:
    # The branch.
    - { domain: a.example, host: mx.a.example }
    # All others.
    - domain: "*"
      host: relay.example.org # the provider
`;

function createSettingsFile(text: string) {
  const file = join(mkdtempSync(join(root, 'gw-')), 'sealgate.yaml');
  writeFileSync(file, text);
  return { file, settings: loadSettings(file, undefined), text: () => readFileSync(file, 'utf8') };
}
const entry = (name: string, value: unknown) => ({ path: name.split('.'), value });

describe('numbers in sealgate.yaml', () => {
  it('can be written with units', () => {
    const { settings } = createSettingsFile(
      'receive: {sizeBytesMax: 50MB, idleTimeoutMs: 5 min, freeBytesMin: 1.5 GB}\n' +
        'send: {lifetimeMs: 5d, retryAfterMs: [200ms, 1h 30m]}\nprotect: {workerMemoryMb: 1GB, tracesKeptDays: 2w}\n',
    );
    const { receive, send, protect } = settings;
    assert.equal(receive.sizeBytesMax, 52_428_800);
    assert.equal(receive.idleTimeoutMs, 300_000);
    assert.equal(receive.freeBytesMin, 1_610_612_736);
    assert.equal(send.lifetimeMs, 432_000_000);
    assert.deepEqual(send.retryAfterMs, [200, 5_400_000]);
    assert.equal(protect.workerMemoryMb, 1024);
    assert.equal(protect.tracesKeptDays, 14);
    assert.deepEqual(settings.warnings, []);
  });

  it('are rejected with a unit of the wrong kind, or with separators', () => {
    for (const value of ['5d', '50 parsec', '1.000MB', '"50,000"', '50.000.000'])
      assert.throws(
        () => createSettingsFile(`receive:\n  sizeBytesMax: ${value}\n`),
        /:2: receive.sizeBytesMax/,
        value,
      );
  });

  it('keep their meaning in an existing file, with a warning when they are implausible', () => {
    const { settings } = createSettingsFile(
      'receive:\n  sizeBytesMax: 50\n  recipientsMax: 1.000\n  idleTimeoutMs: 300.000\nsend:\n  lifetimeMs: 5\n',
    );
    assert.equal(settings.receive.sizeBytesMax, 50);
    assert.equal(settings.receive.recipientsMax, 1);
    assert.deepEqual(
      settings.warnings?.map(({ place }) => place.split(':').at(-1)),
      ['2', '3', '4', '6'],
    );
    assert.equal(draftSettings(settings, [entry('send.mtaSts', false)]).settings.send.mtaSts, false);
  });

  it('cannot be set to an implausible value, unless it has a unit', () => {
    const { settings } = createSettingsFile(COMMENTED_FILE);
    assert.throws(() => draftSettings(settings, [entry('send.lifetimeMs', 5)]), /5 means 5 ms: add a unit/);
    assert.throws(() => draftSettings(settings, [entry('send.lifetimeMs', 432_000)]), /add a unit/);
    assert.equal(draftSettings(settings, [entry('send.lifetimeMs', '5ms')]).settings.send.lifetimeMs, 5);
  });

  it('cannot be set to a timeout that overflows the timer', () => {
    const { settings } = createSettingsFile(COMMENTED_FILE);
    for (const value of ['30d', 9_999_999_999])
      assert.throws(() => draftSettings(settings, [entry('protect.mailTimeoutMs', value)]), /12d at most/);
    assert.equal(
      createSettingsFile('send: {idleTimeoutMs: 2w, lifetimeMs: 30d}').settings.warnings?.length,
      1,
    );
  });

  it('may have a no-break space before the unit', () => {
    assert.equal(
      createSettingsFile('receive:\n  sizeBytesMax: 50\u00a0MB\n').settings.receive.sizeBytesMax,
      52_428_800,
    );
  });

  it('are rejected in other YAML files when they are ambiguous', () => {
    const message = '10.000 is ambiguous: write 10000 or 10';
    assert.deepEqual(readYaml('when:\n  - sizeOver: 10.000\n'), {
      problems: [{ line: 2, key: 'sizeOver', message }],
    });
  });
});

describe('changing sealgate.yaml', () => {
  it('changes, adds and removes entries, and preserves comments and everything else', () => {
    const { settings, text } = createSettingsFile(`${COMMENTED_FILE}node: gw-1\n`);
    const changes = [entry('hostname', 'new.example.org'), entry('web.port', 81), entry('node', undefined)];
    writeSettings(draftSettings(settings, [...changes, entry('portal.port', undefined)]));
    assert.equal(text(), `${COMMENTED_FILE.replace('old.', 'new.')}web:\n  port: 81\n`);
  });

  it('keeps the comment of a row with that row', () => {
    const rows = [
      { domain: 'b.example', host: 'b.example' },
      { domain: 'a.example', host: 'mx.a.example' },
      { domain: '*', host: 'relay.example.org' },
    ];
    const { after } = draftSettings(createSettingsFile(COMMENTED_FILE).settings, [
      entry('send.routes', rows),
    ]);
    assert.match(after, /# All others.\n +- domain: "\*"\n +host: relay.example.org # the provider/);
  });

  it('rejects what start-up would reject or ignore, and names the entry', () => {
    const { settings } = createSettingsFile(COMMENTED_FILE);
    assert.throws(() => draftSettings(settings, [entry('web.port', 'x')]), /sealgate.yaml:\d+: web.port: /);
    assert.throws(() => draftSettings(settings, [entry('fetch.allowPrivate', ['x'])]), /not an IP address/);
  });

  it('does not change other entries through an anchor', () => {
    const { settings } = createSettingsFile(
      'web:\n  trustedProxies: &own [10.0.0.0/8]\nfetch:\n  allowPrivate: *own\n',
    );
    const wider = ['0.0.0.0/1'];
    const draft = draftSettings(settings, [entry('web.trustedProxies', wider)]);
    assert.deepEqual(draft.settings.fetch.allowPrivate, ['10.0.0.0/8']);
  });

  it("keeps the previous version, the file's permissions and a symbolic link", () => {
    const { file, text } = createSettingsFile(COMMENTED_FILE);
    chmodSync(file, 0o640);
    const link = join(root, 'link.yaml');
    symlinkSync(file, link);
    const settings = loadSettings(link, undefined);
    writeSettings(draftSettings(settings, [entry('node', 'b')]));
    assert.match(text(), /node: b/);
    assert.ok(restorePreviousSettings(settings));
    assert.equal(text(), COMMENTED_FILE);
    assert.equal(statSync(file).mode & 0o777, 0o640);
    assert.equal(lstatSync(link).isSymbolicLink(), true);
  });

  it('does not overwrite a concurrent change', () => {
    const { file, settings } = createSettingsFile(COMMENTED_FILE);
    const draft = draftSettings(settings, [entry('node', 'b')]);
    writeFileSync(file, 'node: c\n');
    assert.throws(() => writeSettings(draft), /changed in the meantime/);
  });

  it('creates the first file in demo mode, and keeps that mode and the data folder', (t) => {
    const originalFolder = process.cwd();
    t.after(() => process.chdir(originalFolder));
    process.chdir(mkdtempSync(join(root, 'new-')));
    const before = loadSettings(undefined, join(root, 'elsewhere'));
    writeSettings(draftSettings(before, [entry('hostname', 'gw.example.org')]));
    const { tryOut, data, hostname } = loadSettings(undefined, undefined);
    assert.equal(tryOut, true);
    assert.equal(data, before.data);
    assert.equal(hostname, 'gw.example.org');
  });
});
