/** The folder of a running demo pair, and the socket through which another terminal controls its gateways. */
import { lstatSync, mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { connectPerCall, IpcError } from '#node/platform/ipc/client.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { type IpcServer, startIpcServer } from '#node/platform/ipc/server.ts';
import { failOn } from '../core/errors.ts';

export const ACTIONS = ['crash', 'stop', 'start', 'restart'] as const;
export const GATEWAY_NUMBERS = ['1', '2'] as const;

export interface ControlRequest {
  readonly action: (typeof ACTIONS)[number];
  readonly gateway: (typeof GATEWAY_NUMBERS)[number];
}

interface ControlPort {
  control(request: ControlRequest): string;
}

const FOLDER_PREFIX = 'sealgate-pair-';

const controlSocketPath = (folder: string): string => join(folder, 'control.sock');

/** Every run gets a new folder, so that it never touches the data of a gateway or of another run. */
export const createPairFolder = (): string => mkdtempSync(resolve(tmpdir(), FOLDER_PREFIX));

/** `perform` resolves with a sentence about the result, or rejects with `CommandFailed`. */
export function serveControl(
  folder: string,
  perform: (request: ControlRequest) => Promise<string>,
  onError: (error: unknown) => void,
): Promise<IpcServer> {
  const control = (request: ControlRequest): Promise<string> =>
    perform(request).catch((error: unknown) => {
      throw error instanceof CommandFailed ? new IpcError('refused', error.message) : error;
    });
  return startIpcServer<ControlPort>(controlSocketPath(folder), { calls: { control }, onError });
}

/** Without `folder`, addresses this user's only running pair. */
export async function sendControl(request: ControlRequest, folder: string | undefined): Promise<string> {
  const running: string[] = [];
  for (const candidate of folder === undefined ? listPairFolders() : [folder]) {
    if (await isListening({ path: controlSocketPath(candidate) })) running.push(candidate);
  }
  const [target, ...others] = running;
  if (target === undefined) throw new CommandFailed('No demo pair is running, or it is not ready yet.');
  if (others.length > 0)
    throw new CommandFailed(
      `Several demo pairs are running. Choose one with --folder: ${running.join(', ')}`,
    );
  const call = connectPerCall<ControlPort>(controlSocketPath(target));
  return failOn([IpcError], () => call('control', request));
}

function listPairFolders(): string[] {
  return readdirSync(tmpdir())
    .filter((name) => name.startsWith(FOLDER_PREFIX))
    .map((name) => join(tmpdir(), name))
    .filter((folder) => lstatSync(folder, { throwIfNoEntry: false })?.uid === process.getuid?.());
}
