/** A process's side of launch.ts: it tells its supervisor how its start went, and ends when the supervisor has gone. */
import type { Settings } from '#node/platform/config/settings.ts';
import { encodeFrame, frameReader } from '#node/platform/ipc/frame.ts';
import { copyLogLines } from '#node/platform/runtime/log.ts';
import { isStartedBySocket, unitCallers } from '#node/platform/runtime/unit.ts';

/** More than this waits for a supervisor that hangs: further lines are in the journal alone. */
const UNREAD_BYTES_MAX = 1024 * 1024;
const LINE_CHARS_MAX = 32_768;

/** Set for a child whose first message will be its settings. A supervisor of an earlier version sends none. */
export const SETTINGS_FOLLOW_VARIABLE = 'SEALGATE_SETTINGS_FOLLOW';

/** That it serves, or which setting keeps it from starting. */
export type StartResult = 'ready' | { readonly problem: string };

export interface UnitRequest {
  readonly forwards: boolean;
  readonly settings: Settings | null;
}

export type UnitMessage =
  | { readonly pid: number }
  | { readonly line: string }
  | { readonly news: StartResult };

export interface SupervisorLink {
  /** As the supervisor has read them a moment ago; null: the process reads the file itself. */
  readonly settings: Promise<Settings | null>;
  tell(notification: StartResult): Promise<unknown>;
  /** The supervisor has died, or wants the end of a service. */
  readonly lost: Promise<unknown>;
}

/** Null: this process has no supervisor. */
export async function supervisorLink(): Promise<SupervisorLink | null> {
  if (isStartedBySocket()) return unitLink();
  if (!process.channel) return null;
  return {
    settings: new Promise((given) => {
      if (process.env[SETTINGS_FOLLOW_VARIABLE])
        process.once('message', (message) => given(message as Settings));
      else given(null);
    }),
    tell: (notification) => new Promise((sent) => process.send?.(notification, sent)),
    lost: new Promise((lost) => process.once('disconnect', lost)),
  };
}

async function unitLink(): Promise<SupervisorLink> {
  const socket = (await unitCallers(1))[0]!;
  const send = (notification: UnitMessage): Promise<unknown> =>
    new Promise((sent) => socket.write(encodeFrame(notification), sent));
  const lost = new Promise((resolve) => socket.once('end', resolve).once('close', resolve));
  void send({ pid: process.pid });
  const ordered = new Promise<unknown>((resolve) => socket.on('data', frameReader(resolve)));
  const order = (await Promise.race([ordered, lost])) as UnitRequest | undefined;
  if (order?.forwards) {
    copyLogLines((line) => {
      if (socket.writableLength < UNREAD_BYTES_MAX) void send({ line: line.slice(0, LINE_CHARS_MAX) });
    });
  }
  return {
    settings: Promise.resolve(order?.settings ?? null),
    tell: (notification) => send({ news: notification }),
    lost,
  };
}
