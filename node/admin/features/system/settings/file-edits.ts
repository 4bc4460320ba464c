/**
 * Records edits of `sealgate.yaml` when they take effect (docs/development/adr/0018-settings.md).
 *
 * Each process notes the version of the file that it has loaded in the record of its lock. When one loads a version
 * that the audit log does not know, the difference is saved on disk, and appended once the log accepts it.
 */
import { randomUUID } from 'node:crypto';
import {
  type ChangedEntry,
  settingsDecider,
  settingsFileStream,
} from '#domain/admin/setup/settings-record.ts';
import { findLogFormat } from '#domain/kernel/log-format.ts';
import { type AddressReplacer, mapStrings, replaceAddresses } from '#domain/users/erasure/mentions.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import type { SupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import type { SettingsDraft } from '#node/platform/config/edit-settings.ts';
import { SETTINGS_FILE } from '#node/platform/config/settings-path.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import {
  diffSnapshots,
  type FileEditsState,
  type FileSnapshot,
  openPendingEdits,
  readFileEdits,
  readSnapshot,
  saveFileEdits,
  takeSnapshot,
} from './file-edits-state.ts';

const EVENT_FORMAT = findLogFormat({ kind: 'SettingsChanged', schema: 1 }) ?? 1;
const REASON_CHARS_MAX = 500;

const UNKNOWN_EDIT: ChangedEntry = {
  name: SETTINGS_FILE,
  before: '',
  after: '# Unknown: the file was edited again before the gateway could compare it',
};

type FileDeps = Pick<ServiceDeps, 'settings' | 'layout'>;

export interface FileEditDeps extends FileDeps {
  readonly ledger: Pick<ServiceDeps['ledger'], 'readStream' | 'append' | 'status'>;
  readonly models: { readonly signIn: { readonly logFormat: number } };
}

interface ProcessStart {
  readonly name: string;
  readonly atMs: number;
  readonly version: string;
}

/** The data folders whose settings file this process is changing. */
const foldersInEdit = new Set<string>();

function listStarts({ layout }: FileDeps): ProcessStart[] {
  return PROCESS_NAMES.flatMap((name) => {
    const { sinceMs = 0, reloadedAtMs, settingsVersion: version } = readLockHolder(layout.root, name) ?? {};
    const atMs = reloadedAtMs ?? sinceMs;
    // A process of an earlier release does not record a settings version.
    return typeof version === 'string' && Number.isSafeInteger(atMs) && atMs > 0
      ? [{ name, atMs, version }]
      : [];
  });
}

const withSeen = (state: FileEditsState, starts: readonly ProcessStart[]): FileEditsState => ({
  ...state,
  seenStartsMs: {
    ...state.seenStartsMs,
    ...Object.fromEntries(starts.map(({ name, atMs }) => [name, atMs])),
  },
});

function withPending(
  state: FileEditsState,
  entries: ChangedEntry[],
  atMs: number,
  cause: string,
): FileEditsState {
  if (entries.length === 0) return state;
  const reason = `${cause}: ${entries.map(({ name }) => name).join(', ')}`.slice(0, REASON_CHARS_MAX);
  return { ...state, pending: [...state.pending, { requestId: randomUUID(), atMs, reason, entries }] };
}

const withEdit = (
  state: FileEditsState,
  file: FileSnapshot,
  atMs: number,
  cause: string,
): FileEditsState => ({
  ...withPending(state, diffSnapshots(state.recorded, file), atMs, cause),
  recorded: file,
  unknownVersion: null,
});

/** Saves the edits that processes have loaded since the last call. Needs no event log. */
export function detectFileEdits(deps: FileDeps): void {
  const previous = readFileEdits(deps.layout);
  if (previous?.ownEdit) return;
  const starts = listStarts(deps).filter(({ name, atMs }) => previous?.seenStartsMs[name] !== atMs);
  if (previous && starts.length === 0) return;
  const file = readSnapshot(deps.settings);
  if (!previous) {
    startRecord(deps, file, starts);
    return;
  }
  let state = withSeen(previous, starts);
  const byVersion = Map.groupBy(
    starts.toSorted((a, b) => a.atMs - b.atMs),
    ({ version }) => version,
  );
  for (const [version, group] of byVersion) {
    const { atMs } = group[0]!;
    const cause = `edited, and first loaded by ${group.map(({ name }) => name).join(', ')}`;
    if (version === previous.recorded.version) state = { ...state, unknownVersion: null };
    else if (version === file?.version) state = withEdit(state, file, atMs, cause);
    else if (version !== state.unknownVersion)
      state = { ...withPending(state, [UNKNOWN_EDIT], atMs, cause), unknownVersion: version };
  }
  saveFileEdits(deps.layout, state);
}

/** There is no earlier snapshot to compare with, so no edit is recorded. */
function startRecord({ layout }: FileDeps, file: FileSnapshot | null, starts: readonly ProcessStart[]): void {
  // A damaged record may have held edits, so it counts as an unreadable event.
  openPendingEdits(layout).save();
  if (!file) return;
  const initialState = { recorded: file, seenStartsMs: {}, unknownVersion: null, ownEdit: null, pending: [] };
  saveFileEdits(layout, withSeen(initialState, starts));
}

