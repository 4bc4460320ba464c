/** Each suite installs the programs that it runs, so that it passes on a machine where no other suite has run. */
import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { describe, it } from 'node:test';
import { FROM_CONDA_FORGE, INSTALLED, UNPACKED } from '#test/support/runner/packages.ts';
import { SUITES, testFiles } from '#test/support/runner/suites.ts';
import { possiblePrograms, sourcesWithHelpers, spawnedPrograms } from './used-programs.ts';

/** Part of every Debian system, or of Node.js. */
const ALWAYS_PRESENT =
  `apt-get bash chgrp chmod cp date dpkg dpkg-deb env false find getent grep hostname id logger mkdir
  mkfifo mount node npm nsenter perl script setpriv sh sha256sum tar true truncate umount unshare`.split(
    /\s+/,
  );

/** Packages that a shared helper needs only in functions that this suite does not call. */
const NOT_CALLED: Readonly<Record<string, readonly string[]>> = {
  'test/smoke/': [
    'test/support/gateway/pdf-partner.ts needs poppler-utils',
    'test/support/gateway/pdf-partner.ts needs qpdf',
  ],
  'test/system/': ['test/support/gateway/virus-scanners.ts needs c-icap'],
};

const PACKAGE_BY_PROGRAM = new Map(Object.keys(FROM_CONDA_FORGE).map((name) => [name, name]));
for (const [name, paths] of Object.entries(INSTALLED))
  for (const path of paths) PACKAGE_BY_PROGRAM.set(basename(path.replace('/__init__.py', '')), name);
for (const [name, { program }] of Object.entries(UNPACKED)) PACKAGE_BY_PROGRAM.set(basename(program), name);

function gaps(sources: ReadonlyMap<string, string>, packages: readonly string[]): string[] {
  const found = new Set<string>();
  for (const [file, source] of sources) {
    const spawned = spawnedPrograms(source).filter((program) => !ALWAYS_PRESENT.includes(program));
    const known = possiblePrograms(source).filter((program) => PACKAGE_BY_PROGRAM.has(program));
    for (const program of [...spawned, ...known]) {
      const name = PACKAGE_BY_PROGRAM.get(program);
      if (name === undefined) found.add(`${file} runs ${program}, which is not in packages.ts`);
      else if (!packages.includes(name)) found.add(`${file} needs ${name}`);
    }
  }
  return [...found].sort();
}

describe('the packages in test/support/runner/suites.ts', () => {
  for (const { folder, packages } of SUITES.filter((suite) => !suite.isInProcess))
    it(`cover what ${folder} runs`, () => {
      assert.deepEqual(gaps(sourcesWithHelpers(testFiles([folder])), packages), NOT_CALLED[folder] ?? []);
    });

  it('are reported as missing, however a source file uses the program', () => {
    for (const [source, gap] of [
      ["promisify(execFile)('ldapsearch', query)", 'needs ldap-utils'],
      ["run('pdfinfo', ['a.pdf'])", 'needs poppler-utils'],
      ["shell('true && curl -s')", 'needs curl'],
      ["const ETCD = '/usr/bin/etcd';", 'needs etcd-server'],
      ["'/usr/$LIB/faketime/libfaketimeMT.so.1'", 'needs libfaketime'],
      ['import sys, openpyxl', 'needs python3-openpyxl'],
      ["spawn('socat', [])", 'runs socat, which is not in packages.ts'],
    ])
      assert.deepEqual(gaps(new Map([['a.ts', source]]), []), [`a.ts ${gap}`]);
  });
});
