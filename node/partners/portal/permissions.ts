/**
 * The files that the portal may access: its code, the public spool key, its certificate, the back end's socket token and
 * its own folders. It has no private keys, messages or other sockets, and cannot decrypt what it writes.
 */

import { dirname, join } from 'node:path';
import { hostCertificatesPath } from '#node/pki/tls/host-certificates.ts';
import { listCertificateFiles } from '#node/pki/tls/shared-certificate-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { permissionArguments } from '#node/platform/config/permission-arguments.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { tokenFilePath } from '#node/platform/ipc/server.ts';

export function portalPermissions(settings: Settings, layout: Layout): string[] {
  return permissionArguments(settings, {
    read: [
      layout.spoolPublicKey,
      tokenFilePath(layout.portalSocket),
      ...listCertificateFiles(settings, layout, 'portal'),
      hostCertificatesPath(layout, 'portal'),
    ],
    write: [join(layout.processLocks, 'portal.*')],
    folders: [layout.portalIncoming, layout.portalReady, layout.portalSpare],
    mustExist: [layout.processLocks, dirname(layout.spoolPublicKey), dirname(layout.portalSocket)],
  });
}
