/** The verdicts of GnuPG's `gpgsm` on certificate chains. All are checked in one run, because it starts slowly. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { inFolder, pem } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

interface KnownChain {
  readonly leaf: X509Certificate;
  readonly others: readonly X509Certificate[];
  /** Trusted. */
  readonly anchor: X509Certificate;
}

/** For each chain, `OK` or the error that it prints. Its clock starts at `atMs`. */
export function gpgsmVerdicts(chains: readonly KnownChain[], atMs: number): string[] {
  return inFolder((home) => {
    const anchors = new Set(chains.map(({ anchor }) => fingerprint(anchor)));
    writeFileSync(join(home, 'trustlist.txt'), [...anchors].map((anchor) => `${anchor} S relax\n`).join(''));
    const time = new Date(atMs).toISOString().slice(0, 19).replace(/[-:]/g, '');
    const options = ['--batch', '--disable-dirmngr', '--disable-crl-checks', '--faked-system-time', time];
    const run = (args: readonly string[], input = ''): string => {
      const env = { ...process.env, GNUPGHOME: home, LC_ALL: 'C' };
      return spawnSync('gpgsm', [...options, ...args], { env, encoding: 'utf8', input }).stdout;
    };
    const certificates = new Set(chains.flatMap(({ leaf, others, anchor }) => [anchor, ...others, leaf]));
    run(['--import'], [...certificates].map(({ der }) => pem(der)).join(''));
    const blocks = run(['--with-validation', '--list-keys']).split(/\n\s*\n/);
    spawnSync('gpgconf', ['--homedir', home, '--kill', 'all']);
    return chains.map(({ leaf }) => {
      const block = blocks.find((candidate) => candidate.includes(fingerprint(leaf)));
      if (!block) return 'not imported';
      const notes = (block.match(/^ {2}\[.*\]$/gm) ?? []).join(' ');
      return notes.endsWith('[certificate is good]') ? 'OK' : notes;
    });
  });
}

const fingerprint = ({ der }: X509Certificate): string => {
  const hex = createHash('sha1').update(der).digest('hex').toUpperCase();
  return hex.replace(/..(?!$)/g, '$&:');
};
