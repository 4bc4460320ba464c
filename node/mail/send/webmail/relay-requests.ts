/**
 * Passes the encrypted requests of webmail servers to `protect`, and its responses back. The two processes exchange
 * them as `<id>.request` and `<id>.response` files (node/mail/protect/partners/webmail/serve-requests.ts).
 */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { PollResponse } from '#node/partners/webmail/protocol/poll.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ServerClient } from './server-client.ts';

const RESPONSE_FILE = /^([0-9a-f]{32})\.response$/;
const LIFETIME_MS = 20_000; // The visitor has been shown an error by then.
const PENDING_MAX = 400;

export interface RequestRelay {
  onPoll(client: ServerClient, response: PollResponse): void;
  onFile(file: string): void;
}

export function createRequestRelay(folder: string, log: Log): RequestRelay {
  const clients = new Map<string, ServerClient>();
  const remove = (file: string): void => rmSync(join(folder, file), { force: true });
  for (const file of readdirSync(folder)) if (/\.(?:request|response)$/.test(file)) remove(file);

  function expire(id: string): void {
    clients.delete(id);
    remove(`${id}.request`);
  }

  return {
    onPoll(client, { requests = [] }) {
      // `box` is the encrypted payload.
      for (const { id, box } of requests) {
        if (clients.size >= PENDING_MAX || clients.has(id)) continue;
        clients.set(id, client);
        setTimeout(expire, LIFETIME_MS, id).unref();
        const path = join(folder, `${id}.request`);
        replaceFile(path, box, FILE_MODE);
      }
    },
    onFile(file) {
      const id = RESPONSE_FILE.exec(file)?.[1];
      const box = id === undefined ? null : readTextIfExists(join(folder, file));
      if (id === undefined || box === null) return;
      remove(file);
      clients
        .get(id)
        ?.respond({ params: { id }, body: { box } })
        .catch((error: Error) => log.warn({ error: error.message }, 'cannot respond to a webmail server'));
      clients.delete(id);
    },
  };
}
