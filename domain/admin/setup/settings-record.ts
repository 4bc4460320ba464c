/**
 * Who changed the settings of a machine, and why. The settings themselves are in its file; this is the record.
 *
 * Stream `settings/<node>`. A change is recorded before the file is written, so that none is without a record.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const settingsStream = (node: string): string => `settings/${node}`;

/** Values as YAML; empty: none. */
export interface ChangedEntry {
  readonly name: string;
  readonly before: string;
  readonly after: string;
}

type SettingsCommand =
  | { readonly type: 'ChangeSettings'; readonly entries: readonly ChangedEntry[]; readonly at: Instant }
  | { readonly type: 'PutBackSettings'; readonly problem: string; readonly at: Instant };

type SettingsEvent =
  | { readonly type: 'SettingsChanged'; readonly entries: readonly ChangedEntry[]; readonly at: Instant }
  | { readonly type: 'SettingsPutBack'; readonly problem: string; readonly at: Instant };

/** The last change; `problem`: why it was put back. */
export type LastChange = {
  readonly atMs: Instant;
  readonly entries: readonly ChangedEntry[];
  readonly problem: string | null;
} | null;

export const settingsDecider: Decider<SettingsCommand, SettingsEvent, LastChange, never> = {
  zero: null,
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
