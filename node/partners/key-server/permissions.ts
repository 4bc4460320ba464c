/**
 * The files that the key server may access: its code, its certificate and the tokens of its two sockets. It cannot read
 * private keys or the event log.
 */

import { dirname, join } from 'node:path';
import { listCertificateFiles } from '#node/pki/tls/shared-certificate-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { permissionArguments } from '#node/platform/config/permission-arguments.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { tokenFilePath } from '#node/platform/ipc/server.ts';

export function publishPermissions(settings: Settings, layout: Layout): string[] {
  return permissionArguments(settings, {
    read: [
      tokenFilePath(layout.publishSocket),
      tokenFilePath(layout.ocspSocket),
      ...listCertificateFiles(settings, layout, 'publish'),
    ],
    write: [join(layout.processLocks, 'publish.*')],
    folders: [layout.publishTls],
    mustExist: [layout.processLocks, dirname(layout.publishSocket)],
  });
}
