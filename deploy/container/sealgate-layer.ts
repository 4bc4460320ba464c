/** The upper layer of the image: the Debian package's files without units and settings, plus the container's entry point. */
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { rolldown } from 'rolldown';
import { ROOT, runTool } from '../debian/run-tool.ts';
import { normaliseTree, writeTreeFile } from '../debian/tree.ts';

const SCRIPT_DIR = import.meta.dirname;
const PROGRAM_DIR = 'usr/lib/sealgate';
const DOC_DIR = 'usr/share/doc/sealgate';

/** A single file that bundles `zod` and `yaml`. `dist/` bundles them too, so their licences are already shipped. */
async function bundleContainerProgram(): Promise<string> {
  const bundle = await rolldown({ cwd: ROOT, input: join(SCRIPT_DIR, 'inside/main.ts'), platform: 'node' });
  // Strip comments: they name source files, by build-machine paths if packages are symlinked.
  const { output } = await bundle.generate({
    format: 'esm',
    minify: { compress: false, mangle: false, codegen: { removeWhitespace: false } },
  });
  return output[0].code;
}

/** Populates the empty folder `tree`. `etcd` is a binary to use instead of Debian's. */
export async function populateSealgateTree(
  tree: string,
  packageFile: string,
  etcd: string | undefined,
): Promise<void> {
  const unpack = 'dpkg-deb --fsys-tarfile "$0" | tar -x -C "$1" "./$2" "./$3"';
  execFileSync('bash', ['-o', 'pipefail', '-c', unpack, packageFile, tree, PROGRAM_DIR, DOC_DIR], {
    stdio: 'inherit',
  });
  const [node] = globSync(`${PROGRAM_DIR}/**/bin/node`, { cwd: tree });
  if (!node) throw new Error(`${packageFile} has no Node`);
  writeTreeFile(tree, `${PROGRAM_DIR}/dist/container.js`, await bundleContainerProgram());
  for (const [name, file] of Object.entries({ sealgate: 'main.js', 'sealgate-container': 'container.js' })) {
    const lines = [
      '#!/bin/sh',
      '# Disable core dumps, which could contain keys or decrypted messages.',
      'ulimit -c 0',
      `exec /${node} /${PROGRAM_DIR}/dist/${file} "$@"\n`,
    ];
    writeTreeFile(tree, `usr/bin/${name}`, lines.join('\n'), 0o755);
  }
  writeTreeFile(tree, `${DOC_DIR}/compose.yaml`, readFileSync(join(SCRIPT_DIR, 'compose.yaml')));
  if (etcd !== undefined) writeTreeFile(tree, 'usr/bin/etcd', readFileSync(etcd), 0o755);
}

/** Packs reproducibly: order, owners, modes and timestamps do not depend on the build machine. */
export function packTree(tree: string, file: string, epochSeconds: number): void {
  normaliseTree(tree, epochSeconds);
  const owners = ['--owner=0', '--group=0', '--numeric-owner'];
  runTool(tree, 'tar', '-cf', file, '--sort=name', '--format=gnu', ...owners, 'usr');
}
