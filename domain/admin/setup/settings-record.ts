/**
 * The audit trail of a host's settings. The settings themselves are in its settings file.
 *
 * Stream `settings/<node>`. A change is recorded before the file is written, so no change goes unrecorded.
 */
import { accept, type Decider, type Instant, type Timed } from '#domain/kernel/decider.ts';

export const settingsStream = (node: string): string => `settings/${node}`;

/**
 * Edits of the file, recorded when they take effect. They have their own stream because they may be recorded late, and must
 * not be mistaken for the change that a rollback refers to.
 */
export const settingsFileStream = (node: string): string => `${settingsStream(node)}/sealgate.yaml`;

/** Values are YAML, or empty if unset. */
export interface ChangedEntry {
  readonly name: string;
  readonly before: string;
  readonly after: string;
}

type SettingsCommand = Timed<
  { type: 'ChangeSettings'; entries: readonly ChangedEntry[] } | { type: 'RollBackSettings'; problem: string }
>;

export type SettingsEvent = Timed<
  | { type: 'SettingsChanged'; entries: readonly ChangedEntry[] }
  /** The last change was rolled back. */
  | { type: 'SettingsPutBack'; problem: string }
>;

/** The last change. If it was rolled back, `problem` says why. */
export type LastChange = {
  readonly atMs: Instant;
  readonly entries: readonly ChangedEntry[];
  readonly problem: string | null;
} | null;

export const settingsDecider: Decider<SettingsCommand, SettingsEvent, LastChange> = {
  initialState: null,
  decide(command, last) {
    const { at } = command;
    if (command.type === 'ChangeSettings')
      return accept({ type: 'SettingsChanged', entries: command.entries, at });
    return last?.problem === null
      ? accept({ type: 'SettingsPutBack', problem: command.problem, at })
      : accept();
  },
  evolve: (last, event) =>
    event.type === 'SettingsChanged'
      ? { atMs: event.at, entries: event.entries, problem: null }
      : last && { ...last, problem: event.problem },
  schemas: { SettingsChanged: 1, SettingsPutBack: 1 },
};
