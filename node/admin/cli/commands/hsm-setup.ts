/** `sealgate hsm setup`: tests a token and its PIN, stores the PIN, and configures this machine's gateway to use them. */
import { existsSync, lchownSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { CommandFailed, nullIfFailed } from '#node/admin/client/admin-client.ts';
import { createSupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import { configureHsmUnit, HsmUnitError, hasHsmUnit, PIN_CREDENTIAL } from '#node/host/systemd/hsm-unit.ts';
import { keyFingerprint } from '#node/pki/hsm/key-fingerprint.ts';
import type { HsmStatus } from '#node/pki/hsm/port.ts';
import type { FoundToken } from '#node/pki/hsm/thread/inspect-token.ts';
import {
  canWriteSettings,
  draftSettings,
  type SettingsDraft,
  settingsFilePath,
  writeSettings,
} from '#node/platform/config/edit-settings.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import type { CommandContext } from '../core/command.ts';
import { failOn } from '../core/errors.ts';
import { runAsFolderOwner } from '../core/guard-root.ts';
import { confirm, promptSecret } from '../core/prompt.ts';
import { reloadSettings } from './config-reload.ts';
import { asTokenOwner, findToken, type HsmSettings, withHsm } from './hsm-access.ts';
import { awaitMemberTokens, readMemberTokens } from './hsm-member-tokens.ts';
import { describeMissingMechanisms, formatHsmStatus, formatWrappingKey } from './hsm-output.ts';

const PIN_FILE = 'hsm-pin';
const POLL_MS = 500;
const READY_MS_MAX = 60_000;

type PinSource = NonNullable<HsmSettings['pin']>;

export async function setUpHsm(
  context: CommandContext,
  options: { readonly module: string; readonly token: string | undefined },
): Promise<boolean> {
  const { settings, layout, print } = context;
  const module = resolve(options.module);
  checkPreconditions(settings, module);
  const token = await findToken(settings, module, options.token);
  if (!(await confirmOtherToken(settings, token))) return false;
  const source = choosePinSource(settings);
  const draft = await failOn([SettingsError], () => draftHsmSettings(settings, token, source));

  const pin = await promptSecret(`User PIN of the token ${token.token}`);
  const { testToken } = await import('#node/pki/hsm/thread/inspect-token.ts');
  const tested = await asTokenOwner(settings, token, () => testToken(token, pin));
  const sha256 = keyFingerprint(tested.wrappingKey);

  const isOtherToken = await hasPublishedOtherToken(context, tested.wrappingKey);

  await failOn([HsmUnitError, SettingsError], () => {
    if (source.file === undefined) configureHsmUnit(token, pin);
    else writePinFile(source.file, pin, layout.root);
    if (draft.after !== draft.before) runAsFolderOwner(dirname(draft.file), () => writeSettings(draft));
  });
  if (!createSupervisorClient(layout).isAvailable()) {
    print(
      { state: null, token: tested.token, lacks: tested.lacks, sha256 },
      `${token.token}: configured in ${draft.file}; the gateway uses it from its next start`,
      describeMissingMechanisms(tested.lacks),
      formatWrappingKey(sha256),
    );
    return true;
  }

  const configured = { ...context, settings: draft.settings };
  await restartWithToken(configured);
  const status = await awaitToken(configured, pin);
  const isReady = status.state === 'ready';
  if (isReady) await awaitPublication(context, tested.wrappingKey);
  print(
    { ...status, sha256 },
    formatHsmStatus(status, { token: token.token, pin: source }),
    isOtherToken &&
      '!  This is not the token that the gateway used before. For the keys that it lacks, see: sealgate status',
    isReady
      ? formatWrappingKey(sha256)
      : 'The token works for you, but not for the gateway. Grant its user what the library needs (docs/reference/hsm.md#library-permissions), and repeat this command.',
  );
  return isReady;
}

function checkPreconditions(settings: Settings, module: string): void {
  if (hasHsmUnit(settings.file) && process.getuid?.() !== 0)
    throw new CommandFailed('Run this command as root.');
  if (!existsSync(module))
    throw new CommandFailed(`${module} does not exist: install the vendor's PKCS#11 library first`);
  if (!canWriteSettings(settings))
    throw new CommandFailed(
      `${settingsFilePath(settings)} is read-only: add \`hsm\` by hand, as docs/reference/hsm.md describes`,
    );
}

async function confirmOtherToken({ hsm }: Settings, { token, serial }: FoundToken): Promise<boolean> {
  if (!hsm || [token, serial].includes(hsm.token)) return true;
  console.error(
    `Warning: this gateway uses the token ${hsm.token}. It loses access to the keys in that token.`,
  );
  return confirm('Continue?');
}

/** A token that was initialised again keeps its label, and may keep its serial number. */
async function hasPublishedOtherToken(context: CommandContext, wrappingKey: Uint8Array): Promise<boolean> {
  if (!createSupervisorClient(context.layout).isAvailable()) return false;
  const members = await readMemberTokens(context).catch(nullIfFailed);
  const published = members?.find(({ isSelf }) => isSelf)?.token;
  return published !== undefined && published.wrappingKey !== toBase64Url(wrappingKey);
}

/** Not in the data directory, so that a copy of it does not contain the PIN. */
const choosePinSource = (settings: Settings): PinSource =>
  hasHsmUnit(settings.file)
    ? { credential: PIN_CREDENTIAL }
    : { file: join(dirname(settingsFilePath(settings)), PIN_FILE) };

/** Keeps `hsm.sessions` and `hsm.timeoutMs`. */
const draftHsmSettings = (settings: Settings, { module, token }: FoundToken, pin: PinSource): SettingsDraft =>
  draftSettings(settings, [
    { path: ['hsm', 'module'], value: module },
    { path: ['hsm', 'token'], value: token },
    { path: ['hsm', 'pin'], value: pin },
  ]);

/** The file belongs to the owner of the data directory, who runs the gateway. */
function writePinFile(file: string, pin: string, dataFolder: string): void {
  replaceFile(file, `${pin}\n`, 0o600, { sync: 'fsync', exclusive: true });
  const owner = statSync(dataFolder, { throwIfNoEntry: false });
  if (owner && process.getuid?.() === 0) lchownSync(file, owner.uid, owner.gid);
}

/** Even with unchanged settings the token may be a new one, and the service reads its PIN only when it starts. */
async function restartWithToken({ settings, layout }: CommandContext): Promise<void> {
  const supervisor = createSupervisorClient(layout);
  const report = await reloadSettings(settings, layout);
  const failed = [...report.failed];
  for (const name of ['hsm', 'keys'] as const) {
    if (report.undone || report.restarted.includes(name)) continue;
    const response = await supervisor.restart(name);
    if (response.kind !== 'done') throw new CommandFailed(response.problem);
    failed.push(...response.failed);
  }
  if (failed.length > 0)
    throw new CommandFailed(
      [
        'The settings are written, but the gateway has not started with them:',
        ...failed.map(({ name, problem }) => `${name}: ${problem}`),
      ].join('\n'),
    );
}

async function awaitToken(context: CommandContext, pin: string): Promise<HsmStatus> {
  const deadline = Date.now() + READY_MS_MAX;
  for (; ; await sleep(POLL_MS)) {
    const status = await withHsm(context, (hsm) => hsm.status({}));
    // The gateway remembers a PIN that an earlier token rejected. This one has just been accepted.
    if (status.state === 'wrong-pin') return withHsm(context, (hsm) => hsm.unlock({ pin }));
    if (status.state !== 'slow' || Date.now() > deadline) return status;
  }
}

/** Waits until the wrapping key is published, so that `hsm trust` on another gateway finds it. Without a majority, that happens later. */
async function awaitPublication(context: CommandContext, wrappingKey: Uint8Array): Promise<void> {
  const published = toBase64Url(wrappingKey);
  await awaitMemberTokens(context, (members) =>
    members.some(({ isSelf, token }) => isSelf && token?.wrappingKey === published),
  ).catch(nullIfFailed);
}
