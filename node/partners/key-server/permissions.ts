/**
 * The files that the key server may access: its code, its certificate and the tokens of its two sockets. It cannot read
 * private keys or the event log.
 */

import { dirname, join } from 'node:path';
import { sharedCertificatePath } from '#node/pki/tls/shared-certificate-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { permissionArguments } from '#node/platform/config/permission-arguments.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { tokenFilePath } from '#node/platform/ipc/server.ts';

const generatesOwnKey = ({ publish }: Settings): boolean => publish?.tls === 'own-ca' && !publish.tlsKey;

export function publishPermissions(settings: Settings, layout: Layout): string[] {
  return permissionArguments(settings, {
    read: [
      tokenFilePath(layout.publishSocket),
      tokenFilePath(layout.ocspSocket),
      settings.publish?.tlsCertificate,
      settings.publish?.tlsKey,
      sharedCertificatePath(layout, 'publish'),
    ],
    write: [join(layout.processLocks, 'publish.*')],
    folders: generatesOwnKey(settings) ? [layout.publishTls] : [],
    mustExist: [layout.processLocks, dirname(layout.publishSocket)],
  });
}
