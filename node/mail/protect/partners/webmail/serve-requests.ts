/** Responds to the requests of webmail pages (node/partners/webmail/protocol/gateway-request.ts), which `send` relays. */
import { mkdirSync, rmSync, watch } from 'node:fs';
import { join } from 'node:path';
import {
  type GatewayRequest,
  requestEnvelopeSchema,
  sealJson,
} from '#node/partners/webmail/protocol/gateway-request.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const REQUEST_FILE = /^([0-9a-f]{32})\.request$/;

export interface RequestHandler {
  readonly name: string;
  run(params: unknown): Promise<unknown>;
}

/** If `run` rejects, the page sees the same as when no gateway responds. */
export const defineHandler = <Params, Result>(
  request: GatewayRequest<Params, Result>,
  run: (params: Params) => Promise<Result>,
): RequestHandler => ({ name: request.name, run: async (params) => run(request.params.parse(params)) });

interface Ports {
  readonly layout: Pick<Layout, 'webmailSubmissions'>;
  readonly keys: Pick<KeysPort, 'openSealedKey'>;
  readonly log: Log;
}

/** Returns a function that stops serving. */
export function serveRequests({ layout, keys, log }: Ports, handlers: readonly RequestHandler[]): () => void {
  const folder = layout.webmailSubmissions;
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  // The message of a parser's error could quote a code or a password.
  const logFailure = (request: string, { name, code }: NodeJS.ErrnoException): null => {
    log.warn({ request, fault: code ?? name }, 'request from a webmail server failed');
    return null;
  };

  async function respond(id: string): Promise<void> {
    const requestPath = join(folder, `${id}.request`);
    const sealedRequest = readTextIfExists(requestPath);
    if (sealedRequest === null) return;
    rmSync(requestPath, { force: true });
    const text = Buffer.from(
      await keys.openSealedKey({ box: Buffer.from(sealedRequest, 'base64url') }),
    ).toString('utf8');
    const { name, params, responseKey } = requestEnvelopeSchema.parse(JSON.parse(text));
    const handler = handlers.find((candidate) => candidate.name === name);
    const result = await handler?.run(params).catch((error: Error) => logFailure(name, error));
    const path = join(folder, `${id}.response`);
    replaceFile(path, sealJson(responseKey, result ?? null), FILE_MODE);
  }

  const watcher = watch(folder, (_event, file) => {
    const id = REQUEST_FILE.exec(file ?? '')?.[1];
    if (id !== undefined) respond(id).catch((error: Error) => logFailure('unreadable', error));
  });
  watcher.on('error', (error) => log.error({ folder, error: error.message }, 'folder cannot be watched'));
  return () => watcher.close();
}
