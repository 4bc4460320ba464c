/** The child's side of launch.ts: reports on start-up, receives new settings, and notices when the supervisor is gone. */
import type { Settings } from '#node/platform/config/settings.ts';
import { createFrameReader, encodeFrame } from '#node/platform/ipc/frame.ts';
import { setLogForwarder } from '#node/platform/runtime/log.ts';
import type { StartStatus } from '#node/platform/runtime/start-status.ts';
import { acceptUnitConnections, isSocketActivated } from '#node/platform/runtime/unit.ts';

/** If a stalled supervisor leaves this much unread, further lines go only to the journal. */
const UNREAD_BYTES_MAX = 1024 * 1024;
const LINE_CHARS_MAX = 32_768;
const STATUS_CHARS_MAX = 300;

/** Set if the child's first message will be its settings. Supervisors of earlier versions send none. */
export const SETTINGS_VIA_IPC_VARIABLE = 'SEALGATE_SETTINGS_FOLLOW';

/** Set if the supervisor takes `status` and `crash` reports. Those of earlier versions would take them for a failure. */
export const REPORTS_VARIABLE = 'SEALGATE_TAKES_REPORTS';

/** A start or a reload ends with `ready`, or with the `problem` that prevents it. `crash` is an uncaught error's message. */
export type ProcessReport =
  'ready' | { readonly problem: string } | { readonly status: StartStatus } | { readonly crash: string };

export interface ReloadRequest {
  readonly reload: Settings;
}

export interface UnitRequest {
  /** Whether log lines must pass through the supervisor. */
  readonly forwards: boolean;
  readonly settings: Settings | null;
}

/** From a service to the supervisor: its process id, a log line, a report (`news`), or its exit status. */
export type UnitMessage =
  | { readonly pid: number }
  | { readonly line: string }
  | { readonly news: ProcessReport }
  | { readonly exitCode: number };

export interface SupervisorLink {
  /** The settings that the supervisor has just read, or null if the process must read the file itself. */
  readonly settings: Promise<Settings | null>;
  report(report: ProcessReport): Promise<unknown>;
  onReload(listener: (settings: Settings) => void): void;
  /** Resolves when the supervisor has died or wants the service to stop. */
  readonly lost: Promise<unknown>;
}

/** The process may be compromised, so nothing is assumed about its message. */
export function parseReport(message: unknown): ProcessReport {
  if (message === 'ready') return message;
  const { problem, status, crash } = Object(message) as Record<string, unknown>;
  const toLine = (text: unknown): string =>
    typeof text === 'string' ? text.slice(0, STATUS_CHARS_MAX).replace(/\p{Cc}+/gu, ' ') : '';
  if (crash !== undefined) return { crash: toLine(crash) };
  if (status === undefined)
    return { problem: (typeof problem === 'string' && problem) || 'It gave no cause.' };
  const { text, isWaiting } = Object(status) as Record<string, unknown>;
  return { status: { text: toLine(text), isWaiting: isWaiting === true } };
}

const isUnderstood = (report: ProcessReport): boolean =>
  report === 'ready' || 'problem' in report || REPORTS_VARIABLE in process.env;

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
    report: async (report) =>
      isUnderstood(report) && new Promise((resolve) => process.send?.(report, resolve)),
    onReload: (listener) => void process.on('message', ({ reload }: ReloadRequest) => listener(reload)),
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
  let onMessage: (message: unknown) => void = () => {};
  const requested = new Promise<unknown>((resolve) => {
    onMessage = resolve;
  });
  socket.on(
    'data',
    createFrameReader((message) => onMessage(message)),
  );
  const request = (await Promise.race([requested, lost])) as UnitRequest | undefined;
  if (request?.forwards) {
    setLogForwarder((line) => {
      if (socket.writableLength < UNREAD_BYTES_MAX) void send({ line: line.slice(0, LINE_CHARS_MAX) });
    });
  }
  return {
    settings: Promise.resolve(request?.settings ?? null),
    report: async (report) => isUnderstood(report) && send({ news: report }),
    onReload(listener) {
      onMessage = (message) => listener((message as ReloadRequest).reload);
    },
    lost,
  };
}
