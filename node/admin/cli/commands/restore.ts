/** `sealgate restore`: rebuilds a gateway from a backup, or tests that it could. Needs no running gateway. */

import { createReadStream, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { RestoreTestResult } from '#domain/admin/backup/backup-run.ts';
import { extractAgePrivateKeys } from '#node/admin/backup/format/age-file.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import type { RestoreRequest, VerifiedBackup } from '#node/admin/backup/restore-backup.ts';
import type { BackupStore } from '#node/admin/backup/stores/backup-store.ts';
import { createFolderStore } from '#node/admin/backup/stores/folder-store.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { settingsFilePath } from '#node/platform/config/edit-settings.ts';
import { type ProxySettings, proxySettings } from '#node/platform/config/proxy-settings.ts';
import { readCaFile } from '#node/platform/config/read-text-file.ts';
import { startCommand } from '#node/platform/runtime/unit.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  flag,
  option,
  required,
  requireOption,
  UsageError,
  type Values,
} from '../core/command.ts';
import { failOn } from '../core/errors.ts';
import { formatTime, type Lines, plural } from '../core/output.ts';
import { passwordFile } from '../core/values.ts';

export const DEFAULT_REGION = 'us-east-1'; // Stores without regions accept it.

/** Private addresses are allowed for the S3 store: the caller is on this machine, and `fetch.allowPrivate` is still inside the backup. */
const ALL_RANGES = ['0.0.0.0/0', '::/0'];

export const isStoreUrl = (text: string): boolean => /^[a-z0-9]+:\/\//i.test(text);

export const s3Options = {
  accessKeyId: option('ID', 'S3 access key ID'),
  secretFile: option(passwordFile, 'File that contains the S3 secret key'),
  region: option('NAME', 'S3 region'),
  trust: option('FILE', "CA that issued the S3 server's TLS certificate"),
};

const sourceOptions = {
  name: option('BACKUP', 'Backup to use (default: the newest)'),
  ...s3Options,
  proxy: option('URL', 'HTTP proxy for reaching the S3 server'),
  proxyUser: option('NAME', 'User name for the proxy'),
  proxyPasswordFile: option('FILE', 'File that contains the proxy password'),
};
type SourceInput = Values<typeof sourceOptions> & { location: string };

const KEY_CHECKS: Readonly<Record<RestoreTestResult['key'], string>> = {
  used: 'a private key signed',
  'in-hsm': 'no key was tested, because the keys need the HSM',
  none: 'there is no private key to test',
};

export const describeRestoreTest = ({ position, mails: messageCount, key }: RestoreTestResult): string =>
  `log verified up to event ${position}, ${KEY_CHECKS[key]}, ${plural(messageCount, 'undelivered message')}`;

const loadRestorer = () => import('#node/admin/backup/restore-backup.ts');

export const commands: Commands = {
  restore: command({
    summary: 'Restore a backup and its settings into an empty data directory',
    args: { location: arg('FILE|DIR|https://HOST/BUCKET') },
    options: {
      key: required('FILE', 'Private key that decrypts the backup'),
      signer: option('FINGERPRINT', 'Require a signature by this key'),
      ...sourceOptions,
      settings: option('FILE', 'Where to write sealgate.yaml'),
      withoutMail: flag('Leave out the undelivered messages'),
      test: flag('Only test the backup'),
    },
    async run(context, input) {
      const privateKeys = extractAgePrivateKeys(readFileSync(input.key, 'utf8'));
      if (privateKeys.length === 0)
        throw new CommandFailed('--key: the file contains no age private key (a line AGE-SECRET-KEY-1…).');
      const readAbort = new AbortController();
      await failOn([BackupError], async () => {
        const request = {
          source: await openSource(context, input, readAbort.signal),
          privateKeys,
          signer: input.signer?.toLowerCase() ?? null,
        };
        await (input.test
          ? testBackup(context, request)
          : restore(context, request, { settingsPath: input.settings, withMail: !input.withoutMail }));
      }).finally(() => readAbort.abort());
    },
  }),
};

async function openSource(
  { settings }: CommandContext,
  input: SourceInput,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  const { location, name, region = DEFAULT_REGION } = input;
  if (isStoreUrl(location)) {
    const accessKeyId = requireOption(input.accessKeyId, 'access-key-id');
    if (input.secretFile === undefined) throw new UsageError('--secret-file is required');
    const trust = input.trust ? readCaFile(input.trust) : undefined;
    const connection = {
      ...settings.fetch,
      proxy: parseProxy(input) ?? settings.fetch.proxy,
      allowPrivate: ALL_RANGES,
    };
    const { createS3Store } = await import('#node/admin/backup/stores/s3-store.ts');
    return selectBackup(
      createS3Store(
        { ...connection, url: location, region, accessKeyId, secretKey: input.secretFile, trust },
        signal,
      ),
      name,
    );
  }
  if (statSync(location).isDirectory()) return selectBackup(createFolderStore(location), name);
  return { [Symbol.asyncIterator]: () => createReadStream(location)[Symbol.asyncIterator]() };
}

