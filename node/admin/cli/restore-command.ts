/** `sealgate restore`: makes a gateway of a backup, or only tests that it could. Needs no running gateway. */

import { createReadStream, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { BackupProof } from '#domain/admin/backup/backup-run.ts';
import { agePrivateKeysIn } from '#node/admin/backup/format/age-file.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import type { RestoreRequest, VerifiedBackup } from '#node/admin/backup/restore-backup.ts';
import type { BackupStore } from '#node/admin/backup/stores/backup-store.ts';
import { folderStore } from '#node/admin/backup/stores/folder-store.ts';
import { s3Store } from '#node/admin/backup/stores/s3-store.ts';
import { settingsFileOf } from '#node/platform/config/edit-settings.ts';
import { type ProxySettings, proxySettings } from '#node/platform/config/proxy-settings.ts';
import { readAuthorityFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { startCommandOf } from '#node/platform/runtime/unit.ts';
import { CommandFailed } from './admin-client.ts';
import { type Command, type CommandContext, counted, needed, timeText, UsageError } from './command.ts';

/** Stores that have no regions take this one. */
export const DEFAULT_REGION = 'us-east-1';

/** Whoever gives this command is on the machine, and `fetch.allowPrivate` is still in the backup. */
const ALL_RANGES = ['0.0.0.0/0', '::/0'];

export const isStoreAddress = (text: string): boolean => /^[a-z0-9]+:\/\//i.test(text);

const KEY_TEXTS: Readonly<Record<BackupProof['key'], string>> = {
  used: 'a private key signed',
  'in-hsm': 'no key was tried, since they need the security module',
  none: 'there is no private key to try',
};

export const proofText = ({ position, mails, key }: BackupProof): string =>
  `log verified up to event ${position}, ${KEY_TEXTS[key]}, ${counted(mails, 'waiting mail', 'waiting mails')}`;

export const restoreCommand: Command = {
  usage:
    'restore FILE|FOLDER|https://HOST/BUCKET --key FILE [--signer FINGERPRINT] [--name BACKUP] [--access-key-id ID --secret-file FILE] [--region NAME] [--trust FILE] [--proxy URL [--proxy-user NAME --proxy-password-file FILE]] [--settings FILE] [--without-mail] [--test]',
  does: 'fills an empty data folder from a backup, the newest by default, and writes its settings; --test only tries it',
  options: [
    'key',
    'signer',
    'name',
    'access-key-id',
    'secret-file',
    'region',
    'trust',
    'proxy',
    'proxy-user',
    'proxy-password-file',
    'settings',
  ],
  switches: ['without-mail', 'test'],
  async run(context) {
    const privateKeys = agePrivateKeysIn(readFileSync(needed(context, 'key'), 'utf8'));
    if (privateKeys.length === 0)
      throw new CommandFailed('--key: this file has no private key of age (a line AGE-SECRET-KEY-1…).');
    const signer = (context.options.signer as string | undefined)?.toLowerCase() ?? null;
    const reading = new AbortController();
    try {
      const order = { source: await sourceIn(context, reading.signal), privateKeys, signer };
      await (context.options.test ? tryOnly(context, order) : restore(context, order));
      return true;
    } catch (error) {
      throw error instanceof BackupError ? new CommandFailed(error.message) : error;
    } finally {
      reading.abort();
    }
  },
};

async function sourceIn(context: CommandContext, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
  const [place] = context.words;
  if (!place) throw new UsageError('the file, the folder or the address of the store is needed');
  if (isStoreAddress(place)) {
    const region = (context.options.region as string | undefined) ?? DEFAULT_REGION;
    const accessKeyId = needed(context, 'access-key-id');
    const secretKey = readPasswordFile(needed(context, 'secret-file'));
    const trust = context.options.trust ? readAuthorityFile(needed(context, 'trust')) : undefined;
    const route = { ...context.settings.fetch, proxy: proxyIn(context), allowPrivate: ALL_RANGES };
    return chosenIn(
      context,
      s3Store({ ...route, url: place, region, accessKeyId, secretKey, trust }, signal),
    );
  }
  if (statSync(place).isDirectory()) return chosenIn(context, folderStore(place));
  return { [Symbol.asyncIterator]: () => createReadStream(place)[Symbol.asyncIterator]() };
}

/** On a new machine, `fetch.proxy` is still in the backup. */
function proxyIn({ options, settings }: CommandContext): ProxySettings | undefined {
  const { proxy: url, 'proxy-user': user, 'proxy-password-file': passwordFile } = options;
  if ((url ?? user ?? passwordFile) === undefined) return settings.fetch.proxy;
  const given = proxySettings.safeParse({ url, user, passwordFile });
  if (given.success) return given.data;
  throw new UsageError(
    '--proxy takes an address such as http://proxy.example.org:3128; give credentials with both --proxy-user and --proxy-password-file',
  );
}

async function chosenIn({ options }: CommandContext, store: BackupStore): Promise<AsyncIterable<Uint8Array>> {
  const stored = await store.list();
  if (stored.length === 0) throw new CommandFailed('There is no backup of Sealgate. Check the place.');
  const newest = stored.filter((one, at) => stored.findIndex(({ node }) => node === one.node) === at);
  const fitting = options.name === undefined ? newest : stored.filter(({ name }) => name === options.name);
  const [chosen] = fitting;
  if (chosen && fitting.length === 1) return store.get(chosen.name);
  const problem = chosen ? 'There are backups of several gateways.' : 'There is no backup of this name.';
  const names = newest.map(({ name }) => `  ${name}`);
  throw new CommandFailed(
    [`${problem} Choose one with --name. The newest of each gateway:`, ...names].join('\n'),
  );
}

function aboutLines({ manifest, signer, proof }: VerifiedBackup, order: RestoreRequest): string[] {
  const doubt = ': compare this with your notes. Anybody can encrypt a file to your public key.';
  return [
    `Backup of ${manifest.gateway} (${manifest.hostname}), made ${timeText(manifest.madeAtMs)} UTC by Sealgate ${manifest.version}`,
    `Signed by ${signer}${order.signer === null ? doubt : ', as expected.'}`,
    `Tested: ${proofText(proof)}.`,
    ...manifest.leftOut.map(
      ({ entry, path }) => `Not in the backup, bring it yourself: ${path} (${entry.join('.')})`,
    ),
  ];
}

async function tryOnly({ print }: CommandContext, order: RestoreRequest): Promise<void> {
  const { verifiedBackup: provedBackup } = await import('#node/admin/backup/restore-backup.ts');
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-restore-'));
  const clear = (): void => rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  // The folder opens every private key.
  for (const signal of ['SIGINT', 'SIGTERM']) {
    process.once(signal, () => {
      clear();
      process.exit(1);
    });
  }
  const proved = await provedBackup(order, folder, false).finally(clear);
  print(proved, [...aboutLines(proved, order), 'This was only a test: nothing was restored.']);
}

async function restore(
  { layout, settings, options, print }: CommandContext,
  order: RestoreRequest,
): Promise<void> {
  const { restoreBackup } = await import('#node/admin/backup/restore-backup.ts');
  const settingsFile =
    typeof options.settings === 'string' ? resolve(options.settings) : settingsFileOf(settings);
  const withMail = options['without-mail'] !== true;
  const done = await restoreBackup(order, { layout, settingsFile, withMail });
  const mailLine = withMail
    ? 'Its waiting mails are delivered after the start, also those that the old gateway has delivered since.'
    : 'Its waiting mails were left out.';
  print(done, [
    ...aboutLines(done, order),
    `Restored into ${layout.root}.`,
    ...(done.settings ? [`Settings: ${done.settings.file}`] : []),
    ...(done.settings?.before ? [`  the file before is kept as ${done.settings.before}`] : []),
    ...(done.settings?.changed ?? []).map(({ entry, path }) => `  ${entry} is now ${path}`),
    ...(done.proof.mails > 0 ? [mailLine] : []),
    'Changes since the backup are lost: repeat revocations and erasures, and disable operators who have left.',
    ...(done.isMember
      ? ['It is a member of a cluster: read "Restore from a backup" in clustering.md first.']
      : []),
    `Make sure that the old gateway stays off, then: ${startCommandOf(layout.root, `sealgate start ${done.settings ? `--config ${done.settings.file}` : `--data ${layout.root}`}`)}`,
  ]);
}
