/** `sealgate certs import`: files of certificates and keys, each with its own result; one that cannot be read stops none. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { ImportEntry, ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { readPasswordFile, TextFileError } from '#node/platform/config/read-text-file.ts';
import { type AdminClient, CommandFailed } from './admin-client.ts';
import { type Command, timeText, UsageError } from './command.ts';
import { fileErrorText } from './file-error.ts';

export const certsImport: Command = {
  usage: 'certs import FILE… [--look] [--password-file FILE] [--reason TEXT]',
  does: 'imports PEM, DER, P7B, PKCS#12 or OpenPGP keys, and says what became of each; --look only shows them',
  options: ['password-file', 'reason'],
  switches: ['look'],
  async run({ admin, words, options, print }) {
    if (words.length === 0) throw new UsageError('a file is needed');
    const passwords = passwordsIn(options['password-file']);
    const reason = String(options.reason ?? '');
    const one = (file: string): Promise<ImportReport> =>
      importOne(admin, file, passwords, options.look ? null : reason);
    if (words.length === 1) {
      const report = await one(words[0]!);
      print(report, report.entries.flatMap(entryLines));
      return isGood(report);
    }
    const files: { file: string; entries: readonly ImportEntry[]; problem: string }[] = [];
    for (const file of words) {
      try {
        files.push({ file, ...(await one(file)), problem: '' });
      } catch (error) {
        const problem = error instanceof CommandFailed ? error.message : fileErrorText(error);
        if (problem === null) throw error;
        files.push({ file, entries: [], problem });
      }
    }
    print(
      files,
      files.flatMap(({ file, entries, problem }) => [
        problem === '' ? `${file}:` : `${file}: ${problem}`,
        ...entries.flatMap(entryLines).map((line) => `  ${line}`),
      ]),
    );
    return files.every((file) => file.problem === '' && isGood(file));
  },
};

const isGood = ({ entries }: ImportReport): boolean => entries.every((e) => e.outcome !== 'refused');

export function entryLines({ outcome, what, name, note, about }: ImportEntry): string[] {
  const line = `${outcome.replace('-', ' ')}  ${what.replace('-', ' ')}  ${name}  ${note}`.trimEnd();
  if (!about) return [line];
  const until = about.notAfterMs === null ? 'no end' : `until ${timeText(about.notAfterMs).slice(0, 10)}`;
  return [line, `    ${about.fingerprint}, from ${timeText(about.notBeforeMs).slice(0, 10)}, ${until}`];
}

/** `reason` null: only looked at. */
async function importOne(
  admin: AdminClient,
  file: string,
  passwords: readonly string[],
  reason: string | null,
): Promise<ImportReport> {
  const content = { fileName: basename(file), base64: readFileSync(file).toString('base64') };
  for (const [index, password] of passwords.entries()) {
    try {
      return reason === null
        ? await admin.change<ImportReport>('certificates.look', { ...content, password })
        : await admin.change<ImportReport>('certificates.import', { ...content, password, reason });
    } catch (error) {
      const isWrong = error instanceof CommandFailed && error.refusal === 'wrong-password';
      if (!isWrong || index === passwords.length - 1) throw error;
    }
  }
  throw new Error('no password at all, not even an empty one');
}

/** Of Windows in Europe. The file that the password opens tells which of them it was: nothing is guessed. */
const CODE_PAGES = [
  'windows-1252',
  'windows-1250',
  'windows-1251',
  'windows-1253',
  'windows-1254',
  'windows-1257',
];

/** A password never stands on a command line, where other users of the machine can read it. */
function passwordsIn(file: string | boolean | undefined): string[] {
  if (typeof file !== 'string') return [''];
  try {
    return [readPasswordFile(file)];
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    const octets = readFileSync(file);
    const texts = CODE_PAGES.map((name) =>
      new TextDecoder(name).decode(octets).replace(/(?:\r\n|[\r\n])$/, ''),
    );
    return [...new Set(texts)];
  }
}
