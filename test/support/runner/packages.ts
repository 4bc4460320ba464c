/** The programs that tests need. As root on Debian they are installed; otherwise the missing ones are named. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { installDebianPackages, unpackDebianPackage } from './debian.ts';

/** Debian package → the programs and files that tests use. The first shows that the package is installed. */
export const INSTALLED = {
  acl: ['setfacl', 'getfacl'],
  age: ['age', 'age-keygen'],
  bzip2: ['bzip2'],
  'c-icap': ['/usr/bin/c-icap'],
  'clamav-daemon': ['/usr/sbin/clamd'],
  chromium: [process.env.SEALGATE_TEST_CHROMIUM ?? 'chromium'],
  curl: ['curl'],
  'dovecot-core': ['/usr/sbin/dovecot'],
  e2fsprogs: ['/sbin/mke2fs'],
  'etcd-server': ['/usr/bin/etcd'],
  'firefox-esr': ['firefox-esr'],
  'fonts-dejavu-core': ['/usr/share/fonts/truetype/dejavu/DejaVuSerif.ttf'],
  'fonts-urw-base35': ['/usr/share/fonts/opentype/urw-base35/NimbusSans-Regular.otf'], // Poppler's Helvetica.
  'g++': ['c++', 'cc'],
  git: ['git'],
  gnupg: ['gpg', 'gpgconf'],
  gnupg1: ['gpg1'],
  'gpg-agent': ['gpg-agent'],
  gpgsm: ['gpgsm'],
  gpgv: ['gpgv'],
  haproxy: ['/usr/sbin/haproxy'],
  iproute2: ['/bin/ip'],
  kannel: ['/usr/sbin/bearerbox', 'smsbox'],
  'kannel-extras': ['/usr/lib/kannel/test/fakesmsc'],
  keepalived: ['/usr/sbin/keepalived'],
  'ldap-utils': ['ldapsearch', 'ldapadd', 'ldapcompare', 'ldapdelete', 'ldapmodify', 'ldapmodrdn'],
  ldnsutils: ['ldns-signzone', 'ldns-keygen'],
  'libc-icap-mod-virus-scan': ['/etc/c-icap/virus_scan.conf'],
  libfaketime: ['/usr/share/doc/libfaketime', 'libfaketime.so.1', 'libfaketimeMT.so.1'],
  'libnss3-tools': ['certutil', 'cmsutil', 'crlutil', 'modutil', 'nss-addbuiltin', 'pk12util'],
  'mupdf-tools': ['mutool'],
  neomutt: ['neomutt'],
  opencryptoki: ['/usr/sbin/pkcsslotd', 'pkcsconf'],
  openssl: ['openssl'],
  'p7zip-full': ['7z'],
  pebble: ['pebble'],
  'poppler-utils': ['pdftotext', 'pdfdetach', 'pdfinfo', 'pdfsig', 'pdftocairo', 'pdftohtml', 'pdftoppm'],
  postfix: ['/usr/sbin/postfix', 'postconf', 'postqueue', 'sendmail', 'smtp-sink', 'smtp-source'],
  prometheus: ['promtool'],
  python3: ['/usr/bin/python3'],
  'python3-authres': ['/usr/lib/python3/dist-packages/authres/__init__.py'],
  'python3-dkim': ['/usr/lib/python3/dist-packages/dkim/__init__.py'],
  'python3-docx': ['/usr/lib/python3/dist-packages/docx/__init__.py'],
  'python3-nacl': ['/usr/lib/python3/dist-packages/nacl/__init__.py'],
  'python3-odf': ['/usr/lib/python3/dist-packages/odf/__init__.py'],
  'python3-openpyxl': ['/usr/lib/python3/dist-packages/openpyxl/__init__.py'],
  'python3-reportlab': ['/usr/lib/python3/dist-packages/reportlab/__init__.py'],
  'python3-xlwt': ['/usr/lib/python3/dist-packages/xlwt/__init__.py'],
  'python3-xlsxwriter': ['/usr/lib/python3/dist-packages/xlsxwriter/__init__.py'],
  qpdf: ['qpdf'],
  rspamd: ['/usr/bin/rspamd'],
  rsyslog: ['/usr/sbin/rsyslogd'],
  'rsyslog-gnutls': ['/usr/share/doc/rsyslog-gnutls'],
  samba: ['/usr/sbin/samba', 'samba-tool'],
  'samba-ad-provision': ['/usr/share/samba/setup/ad-schema'],
  'samba-dsdb-modules': ['/usr/share/doc/samba-dsdb-modules'],
  'samba-vfs-modules': ['/usr/share/doc/samba-vfs-modules'],
  scep: ['/usr/bin/scepserver'],
  slapd: ['/usr/sbin/slapd'],
  softhsm2: ['softhsm2-util', 'libsofthsm2.so'],
  spamassassin: ['spamassassin'],
  sq: ['sq'],
  squid: ['/usr/sbin/squid'],
  strace: ['strace'],
  swaks: ['swaks'],
  'tesseract-ocr': ['tesseract'],
  systemd: ['/lib/systemd/systemd-networkd', 'systemd-analyze'],
  thunderbird: ['/usr/lib/thunderbird/thunderbird'],
  tnef: ['tnef'],
  unbound: ['/usr/sbin/unbound', 'unbound-control'],
  unzip: ['unzip'],
  'ytnef-tools': ['ytnef'],
  'xz-utils': ['xz'],
  zip: ['zip'],
} as const;

