/** The folder DEBIAN: what dpkg knows of the package, and the scripts that it runs. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesOf, putFile } from './tree.ts';

const DEPENDS = ['adduser', 'init-system-helpers (>= 1.54)', 'debconf | debconf-2.0', 'systemd', 'acl'];
const LIBRARIES = ['libc6 (>= 2.28)', 'libstdc++6 (>= 8)'];
const RECOMMENDS = ['etcd-server', 'iproute2'];
export const MAINTAINER = 'Sealgate developers <sealgate@users.noreply.example>';

interface Control {
  /** The folder that has postinst, prerm, postrm and the templates. */
  readonly scripts: string;
  readonly version: string;
  readonly architecture: string;
}

/** Comes last: it describes all that is in the tree. */
export function putControl(tree: string, { scripts, version, architecture }: Control): void {
  const files = filesOf(tree);
  const settings = files.filter((path) => path.startsWith('etc/'));
  let kilobytes = 0;
  let sums = '';
  for (const path of files) {
    const content = readFileSync(join(tree, path));
    kilobytes += Math.ceil(content.length / 1024); // Not by du, which depends on the file system.
    if (!settings.includes(path)) sums += `${createHash('md5').update(content).digest('hex')}  ${path}\n`;
  }
  const control = `Package: sealgate
Version: ${version}
Architecture: ${architecture}
Maintainer: ${MAINTAINER}
Installed-Size: ${kilobytes}
Depends: ${[...DEPENDS, ...LIBRARIES].join(', ')}
Recommends: ${RECOMMENDS.join(', ')}
Suggests: chromium
Section: mail
Priority: optional
Description: e-mail encryption gateway for S/MIME, OpenPGP, PDF and webmail
 Sealgate stands between a company's mail server and the Internet. Mail that
 leaves is signed and encrypted, and mail that comes in is decrypted and
 checked, by central rules. People keep the mail program that they have.
`;
  putFile(tree, 'DEBIAN/control', control);
  putFile(tree, 'DEBIAN/md5sums', sums);
  putFile(tree, 'DEBIAN/conffiles', settings.map((path) => `/${path}\n`).join(''));
  putFile(tree, 'DEBIAN/templates', readFileSync(join(scripts, 'templates')));
  for (const name of ['preinst', 'postinst', 'prerm', 'postrm']) {
    const text = readFileSync(join(name === 'preinst' ? import.meta.dirname : scripts, name), 'utf8');
    putFile(tree, `DEBIAN/${name}`, text.replaceAll('@VERSION@', version), 0o755);
  }
}
