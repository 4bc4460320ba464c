/** `sealgate decrypt`: decrypts archived mail for e-discovery. */

import { statSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import type { MboxQuoting } from '#domain/formats/mime/mbox.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api } from '#node/admin/client/api.ts';
import {
  BATCH_BYTES_MAX,
  BATCH_MESSAGES_MAX,
  inputDigest,
  MESSAGES_MAX,
  messageDigest,
} from '#node/admin/features/mail/ediscovery/archive-limits.ts';
import { checkOutputFolder, createArchiveOutput, type EntryResult } from '../archive/archive-output.ts';
import { type ArchiveEntry, readArchive } from '../archive/read-archive.ts';
import {
  type CommandContext,
  type Commands,
  command,
  flag,
  GLOBAL_OPTIONS,
  option,
  reasonRequired,
  requireOption,
  variadicArg,
} from '../core/command.ts';
import { align, plural, printable, singleLines } from '../core/output.ts';
import { list, oneOf } from '../core/values.ts';

const SOURCE_CHARS_MAX = 500;
const SUCCESSFUL_OUTCOMES: readonly string[] = ['decrypted', 'not-encrypted', 'skipped'];

export const commands: Commands = {
  decrypt: command({
    summary: 'Decrypt eml files, mbox files and folders of them for e-discovery',
    details:
      'The first run requests four-eyes approval for exactly these messages and custodians. Once it is given, repeat the command. ' +
      'It exits with 1 unless every message was decrypted or was not encrypted.',
    args: { paths: variadicArg('PATH') },
    options: {
      custodians: option(list('ADDRESS'), 'Users whose keys are used'),
      domainKeys: flag("Also use the keys of the custodians' mail domains"),
      out: option('DIR', 'New or empty directory for the copies and report.csv'),
      mboxFormat: option(
        oneOf(['mboxrd', 'mboxo']),
        'How mbox files quote lines that begin with "From "',
        'mboxrd',
      ),
      dryRun: flag('Only count the messages and show the digest that the approver sees'),
      reason: reasonRequired('unless --dry-run is given'),
      operator: GLOBAL_OPTIONS.operator,
      operatorPasswordFile: GLOBAL_OPTIONS.operatorPasswordFile,
    },
    async run(context, { paths, custodians, domainKeys, out, mboxFormat, dryRun, reason }) {
      const { api, print } = context;
      for (const path of paths) statSync(path); // Fails at once if a path does not exist.
      if (dryRun) return showScan(context, paths, mboxFormat);
      const request = {
        custodians: requireOption(custodians, 'custodians'),
        domainKeys,
        reason: requireOption(reason, 'reason'),
      };
      const folder = requireOption(out, 'out');
      checkOutputFolder(folder, paths);
      const { digests, problems } = scanArchive(paths, mboxFormat);
      if (digests.size === 0) throw new CommandFailed(singleLines(problems, 'No messages found.').join('\n'));
      if (digests.size > MESSAGES_MAX)
        throw new CommandFailed(`A job can have up to ${MESSAGES_MAX} messages. Split the input.`);
      const { jobId } = await api.ediscovery.begin.mutate({
        ...request,
        source: printable(paths.map((path) => basename(resolve(path))).join(', ')).slice(0, SOURCE_CHARS_MAX),
        digests: Buffer.from([...digests].join(''), 'hex').toString('base64'),
      });
      const { report, counts, add } = createArchiveOutput(folder);
      let failure = await decryptAll(api, jobId, readArchive(paths, mboxFormat), digests, add);
      await api.ediscovery.finish.mutate({ jobId }).catch((error: Error) => {
        failure ??= `The end of the job was not recorded: ${error.message}`;
      });
      print(
        { counts, report, failure },
        align(Object.entries(counts).map(([outcome, count]) => [outcome, String(count)])),
        `Report: ${report}`,
        failure,
      );
      return (
        failure === null && Object.keys(counts).every((outcome) => SUCCESSFUL_OUTCOMES.includes(outcome))
      );
    },
  }),
};

function showScan({ print }: CommandContext, paths: readonly string[], quoting: MboxQuoting): boolean {
  const { digests, messages, problems, skipped } = scanArchive(paths, quoting);
  const input = inputDigest(digests);
  print(
    { messages, distinct: digests.size, input, problems, skipped },
    singleLines(skipped),
    singleLines(problems),
    `${plural(messages, 'message')} (${digests.size} distinct)`,
    `Input digest: ${input}`,
  );
  return problems.length === 0;
}

function scanArchive(paths: readonly string[], quoting: MboxQuoting) {
  const digests = new Set<string>();
  const problems: string[] = [];
  const skipped: string[] = [];
  let messages = 0;
  for (const entry of readArchive(paths, quoting)) {
    if ('problem' in entry && entry.isSkipped) {
      skipped.push(`${entry.source}: skipped: ${entry.problem}`);
    } else if ('problem' in entry) {
      problems.push(`${entry.source}${entry.number ? `, message ${entry.number}` : ''}: ${entry.problem}`);
    } else {
      digests.add(messageDigest(entry.message));
      messages += 1;
    }
  }
  return { digests, messages, problems, skipped };
}

/** Reports every entry, even after the gateway has stopped responding. Returns the failure reason, or null. */
async function decryptAll(
  api: Api,
  jobId: string,
  entries: Iterable<ArchiveEntry>,
  approved: ReadonlySet<string>,
  addResult: (entry: ArchiveEntry, result: EntryResult) => void,
): Promise<string | null> {
  const missing = new Set(approved);
  let failure: string | null = null;
  for (const batch of toBatches(entries)) {
    const remainingMessages = batch.flatMap((entry) => ('message' in entry ? [entry.message] : []));
    for (const message of remainingMessages) missing.delete(messageDigest(message));
    // The gateway may return results for only the first messages. The others are then sent again.
    let pendingResults: EntryResult[] = [];
    for (const entry of batch) {
      if ('problem' in entry) {
        addResult(entry, toProblemResult(entry));
        continue;
      }
      try {
        if (pendingResults.length === 0 && failure === null)
          pendingResults = await decryptBatch(api, jobId, remainingMessages);
      } catch (error) {
        if (!(error instanceof CommandFailed)) throw error;
        failure = error.message;
      }
      remainingMessages.shift();
      addResult(entry, pendingResults.shift() ?? { outcome: 'not-processed', notes: [], base64: null });
    }
  }
  if (failure !== null || missing.size === 0) return failure;
  return `${plural(missing.size, 'message')} disappeared from the input during the job.`;
}

const toProblemResult = ({
  isSkipped,
  problem,
}: Extract<ArchiveEntry, { problem: string }>): EntryResult => ({
  outcome: isSkipped ? 'skipped' : 'unreadable',
  notes: [problem],
  base64: null,
});

/** A message that is larger than a request has a batch of its own. */
function* toBatches(entries: Iterable<ArchiveEntry>): Generator<ArchiveEntry[]> {
  let batch: ArchiveEntry[] = [];
  let batchBytes = 0;
  for (const entry of entries) {
    const sizeBytes = 'message' in entry ? entry.message.length : 0;
    if (batch.length >= BATCH_MESSAGES_MAX || batchBytes + sizeBytes > BATCH_BYTES_MAX) {
      yield batch;
      batch = [];
      batchBytes = 0;
    }
    batch.push(entry);
    batchBytes += sizeBytes;
  }
  yield batch;
}

/** Returns the results of at least the first message. */
async function decryptBatch(
  api: Api,
  jobId: string,
  [first, ...otherMessages]: readonly Buffer[],
): Promise<EntryResult[]> {
  const send = (messages: readonly Buffer[], isPartial: boolean): Promise<EntryResult[]> =>
    api.ediscovery.decrypt.mutate({
      jobId,
      messages: messages.map((message) => message.toString('base64')),
      continues: isPartial,
    });
  let rest = first ?? Buffer.alloc(0);
  for (; rest.length > BATCH_BYTES_MAX; rest = rest.subarray(BATCH_BYTES_MAX))
    await send([rest.subarray(0, BATCH_BYTES_MAX)], true);
  return send([rest, ...otherMessages], false);
}
