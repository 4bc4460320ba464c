/** The list of third-party components in a package, with their licences. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { buildSbom, formatSbom, withDebianPackages } from '../../../../deploy/debian/bill-of-materials.ts';
import { findComponents } from '../../../../deploy/debian/components.ts';
import { checkLicences, readLicenceText, renderCopyright } from '../../../../deploy/debian/licences.ts';
import {
  findRequiredPackages,
  packageLicence,
  packageName,
  readLockfile,
} from '../../../../deploy/debian/lockfile.ts';
import { writeTreeFile } from '../../../../deploy/debian/tree.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-parts-'));
after(() => rmSync(folder, { recursive: true }));
const SOURCE = { commit: 'c'.repeat(40), dirty: false, epochSeconds: 0, version: '1.0+2' };

/** Depends on `a`, which has its own `b`. `zod` is in dist/, `react` is in the admin UI, and `tool` is only in the lockfile. */
function createExampleProject(b: { license?: string } = { license: 'ISC' }) {
  const root = mkdtempSync(join(folder, 'example-'));
  const sources = join(root, 'sources');
  const program = join(root, 'program');
  const mit = { version: '1.0.0', license: 'MIT', integrity: 'sha512-AAEC' };
  const shipped = {
    'node_modules/@x/a': { ...mit, dependencies: { b: '2' }, optionalDependencies: { elsewhere: '1' } },
    'node_modules/@x/a/node_modules/b': { version: '2.0.0', ...b },
  };
  const others = Object.fromEntries(
    ['zod', 'react', 'rolldown', 'tool', 'b'].map((n) => [`node_modules/${n}`, mit]),
  );
  const packages = { '': { dependencies: { '@x/a': '1' } }, ...shipped, ...others };
  writeTreeFile(sources, 'package-lock.json', JSON.stringify({ packages }));
  for (const [path, entry] of Object.entries({ ...shipped, ...others }))
    for (const place of path in shipped ? [sources, program] : [sources])
      writeTreeFile(place, `${path}/package.json`, JSON.stringify(entry));
  writeTreeFile(program, 'node_modules/@x/a/LICENSE.md', 'The text of a.');
  writeTreeFile(program, 'dist/main.js', '// node/main.ts\n// node_modules/zod/v4/core.js\n');
  writeTreeFile(program, 'admin-ui/dist/licenses.md', '## react - 1.0.0 (MIT)\n');
  return { sources, program, listComponents: () => findComponents(program, sources) };
}

describe('the components of a package', () => {
  it('are those shipped or bundled, each with its location and licence text', () => {
    const { parts } = createExampleProject().listComponents();
    assert.deepEqual(
      parts.map(({ ref, paths, dependencies }) => [ref, ...paths, ...dependencies].join(' ')),
      [
        'pkg:npm/%40x/a@1.0.0 node_modules/@x/a pkg:npm/b@2.0.0',
        'pkg:npm/b@2.0.0 node_modules/@x/a/node_modules/b',
        'pkg:npm/react@1.0.0 admin-ui/dist',
        'pkg:npm/rolldown@1.0.0 dist admin-ui/dist',
        'pkg:npm/zod@1.0.0 dist',
      ],
    );
    checkLicences(parts);
    assert.match(renderCopyright(parts), /@x\/a 1\.0\.0 \(MIT\)\n\nThe text of a\./);
  });

  it('include the snapshot of public roots, with its source and licence', () => {
    const { sources, listComponents } = createExampleProject();
    const path = 'node/admin/features/pki/public-roots/snapshot.json';
    writeTreeFile(sources, path, readFileSync(path));
    const { parts } = listComponents();
    checkLicences(parts);
    assert.match(
      renderCopyright(parts),
      /nss-certdata [\d.]+ \(MPL-2\.0\)\n\n.*certdata\.txt\n\n.*Mozilla Public/,
    );
  });

  it('are only those that the program can reach', () => {
    const { sources } = createExampleProject();
    assert.deepEqual(
      [...findRequiredPackages(readLockfile(sources), sources)],
      ['node_modules/@x/a', 'node_modules/@x/a/node_modules/b'],
    );
  });

  it('fail the build if a licence is unknown, not allowed or has no text', () => {
    const check = (license?: string) => () =>
      checkLicences(createExampleProject({ license }).listComponents().parts);
    assert.throws(check(), /b: its licence is not known/);
    for (const licence of ['AGPL-3.0', 'LGPL-3.0+', 'MIT AND GPL-2.0', '(MIT OR ISC) AND SSPL-1.0'])
      assert.throws(check(licence), /is not allowed/);
    assert.throws(check('(GPL-2.0 OR Zlib)'), /the text of .* is missing/);
  });

  it("have allowed licences in the project's own lockfile", () => {
    const lockfile = readLockfile('.');
    const parts = [...findRequiredPackages(lockfile, '.')].map((path) => {
      const licence = packageLicence(lockfile, path);
      return { name: packageName(path), licence, text: readLicenceText(path, licence), paths: [path] };
    });
    assert.ok(parts.some(({ name }) => name === 'openpgp'));
    checkLicences(parts);
  });

  it('fail the build on an unknown binary or package', () => {
    const withBinary = createExampleProject();
    const withPackage = createExampleProject();
    writeTreeFile(withBinary.program, 'node_modules/@x/a/lib/fast.wasm', '');
    assert.throws(withBinary.listComponents, /fast\.wasm/);
    writeTreeFile(withPackage.program, 'node_modules/stranger/package.json', '{}');
    assert.throws(withPackage.listComponents, /stranger is not in the lockfile/);
  });
});

describe('the SBOM of an image', () => {
  const { parts, direct } = createExampleProject().listComponents();
  const sbom = buildSbom(parts, direct, SOURCE);
  const image = { name: 'sealgate', type: 'container', root: join(folder, 'image') } as const;
  const dpkgEntry = (name: string, status = 'install ok installed'): string =>
    `Package: ${name}\nStatus: ${status}\nArchitecture: amd64\nVersion: 1:2+b1\nDescription: x\n Version: 9\n\n`;
  writeTreeFile(
    image.root,
    'usr/share/doc/libc++/copyright',
    'Files: *\nLicense: MIT\n\nLicense: MIT\n text\n',
  );

  it('adds the installed Debian packages and has a different serial number', () => {
    const imageSbom = withDebianPackages(
      sbom,
      dpkgEntry('libc++') + dpkgEntry('sealgate') + dpkgEntry('gone', 'deinstall ok config-files'),
      image,
    );
    assert.equal(imageSbom.components.length, parts.length + 2);
    const { purl, licenses } = imageSbom.components.at(-1)!;
    assert.equal(purl, 'pkg:deb/debian/libc%2B%2B@1%3A2%2Bb1?arch=amd64');
    assert.deepEqual(licenses, [{ license: { name: 'MIT' } }]);
    assert.notEqual(
      JSON.parse(formatSbom(imageSbom)).serialNumber,
      JSON.parse(formatSbom(sbom)).serialNumber,
    );
  });

  it('is refused if a copyright file was removed', () => {
    assert.throws(() => withDebianPackages(sbom, dpkgEntry('bare'), image), /bare has no known licence/);
  });
});
