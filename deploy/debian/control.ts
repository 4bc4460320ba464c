/** Writes the DEBIAN folder: the package's metadata and maintainer scripts. */
import { createHash } from 'node:crypto';
import { globSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { MAINTAINER } from './documentation.ts';
import { OCR_PACKAGES } from './ocr-packages.ts';
import { runTool } from './run-tool.ts';
import { listFiles, writeTreeFile } from './tree.ts';

const DEPENDS = ['adduser', 'init-system-helpers (>= 1.54)', 'debconf | debconf-2.0', 'systemd', 'acl'];
export const RECOMMENDS = ['etcd-server', 'iproute2', 'keepalived', ...OCR_PACKAGES];
/** Files that cannot affect stored data: the manual, the admin UI and the file with the version number. */
const NON_PROGRAM_FILES = /^usr\/(share\/|lib\/sealgate\/(admin-ui\/|package\.json$|CHANGELOG\.md$))/;

interface Control {
  /** The folder with postinst, prerm, postrm and the debconf templates. */
  readonly scripts: string;
  readonly version: string;
  readonly architecture: string;
}

/**
 * Derives library dependencies from the symbols in use. The add-on is compiled here, so it depends on the build
 * machine's library versions.
 */
function findLibraryDependencies(tree: string): string {
  const binaries = globSync('usr/lib/sealgate/node_modules/{node-linux-*/bin/node,**/*.node}', { cwd: tree });
  mkdirSync(join(tree, 'DEBIAN'), { recursive: true });
  writeTreeFile(tree, '../debian/control', 'Source: sealgate\n\nPackage: sealgate\nArchitecture: any\n');
  const paths = binaries.map((binary) => join(tree, binary));
  const output = runTool(join(tree, '..'), 'dpkg-shlibdeps', '-O', '--warnings=0', ...paths);
  rmSync(join(tree, '../debian'), { recursive: true });
  return output.trim().replace('shlibs:Depends=', '');
}

/** Measures and hashes the files. It adds one of its own, with the hash of the program. */
function takeInventory(tree: string, postinst: string) {
  const files = listFiles(tree);
  const conffiles = files.filter((path) => path.startsWith('etc/'));
  const programHasher = createHash('sha256').update(postinst);
  let kilobytes = 0;
  let sums = '';
  const addFile = (path: string, content: Buffer): void => {
    kilobytes += Math.ceil(content.length / 1024); // Not du, whose result depends on the file system.
    if (!conffiles.includes(path)) sums += `${createHash('md5').update(content).digest('hex')}  ${path}\n`;
  };
  for (const path of files) {
    const content = readFileSync(join(tree, path));
    addFile(path, content);
    if (!NON_PROGRAM_FILES.test(path)) programHasher.update(`${path}\0${content.length}\0`).update(content);
  }
  const programHash = programHasher.digest('hex'); // Compared by preinst.
  writeTreeFile(tree, 'usr/lib/sealgate/program.sha256', `${programHash}\n`);
  addFile('usr/lib/sealgate/program.sha256', Buffer.from(`${programHash}\n`));
  return { conffiles, kilobytes, sums, programHash };
}

/** Must run last, because it describes the whole tree. */
export function writeControl(tree: string, { scripts, version, architecture }: Control): void {
  const { conffiles, kilobytes, sums, programHash } = takeInventory(
    tree,
    readFileSync(join(scripts, 'postinst'), 'utf8'),
  );
  const control = `Package: sealgate
Version: ${version}
Architecture: ${architecture}
Maintainer: ${MAINTAINER}
Installed-Size: ${kilobytes}
Depends: ${[findLibraryDependencies(tree), ...DEPENDS].join(', ')}
Recommends: ${RECOMMENDS.join(', ')}
Suggests: chromium
Section: mail
Priority: optional
Description: email encryption gateway for S/MIME, OpenPGP, PDF and webmail
 Sealgate sits between an organisation's mail server and the Internet. It signs
 and encrypts outgoing mail, and decrypts and verifies incoming mail, according
 to a central policy. Users keep their existing mail clients.
`;
  writeTreeFile(tree, 'DEBIAN/control', control);
  writeTreeFile(tree, 'DEBIAN/md5sums', sums);
  writeTreeFile(tree, 'DEBIAN/conffiles', conffiles.map((path) => `/${path}\n`).join(''));
  writeTreeFile(tree, 'DEBIAN/templates', readFileSync(join(scripts, 'templates')));
  for (const name of ['preinst', 'postinst', 'prerm', 'postrm']) {
    const text = readFileSync(join(name === 'preinst' ? import.meta.dirname : scripts, name), 'utf8');
    const filled = text.replaceAll('@VERSION@', version).replaceAll('@PROGRAM@', programHash);
    writeTreeFile(tree, `DEBIAN/${name}`, filled, 0o755);
  }
}
