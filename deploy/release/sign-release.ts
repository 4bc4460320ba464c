/**
 * `npm run sign -- --key KEY [FOLDER]` checks a release, and writes a detached OpenPGP signature of its SHA256SUMS.
 * GnuPG signs through its agent, so this program sees neither the secret key nor its passphrase.
 */
import { spawnSync } from 'node:child_process';
import { renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { SUMS_FILE } from '../debian/provenance.ts';
import { ROOT, requireTools } from '../debian/run-tool.ts';
import { checkRelease, ReleaseError } from './check-release.ts';

/** The name that Debian uses for its installation images. */
const SIGNATURE_FILE = `${SUMS_FILE}.sign`;

/** Returns the fingerprint of the primary key, if the signature is valid for exactly this text. */
function verifySigner(signature: string, text: string): string | undefined {
  const verify = ['--batch', '--status-fd', '1', '--verify', '--', signature, '-'];
  const { status, stdout } = spawnSync('gpg', verify, { input: text, encoding: 'utf8' });
  return status === 0 ? /^\[GNUPG:\] VALIDSIG .* (\w+)$/m.exec(stdout)?.[1] : undefined;
}

function signRelease(folder: string, key: string): void {
  const { version, commit, files, sums } = checkRelease(folder);
  console.log([`Sealgate ${version}, commit ${commit}`, ...files.map((name) => `  ${name}`)].join('\n'));
  const signature = join(folder, SIGNATURE_FILE);
  const tempFile = `${signature}.${process.pid}`;
  try {
    // GnuPG finds the terminal for its passphrase or PIN prompt through standard input.
    const sign = [
      '--local-user',
      key,
      '--armor',
      '--output',
      tempFile,
      '--detach-sign',
      join(folder, SUMS_FILE),
    ];
    if (spawnSync('gpg', sign, { stdio: 'inherit' }).status !== 0)
      throw new ReleaseError(`GnuPG could not sign with the key ${key}.`);
    const signer = verifySigner(tempFile, sums);
    if (!signer) throw new ReleaseError(`The signature is not valid for the ${SUMS_FILE} that was checked.`);
    renameSync(tempFile, signature);
    console.log(`Signed with the key ${signer}\n${signature}`);
  } finally {
    rmSync(tempFile, { force: true });
  }
}

const { values, positionals } = parseArgs({ options: { key: { type: 'string' } }, strict: false });
const { key, ...unknown } = values;
if (typeof key !== 'string' || key === '' || Object.keys(unknown).length > 0 || positionals.length > 1) {
  console.error(
    'Usage: npm run sign -- --key FINGERPRINT [FOLDER]\nQuote a fingerprint that contains spaces.',
  );
  process.exit(2);
}
requireTools({ gpg: 'gnupg' });
try {
  signRelease(resolve(positionals[0] ?? join(ROOT, '.build/release')), key);
} catch (error) {
  if (!(error instanceof ReleaseError)) throw error;
  console.error(`${error.message}\nNothing was signed.`);
  process.exitCode = 1;
}