/** These conflict with Postfix or rsyslog, so they are unpacked into .build, and only their libraries are installed. */
export const UNPACKED = {
  'exim4-daemon-light': {
    program: 'usr/sbin/exim4',
    libraries: ['libdb5.3', 'libidn12', 'libgnutls-dane0', 'libnsl2'],
    prefersBackport: false,
  },
  'syslog-ng-core': {
    program: 'usr/sbin/syslog-ng',
    libraries: ['libglib2.0-0', 'libivykis0', 'libjson-c5', 'libnet1', 'libpcre3', 'libwrap0'],
    prefersBackport: false,
  },
  opensmtpd: {
    program: 'usr/sbin/smtpd',
    libraries: ['libdb5.3', 'libevent-2.1-7'],
    prefersBackport: true, // Debian 12's version predates OpenSSL 3 and completes no TLS handshake as a server.
  },
} as const;

/** Programs that Debian 12 lacks or has in another version. Without one, its tests are skipped, and say so. */
export const FROM_CONDA_FORGE = {
  actionlint: ['actionlint', 'shellcheck'],
  node12: ['nodejs=12'], // Too old for the launcher, which has to say so.
  node18: ['nodejs=18'], // The oldest that the launcher supports, with its npm.
  rclone: ['rclone>=1.66'], // For its S3 server.
} as const;

export type PackageName = keyof typeof INSTALLED | keyof typeof UNPACKED | keyof typeof FROM_CONDA_FORGE;

function isFound(program: string): boolean {
  if (program.startsWith('/')) return existsSync(program);
  return spawnSync('sh', ['-c', 'command -v "$0"', program], { stdio: 'ignore' }).status === 0;
}

const missingInstalled = (packages: readonly PackageName[]): string[] =>
  Object.entries(INSTALLED)
    .filter(([name, [program]]) => packages.some((required) => required === name) && !isFound(program))
    .map(([name]) => name);

const missingUnpacked = (packages: readonly PackageName[]) =>
  Object.entries(UNPACKED).filter(
    ([name, { program }]) =>
      packages.some((required) => required === name) && !existsSync(`.build/${name}/${program}`),
  );

export function missingPackages(packages: readonly PackageName[]): string[] {
  return [...missingInstalled(packages), ...missingUnpacked(packages).map(([name]) => name)];
}

/** Throws if packages are missing and cannot be installed. */
export function ensurePackages(packages: readonly PackageName[]): void {
  const unpacked = missingUnpacked(packages);
  const libraries = unpacked.flatMap(([, { libraries }]) => libraries);
  const missing = [
    ...missingInstalled(packages),
    ...new Set(libraries.filter((name) => !existsSync(`/usr/share/doc/${name}`))),
  ];
  if (missing.length > 0) {
    if (!existsSync('/etc/debian_version') || process.getuid?.() !== 0)
      throw new Error(
        `Packages for these tests are missing. Run this command as root on Debian, or install them:\n  sudo apt-get install --no-install-recommends ${missing.join(' ')}`,
      );
    console.log(`Installing Debian packages for the tests: ${missing.join(' ')} …`);
    installDebianPackages(missing);
  }
  for (const [name, { prefersBackport }] of unpacked) {
    console.log(`Unpacking the Debian package ${name} for the tests …`);
    unpackDebianPackage(name, `.build/${name}`, prefersBackport);
  }
  for (const [name, specs] of Object.entries(FROM_CONDA_FORGE))
    if (packages.some((required) => required === name)) ensureFromCondaForge(name, specs);
}

/** The name is that of the program, followed by its major version if there are several. */
function ensureFromCondaForge(name: string, specs: readonly string[]): void {
  if (existsSync(`.build/${name}/bin/${name.replace(/\d+$/, '')}`) || !isFound('micromamba')) return;
  console.log(`Installing ${name} from conda-forge for the tests …`);
  const channel = ['--override-channels', '-c', 'conda-forge'];
  const args = ['create', '-y', '-q', '-p', `${process.cwd()}/.build/${name}`, ...channel, ...specs];
  if (spawnSync('micromamba', args, { stdio: ['ignore', 'ignore', 'inherit'] }).status !== 0)
    console.log(`${name} could not be installed: the tests that need it are skipped.`);
}
