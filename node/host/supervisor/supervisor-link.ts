/** The child's side of launch.ts: reports the result of start-up, and notices when the supervisor is gone. */
import type { Settings } from '#node/platform/config/settings.ts';
import { createFrameReader, encodeFrame } from '#node/platform/ipc/frame.ts';
import { setLogForwarder } from '#node/platform/runtime/log.ts';
import { acceptUnitConnections, isSocketActivated } from '#node/platform/runtime/unit.ts';

/** If a stalled supervisor leaves this much unread, further lines go only to the journal. */
const UNREAD_BYTES_MAX = 1024 * 1024;
const LINE_CHARS_MAX = 32_768;

/** Set if the child's first message will be its settings. Supervisors of earlier versions send none. */
export const SETTINGS_VIA_IPC_VARIABLE = 'SEALGATE_SETTINGS_FOLLOW';

/** Ready, or the setting that prevents start-up. */
export type StartResult = 'ready' | { readonly problem: string };

export interface UnitRequest {
  /** Whether log lines must pass through the supervisor. */
  readonly forwards: boolean;
  readonly settings: Settings | null;
}

/** From a service to the supervisor: its process id, a log line, the result of its start-up (`news`), or its exit status. */
export type UnitMessage =
  | { readonly pid: number }
  | { readonly line: string }
  | { readonly news: StartResult }
  | { readonly exitCode: number };

export interface SupervisorLink {
  /** The settings that the supervisor has just read, or null if the process must read the file itself. */
  readonly settings: Promise<Settings | null>;
  report(result: StartResult): Promise<unknown>;
  /** Resolves when the supervisor has died or wants the service to stop. */
  readonly lost: Promise<unknown>;
}

/** Returns null if this process has no supervisor. */
export async function connectToSupervisor(): Promise<SupervisorLink | null> {
  if (isSocketActivated()) return connectAsUnit();
  if (!process.channel) return null;
  return {
    settings: new Promise((resolve) => {
      if (process.env[SETTINGS_VIA_IPC_VARIABLE])
        process.once('message', (message) => resolve(message as Settings));
      else resolve(null);
    }),
    report: (result) => new Promise((resolve) => process.send?.(result, resolve)),
    lost: new Promise((resolve) => process.once('disconnect', resolve)),
  };
}

async function connectAsUnit(): Promise<SupervisorLink> {
  const socket = (await acceptUnitConnections(1))[0]!;
  const send = (message: UnitMessage): Promise<unknown> =>
    new Promise((resolve) => socket.write(encodeFrame(message), resolve));
  const lost = new Promise((resolve) => socket.once('end', resolve).once('close', resolve));
  void send({ pid: process.pid });
  // Only systemd sees the exit status, but the supervisor needs it to tell `systemctl restart` from a crash.
  process.once('exit', (exitCode) => {
    if (socket.writable) void send({ exitCode });
  });
  const requested = new Promise<unknown>((resolve) => socket.on('data', createFrameReader(resolve)));
  const request = (await Promise.race([requested, lost])) as UnitRequest | undefined;
  if (request?.forwards) {
    setLogForwarder((line) => {
      if (socket.writableLength < UNREAD_BYTES_MAX) void send({ line: line.slice(0, LINE_CHARS_MAX) });
    });
  }
  return {
    settings: Promise.resolve(request?.settings ?? null),
    report: (result) => send({ news: result }),
    lost,
  };
}
