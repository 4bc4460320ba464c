/** The interface between `main.ts` and each process. */
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from './log.ts';

export interface ProcessContext {
  readonly settings: Settings;
  readonly layout: Layout;
  readonly log: Log;
}

export interface RunningProcess {
  /** Finishes work in progress, syncs and closes. Resolves within a few seconds. */
  stop(): Promise<void>;
  /**
   * Puts changed live settings (node/platform/config/live-settings.ts) into effect, if the process derives something from
   * them. The context's `settings` get the new values afterwards. Rejects with a message for the operator, and must then
   * have changed nothing.
   */
  reload?(settings: Settings): Promise<void>;
}

/** Each process's `start.ts` exports one as `start`. Resolves once the process is ready. */
export type StartProcess = (context: ProcessContext) => Promise<RunningProcess>;
