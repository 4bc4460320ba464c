/** The upper layer of the image: the files of the Debian package without its units and settings, and the program of the container. */
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { rolldown } from 'rolldown';
import { ROOT, runTool } from '../debian/run-tool.ts';
import { normaliseTree, putFile } from '../debian/tree.ts';

const HERE = import.meta.dirname;
const PROGRAM = 'usr/lib/sealgate';
const PAPERS = 'usr/share/doc/sealgate';

/** One file, with `zod` and `yaml` inside as in `dist/`, beside which their licences lie. */
async function containerProgram(): Promise<string> {
  const bundle = await rolldown({ cwd: ROOT, input: join(HERE, 'inside/main.ts'), platform: 'node' });
  // The comments name the files that a piece came from, by paths of the building machine where packages are linked.
  const { output } = await bundle.generate({
    format: 'esm',
    minify: { compress: false, mangle: false, codegen: { removeWhitespace: false } },
  });
  return output[0].code;
}

/** Fills the empty folder `tree`. `etcd`: a program that takes the place of Debian's. */
export async function fillSealgateTree(
  tree: string,
  packageFile: string,
  etcd: string | undefined,
): Promise<void> {
  const unpack = 'dpkg-deb --fsys-tarfile "$0" | tar -x -C "$1" "./$2" "./$3"';
  execFileSync('bash', ['-o', 'pipefail', '-c', unpack, packageFile, tree, PROGRAM, PAPERS], {
    stdio: 'inherit',
  });
  const [node] = globSync(`${PROGRAM}/**/bin/node`, { cwd: tree });
  if (!node) throw new Error(`${packageFile} has no Node`);
  putFile(tree, `${PROGRAM}/dist/container.js`, await containerProgram());
  for (const [name, file] of Object.entries({ sealgate: 'main.js', 'sealgate-container': 'container.js' })) {
    const lines = [
      '#!/bin/sh',
      '# Without core dumps: an open mail or a key must not end up in one.',
      'ulimit -c 0',
      `exec /${node} /${PROGRAM}/dist/${file} "$@"\n`,
    ];
    putFile(tree, `usr/bin/${name}`, lines.join('\n'), 0o755);
  }
  putFile(tree, `${PAPERS}/compose.yaml`, readFileSync(join(HERE, 'compose.yaml')));
  if (etcd !== undefined) putFile(tree, 'usr/bin/etcd', readFileSync(etcd), 0o755);
}

/** Order, owner, modes and time do not depend on this machine. */
export function packTree(tree: string, file: string, seconds: number): void {
  normaliseTree(tree, seconds);
  runTool(
    tree,
    'tar',
    '-cf',
    file,
    '--sort=name',
    '--format=gnu',
    '--owner=0',
    '--group=0',
    '--numeric-owner',
    'usr',
  );
}