/** The gateway is about to write the file and reload it, which also applies any edits that no process has loaded yet. */
export function detectEditsBeforeReload(deps: FileDeps): void {
  // An earlier change that is still marked as in progress has evidently ended.
  endOwnEdit(deps, { isRolledBack: isRestored(deps) });
  detectFileEdits(deps);
  const state = readFileEdits(deps.layout);
  const file = readSnapshot(deps.settings);
  if (state && file && file.version !== state.recorded.version)
    saveFileEdits(deps.layout, withEdit(state, file, Date.now(), 'edited, and applied with another change'));
}

/** Runs `writeAndReload` for a change that has its own event, so that it is not recorded again as an edit. */
export async function withOwnEdit<Result>(
  deps: FileDeps,
  draft: Pick<SettingsDraft, 'before' | 'after'>,
  writeAndReload: () => Promise<Result>,
): Promise<Result> {
  const { layout } = deps;
  detectEditsBeforeReload(deps);
  const state = readFileEdits(layout);
  const ownEdit = { atMs: Date.now(), before: takeSnapshot(draft.before) };
  const after = takeSnapshot(draft.after);
  if (state) saveFileEdits(layout, { ...state, recorded: after, ownEdit });
  foldersInEdit.add(layout.root);
  try {
    const result = await writeAndReload();
    if (isRestored(deps)) endOwnEdit(deps, { isRolledBack: true });
    return result;
  } catch (error) {
    endOwnEdit(deps, { isRolledBack: readSnapshot(deps.settings)?.version !== after.version });
    throw error;
  } finally {
    foldersInEdit.delete(layout.root);
  }
}

/** Whether the file says what it said before the gateway's own change. */
function isRestored({ settings, layout }: FileDeps): boolean {
  const ownEdit = readFileEdits(layout)?.ownEdit;
  return !!ownEdit && readSnapshot(settings)?.version === ownEdit.before.version;
}

function endOwnEdit(deps: FileDeps, { isRolledBack }: { isRolledBack: boolean }): void {
  const state = readFileEdits(deps.layout);
  if (!state?.ownEdit) return;
  const { before } = state.ownEdit;
  const isRevertedByHand = !isRolledBack && isRestored(deps);
  const expectedStarts = listStarts(deps).filter(
    ({ version }) => version === state.recorded.version || (!isRevertedByHand && version === before.version),
  );
  const recorded = isRolledBack ? before : state.recorded;
  saveFileEdits(deps.layout, withSeen({ ...state, recorded, ownEdit: null }, expectedStarts));
}

/** The supervisor restarts `web` last, and restores the file if that fails, so the outcome may reach only a later process. */
async function settleOwnEdit(
  deps: FileDeps,
  supervisor: Pick<SupervisorClient, 'lastRestart'>,
): Promise<void> {
  const ownEdit = readFileEdits(deps.layout)?.ownEdit;
  if (!ownEdit || foldersInEdit.has(deps.layout.root)) return;
  const restart = await supervisor.lastRestart();
  if (restart?.webFollows || readFileEdits(deps.layout)?.ownEdit?.atMs !== ownEdit.atMs) return;
  const isRolledBack = restart?.undone === true && restart.atMs >= ownEdit.atMs && isRestored(deps);
  endOwnEdit(deps, { isRolledBack });
}

/** Replaces erased addresses in the saved values, and appends the pending edits if it can. Rejects with the event log's errors. */
export async function recordFileEdits(deps: FileEditDeps, pseudonymize: AddressReplacer): Promise<void> {
  const { settings, layout, ledger, models } = deps;
  const redact = <Value>(value: Value): Value =>
    mapStrings(value, (text) => replaceAddresses(text, pseudonymize));
  const edits = openPendingEdits(layout);
  edits.update(redact);
  const state = readFileEdits(layout);
  if (state) saveFileEdits(layout, redact(state));
  // Raising the log format prevents a downgrade, so it must not happen without an operator's consent.
  if (edits.size === 0 || models.signIn.logFormat < EVENT_FORMAT) return;
  if (!(await ledger.status()).writable) return;
  await edits.flush(async ({ entries, ...edit }) => {
    const command = { type: 'ChangeSettings', entries, at: edit.atMs } as const;
    const meta = { ...edit, actor: `host/${settings.node}` };
    await execute(ledger, settingsDecider, settingsFileStream(settings.node), command, meta);
    return true;
  });
}

export async function pollFileEdits(
  deps: FileEditDeps,
  supervisor: Pick<SupervisorClient, 'lastRestart'>,
  pseudonymize: AddressReplacer,
): Promise<void> {
  await settleOwnEdit(deps, supervisor);
  detectFileEdits(deps);
  await recordFileEdits(deps, pseudonymize);
}
