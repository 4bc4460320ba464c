/**
 * What the sending process may read and write: its queue, its own key, its trace. No mail of the spool, no key of a
 * person, one socket of another process, on which it tells what it has done.
 */
import { dirname, join } from 'node:path';
import { BOOT_ID_FILE } from '#node/cluster/shadow/fence-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { permissionArguments } from '#node/platform/config/permission-arguments.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';

export function sendPermissions(settings: Settings, layout: Layout): string[] {
  return permissionArguments(settings, {
    read: [
      ...settings.send.routes.map((route) => route.passwordFile),
      settings.send.tlsCaFile,
      settings.fetch.proxy?.passwordFile, // For MTA-STS policies.
      settings.fetch.tlsCaFile,
      layout.spoolPolicy,
      layout.spoolPublicKey,
      layout.sendFence,
      layout.queueCloud,
      layout.queueWebmail,
      BOOT_ID_FILE,
      tokenFileOf(layout.progressSocket), // The one socket it may call: what became of mails, and whether one may leave.
    ],
    write: [
      layout.queuePublicKey,
      `${layout.queuePublicKey}.tmp`,
      join(layout.trace, 'send.*'),
      join(layout.owners, 'send.*'),
    ],
    folders: [
      layout.send,
      layout.queueIncoming,
      layout.queueReady,
      layout.queueSpare,
      layout.queueReports,
      layout.queueState,
      layout.queueCommands,
      layout.queueRequests,
      layout.webmailPosts,
      dirname(layout.sendHeartbeatSocket),
    ],
    present: [layout.trace, layout.owners],
  });
}
