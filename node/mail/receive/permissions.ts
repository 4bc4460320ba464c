/**
 * The files that `receive` may access: its code, the public spool key, its TLS key and certificate, its spool folders
 * and its trace.
 *
 * It can list and read the sealed spool files it wrote, which syncing a folder requires, but it has no key for them.
 */

import { dirname, join } from 'node:path';
import { listCertificateFiles } from '#node/pki/tls/shared-certificate-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { permissionArguments } from '#node/platform/config/permission-arguments.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { tokenFilePath } from '#node/platform/ipc/server.ts';

export function receivePermissions(settings: Settings, layout: Layout): string[] {
  return permissionArguments(settings, {
    read: [
      layout.spoolPublicKey,
      layout.receivePolicy,
      layout.policyLeaseFile, // When the published policy files expire.
      layout.receiveDevices,
      layout.receiveConnectionRules,
      layout.receiveCloud,
      layout.spoolPolicy,
      layout.publishedHead,
      settings.send.tlsCaFile, // For recipient verification against the internal mail server.
      tokenFilePath(layout.shadowSocket), // The only socket it may call, for replicating messages.
      ...listCertificateFiles(settings, layout, 'receive'),
    ],
    write: [join(layout.trace, 'receive.*'), join(layout.processLocks, 'receive.*')],
    folders: [
      layout.spoolIncoming,
      layout.spoolReady,
      layout.spoolSpare, // Files of finished messages, kept for reuse.
      layout.queueRequests, // Only for requesting a queue flush.
      layout.receiveTls,
    ],
    mustExist: [layout.trace, layout.processLocks, dirname(layout.spoolPublicKey)],
  });
}
