/** Checks the contents of the package with Debian's own tools and real shells. Needs lintian, groff, zsh and fish, but not root. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { readInstalledSbom } from '../../../deploy/debian/bill-of-materials.ts';
import { ensureDebianPackage } from '../../../deploy/debian/build-package.ts';

describe('the contents of the package', { timeout: 3_600_000 }, () => {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-contents-'));
  const program = join(root, 'usr/lib/sealgate');
  const run = (name: string, ...words: string[]): string =>
    execFileSync(name, words, { cwd: root, encoding: 'utf8' });
  const evaluate = (code: string, cwd = program): string =>
    execFileSync(`node_modules/node-linux-${process.arch}/bin/node`, ['--input-type=module', '-e', code], {
      cwd,
      encoding: 'utf8',
    });
  let file: string;
  before(() => {
    file = ensureDebianPackage({ quick: true });
    run('dpkg-deb', '-R', file, '.');
  });
  after(() => rmSync(root, { recursive: true, force: true }));

  it('match md5sums', () => {
    run('md5sum', '--check', '--quiet', 'DEBIAN/md5sums');
  });

  it('are not rebuilt for the same clean commit', (t) => {
    if (file.includes('.dirty')) return t.skip('the checkout has changes');
    const { mtimeMs } = statSync(file);
    assert.equal(statSync(ensureDebianPackage({ quick: true })).mtimeMs, mtimeMs);
  });

  it('match the SBOM', () => {
    const { components, dependencies, metadata } = readInstalledSbom(root);
    const paths = components.flatMap(({ properties = [] }) => properties.map(({ value }) => value));
    assert.deepEqual(
      paths.filter((path) => !existsSync(join(root, path))),
      [],
    );
    const folders = run('find', 'usr', '-regextype', 'egrep', '-regex', '.*/node_modules/(@[^/]+/)?[^/@]+')
      .trim()
      .split('\n');
    assert.deepEqual(
      folders.filter((folder) => !paths.includes(`/${folder}`)),
      [],
    );
    const refs = new Set([metadata.component, ...components].map((component) => component['bom-ref']));
    assert.deepEqual(
      new Set([metadata.component['bom-ref'], ...dependencies.flatMap((d) => d.dependsOn)]),
      refs,
    );
    for (const name of ['react', 'openssl', 'leveldb', 'pkcs11.node', '@fontsource/noto-sans'])
      assert.ok(
        components.some((component) => component.name === name),
        name,
      );
  });

  it("include everything that the program's npm packages need to load", () => {
    const { dependencies } = JSON.parse(readFileSync(join(program, 'package.json'), 'utf8'));
    const names = [
      ...Object.keys(dependencies).filter((name) => !name.startsWith('@fontsource/')),
      'pkcs11js',
    ];
    evaluate(`for (const name of ${JSON.stringify(names)}) await import(name)`);
  });

  it('include every font that a PDF can use', () => {
    // The functions that choose a font's file resolve from their module's location, so evaluate its source in both places.
    const source = stripTypeScriptTypes(readFileSync('node/formats/pdf/text/font-files.ts', 'utf8'));
    const readable = `
      ${source.replace(/^import .* from ['"][#.].*$/gm, '')}
      import { globSync } from 'node:fs';
      for (const list of globSync('node_modules/@fontsource/*/unicode.json').sort())
        for (const key of Object.keys(JSON.parse(readFileSync(list)))) {
          const slice = { family: list.split('/')[2], slice: key.replace(/[[\\]]/g, '') };
          for (const [bold, italic] of [[0, 0], [1, 0], [0, 1], [1, 1]])
            try { console.log(slice, readSlice(slice, bold, italic && hasItalic(slice)).length) } catch {}
        }`;
    const inCheckout = evaluate(readable, '.');
    assert.ok(inCheckout.split('\n').length > 1000);
    assert.equal(evaluate(readable), inCheckout);
  });

  it('include a manual page that groff formats without warnings', () => {
    const input = gunzipSync(readFileSync(join(root, 'usr/share/man/man1/sealgate.1.gz')));
    const { stdout, stderr } = spawnSync('groff', ['-man', '-ww', '-Tutf8', '-P-cbou'], {
      input,
      encoding: 'utf8',
    });
    assert.equal(stderr, '');
    assert.match(stdout, /domains add DOMAIN/);
  });

  it('complete commands and options in fish', () => {
    const listCompletions = (line: string): string =>
      run(
        'fish',
        '--no-config',
        '-c',
        `source usr/share/fish/vendor_completions.d/sealgate.fish; complete -C '${line}'`,
      );
    assert.equal(listCompletions('sealgate statu'), 'status\n');
    assert.equal(listCompletions('sealgate cluster jo'), 'join\n');
    assert.equal(listCompletions('sealgate config set x --dry'), '--dry-run\n');
  });

  it('complete commands and options in zsh, at a terminal', () => {
    const script = `zmodload zsh/zpty; zpty shell zsh -f
      zpty -w shell 'fpath=($PWD/usr/share/zsh/vendor-completions $fpath); autoload compinit; compinit -u -D; sealgate() { echo "<$*>" }; echo REA""DY'
      zpty -r shell said '*READY*'
      zpty -w shell $'sealgate clus\\tjo\\t--js\\t'
      zpty -r shell said '*<*>*'; zpty -d shell; print -r -- $said`;
    assert.match(run('timeout', '120', 'zsh', '-fc', script), /<cluster join --json>/);
  });

  it('pass lintian without errors or warnings', () => {
    const { status, stdout } = spawnSync('lintian', ['--fail-on', 'error,warning', file], {
      encoding: 'utf8',
    });
    assert.equal(status, 0, stdout);
  });
});
