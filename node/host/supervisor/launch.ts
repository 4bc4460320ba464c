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

export const launchUnit = (request: LaunchRequest): LaunchedProcess => new UnitProcess(request);

/** A process that systemd starts when the supervisor connects to its socket. The connection lasts as long as the process. */
class UnitProcess implements LaunchedProcess {
  readonly #request: LaunchRequest;
  readonly #unit: string;
  #socket: ReturnType<typeof connectToUnit> | undefined;
  #pid: number | null = null;
  #exitCode: number | null = null;
  #isStopped = false;

  constructor(request: LaunchRequest) {
    const { name, args, environment } = request;
    this.#request = request;
    this.#unit = `${serviceUnitName(name)}.service`;
    try {
      const variables = Object.entries(environment).flatMap(([key, value]) =>
        value ? [`${key}=${value}`] : [],
      );
      writeUnitVariables(`${RUNTIME_DIR}/${name}.words`, [...variables, process.execPath, ...args]);
      this.#connect(CONNECT_RETRIES);
    } catch (error) {
      request.onFault(error as Error);
      setImmediate(() => this.#reportExit());
    }
  }

  getPid(): number | null {
    return this.#pid;
  }

  reload(settings: Settings): void {
    this.#socket?.write(encodeFrame({ reload: settings } satisfies ReloadRequest));
  }

  stop(): void {
    this.#isStopped = true;
    this.#socket?.end();
  }

  kill(): void {
    this.#isStopped = true;
    const pid = this.#pid;
    try {
      // The process reported its own id and may be compromised, so check that the id belongs to the unit.
      if (pid !== null && readFileSync(`/proc/${pid}/cgroup`, 'utf8').includes(`/${this.#unit}\n`)) {
        process.kill(pid, 'SIGKILL');
        return;
      }
    } catch {
      // It has just exited.
    }
    this.#socket?.destroy();
  }

  #connect(retriesLeft: number): void {
    const { name, forwards, settings, onFault } = this.#request;
    const socket = connectToUnit(name);
    this.#socket = socket;
    const read = createFrameReader(
      (message) => this.#handleMessage(message as UnitMessage),
      () => MESSAGE_BYTES_MAX,
    );
    socket.write(encodeFrame({ forwards, settings } satisfies UnitRequest));
    socket.on('data', (chunk) => {
      try {
        read(chunk);
      } catch (error) {
        onFault(error as Error);
        this.kill();
      }
    });
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (error.syscall === 'connect') onFault(error);
    });
    socket.on('end', () => socket.destroy());
    socket.on('close', () => {
      if (this.#pid === null && retriesLeft > 0)
        setTimeout(
          () => (this.#isStopped ? this.#reportExit() : this.#connect(retriesLeft - 1)),
          CONNECT_RETRY_MS,
        );
      else this.#reportExit();
    });
  }

  #handleMessage(message: UnitMessage): void {
    if ('pid' in message) this.#pid ??= Number(message.pid);
    else if ('line' in message) relayServiceLine(String(message.line));
    else if ('exitCode' in message) this.#exitCode = Number(message.exitCode);
    else this.#request.onReport(parseReport(message.news));
  }

  #reportExit(): void {
    this.#request.onExit({ code: this.#exitCode, see: `journalctl -u ${this.#unit}` });
  }
}
