/** The test suites, in the order in which they run, and how their files are selected. */
import { globSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { relative } from 'node:path';
import type { PackageName } from './packages.ts';

export interface Suite {
  readonly folder: string;
  readonly packages: readonly PackageName[];
  /** How many test processes run at once. */
  readonly concurrency: number;
  readonly timeoutMinutes?: number;
  /** Its tests start no process and open no socket, so the files of a folder can share a process. */
  readonly isInProcess?: true;
}

const CORES = Math.min(availableParallelism(), 8);
const LIMIT = Number(process.env.SEALGATE_TEST_CONCURRENCY) || undefined;

const CRYPTO = ['openssl', 'gnupg', 'gpg-agent'] as const;
const COMMON = [
  ...CRYPTO,
  'chromium',
  'fonts-urw-base35',
  'g++',
  'git',
  'haproxy',
  'iproute2',
  'ldap-utils',
  'ldnsutils',
  'poppler-utils',
  'python3',
  'python3-nacl',
  'qpdf',
  'softhsm2',
  'strace',
  'unbound',
] as const;
/** Other mail servers, directories and clients, for the integration and system suites. */
const PEERS = [
  'bzip2',
  'clamav-daemon',
  'curl',
  'gpgsm',
  'gpgv',
  'libnss3-tools',
  'p7zip-full',
  'postfix',
  'rclone',
  'rsyslog',
  'rsyslog-gnutls',
  'scep',
  'slapd',
  'squid',
  'swaks',
  'tesseract-ocr',
  'xz-utils',
  'zip',
] as const;
const SAMBA = ['samba', 'samba-ad-provision', 'samba-dsdb-modules', 'samba-vfs-modules'] as const;

export const SUITES: readonly Suite[] = [
  { folder: 'test/unit/', packages: [], concurrency: LIMIT ?? CORES, isInProcess: true },
  { folder: 'test/smoke/', packages: CRYPTO, concurrency: 1 },
  // These two spend a third of their time waiting, hence one process more than there are cores.
  {
    folder: 'test/integration/',
    packages: [
      ...COMMON,
      ...PEERS,
      ...SAMBA,
      'acl',
      'actionlint',
      'c-icap',
      'fonts-dejavu-core',
      'libc-icap-mod-virus-scan',
      'rspamd',
      'gnupg1',
      'keepalived',
      'mupdf-tools',
      'python3-docx',
      'python3-odf',
      'python3-openpyxl',
      'python3-reportlab',
      'python3-xlsxwriter',
      'python3-xlwt',
      'sq',
      'syslog-ng-core',
      'tnef',
      'unzip',
      'ytnef-tools',
    ],
    concurrency: LIMIT ?? CORES + 1,
  },
  {
    folder: 'test/system/',
    packages: [
      ...COMMON,
      ...PEERS,
      'age',
      'dovecot-core',
      'e2fsprogs',
      'etcd-server',
      'exim4-daemon-light',
      'firefox-esr',
      'gnupg1',
      'kannel',
      'kannel-extras',
      'libfaketime',
      'neomutt',
      'node12',
      'node18',
      'opencryptoki',
      'opensmtpd',
      'pebble',
      'prometheus',
      'python3-authres',
      'python3-dkim',
      'rspamd',
      'spamassassin',
      'systemd',
      'thunderbird',
    ],
    concurrency: LIMIT ?? CORES + 1,
  },
  // Leases and elections have deadlines: each cluster gets a core, and nothing else runs meanwhile.
  {
    folder: 'test/cluster/',
    packages: [
      ...COMMON,
      'e2fsprogs',
      'etcd-server',
      'keepalived',
      'libfaketime',
      'opencryptoki',
      'pebble',
      'postfix',
    ],
    concurrency: LIMIT ?? CORES,
    timeoutMinutes: 20,
  },
];

export function findSuite(file: string): Suite {
  const suite = SUITES.find(({ folder }) => file.startsWith(folder));
  if (!suite) throw new Error(`${file} is in none of ${SUITES.map(({ folder }) => folder).join(', ')}`);
  return suite;
}

/** The test files that start with one of the paths, in the order of the paths. A path without a match is an error. */
export function testFiles(paths: readonly string[]): string[] {
  const all = globSync('test/**/*.test.ts').sort();
  const matches = paths.flatMap((path) => {
    const prefix = relative('.', path) + (path.endsWith('/') ? '/' : '');
    const found = all.filter((file) => file.startsWith(prefix));
    if (found.length === 0) throw new Error(`No test file matches ${path}`);
    return found;
  });
  return [...new Set(matches)];
}

/** What CI runs after `npm test`. */
export function ciFiles(): string[] {
  const lines = readFileSync('.ci/tests', 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));
  const excluded = testFiles(lines.filter((line) => line.startsWith('!')).map((line) => line.slice(1)));
  return testFiles(lines.filter((line) => !line.startsWith('!'))).filter((file) => !excluded.includes(file));
}

/** The tests of a story build on each other, so they run in the order of the file. */
export function isStory(file: string): boolean {
  return /^ \* @story$/m.test(readFileSync(file, 'utf8'));
}

/** No other test file runs beside this one. */
export function isExclusive(file: string): boolean {
  return /^ \* @exclusive$/m.test(readFileSync(file, 'utf8'));
}
