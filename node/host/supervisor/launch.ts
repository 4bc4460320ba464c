/** Launches one process, either as a child of the supervisor or as a systemd service (node/platform/runtime/unit.ts). */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { Settings } from '#node/platform/config/settings.ts';
import { createFrameReader, encodeFrame } from '#node/platform/ipc/frame.ts';
import { SUPERVISOR_VARIABLE } from '#node/platform/runtime/started-by.ts';
import { connectToUnit, serviceUnitName, writeUnitVariables } from '#node/platform/runtime/unit.ts';
import { relayChildLog, relayServiceLine } from '#node/platform/syslog/forward-log.ts';
import {
  type ProcessReport,
  parseReport,
  type ReloadRequest,
  SETTINGS_VIA_IPC_VARIABLE,
  type UnitMessage,
  type UnitRequest,
} from './supervisor-link.ts';

/** The runtime directory of `sealgate.service`, readable by every process. */
const RUNTIME_DIR = '/run/sealgate';
const MESSAGE_BYTES_MAX = 256 * 1024;
/** systemd closes a connection that arrives before it has noticed the end of the previous run. */
const CONNECT_RETRY_MS = 50;
const CONNECT_RETRIES = 3;

export interface ExitDetails {
  /** Null if it was killed. */
  readonly code: number | null;
  readonly signal?: string | null;
  /** Where to find its log, if that is not the supervisor's. */
  readonly see?: string;
}

export interface LaunchRequest {
  readonly name: string;
  /** Arguments for Node.js. */
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Whether its log lines must pass through the supervisor. */
  readonly forwards: boolean;
  /** If null, the process reads the file itself. */
  readonly settings: Settings | null;
  onReport(report: ProcessReport): void;
  onFault(error: Error): void;
  /** Called once, and never before the launch function has returned. */
  onExit(details: ExitDetails): void;
}

export interface LaunchedProcess {
  /** Null if it is not known yet. */
  getPid(): number | null;
  /** Only for a process that is ready. It replies with a report. */
  reload(settings: Settings): void;
  stop(): void;
  kill(): void;
}

export function launchChild(request: LaunchRequest): LaunchedProcess {
  const { args, environment, forwards, settings, onReport, onFault, onExit } = request;
  const child = spawn(process.execPath, args, {
    stdio: ['ignore', 'inherit', forwards ? 'pipe' : 'inherit', 'ipc'],
    env: {
      ...process.env,
      ...environment,
      [SUPERVISOR_VARIABLE]: String(process.pid),
      [SETTINGS_VIA_IPC_VARIABLE]: settings ? '1' : undefined,
    },
  });
  if (settings && child.connected) child.send(settings, () => {}); // Sending fails only if the child has exited.
  if (child.stderr) relayChildLog(child.stderr);
  child.on('message', (message) => onReport(parseReport(message)));
  const { pid } = child;
  child.on('error', (error) => {
    onFault(error);
    if (pid === undefined) onExit({ code: null, signal: null }); // Spawning failed (no processes or descriptors left), so no `exit` event follows.
  });
  child.on('exit', (code, signal) => onExit({ code, signal }));
  return {
    getPid: () => pid ?? null,
    reload: (next) => void child.send({ reload: next } satisfies ReloadRequest, () => {}),
    stop: () => child.kill('SIGTERM'),
    kill: () => child.kill('SIGKILL'),
  };
}

export function launchUnit(request: LaunchRequest): LaunchedProcess {
  const { name, args, environment, forwards, settings, onReport, onFault, onExit } = request;
  const unit = `${serviceUnitName(name)}.service`;
  const reportEnd = (): void => onExit({ code, see: `journalctl -u ${unit}` });
  let code: number | null = null;
  let pid: number | null = null;
  let isStopped = false;
  let socket: ReturnType<typeof connectToUnit> | undefined;

  function connect(retriesLeft: number): void {
    const connection = connectToUnit(name);
    socket = connection;
    const read = createFrameReader(onMessage, () => MESSAGE_BYTES_MAX);
    connection.write(encodeFrame({ forwards, settings } satisfies UnitRequest));
    connection.on('data', (chunk) => {
      try {
        read(chunk);
      } catch (error) {
        onFault(error as Error);
        kill();
      }
    });
    connection.on('error', (error: NodeJS.ErrnoException) => {
      if (error.syscall === 'connect') onFault(error);
    });
    connection.on('end', () => connection.destroy());
    connection.on('close', () => {
      if (pid === null && retriesLeft > 0)
        setTimeout(() => (isStopped ? reportEnd() : connect(retriesLeft - 1)), CONNECT_RETRY_MS);
      else reportEnd();
    });
  }

  function onMessage(message: unknown): void {
    const report = message as UnitMessage;
    if ('pid' in report) pid ??= Number(report.pid);
    else if ('line' in report) relayServiceLine(String(report.line));
    else if ('exitCode' in report) code = Number(report.exitCode);
    else onReport(parseReport(report.news));
  }

  function kill(): void {
    isStopped = true;
    try {
      // The process reported its own id and may be compromised, so check that the id belongs to the unit.
      if (pid !== null && readFileSync(`/proc/${pid}/cgroup`, 'utf8').includes(`/${unit}\n`))
        return void process.kill(pid, 'SIGKILL');
    } catch {
      // It has just exited.
    }
    socket?.destroy();
  }

  try {
    const variables = Object.entries(environment).flatMap(([key, value]) =>
      value ? [`${key}=${value}`] : [],
    );
    writeUnitVariables(`${RUNTIME_DIR}/${name}.words`, [...variables, process.execPath, ...args]);
    connect(CONNECT_RETRIES);
  } catch (error) {
    onFault(error as Error);
    setImmediate(reportEnd);
  }
  return {
    getPid: () => pid,
    reload: (next) => void socket?.write(encodeFrame({ reload: next } satisfies ReloadRequest)),
    stop() {
      isStopped = true;
      socket?.end();
    },
    kill,
  };
}
