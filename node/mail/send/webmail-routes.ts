/**
 * The webmail servers as `protect` tells them: where mail for a mailbox goes, and nowhere else. A file that cannot be read changes
 * nothing; without one the mails wait.
 */

import type { DestinationSpec, RouteOf } from '#node/mail/routing/mailer-table.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import type { WebmailFile, WebmailRoute } from '#node/storage/queue/webmail-state.ts';
import { type OpenBox, sealedFileReader } from './queue/queue-key.ts';

const POLL_MS = 250;
const KEY = 'webmail/';

export interface WebmailRoutes {
  /** Routes that ask here first. */
  before(others: RouteOf): RouteOf;
  /** Tells the file, if there is one, and each newer one. */
  follow(listener: (file: WebmailFile) => void): void;
  stop(): void;
}

export async function openWebmailRoutes(path: string, openBox: OpenBox, log: Log): Promise<WebmailRoutes> {
  let file: WebmailFile | null = null;
  const read = sealedFileReader<WebmailFile>(path, openBox);
  const followers: ((file: WebmailFile) => void)[] = [];
  /** Servers that are none any more, while mails still wait for them. */
  const left = new Set<string>();

  async function run(): Promise<void> {
    const changed = await read();
    if (changed === 'unchanged' || changed === null) return;
    file = changed;
    left.clear();
    for (const listener of followers) listener(file);
  }

  await run().catch((error: Error) =>
    log.error({ error: error.message }, 'cannot read the list of webmail servers'),
  );
  const { stop } = startJobs(log, [
    { name: 'reload webmail servers', intervalMs: POLL_MS, run, detached: true },
  ]);

  /** The mails of one that was removed go to another, which may have them already: the same mail lies there once. */
  function routeFor(server: string): WebmailRoute | undefined {
    const route = file?.servers.find(({ name }) => name === server);
    const other = file?.servers[0];
    if (route || !other) return route;
    if (!left.has(server))
      log.warn({ server, other: other.name }, 'rerouting messages for a removed webmail server');
    left.add(server);
    return other;
  }

  return {
    before: (others) => (address, requireTls, comesBack, header) => {
      if (!header?.webmail) return others(address, requireTls, comesBack, header);
      const { server } = header.webmail;
      const route = routeFor(server);
      return route ? specOf(route) : nowhere(server);
    },
    follow(listener) {
      followers.push(listener);
      if (file) listener(file);
    },
    stop,
  };
}

/** Whether a mail waits because this server could not be reached; absent: any of them. */
export const waitsForWebmail = (unreachable: string | null, server = ''): boolean =>
  unreachable?.startsWith(`${KEY}${server}`) ?? false;

function specOf({ name, host, port, fingerprint, identity }: WebmailRoute): DestinationSpec {
  return {
    key: `${KEY}${name}/${fingerprint.slice(0, 12)}`,
    way: { kind: 'host', host },
    port,
    tls: 'verified',
    user: null,
    passwordFile: null,
    webmail: { fingerprint, identity },
  };
}

const nowhere = (server: string): DestinationSpec => ({
  key: `${KEY}${server}`,
  way: { kind: 'host', host: server },
  port: 0,
  notKnown: `the webmail server ${server} is not known here`,
  tls: 'verified',
  user: null,
  passwordFile: null,
});
