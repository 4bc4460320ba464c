/**
 * The `portal` process: the reply pages for recipients of a PDF, and the mail add-in. It holds no private key. It seals
 * uploads to the public spool key, so it cannot read them back, and leaves every decision to the back end in `protect`.
 */

import { mkdirSync } from 'node:fs';
import { createAddInClient } from '#node/partners/add-in/client.ts';
import { loadListenerCertificate } from '#node/pki/tls/listener-certificate.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { createDrillResponder } from '#node/platform/http/drill-responder.ts';
import type { StartProcess } from '#node/platform/runtime/running-process.ts';
import { waitForSpoolPublicKey } from '#node/storage/spool/spool-public-key.ts';
import { SpoolWriter } from '#node/storage/spool/spool-writer.ts';
import { createBackendClient } from './backend/client.ts';
import { startPortalServer } from './server.ts';

export const start: StartProcess = async ({ settings, layout, log }) => {
  if (!settings.portal) throw new Error('the settings have no `portal` section');
  if (!process.permission) {
    for (const folder of [layout.portalIncoming, layout.portalReady, layout.portalSpare]) {
      mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
    }
  }
  const backend = createBackendClient(layout.portalSocket);
  const addIn = createAddInClient(layout.portalSocket);
  const spool = await SpoolWriter.open({
    incoming: layout.portalIncoming,
    ready: layout.portalReady,
    spare: layout.portalSpare, // Finished files, kept for reuse.
    publicKey: await waitForSpoolPublicKey(layout.spoolPublicKey),
    freeBytesMin: settings.receive.freeBytesMin,
    onBroken: (error) =>
      log.fatal({ error: error.message }, 'spool sync failed; no longer accepting portal replies'),
  });
  const deps = {
    settings: settings.portal,
    drill: createDrillResponder(settings.node, layout, log),
    backend,
    addIn,
    spool,
    log,
  };
  const certificate = await loadListenerCertificate({ settings, layout, log }, 'portal');
  const server = await startPortalServer(deps, certificate);
  certificate.onChange(server.useCertificate);
  log.info({ url: server.url }, 'portal');
  return {
    reload: certificate.reload,
    async stop() {
      certificate.stop();
      await server.stop();
      backend.close();
      addIn.close();
      await spool.close();
    },
  };
};