/** On a new machine, `fetch.proxy` is still inside the backup. */
function parseProxy({
  proxy: url,
  proxyUser: user,
  proxyPasswordFile,
}: SourceInput): ProxySettings | undefined {
  if (url === undefined && user === undefined && proxyPasswordFile === undefined) return undefined;
  const result = proxySettings.safeParse({ url, user, passwordFile: proxyPasswordFile });
  if (result.success && (user === undefined || proxyPasswordFile !== undefined)) return result.data;
  throw new UsageError(
    '--proxy takes an address such as http://proxy.example.org:3128; give credentials with both --proxy-user and --proxy-password-file',
  );
}

async function selectBackup(
  store: BackupStore,
  name: string | undefined,
): Promise<AsyncIterable<Uint8Array>> {
  const stored = await store.list();
  if (stored.length === 0) throw new CommandFailed('No Sealgate backup was found. Check the location.');
  // The store lists the newest backups first.
  const newest = stored.filter((backup, i) => stored.findIndex(({ node }) => node === backup.node) === i);
  const [match, secondMatch] = name === undefined ? newest : stored.filter((backup) => backup.name === name);
  if (match && !secondMatch) return store.get(match.name);
  const problem = match ? 'There are backups of several gateways.' : 'There is no backup of this name.';
  throw new CommandFailed(
    [
      `${problem} Choose one with --name. The newest of each gateway:`,
      ...newest.map((backup) => `  ${backup.name}`),
    ].join('\n'),
  );
}

const describeBackup = (
  { manifest, signer, proof: testResult }: VerifiedBackup,
  request: RestoreRequest,
): Lines => [
  `Backup of ${manifest.gateway} (${manifest.hostname}), made ${formatTime(manifest.madeAtMs)} UTC by Sealgate ${manifest.version}`,
  `Signed by ${signer}${request.signer === null ? ': compare this with your notes. Anyone can encrypt a file to your public key.' : ', as expected.'}`,
  `Tested: ${describeRestoreTest(testResult)}.`,
  manifest.leftOut.map(
    ({ entry, path }) => `Not in the backup; restore it separately: ${path} (${entry.join('.')})`,
  ),
];

async function testBackup({ print }: CommandContext, request: RestoreRequest): Promise<void> {
  const { unpackAndVerify } = await loadRestorer();
  const directory = mkdtempSync(join(tmpdir(), 'sealgate-restore-'));
  const cleanUp = (): void => rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  // The directory gives access to every private key, so it must not survive an interruption.
  for (const signal of ['SIGINT', 'SIGTERM'])
    process.once(signal, () => {
      cleanUp();
      process.exit(1);
    });
  const result = await unpackAndVerify(request, directory, { durable: false }).finally(cleanUp);
  print(result, describeBackup(result, request), 'This was only a test: nothing was restored.');
}

async function restore(
  { layout, settings, print }: CommandContext,
  request: RestoreRequest,
  { settingsPath, withMail }: { settingsPath: string | undefined; withMail: boolean },
): Promise<void> {
  const { restoreBackup } = await loadRestorer();
  const settingsFile = settingsPath === undefined ? settingsFilePath(settings) : resolve(settingsPath);
  const result = await restoreBackup(request, { layout, settingsFile, withMail });
  const restoredSettings = result.settings;
  const startOption = restoredSettings ? `--config ${restoredSettings.file}` : `--data ${layout.root}`;
  print(
    result,
    describeBackup(result, request),
    `Restored into ${layout.root}.`,
    restoredSettings && [
      `Settings: ${restoredSettings.file}`,
      !!restoredSettings.before && `  the previous file is kept as ${restoredSettings.before}`,
      restoredSettings.changed.map(({ entry, path }) => `  ${entry} is now ${path}`),
    ],
    result.proof.mails > 0 &&
      (withMail
        ? 'Its undelivered messages are sent after the start, including any that the old gateway has delivered since.'
        : 'Its undelivered messages were left out.'),
    'Changes since the backup are lost: repeat revocations and erasures, and disable operators who have left.',
    !result.isMember &&
      'Conversations that began after the backup are not known to be protected: ask users to add their keyword when they reply.',
    result.isMember && 'It is a member of a cluster: read "Restore from a backup" in clustering.md first.',
    `Make sure that the old gateway stays off, then: ${startCommand(layout.root, `sealgate start ${startOption}`)}`,
  );
}
