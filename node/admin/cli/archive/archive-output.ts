/** The output folder of `sealgate decrypt`: a copy of every message under `messages/`, and `report.csv` with a row for each. */

import {
  accessSync,
  appendFileSync,
  constants,
  existsSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { CSV_BOM, csvLine } from '#domain/kernel/text/csv.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { messageDigest } from '#node/admin/features/mail/ediscovery/archive-limits.ts';
import type { ArchivedMessageResult } from '#node/admin/features/mail/ediscovery/ediscovery-service.ts';
import type { ArchiveEntry } from './read-archive.ts';

const COLUMNS =
  'source number outcome copy notes message-id from date signature signature-problem signer source-sha256 copy-sha256';

// The copies are decrypted mail.
const PRIVATE_FOLDER_MODE = 0o700;
const PRIVATE_FILE_MODE = 0o600;

export interface EntryResult extends Omit<ArchivedMessageResult, 'outcome'> {
  /** `not-processed`: the job ended early. `skipped`: the file holds no messages. */
  readonly outcome: ArchivedMessageResult['outcome'] | 'not-processed' | 'skipped';
}

/** Call it before the approval is used, because a job that cannot write its results needs a new one. */
export function checkOutputFolder(folder: string, inputs: readonly string[]): void {
  const exists = existsSync(folder);
  if (exists && readdirSync(folder).length > 0) throw new CommandFailed(`${folder} is not empty.`);
  const parent = dirname(resolve(folder));
  accessSync(exists ? folder : parent, constants.W_OK);
  const realPath = exists ? realpathSync(folder) : join(realpathSync(parent), basename(resolve(folder)));
  const enclosingInput = inputs.find((input) =>
    join(realPath, sep).startsWith(join(realpathSync(input), sep)),
  );
  if (enclosingInput !== undefined)
    throw new CommandFailed(`${folder} is inside the input ${enclosingInput}.`);
}

export function createArchiveOutput(folder: string) {
  const report = join(folder, 'report.csv');
  const counts: Partial<Record<EntryResult['outcome'], number>> = {};
  mkdirSync(folder, { recursive: true, mode: PRIVATE_FOLDER_MODE });
  writeFileSync(report, CSV_BOM + csvLine(COLUMNS.split(' ')), { mode: PRIVATE_FILE_MODE, flag: 'wx' });

  function writeCopy(name: string, content: Buffer): void {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true, mode: PRIVATE_FOLDER_MODE });
    writeFileSync(path, content, { mode: PRIVATE_FILE_MODE, flag: 'wx' });
  }

  return {
    report,
    counts,
    /** A message that was not decrypted is copied unchanged. */
    add(entry: ArchiveEntry, result: EntryResult): void {
      const { outcome, base64, notes } = result;
      const copy = 'message' in entry && {
        name: join('messages', entry.name),
        content: base64 === null ? entry.message : Buffer.from(base64, 'base64'),
        original: entry.message,
      };
      if (copy) writeCopy(copy.name, copy.content);
      const { messageId, from, date, signature, signatureProblem, signer } = result;
      const digests = copy ? [copy.original, copy.content].map(messageDigest) : ['', ''];
      const row = [entry.source, entry.number, outcome, copy ? copy.name : '', notes.join('; ')];
      const cells = [...row, messageId, from, date, signature, signatureProblem, signer, ...digests];
      appendFileSync(report, csvLine(cells.map((value) => String(value ?? ''))));
      counts[outcome] = (counts[outcome] ?? 0) + 1;
    },
  };
}
