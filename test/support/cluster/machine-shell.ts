/** A root shell on a test machine, with the `sealgate` and `systemctl` commands of the Debian package. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { PROGRAM } from '../program.ts';
import type { CliResult } from './run-cluster.ts';

/** What stands in for systemd. */
export interface GatewayService {
  start(): Promise<void>;
  stop(): Promise<void>;
  /** 0 if it is stopped. */
  mainPid(): number;
}

interface ShellOptions {
  /** The working directory. */
  readonly folder: string;
  /** The words that run a command on the machine. */
  readonly wrapper: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly service: GatewayService;
}

async function runSystemctl(service: GatewayService, line: string): Promise<string> {
  if (line === 'show --property=MainPID --value sealgate') return `${service.mainPid()}\n`;
  const [, verb, noBlock] = /^(start|stop|restart) (--no-block )?sealgate$/.exec(line) ?? [];
  if (verb === undefined) throw new Error(`not simulated: systemctl ${line}`);
  if (verb !== 'start') await service.stop();
  if (noBlock) service.start().catch(() => {});
  else if (verb !== 'stop') await service.start();
  return '';
}

export function machineShell({ folder, wrapper, env, service }: ShellOptions) {
  const bin = join(folder, 'bin');
  const socket = join(folder, 'systemd.sock');
  const scripts = {
    sealgate: `exec '${process.execPath}' '${PROGRAM}' "$@"`,
    systemctl: `exec curl --silent --fail-with-body --noproxy '*' --unix-socket '${socket}' --data "$*" http://localhost/`,
  };
  mkdirSync(bin);
  for (const [name, line] of Object.entries(scripts))
    writeFileSync(join(bin, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  createServer(async (request, response) => {
    await runSystemctl(service, await readText(request)).then(
      (output) => response.end(output),
      (error: Error) => response.writeHead(500).end(error.message),
    );
  })
    .listen(socket)
    .unref();

  return async (text: string): Promise<CliResult> => {
    const [program, ...args] = [...wrapper, 'sh', '-c', text];
    const child = spawn(program, args, {
      cwd: folder,
      env: { ...env, PATH: `${bin}:${env.PATH}` },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const [out, error, [code]] = await Promise.all([
      readText(child.stdout),
      readText(child.stderr),
      once(child, 'close'),
    ]);
    return { code: code ?? 1, out, error };
  };
}
